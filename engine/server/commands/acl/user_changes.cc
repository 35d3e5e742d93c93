#include "engine/server/commands/acl/user_changes.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "engine/acl/user_commands.h"
#include "engine/base/hex.h"
#include "engine/server/commands/acl/rule_names.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/introspection/command_description.h"

namespace synchrodb {
namespace {

Error rules_too_long() {
  return {ErrorCode::kInvalid, "the rules of a user may take at most 64 KiB"};
}

// A password protects nothing while a stranger can pass for a node.
Result<> check_may_require_password(ServerCall& call) {
  if (call.context.users().guard_data(call.context.password()) ||
      call.context.may_require_password())
    return {};
  return Error{ErrorCode::kInvalid,
               "the nodes of this cluster share no secret, so anybody could pass for one and read "
               "all data. First restart them one by one with the same cluster-secret and "
               "`cluster-secret-rollout yes`"};
}

Result<> check_new_requirepass(ServerCall& call, const SettingsChange& change) {
  for (std::size_t i = 0; i < change.assignments.size(); i += 2) {
    if (!is(change.assignments[i], "requirepass")) continue;
    if (!call.context.users().anonymous().user->nopass) {
      return Error{
          ErrorCode::kInvalid,
          "requirepass would have no effect: ACL SETUSER has set the default user's passwords"};
    }
    if (!change.assignments[i + 1].empty()) return check_may_require_password(call);
  }
  return {};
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
    user.password_hashes = {acl::hash_of_requirepass(requirepass)};
  }
  return user;
}

Result<std::string> changed_record(ServerCall& call, const std::vector<std::string>& rules) {
  Result<acl::User> user = starting_point(call, rules);
  if (!user) return user.error();
  const auto known = [&](std::string_view name, bool allows) {
    return may_be_in_rule(call.table, name, allows);
  };
  for (const std::string& rule : rules) {
    const Result<> applied = user.value().apply(rule, known);
    if (applied) continue;
    return Error{ErrorCode::kInvalid,
                 "Error in ACL SETUSER modifier '" + rule + "': " + applied.error().message};
  }
  if (user.value().rules().size() > acl::kMaxRuleBytes) return rules_too_long();
  const acl::User& changed = user.value();
  if (call[2] == acl::kDefaultUser &&
      !(changed.enabled && changed.nopass && changed.permissions.allows_everything())) {
    if (Result<> allowed = check_may_require_password(call); !allowed) return allowed.error();
  }
  return changed.record();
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

// The users may have changed while the call, of a subcommand, was parked.
std::optional<Reply> authorize_again(ServerCall& call) {
  if (call.commands.needs_password(call.client)) return errors::no_auth();
  const CommandSpec& command = *find_description(call.table, call[0] + "|" + call[1])->spec;
  const auto denial = call.commands.check(call.client, call.client.login, command, call.argv);
  return denial ? std::optional(acl::error_for(*denial)) : std::nullopt;
}

// One of the changes in engine/acl/user_commands.h.
struct UserChange {
  const char* with_author;
  const char* without_author;  // null if there is no such command
  // Computes the arguments from the users that the node knows at that moment.
  std::function<Result<std::vector<std::string>>()> arguments;
  // The reply which says that those were outdated, besides nil.
  std::optional<Reply> outdated = {};
};

Result<std::vector<std::string>> entry_for(ServerCall& call, const UserChange& change,
                                           bool names_author) {
  std::vector<std::string> argv{names_author ? change.with_author : change.without_author};
  if (names_author) {
    const std::string& author = call.client.login.name;
    argv.push_back(author);
    argv.emplace_back(call.context.users().table().find(author));
  }
  const Result<std::vector<std::string>> arguments = change.arguments();
  if (!arguments) return arguments.error();
  argv.insert(argv.end(), arguments.value().begin(), arguments.value().end());
  return argv;
}

// Each attempt is authorized anew, by the author's record that its entry names. Below the feature
// level no entry can name one, and the node asks the leader for the users just before it writes.
Reply commit_change(ServerCall& call, const UserChange& change) {
  constexpr int kAttempts = 32;
  bool names_author = true;
  for (int i = 0; i < kAttempts; ++i) {
    if (std::optional<Reply> denied = authorize_again(call)) return *std::move(denied);
    Result<std::vector<std::string>> argv = entry_for(call, change, names_author);
    if (!argv) return errors::failed(argv.error().message);
    std::optional<Reply> reply = call.context.write(std::move(argv).value());
    if (!reply) {
      // As after any write, the connection is closed: an error would deny the change.
      call.client.close_at_once = true;
      return Reply::error("ERR the outcome is unknown");
    }
    const InternalError error = internal_error_in(*reply);
    const bool too_early =
        error == InternalError::kFeatureGated || error == InternalError::kUnknownCommand;
    if (too_early && !names_author) return Reply::error(errors::feature_gated("acl"));
    if (too_early && change.without_author == nullptr)
      return Reply::error(errors::feature_gated(call[0] + " " + call[1]));
    if (reply->is_error() && !too_early) return *std::move(reply);
    const bool is_fresh = call.context.refresh_users();
    if (!too_early && !reply->is_nil() && reply != change.outdated) return *std::move(reply);
    names_author = !too_early || !is_fresh;
  }
  return Reply::error("TRYAGAIN others keep changing this user; nothing was executed");
}

}  // namespace

Reply acl_setuser(ServerCall& call) {
  const Result<std::vector<std::string>> rules = rules_of(call);
  if (!rules) return errors::failed(rules.error().message);
  const auto arguments = [&]() -> Result<std::vector<std::string>> {
    const Result<std::string> record = changed_record(call, rules.value());
    if (!record) return record.error();
    const std::string old(call.context.users().table().find(call[2]));
    return std::vector{call[2], old, record.value()};
  };
  const Reply done =
      commit_change(call, {acl::kSetUserAs, acl::kSetUser, arguments, Reply::integer(0)});
  return done.is_error() ? done : Reply::ok();
}

Reply acl_deluser(ServerCall& call) {
  const std::vector<std::string> names(call.argv.begin() + 2, call.argv.end());
  if (std::ranges::count(names, acl::kDefaultUser) > 0)
    return Reply::error("ERR The 'default' user cannot be removed");
  const auto arguments = [&]() -> Result<std::vector<std::string>> { return names; };
  return commit_change(call, {acl::kDeleteUsersAs, acl::kDeleteUsers, arguments});
}

Reply change_settings(ServerCall& call, const SettingsChange& change) {
  const auto arguments = [&]() -> Result<std::vector<std::string>> {
    const Result<std::string> record = call.context.settings_with(change);
    if (!record) return record.error();
    if (Result<> allowed = check_new_requirepass(call, change); !allowed) return allowed.error();
    const std::string old(call.context.users().table().find(acl::kSettingsRecord));
    return std::vector{old, record.value()};
  };
  // Whether a password may be set depends on the default user, whom the entry may not name.
  call.context.refresh_users();
  Reply done = commit_change(call, {acl::kSetSettingsAs, nullptr, arguments, Reply::integer(0)});
  if (done.is_error()) return done;
  call.context.spread_settings();
  return Reply::ok();
}

}  // namespace synchrodb
