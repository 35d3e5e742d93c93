#include "engine/server/parts/user_sync.h"

#include <utility>

#include "consensus/defects.h"
#include "engine/acl/user_commands.h"
#include "engine/env/knob.h"
#include "engine/server/folder/users_file.h"
#include "engine/server/parts/server_parts.h"
#include "engine/server/parts/settings_sync.h"

namespace synchrodb {
namespace {

const TimeKnob kRefreshTimeout{"users-fetch-ms", seconds(1), milliseconds(2)};
constexpr Duration kBetweenRefreshes = seconds(1);
const TimeKnob kMaxLagOfUsers{"users-lag-ms", seconds(2), milliseconds(100)};
// A restarted node waits this long for a leader before it serves by the users that it knew last.
constexpr Duration kTimeToHearLeader = seconds(2);
constexpr Duration kBetweenPollsForUsers = milliseconds(10);

}  // namespace

UserSync::UserSync(const ServerParts& parts, Disk& folder, acl::UserTable saved)
    : parts_(parts), folder_(folder), saved_(saved.digest()), changed_(parts.host.fibers()) {
  known_.replace(std::move(saved));
}

void UserSync::adopt(const acl::UserTable& table) {
  if (table.digest() == known_.table().digest()) return;
  known_.replace(table);
  parts_.settings->follow(table);
  if (!defect(Defect::kConnectionKeepsOldRules)) parts_.commands->on_users_changed();
  changed_.set();
}

void UserSync::offer(const acl::UserTable& table) {
  if (table.version() > known_.table().version()) adopt(table);
}

void UserSync::follow_log() {
  const Replica* meta = parts_.meta_replica();
  // At a start, the node shows its replica only after it has restored the snapshot.
  if (meta == nullptr) return changed_.set();
  if (recovered_at_ == kNever) recovered_at_ = parts_.host.now();
  offer(meta->state_machine().users());
  if (!known_.confirmed() || known_.doubted()) confirm_if_level();
}

// The saved copy may be ahead of the log, after a recovery that has given up its end.
void UserSync::confirm_if_level() {
  const Replica& meta = *parts_.meta_replica();
  const ProtocolStatus status = meta.protocol().status();
  const Index applied = meta.state_machine().applied();
  if (!status.leader || applied < status.leader_commit ||
      meta.protocol().term_at(applied) != status.term)
    return;
  // A delayed message may name an old commit index, so a follower that starts with users asks.
  if (!known_.confirmed() && known_.table().version() > 0 && status.role != Role::kLeader) return;
  if (!known_.confirmed()) adopt(meta.state_machine().users());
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

// Such a node has only the data that it had when it stopped, and the users of that time. One with a
// new data folder has neither.
bool UserSync::serves_by_saved_users() const {
  const NodeCounters& counters = parts_.observer.counters();
  const bool has_met_leader = counters.leader_changes > 0 || counters.times_leader > 0;
  return !has_met_leader && recovered_at_ != kNever &&
         parts_.host.now() - recovered_at_ >= kTimeToHearLeader &&
         parts_.meta_replica()->protocol().status().last > Index{};
}

bool UserSync::confirm_unless_alone() {
  const Instant deadline =
      parts_.host.now() + milliseconds(parts_.options().requests.command_timeout_ms);
  while (!known_.confirmed() && !parts_.fence.closed() && !serves_by_saved_users()) {
    if (refresh()) break;
    if (parts_.host.now() >= deadline) return false;
    parts_.host.sleep(kBetweenPollsForUsers);
  }
  return true;
}

bool UserSync::refresh() {
  const bool may_reach_leader =
      parts_.meta_leader() || !parts_.transport.detours().detoured().empty();
  return may_reach_leader && fetch(kRefreshTimeout);
}

// A node notices that it is cut off within two election timeouts, and this is called once a second.
void UserSync::doubt_if_out_of_touch() {
  const Duration lag = parts_.health->lag();
  if (parts_.meta_leader() && lag <= kMaxLagOfUsers) return;
  const Duration election = milliseconds(parts_.options().consensus.election_timeout_ms);
  known_.doubt_since(parts_.host.now() - (lag + election * 2 + kBetweenRefreshes));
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
  if (const Result<> written = save_users(folder_, known_.table()); !written) {
    return parts_.host.log(LogLevel::kWarning, "server", "the copy of the users was not saved",
                           {{"why", written.error().message}});
  }
  saved_ = digest;
}

void UserSync::run() {
  while (true) {
    changed_.wait(parts_.host.now() + kBetweenRefreshes);
    if (parts_.meta_replica() != nullptr && !parts_.meta_replica()->mid_command()) follow_log();
    doubt_if_out_of_touch();
    if (const Result<> written = parts_.settings->save(); !written) {
      parts_.host.log(LogLevel::kWarning, "server", "the file of settings was not saved",
                      {{"why", written.error().message}});
    }
    if (known_.table().digest() != saved_) save();
    if (!known_.confirmed() || parts_.health->lag() > kMaxLagOfUsers) refresh();
  }
}

}  // namespace synchrodb
