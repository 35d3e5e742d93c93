#include "engine/server/commands/acl/user_changes.h"

#include <algorithm>
#include <utility>

#include "engine/acl/secrets.h"
#include "engine/acl/user_commands.h"
#include "engine/base/hex.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/introspection/command_description.h"

namespace synchrodb {
namespace {

// Rules that were written for Redis often name these, which we lack.
constexpr std::string_view kOnlyInRedis[] = {
    "migrate", "module|load", "module|loadex",  "module|unload", "pfdebug", "pfselftest",
    "psync",   "replconf",    "restore-asking", "script|debug",  "sync"};

// "select|0" names a first argument of a command without subcommands.
bool may_be_in_rule(ServerCommandTable table, std::string_view name) {
  if (find_description(table, name) || std::ranges::count(kOnlyInRedis, name) > 0) return true;
  const auto command = find_description(table, name.substr(0, name.find('|')));
  return command && command->subcommands.empty() && !name.ends_with('|');
}

Error rules_too_long() {
  return {ErrorCode::kInvalid, "the rules of a user may take at most 64 KiB"};
}

// The user before the rules are applied.
Result<acl::User> starting_point(ServerCall& call, const std::vector<std::string>& rules) {
  constexpr std::size_t kSecretBytes = 16;
  const acl::UserRef old = call.context.users().find(call[2]);
  acl::User user = old != nullptr ? *old : acl::User();
  if (old == nullptr) (void)user.apply(call.context.option("acl-pubsub-default"), {});
  if (user.secret.empty()) {
    const Result<std::string> random = call.context.random_bytes(kSecretBytes);
    if (!random) return random.error();
    user.secret = to_hex(random.value());
  }
  // A second password must not lock out the clients that use requirepass.
  const std::string requirepass = call.context.password();
  if (call[2] == acl::kDefaultUser && user.nopass && !requirepass.empty() &&
      std::ranges::any_of(rules, acl::names_password)) {
    user.nopass = false;
    user.password_hashes = {hash_password(requirepass)};
  }
  return user;
}

Result<std::string> changed_record(ServerCall& call, const std::vector<std::string>& rules) {
  Result<acl::User> user = starting_point(call, rules);
  if (!user) return user.error();
  const auto known = [&](std::string_view name) { return may_be_in_rule(call.table, name); };
  for (const std::string& rule : rules) {
    const Result<> applied = user.value().apply(rule, known);
    if (applied) continue;
    return Error{ErrorCode::kInvalid,
                 "Error in ACL SETUSER modifier '" + rule + "': " + applied.error().message};
  }
  if (user.value().rules().size() > acl::kMaxRuleBytes) return rules_too_long();
  return user.value().record();
}

Result<std::vector<std::string>> rules_of(const ServerCall& call) {
  if (!acl::is_one_word(call[2]))
    return Error{ErrorCode::kInvalid, "Usernames can't contain spaces or null characters"};
  if (call[2].empty() || call[2].size() > acl::kMaxNameBytes)
    return Error{ErrorCode::kInvalid, "the name of a user has 1 to 256 bytes"};
  std::size_t bytes = 0;
  for (const std::string& word : call.argv) bytes += word.size() + 1;
  if (bytes > acl::kMaxRuleBytes) return rules_too_long();
  return acl::group_selectors(std::span(call.argv).subspan(3));
}

// As after any write, an unknown outcome closes the connection: an error would deny the change.
Reply commit_change(ServerCall& call, std::vector<std::string> argv) {
  std::optional<Reply> reply = call.context.write(std::move(argv));
  if (!reply) {
    call.client.close_at_once = true;
    return Reply::error("ERR the outcome is unknown");
  }
  if (internal_error_in(*reply) == InternalError::kFeatureGated)
    return Reply::error(errors::feature_gated("acl"));
  if (!reply->is_error()) call.context.refresh_users();
  return *std::move(reply);
}

}  // namespace

Reply acl_setuser(ServerCall& call) {
  constexpr int kAttempts = 32;
  const Result<std::vector<std::string>> rules = rules_of(call);
  if (!rules) return errors::failed(rules.error().message);
  for (int i = 0; i < kAttempts; ++i) {
    const Result<std::string> record = changed_record(call, rules.value());
    if (!record) return errors::failed(record.error().message);
    const std::string old(call.context.users().table().find(call[2]));
    Reply done = commit_change(call, {acl::kSetUser, call[2], old, record.value()});
    if (done.is_error()) return done;
    if (done == Reply::integer(1)) return Reply::ok();
  }
  return Reply::error("TRYAGAIN others keep changing this user; nothing was executed");
}

Reply acl_deluser(ServerCall& call) {
  std::vector<std::string> argv(call.argv.begin() + 1, call.argv.end());
  if (std::ranges::count(argv, acl::kDefaultUser) > 0)
    return Reply::error("ERR The 'default' user cannot be removed");
  argv.front() = acl::kDeleteUsers;
  return commit_change(call, std::move(argv));
}

}  // namespace synchrodb
