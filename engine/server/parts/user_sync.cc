#include "engine/server/parts/user_sync.h"

#include <utility>

#include "consensus/defects.h"
#include "consensus/hash.h"
#include "engine/acl/user_commands.h"
#include "engine/base/codec.h"
#include "engine/server/folder/replace_file.h"
#include "engine/server/parts/server_parts.h"

namespace synchrodb {
namespace {

// The encoded table as a string, and its hash in 8 bytes.
constexpr const char* kUsersFile = "users";
constexpr Duration kRefreshTimeout = seconds(1);
constexpr Duration kBetweenRefreshes = seconds(1);
constexpr Duration kMaxLagOfUsers = seconds(2);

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

UserSync::UserSync(const ServerParts& parts, Disk& folder, acl::UserTable saved)
    : parts_(parts), folder_(folder), saved_(saved.digest()), changed_(parts.host.fibers()) {
  known_.replace(std::move(saved));
}

void UserSync::adopt(const acl::UserTable& table) {
  if (table.digest() == known_.table().digest()) return;
  known_.replace(table);
  if (!defect(Defect::kConnectionKeepsOldRules)) parts_.commands->on_users_changed();
  changed_.set();
}

void UserSync::follow_log() {
  const Replica* meta = parts_.meta_replica();
  // At a start, the node shows its replica only after it has restored the snapshot.
  if (meta == nullptr) return changed_.set();
  const acl::UserTable& applied = meta->state_machine().users();
  if (applied.version() > known_.table().version()) adopt(applied);
  if (!known_.confirmed()) confirm_if_level();
}

// The saved copy may be ahead of the log, after a recovery that has given up its end.
void UserSync::confirm_if_level() {
  const Replica& meta = *parts_.meta_replica();
  const ProtocolStatus status = meta.protocol().status();
  const Index applied = meta.state_machine().applied();
  if (!status.leader || applied < status.leader_commit ||
      meta.protocol().term_at(applied) != status.term)
    return;
  adopt(meta.state_machine().users());
  known_.confirm();
}

bool UserSync::fetch(Duration timeout) {
  const std::uint64_t before = known_.table().digest();
  Client client = parts_.make_client({.retry = {.call_timeout = timeout, .timeout_growth = 2}});
  const Outcome told =
      client.read({acl::kReadUsers, std::to_string(before)}, ReadConsistency::kLinearizable);
  // Below their feature level there are no users.
  const bool too_early =
      told.error == InternalError::kFeatureGated || told.error == InternalError::kUnknownCommand;
  if (told.kind != Outcome::Kind::kOk || (told.reply.is_error() && !too_early)) return false;
  if (told.reply.kind() == Reply::Kind::kBulk) {
    const std::optional<acl::UserTable> table = acl::UserTable::decode(told.reply.text());
    if (!table) return false;
    // The log may have brought a newer one meanwhile.
    if (known_.table().digest() == before || table->version() > known_.table().version())
      adopt(*table);
  }
  known_.confirm();
  return true;
}

bool UserSync::confirm() {
  if (known_.confirmed() || defect(Defect::kRestartTrustsOldUsers)) return true;
  // A node that is kept out forwards nothing, and says why.
  if (parts_.fence.closed()) return true;
  return fetch(milliseconds(parts_.options().requests.command_timeout_ms));
}

void UserSync::refresh() {
  if (parts_.meta_leader()) fetch(kRefreshTimeout);
}

// A cluster without users pays nothing for a right requirepass.
std::optional<acl::Login> UserSync::log_in(std::string_view name, std::string_view password) {
  const auto attempt = [&] {
    return known_.log_in(name, password, parts_.options().security.requirepass);
  };
  // The sender of SCRIPT KILL must not wait for the script.
  const bool busy = parts_.meta_replica() != nullptr && parts_.meta_replica()->mid_command();
  if ((known_.table().version() > 0 && !busy) || !attempt()) refresh();
  return attempt();
}

void UserSync::save() {
  const std::uint64_t digest = known_.table().digest();
  const std::string encoded = known_.table().encode();
  std::string bytes;
  put_string(encoded, bytes);
  put_fixed64(stable_hash(encoded), bytes);
  if (const Result<> written = replace_file(folder_, kUsersFile, bytes); !written) {
    return parts_.host.log(LogLevel::kWarning, "server", "the copy of the users was not saved",
                           {{"why", written.error().message}});
  }
  saved_ = digest;
}

void UserSync::run() {
  while (true) {
    changed_.wait(parts_.host.now() + kBetweenRefreshes);
    if (parts_.meta_replica() != nullptr && !parts_.meta_replica()->mid_command()) follow_log();
    if (known_.table().digest() != saved_) save();
    if (!known_.confirmed() || parts_.health->lag() > kMaxLagOfUsers) refresh();
  }
}

}  // namespace synchrodb
