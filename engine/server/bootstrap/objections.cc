#include "engine/server/bootstrap/objections.h"

#include <algorithm>
#include <memory>
#include <sstream>

#include "engine/server/folder/replace_file.h"

namespace synchrodb {
namespace {

constexpr const char* kName = "objections";
constexpr std::size_t kMostBytes = std::size_t{1} << 20;

}  // namespace

bool Objections::raise(NodeId by, const std::string& why) {
  std::string line = why;
  std::replace(line.begin(), line.end(), '\n', ' ');
  return all_.emplace(by, std::move(line)).second;
}

bool Objections::withdraw(NodeId by) {
  return all_.erase(by) > 0;
}

bool Objections::mention(std::string_view words) const {
  return std::ranges::any_of(all_, [words](const auto& one) { return one.second.contains(words); });
}

std::string Objections::why() const {
  return all_.empty() ? std::string() : all_.begin()->second;
}

std::string Objections::to_text() const {
  std::string text;
  for (const auto& [by, why] : all_) text += std::to_string(by.value) + " " + why + "\n";
  return text;
}

Objections Objections::from_text(std::string_view text) {
  Objections read;
  std::istringstream lines{std::string(text)};
  NodeId by;
  std::string why;
  while (lines >> by.value && std::getline(lines >> std::ws, why)) read.raise(by, why);
  return read;
}

Result<Objections> load_objections(Disk& disk) {
  Result<std::unique_ptr<File>> file = disk.open(kName, Disk::Mode::kMustExist);
  if (!file) {
    if (file.error().code == ErrorCode::kNotFound) return Objections();
    return file.error();
  }
  Result<std::string> text = file.value()->read(0, kMostBytes);
  if (!text) return text.error();
  return Objections::from_text(text.value());
}

Result<> save_objections(Disk& disk, const Objections& objections) {
  if (!objections.empty()) return replace_file(disk, kName, objections.to_text());
  const Result<> removed = disk.remove(kName);
  return removed || removed.error().code == ErrorCode::kNotFound ? Result<>() : removed;
}

}  // namespace synchrodb
