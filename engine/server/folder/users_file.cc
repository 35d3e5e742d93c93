#include "engine/server/folder/users_file.h"

#include <utility>

#include "engine/server/folder/checked_file.h"

namespace synchrodb {
namespace {

constexpr const char* kUsersFile = "users";

}  // namespace

Result<acl::UserTable> load_users(Disk& folder) {
  const Result<std::string> bytes =
      read_checked_file(folder, kUsersFile, 2 * acl::UserTable::kMaxBytes);
  if (bytes) {
    if (auto table = acl::UserTable::decode(bytes.value())) return *std::move(table);
  } else if (bytes.error().code == ErrorCode::kNotFound) {
    return acl::UserTable();
  } else if (bytes.error().code != ErrorCode::kCorrupt) {
    return bytes.error();
  }
  return Error{ErrorCode::kCorrupt,
               "the file 'users' in the data folder is damaged. It is only a copy: delete it, or "
               "take that of another node"};
}

Result<> save_users(Disk& folder, const acl::UserTable& users) {
  return write_checked_file(folder, kUsersFile, users.encode());
}

}  // namespace synchrodb
