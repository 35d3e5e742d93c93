#include "net/disk/foreign_folder.h"

#include <filesystem>
#include <optional>
#include <string_view>

#include "engine/server/folder/data_directory.h"
#include "net/disk/file_name.h"

namespace synchrodb::net {
namespace {

// Made by mkfs: the folder is where a file system of its own is mounted.
constexpr std::string_view kFoundName = "lost+found";

}  // namespace

Result<> check_not_of_others(const std::string& folder) {
  std::optional<std::string> other;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(folder, failure), end; !failure && entry != end;
       entry.increment(failure)) {
    const std::string name = entry->path().filename().string();
    if (name == kIdentityName) return {};
    if (name == kLockName || name == kNewIdentityName || name == kFoundName) continue;
    if (!other || name < *other) other = name;
  }
  if (other && !failure) return folder_not_empty(folder, *other);
  return {};
}

}  // namespace synchrodb::net
