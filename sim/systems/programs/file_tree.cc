#include "sim/systems/programs/file_tree.h"

#include <sys/stat.h>

#include <algorithm>

namespace synchrodb::sim {

std::string entry_in(FileId folder, const std::string& name) {
  return std::to_string(folder) + "/" + name;
}

std::pair<std::string, std::string> split_at_zero(const std::string& data) {
  const std::size_t zero = data.find('\0');
  return {data.substr(0, zero), zero == std::string::npos ? "" : data.substr(zero + 1)};
}

FileTree::FileTree() : files_{{kRootFolder, {.mode = S_IFDIR | 0755, .names = 1}}} {}

FileId FileTree::find(const std::string& entry) const {
  const auto found = entries_.find(entry);
  return found == entries_.end() ? 0 : found->second;
}

const FileTree::Metadata* FileTree::metadata(FileId id) const {
  const auto found = files_.find(id);
  return found == files_.end() ? nullptr : &found->second;
}

void FileTree::set_entry(const std::string& entry, FileId id, Effects& effects) {
  const FileId old = find(entry);
  if (old == id) return;  // such as the name of a socket, which is not kept
  effects.touched.push_back(std::stoull(entry));
  if (id == 0) {
    entries_.erase(entry);
  } else {
    entries_[entry] = id;
    ++files_.at(id).names;
    effects.touched.push_back(id);
  }
  if (old == 0) return;
  --files_.at(old).names;
  effects.touched.push_back(old);
}

FileTree::Effects FileTree::apply(const Frame& change) {
  using Kind = Frame::Kind;
  Effects effects;
  const auto [first, second] = split_at_zero(change.data);
  const auto mode = static_cast<std::uint32_t>(change.number);
  if (change.kind == Kind::kCreate) {
    if (files_.try_emplace(change.id, Metadata{mode, second}).second) effects.created = change.id;
    set_entry(first, change.id, effects);
  } else if (change.kind == Kind::kRemove) {
    set_entry(first, 0, effects);
  } else if (change.kind == Kind::kRename || change.kind == Kind::kExchange) {
    const FileId moved = find(first);
    const FileId other = find(second);
    if (moved == other) return effects;
    set_entry(second, moved, effects);
    set_entry(first, change.kind == Kind::kExchange ? other : 0, effects);
    if (other != 0) effects.replacing = moved;
  } else if (const auto file = files_.find(change.id); file != files_.end()) {
    effects.touched.push_back(change.id);
    if (change.kind == Kind::kMode) {
      file->second.mode = mode;
    } else if (change.data.contains('\0')) {
      file->second.attributes[first] = second;
    } else {
      file->second.attributes.erase(first);
    }
  }
  const auto deleted =
      std::ranges::find_if(effects.touched, [this](FileId id) { return files_.at(id).names == 0; });
  if (deleted != effects.touched.end()) files_.erase(effects.deleted = *deleted);
  return effects;
}

}  // namespace synchrodb::sim
