// The names of a machine's files, and all else about them that a file system's journal holds.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/systems/programs/frames.h"

namespace synchrodb::sim {

using FileId = std::uint64_t;

// An entry is a folder's id, a slash, and a name.
std::string entry_in(FileId folder, const std::string& name);
// The two parts of a frame's data.
std::pair<std::string, std::string> split_at_zero(const std::string& data);

class FileTree {
 public:
  struct Metadata {
    std::uint32_t mode = 0;
    std::string link_target = {};
    std::map<std::string, std::string> attributes = {};
    std::uint64_t names = 0;

    bool operator==(const Metadata& other) const {
      return mode == other.mode && attributes == other.attributes;
    }
  };
  struct Effects {
    std::vector<FileId> touched;  // the files and folders; none: the change meant nothing here
    FileId created = 0;           // it has got its first name
    FileId deleted = 0;           // it has lost its last
    FileId replacing = 0;         // it has taken another file's name
  };

  FileTree();

  // Takes a frame from kCreate to kAttribute.
  Effects apply(const Frame& change);

  // 0: there is no such entry.
  FileId find(const std::string& entry) const;
  // Null: the file has no name.
  const Metadata* metadata(FileId id) const;
  const std::map<FileId, Metadata>& files() const { return files_; }

  // Calls `visit(path, entry, id)` for all that a folder holds, folders before their contents.
  template <class Visit>
  void walk(FileId folder, const std::string& path, const Visit& visit) const {
    const std::string prefix = entry_in(folder, "");
    for (auto named = entries_.lower_bound(prefix);
         named != entries_.end() && named->first.starts_with(prefix); ++named) {
      const std::string own_path = path + named->first.substr(prefix.size());
      visit(own_path, named->first, named->second);
      walk(named->second, own_path + "/", visit);
    }
  }

 private:
  // `id` 0 removes the entry.
  void set_entry(const std::string& entry, FileId id, Effects& effects);

  std::map<std::string, FileId> entries_;
  std::map<FileId, Metadata> files_;
};

}  // namespace synchrodb::sim
