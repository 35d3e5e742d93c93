// DirectoryDisk::space and find_loss: what others have done to the folder and its file system.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/disk/directory_disk.h"

namespace synchrodb::net {
namespace {

// Some file systems in memory or in user space report no blocks at all.
std::optional<DiskSpace> space_of(int directory) {
  struct statvfs status {};
  if (::fstatvfs(directory, &status) != 0 || status.f_blocks == 0) return std::nullopt;
  return DiskSpace{std::uint64_t{status.f_bavail} * status.f_frsize,
                   std::uint64_t{status.f_blocks} * status.f_frsize};
}

// Any other error says nothing about the name, and must not cost the cluster a copy.
bool means_absence(int error) {
  return error == ENOENT || error == ENOTDIR;
}

bool leads_elsewhere(const std::string& path, int directory) {
  struct stat named {};
  struct stat held {};
  if (::stat(path.c_str(), &named) != 0) return means_absence(errno);
  return ::fstat(directory, &held) == 0 &&
         (named.st_dev != held.st_dev || named.st_ino != held.st_ino);
}

bool has_lost_name(int directory, const std::string& name, std::uint64_t inode) {
  struct stat named {};
  if (::fstatat(directory, name.c_str(), &named, AT_SYMLINK_NOFOLLOW) != 0)
    return means_absence(errno);
  return named.st_ino != inode;
}

}  // namespace

std::optional<DiskSpace> DirectoryDisk::space(std::uint64_t wanted) {
  std::optional<DiskSpace> found;
  loop_.beside(log_, [&] {
    reclaimer_.with_room([&] {
      found = space_of(directory_.get());
      return found && found->free_bytes < wanted ? ENOSPC : 0;
    });
  });
  return found;
}

// A node may have a thousand files, so the log's thread does not look for them.
std::string DirectoryDisk::find_loss() {
  const std::map<std::string, InodeNumber> expected = essential_;
  bool folder_is_gone = false;
  std::vector<std::string> missing;
  loop_.beside(bulk_, [&] {
    folder_is_gone = leads_elsewhere(folder_, directory_.get());
    for (const auto& [name, inode] : expected) {
      if (inode != kNotYetKnown && has_lost_name(directory_.get(), name, inode))
        missing.push_back(name);
    }
  });
  if (folder_is_gone) return "its data folder has been deleted, moved or replaced";
  for (const std::string& name : missing) {
    const auto still = essential_.find(name);
    if (still != essential_.end() && still->second == expected.at(name))
      return name + " in its data folder has been deleted or replaced";
  }
  return {};
}

}  // namespace synchrodb::net
