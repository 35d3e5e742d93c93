#include "engine/server/folder/folder_id.h"

#include <memory>
#include <optional>

#include "engine/base/hex.h"
#include "engine/server/folder/replace_file.h"

namespace synchrodb {
namespace {

constexpr std::string_view kName = "folder-id";
constexpr std::size_t kTextBytes = 2 * kFolderIdBytes + 1;

// Without the file, the node would get a new id, and be refused: so that is bad advice.
Error damaged(std::string_view folder) {
  return {ErrorCode::kCorrupt,
          std::string(kName) + " in " + std::string(folder) +
              " is damaged: it is a line of 32 hex digits, the last word of this node's line in "
              "the file addresses of every other node. Write it again; where no other node has "
              "such a line, remove it, and the node makes a new one"};
}

}  // namespace

Result<std::string> read_folder_id(Disk& disk, std::string_view folder) {
  Result<std::unique_ptr<File>> file = disk.open(kName, Disk::Mode::kMustExist);
  if (!file) {
    if (file.error().code == ErrorCode::kNotFound) return std::string();
    return file.error();
  }
  Result<std::string> text = file.value()->read(0, kTextBytes + 1);
  if (!text) return text.error();
  if (text.value().size() != kTextBytes || !text.value().ends_with('\n')) return damaged(folder);
  const auto id = from_hex(std::string_view(text.value()).substr(0, 2 * kFolderIdBytes));
  if (!id) return damaged(folder);
  return *id;
}

Result<> write_folder_id(Disk& disk, std::string_view id) {
  return replace_file(disk, kName, to_hex(id) + "\n");
}

}  // namespace synchrodb
