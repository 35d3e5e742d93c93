// CLIENT: the connections, seen and governed from one of them.
#include "engine/server/commands/acl/user_changes.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/connection/client_filter.h"
#include "engine/server/commands/connection/client_list.h"
#include "engine/server/commands/connection/client_tracking.h"
#include "engine/server/commands/connection/families.h"

namespace synchrodb {
namespace {

Reply on_off(const std::string& word, bool& flag) {
  if (!is(word, "ON") && !is(word, "OFF")) return errors::syntax();
  flag = is(word, "ON");
  return Reply::ok();
}

Reply client_id(ServerCall& call) {
  return Reply::integer(static_cast<std::int64_t>(call.client.id));
}

Reply client_getname(ServerCall& call) {
  return call.client.name.empty() ? Reply::nil() : bulk(call.client.name);
}

Reply client_setname(ServerCall& call) {
  if (!valid_client_name(call[2])) return invalid_client_name();
  call.client.name = call[2];
  return Reply::ok();
}

Reply client_setinfo(ServerCall& call) {
  const bool name = is(call[2], "LIB-NAME");
  if (!name && !is(call[2], "LIB-VER")) {
    return errors::failed("Unrecognized option '" + call[2] + "'");
  }
  if (!valid_client_name(call[3])) {
    return Reply::error(std::string("ERR ") + (name ? "lib-name" : "lib-ver") +
                        " cannot contain spaces, newlines or special characters.");
  }
  (name ? call.client.library_name : call.client.library_version) = call[3];
  return Reply::ok();
}

Reply client_info(ServerCall& call) {
  return text_reply(client_line(call.client, call.context.now()) + "\n");
}

Reply client_pause(ServerCall& call) {
  PauseMode mode = PauseMode::kAll;
  if (call.size() == 4) {
    if (!is(call[3], "WRITE") && !is(call[3], "ALL")) {
      return Reply::error("ERR CLIENT PAUSE mode must be WRITE or ALL");
    }
    if (is(call[3], "WRITE")) mode = PauseMode::kWrites;
  } else if (call.size() > 4) {
    return errors::unknown_subcommand_or_arity(call);
  }
  const Number timeout = parse_timeout(call[2]);
  if (timeout.error) return *timeout.error;
  const auto kind = mode == PauseMode::kAll ? PauseOrder::Kind::kAll : PauseOrder::Kind::kWrites;
  Reply shared = change_settings(call, {.pause = PauseOrder{kind, timeout.value}});
  if (shared.is_error()) return shared;
  // At this node the pause counts from the reply, however long the cluster has taken.
  const Instant now = call.context.now();
  call.commands.pause().pause(mode, now + milliseconds(timeout.value), now);
  call.context.pause_changed();
  return Reply::ok();
}

Reply client_unpause(ServerCall& call) {
  Reply shared = change_settings(call, {.pause = PauseOrder{}});
  if (shared.is_error()) return shared;
  call.commands.pause().end();
  call.context.pause_changed();
  return Reply::ok();
}

Reply client_reply(ServerCall& call) {
  if (is(call[2], "ON")) {
    call.client.replies.on();
  } else if (is(call[2], "OFF")) {
    call.client.replies.off();
  } else if (is(call[2], "SKIP")) {
    call.client.replies.skip();
  } else {
    return errors::syntax();
  }
  return Reply::ok();  // not sent, but after ON
}

Reply client_no_evict(ServerCall& call) {
  return on_off(call[2], call.client.no_evict);
}

Reply client_no_touch(ServerCall& call) {
  return on_off(call[2], call.client.no_touch);
}

namespace client_table {

constexpr CommandFlags kPlain = kNoScript | kLoading | kStale | kConnectionCategory;
constexpr CommandFlags kGoverns = kPlain | kAdmin;
constexpr CommandGroup kGroup = CommandGroup::kConnection;

constexpr ServerCommand kClient[] = {
    server_command(kGroup, "client|caching", 3, kPlain, &client_caching, "<YES | NO>",
                   "Instruct the server about tracking or not keys in the next request.", "6.0.0",
                   "O(1)"),
    server_command(kGroup, "client|getname", 2, kPlain, &client_getname, "",
                   "Get the current connection name.", "2.6.9", "O(1)"),
    server_command(kGroup, "client|getredir", 2, kPlain, &client_getredir, "",
                   "Get tracking notifications redirection client ID if any.", "6.0.0", "O(1)"),
    server_command(kGroup, "client|help", 2, kLoading | kStale | kConnectionCategory, &show_help,
                   "", "Show helpful text about the different subcommands.", "5.0.0", "O(1)"),
    server_command(kGroup, "client|id", 2, kPlain, &client_id, "",
                   "Returns the client ID for the current connection.", "5.0.0", "O(1)"),
    server_command(kGroup, "client|info", 2, kPlain, &client_info, "",
                   "Returns information about the current client connection.", "6.2.0", "O(1)",
                   "nondeterministic_output"),
    server_command(kGroup, "client|kill", -3, kGoverns | kMayPark, &client_kill,
                   "ip:port | [ID client-id] [TYPE NORMAL | MASTER | REPLICA | PUBSUB] [USER "
                   "username] [ADDR ip:port] [LADDR ip:port] [SKIPME yes/no] [MAXAGE maxage]",
                   "Kill the connection of a client.", "2.4.0",
                   "O(N) where N is the number of client connections"),
    server_command(kGroup, "client|list", -2, kGoverns | kMayPark, &client_list,
                   "[TYPE NORMAL | MASTER | REPLICA | PUBSUB] [ID client-id [client-id ...]]",
                   "Get the list of client connections.", "2.4.0",
                   "O(N) where N is the number of client connections", "nondeterministic_output"),
    server_command(kGroup, "client|no-evict", 3, kGoverns, &client_no_evict, "<ON | OFF>",
                   "Set client eviction mode for the current connection.", "7.0.0", "O(1)"),
    server_command(
        kGroup, "client|no-touch", 3, kPlain, &client_no_touch, "<ON | OFF>",
        "Controls whether commands sent by the client affect the LRU/LFU of accessed keys.",
        "7.2.0", "O(1)"),
    server_command(kGroup, "client|pause", -3, kGoverns | kMayPark, &client_pause,
                   "timeout [WRITE | ALL]", "Stop processing commands from clients for some time.",
                   "2.9.50", "O(1)"),
    server_command(kGroup, "client|reply", 3, kPlain, &client_reply, "<ON | OFF | SKIP>",
                   "Instruct the server whether to reply to commands.", "3.2.0", "O(1)"),
    server_command(kGroup, "client|setinfo", 4, kPlain, &client_setinfo,
                   "<LIB-NAME libname | LIB-VER libver>",
                   "Sets information specific to the client or connection.", "7.2.0", "O(1)"),
    server_command(kGroup, "client|setname", 3, kPlain, &client_setname, "connection-name",
                   "Set the current connection name.", "2.6.9", "O(1)"),
    server_command(kGroup, "client|tracking", -3, kPlain, &client_tracking,
                   "<ON | OFF> [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] "
                   "[OPTIN] [OPTOUT] [NOLOOP]",
                   "Enable or disable server assisted client side caching support.", "6.0.0",
                   "O(1). Some options may introduce additional complexity"),
    server_command(
        kGroup, "client|trackinginfo", 2, kPlain, &client_trackinginfo, "",
        "Return information about server assisted client side caching for the current connection.",
        "6.2.0", "O(1)"),
    server_command(kGroup, "client|unblock", -3, kGoverns | kMayPark, &client_unblock,
                   "client-id [TIMEOUT | ERROR]",
                   "Unblock a client blocked in a blocking command from a different connection.",
                   "5.0.0", "O(log N) where N is the number of client connections"),
    server_command(kGroup, "client|unpause", 2, kGoverns | kMayPark, &client_unpause, "",
                   "Resume processing of clients that were paused.", "6.2.0",
                   "O(N) Where N is the number of paused clients"),
};

constexpr std::string_view kHelp =
    "CACHING (YES|NO)\n"
    "    Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.\n"
    "GETREDIR\n"
    "    Return the client ID we are redirecting to when tracking is enabled.\n"
    "GETNAME\n"
    "    Return the name of the current connection.\n"
    "ID\n"
    "    Return the ID of the current connection.\n"
    "INFO\n"
    "    Return information about the current client connection.\n"
    "KILL <ip:port>\n"
    "    Kill connection made from <ip:port>.\n"
    "KILL <option> <value> [<option> <value> [...]]\n"
    "    Kill connections. Options are:\n"
    "    * ADDR (<ip:port>|<unixsocket>:0)\n"
    "      Kill connections made from the specified address\n"
    "    * LADDR (<ip:port>|<unixsocket>:0)\n"
    "      Kill connections made to specified local address\n"
    "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)\n"
    "      Kill connections by type.\n"
    "    * USER <username>\n"
    "      Kill connections authenticated by <username>.\n"
    "    * SKIPME (YES|NO)\n"
    "      Skip killing current connection (default: yes).\n"
    "    * MAXAGE <maxage>\n"
    "      Kill connections that are at least so many seconds old.\n"
    "LIST [options ...]\n"
    "    Return information about client connections. Options:\n"
    "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)\n"
    "      Return clients of specified type.\n"
    "UNPAUSE\n"
    "    Stop the current client pause, resuming traffic.\n"
    "PAUSE <timeout> [WRITE|ALL]\n"
    "    Suspend all, or just write, clients for <timeout> milliseconds.\n"
    "REPLY (ON|OFF|SKIP)\n"
    "    Control the replies sent to the current connection.\n"
    "SETNAME <name>\n"
    "    Assign the name <name> to the current connection.\n"
    "UNBLOCK <clientid> [TIMEOUT|ERROR]\n"
    "    Unblock the specified blocked client.\n"
    "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]\n"
    "         [OPTIN] [OPTOUT] [NOLOOP]\n"
    "    Control server assisted client side caching.\n"
    "TRACKINGINFO\n"
    "    Report tracking status for the current connection.\n"
    "NO-EVICT (ON|OFF)\n"
    "    Protect current client connection from eviction.\n"
    "NO-TOUCH (ON|OFF)\n"
    "    Will not touch LRU/LFU stats when this mode is on.\n"
    "SETINFO <option> <value>\n"
    "    Set client meta attr. Options are:\n"
    "    * LIB-NAME: the client lib name.\n"
    "    * LIB-VER: the client lib version.";

constexpr ServerCommand kCommands[] = {
    container(kGroup, "client", "A container for client connection commands.", "2.4.0", kClient,
              kHelp),
};

}  // namespace client_table
}  // namespace

std::span<const ServerCommand> client_family() {
  return client_table::kCommands;
}

}  // namespace synchrodb
