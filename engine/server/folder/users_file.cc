#include "engine/server/folder/users_file.h"

#include <utility>

#include "consensus/hash.h"
#include "engine/base/codec.h"
#include "engine/server/folder/replace_file.h"

namespace synchrodb {
namespace {

// The encoded table as a string, and its hash in 8 bytes.
constexpr const char* kUsersFile = "users";

}  // namespace

Result<acl::UserTable> load_users(Disk& folder) {
  Result<std::unique_ptr<File>> file = folder.open(kUsersFile, Disk::Mode::kMustExist);
  if (!file && file.error().code == ErrorCode::kNotFound) return acl::UserTable();
  if (!file) return file.error();
  const Result<std::string> bytes = file.value()->read(0, 2 * acl::UserTable::kMaxBytes);
  if (!bytes) return bytes.error();
  ByteReader in(bytes.value());
  const std::string_view encoded = in.string();
  std::optional<acl::UserTable> table = acl::UserTable::decode(encoded);
  if (table && in.fixed64() == stable_hash(encoded)) return *std::move(table);
  return Error{ErrorCode::kCorrupt,
               "the file 'users' in the data folder is damaged. It is only a copy: delete it, or "
               "take that of another node"};
}

Result<> save_users(Disk& folder, const acl::UserTable& users) {
  const std::string encoded = users.encode();
  std::string bytes;
  put_string(encoded, bytes);
  put_fixed64(stable_hash(encoded), bytes);
  return replace_file(folder, kUsersFile, bytes);
}

}  // namespace synchrodb
