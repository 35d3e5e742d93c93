// ACL: its rows, and the subcommands that change no user.
#include <algorithm>

#include "engine/base/hex.h"
#include "engine/server/commands/acl/families.h"
#include "engine/server/commands/acl/user_changes.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/introspection/command_description.h"

namespace synchrodb {
namespace {

Reply acl_whoami(ServerCall& call) {
  return bulk(call.client.login.name);
}

// requirepass is never shown, not even as a hash.
acl::User as_shown(ServerCall& call, std::string_view name, acl::User user) {
  if (name == acl::kDefaultUser && !call.context.password().empty()) user.nopass = false;
  return user;
}

Reply acl_users(ServerCall& call) {
  std::vector<Reply> names;
  for (const auto& [name, user] : call.context.users().all()) names.push_back(bulk(name));
  return Reply::array(std::move(names));
}

Reply acl_list(ServerCall& call) {
  std::vector<Reply> lines;
  for (const auto& [name, user] : call.context.users().all())
    lines.push_back(bulk("user " + name + " " + as_shown(call, name, *user).rules()));
  return Reply::array(std::move(lines));
}

MapReply& put_selector(const acl::Selector& selector, MapReply& map) {
  return map.put("commands", selector.commands_text())
      .put("keys", selector.keys_text())
      .put("channels", selector.channels_text());
}

Reply acl_getuser(ServerCall& call) {
  const acl::UserRef found = call.context.users().find(call[2]);
  if (found == nullptr) return Reply::nil();
  const acl::User user = as_shown(call, call[2], *found);
  std::vector<Reply> flags = {bulk(user.enabled ? "on" : "off")};
  if (user.nopass) flags.push_back(bulk("nopass"));
  std::vector<Reply> hashes;
  hashes.reserve(user.password_hashes.size());
  for (const std::string& hash : user.password_hashes) hashes.push_back(bulk(hash));
  const std::span<const acl::Selector> selectors = user.permissions.selectors();
  std::vector<Reply> others;
  for (const acl::Selector& selector : selectors.subspan(1)) {
    MapReply map;
    others.push_back(put_selector(selector, map).take());
  }
  MapReply map;
  map.put("flags", Reply::set(std::move(flags))).put("passwords", Reply::array(std::move(hashes)));
  return put_selector(selectors.front(), map)
      .put("selectors", Reply::array(std::move(others)))
      .take();
}

Reply acl_dryrun(ServerCall& call) {
  const acl::UserRef user = call.context.users().find(call[2]);
  if (user == nullptr) return errors::failed("User '" + call[2] + "' not found");
  const auto argv = std::span(call.argv).subspan(3);
  std::optional<CommandDescription> command = find_description(call.table, argv[0]);
  if (command && !command->subcommands.empty() && argv.size() > 1)
    command = find_description(call.table, argv[0] + "|" + argv[1]);
  if (!command) return errors::failed("Command '" + argv[0] + "' not found");
  if (!command->spec->accepts(argv.size())) return errors::wrong_arity(command->spec->name);
  const std::optional<acl::Denial> denial = user->permissions.check(*command->spec, argv);
  if (!denial) return Reply::ok();
  const std::string verb = denial->of == acl::Denial::Of::kCommand ? "run" : "access";
  return bulk("This user has no permissions to " + verb + " the '" + denial->object + "' " +
              std::string(acl::DenialLog::reason_of(*denial)));
}

Reply acl_genpass(ServerCall& call) {
  if (call.size() > 3) return errors::unknown_subcommand_or_arity(call);
  const Number bits = parse_number(call.size() == 3 ? call[2] : "256");
  if (bits.error) return *bits.error;
  if (bits.value <= 0 || bits.value > 4096) {
    return Reply::error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive "
        "number up to 4096");
  }
  const auto digits = static_cast<std::size_t>(bits.value + 3) / 4;
  std::string password;
  while (password.size() < digits) {
    const Result<std::string> random = call.context.random_bytes(32);
    if (!random) return errors::failed(random.error().message);
    password += to_hex(random.value());
  }
  return bulk(password.substr(0, digits));
}

Reply acl_log(ServerCall& call) {
  if (call.size() > 3) return errors::unknown_subcommand_or_arity(call);
  if (call.size() == 3 && is(call[2], "RESET")) {
    call.commands.denials().clear();
    return Reply::ok();
  }
  const Number count = parse_number(call.size() == 3 ? call[2] : "10");
  if (count.error) return *count.error;
  std::vector<Reply> entries;
  for (const acl::DenialLog::Entry& entry : call.commands.denials().entries()) {
    if (std::ssize(entries) >= count.value) break;
    const std::int64_t age_ms = (call.context.now() - entry.at).ns / milliseconds(1).ns;
    entries.push_back(MapReply()
                          .put("count", entry.count)
                          .put("reason", entry.reason)
                          .put("context", entry.context)
                          .put("object", entry.object)
                          .put("username", entry.user)
                          .put("age-seconds", Reply::real(static_cast<double>(age_ms) / 1000))
                          .put("client-info", entry.client)
                          .take());
  }
  return Reply::array(std::move(entries));
}

// Each change was durable before it was answered.
Reply acl_save(ServerCall&) {
  return Reply::ok();
}

Reply acl_load(ServerCall&) {
  return Reply::error(
      "ERR there is no ACL file: users are replicated data. Send its lines as ACL SETUSER");
}

Reply acl_cat(ServerCall& call) {
  if (call.size() > 3) return errors::unknown_subcommand_or_arity(call);
  std::vector<Reply> names;
  const auto all = all_categories();
  if (call.size() == 2) {
    for (const std::string_view category : all) names.push_back(bulk(category));
    return Reply::array(std::move(names));
  }
  const auto wanted = [&](std::string_view category) { return is(category, call[2]); };
  if (std::none_of(all.begin(), all.end(), wanted)) {
    return errors::failed("Unknown category '" + call[2] + "'");
  }
  const auto take = [&](const CommandDescription& command) {
    const auto categories = category_names(command);
    if (std::any_of(categories.begin(), categories.end(), wanted)) {
      names.push_back(bulk(command.spec->name));
    }
  };
  for (const CommandDescription& command : all_descriptions(call.table)) {
    if (command.subcommands.empty()) take(command);
    for (const CommandDescription& sub : command.subcommands) take(sub);
  }
  return Reply::array(std::move(names));
}

namespace acl_table {

constexpr CommandFlags kGoverns = kAdmin | kNoScript | kLoading | kStale;
constexpr CommandFlags kReadsUsers = kGoverns | kMayPark | kFreshUsers;
constexpr CommandFlags kChangesUsers = kReadsUsers | kAsksLeader | kUncounted;
constexpr CommandGroup kGroup = CommandGroup::kServer;

constexpr ServerCommand kAcl[] = {
    server_command(kGroup, "acl|cat", -2, kNoScript | kLoading | kStale, &acl_cat, "[categoryname]",
                   "List the ACL categories or the commands inside a category.", "6.0.0",
                   "O(1) since the categories and commands are a fixed set"),
    server_command(kGroup, "acl|deluser", -3, kChangesUsers, &acl_deluser,
                   "username [username ...]", "Delete users, and close their connections.", "6.0.0",
                   "O(N) in the number of users"),
    server_command(kGroup, "acl|dryrun", -4, kReadsUsers | kUncounted, &acl_dryrun,
                   "username command [arg [arg ...]]",
                   "Tell whether a user may run a command, without running it.", "7.0.0", "O(1)"),
    server_command(kGroup, "acl|genpass", -2, kNoScript | kLoading | kStale, &acl_genpass, "[bits]",
                   "Generate a random password.", "6.0.0", "O(1)"),
    server_command(
        kGroup, "acl|getuser", 3, kReadsUsers, &acl_getuser, "username",
        "Get the rules for a specific ACL user.", "6.0.0",
        "O(N). Where N is the number of password, command and pattern rules that the user has"),
    server_command(kGroup, "acl|help", 2, kLoading | kStale, &show_help, "",
                   "Show helpful text about the different subcommands.", "6.0.0", "O(1)"),
    server_command(kGroup, "acl|list", 2, kReadsUsers, &acl_list, "",
                   "List the current ACL rules in ACL config file format.", "6.0.0",
                   "O(N). Where N is the number of configured users"),
    server_command(kGroup, "acl|load", 2, kGoverns, &acl_load, "", "Refused: there is no ACL file.",
                   "6.0.0", "O(1)"),
    server_command(kGroup, "acl|log", -2, kGoverns, &acl_log, "[count | RESET]",
                   "List the commands and logins that this node has denied lately.", "6.0.0",
                   "O(N) in the number of entries"),
    server_command(kGroup, "acl|save", 2, kGoverns, &acl_save, "",
                   "Does nothing: users are always durable.", "6.0.0", "O(1)"),
    server_command(kGroup, "acl|setuser", -3, kChangesUsers, &acl_setuser,
                   "username [rule [rule ...]]", "Create a user or change its rules, on all nodes.",
                   "6.0.0", "O(N) in the number of users"),
    server_command(kGroup, "acl|users", 2, kReadsUsers, &acl_users, "",
                   "List the username of all the configured ACL rules.", "6.0.0",
                   "O(N). Where N is the number of configured users"),
    server_command(kGroup, "acl|whoami", 2, kNoScript | kLoading | kStale, &acl_whoami, "",
                   "Return the name of the user associated to the current connection.", "6.0.0",
                   "O(1)"),
};

constexpr std::string_view kHelp =
    "CAT [<category>]\n"
    "    List all commands that belong to <category>, or all command categories\n"
    "    when no category is specified.\n"
    "DELUSER <username> [<username> ...]\n"
    "    Delete users, and close their connections.\n"
    "DRYRUN <username> <command> [<arg> ...]\n"
    "    Tell whether the user may run the command, without running it.\n"
    "GENPASS [<bits>]\n"
    "    Generate a random password, by default of 256 bits.\n"
    "GETUSER <username>\n"
    "    Get the user's details.\n"
    "LIST\n"
    "    Show users details in config file format.\n"
    "LOAD\n"
    "    Refused: there is no ACL file.\n"
    "LOG [<count> | RESET]\n"
    "    Show or forget what this node has denied lately.\n"
    "SAVE\n"
    "    Not needed: every change is replicated and durable.\n"
    "SETUSER <username> [<rule> ...]\n"
    "    Create a user or change its rules, on all nodes.\n"
    "USERS\n"
    "    List all the registered usernames.\n"
    "WHOAMI\n"
    "    Return the current connection username.";

constexpr ServerCommand kCommands[] = {
    container(kGroup, "acl", "A container for Access List Control commands.", "6.0.0", kAcl, kHelp),
};

}  // namespace acl_table
}  // namespace

std::span<const ServerCommand> acl_family() {
  return acl_table::kCommands;
}

}  // namespace synchrodb
