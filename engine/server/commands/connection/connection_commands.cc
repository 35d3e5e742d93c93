// The connection itself: AUTH HELLO SELECT QUIT RESET, READONLY READWRITE ASKING, TIME LOLWUT.
// (PING and ECHO are the engine's.)
#include "engine/keyspace/databases.h"
#include "engine/server/commands/acl/credentials.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/connection/client_filter.h"
#include "engine/server/commands/connection/families.h"

namespace synchrodb {
namespace {

bool authenticate(ServerCall& call, const Credentials& given) {
  std::optional<acl::Login> login = call.context.log_in(given.user, given.password);
  if (!login) {
    call.commands.note_denial(call.client, "auth", "AUTH", std::string(given.user));
    return false;
  }
  call.client.authenticated = true;
  call.client.logged_in = call.context.now();
  call.client.login = *std::move(login);
  return true;
}

Reply auth(ServerCall& call) {
  if (call.size() > 3) return errors::syntax();
  if (call.size() == 2 && call.commands.is_open()) call.context.refresh_users();
  const std::optional<Credentials> given = credentials_in(call.argv, call.commands.is_open());
  if (!given) {
    return Reply::error(
        "ERR AUTH <password> called without any password configured for the default user. Are you "
        "sure your configuration is correct?");
  }
  return authenticate(call, *given) ? Reply::ok() : errors::wrong_password();
}

Reply greeting(ServerCall& call) {
  const ClusterFacts cluster = call.context.cluster();
  const bool standalone = cluster.looks_standalone(call.client);
  return MapReply()
      .put("server", "redis")  // what clients look for
      .put("version", kRedisVersion)
      .put("proto", call.client.resp)
      .put("id", static_cast<std::int64_t>(call.client.id))
      .put("mode", standalone ? "standalone" : "cluster")
      .put("role", standalone || cluster.leads() ? "master" : "replica")
      .put("modules", Reply::array({}))
      .take();
}

Reply hello(ServerCall& call) {
  HelloArguments options;
  if (auto error = parse_hello(call.argv, options)) return *error;
  if (options.credentials && !authenticate(call, *options.credentials))
    return errors::wrong_password();
  if (call.commands.needs_password(call.client) && !call.commands.has_open_sentinel()) {
    return Reply::error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "AUTH <user> <pass> option can be used to authenticate the client and select the RESP "
        "protocol version at the same time");
  }
  if (options.name != nullptr && !valid_client_name(*options.name)) return invalid_client_name();
  if (options.name != nullptr) call.client.name = *options.name;
  call.client.resp = options.version.value_or(call.client.resp);
  return greeting(call);
}

Reply select(ServerCall& call) {
  const Number index = parse_int32(call[1]);
  if (index.error) return *index.error;
  if (index.value < 0 || index.value >= static_cast<std::int64_t>(kDatabases)) {
    return Reply::error("ERR DB index is out of range");
  }
  Session& session = call.client.session;
  const auto database = static_cast<std::uint8_t>(index.value);
  if (database == session.database()) return Reply::ok();
  if (!session.watched().empty()) {
    return Reply::error("ERR UNWATCH comes first: watched keys are of one database");
  }
  session.select(database);
  return Reply::ok();
}

Reply quit(ServerCall& call) {
  call.client.close_after_reply = true;
  return Reply::ok();
}

Reply reset(ServerCall& call) {
  ClientState& client = call.client;
  if (is_subscribed(call.client)) call.client.uncounted = Uncounted::kRemoved;
  call.commands.stop_pushes(client);
  client.session.reset();
  client.queued.clear();
  client.replies.reset();
  client.name.clear();
  client.resp = 2;
  client.migrating_slot = -1;
  client.readonly = client.asking = client.no_evict = client.no_touch = false;
  call.commands.greet(client);
  return Reply::status("RESET");
}

Reply readonly(ServerCall& call) {
  call.client.readonly = true;
  return Reply::ok();
}

Reply readwrite(ServerCall& call) {
  call.client.readonly = false;
  return Reply::ok();
}

Reply asking(ServerCall& call) {
  call.client.asking = true;
  return Reply::ok();
}

Reply time(ServerCall& call) {
  const std::int64_t us = call.context.wall_us();
  return Reply::array({bulk(std::to_string(us / 1'000'000)), bulk(std::to_string(us % 1'000'000))});
}

Reply lolwut(ServerCall& call) {
  if (call.size() > 2 && is(call[1], "VERSION")) {
    const Number version = parse_number(call[2]);
    if (version.error) return *version.error;
  }
  // Two clocks that disagree: what this database is about.
  return text_reply(
      "  .--------.      .--------.\n"
      " /   12     \\    /     12   \\\n"
      "|    |       |  |      /     |\n"
      "|9   o----- 3|  |9    o     3|\n"
      "|            |  |      \\     |\n"
      " \\    6     /    \\     6    /\n"
      "  '--------'      '--------'\n"
      "SynchroDB ver. " +
      call.context.server().version + "\n");
}

namespace connection_table {

constexpr ServerCommand kCommands[] = {
    server_command(CommandGroup::kConnection, "auth", -2,
                   kNoScript | kLoading | kStale | kFast | kNoAuth | kAllowBusy |
                       kConnectionCategory | kUncounted | kMayPark,
                   &auth, "[username] password", "Authenticate to the server.", "1.0.0",
                   "O(N) where N is the number of passwords defined for the user"),
    server_command(CommandGroup::kConnection, "hello", -1,
                   kNoScript | kLoading | kStale | kFast | kNoAuth | kAllowBusy |
                       kConnectionCategory | kUncounted | kMayPark,
                   &hello, "[protover [AUTH username password] [SETNAME clientname]]",
                   "Handshake with Redis.", "6.0.0", "O(1)"),
    server_command(CommandGroup::kConnection, "select", 2,
                   kLoading | kStale | kFast | kConnectionCategory, &select, "index",
                   "Change the selected database for the current connection.", "1.0.0", "O(1)"),
    server_command(CommandGroup::kConnection, "quit", -1,
                   kNoScript | kLoading | kStale | kFast | kNoAuth | kAllowBusy |
                       kConnectionCategory | kNeverQueued | kWhileSubscribed,
                   &quit, "", "Close the connection.", "1.0.0", "O(1)"),
    server_command(CommandGroup::kConnection, "reset", 1,
                   kNoScript | kLoading | kStale | kFast | kNoAuth | kAllowBusy |
                       kConnectionCategory | kNeverQueued | kWhileSubscribed,
                   &reset, "", "Reset the connection.", "6.2.0", "O(1)"),
    server_command(CommandGroup::kCluster, "readonly", 1,
                   kLoading | kStale | kFast | kConnectionCategory, &readonly, "",
                   "Enables read queries for a connection to a cluster replica node.", "3.0.0",
                   "O(1)"),
    server_command(CommandGroup::kCluster, "readwrite", 1,
                   kLoading | kStale | kFast | kConnectionCategory, &readwrite, "",
                   "Disables read queries for a connection to a cluster replica node.", "3.0.0",
                   "O(1)"),
    server_command(CommandGroup::kCluster, "asking", 1, kFast | kConnectionCategory, &asking, "",
                   "Sent by cluster clients after an -ASK redirect.", "3.0.0", "O(1)"),
    server_command(CommandGroup::kServer, "time", 1, kLoading | kStale | kFast, &time, "",
                   "Return the current server time.", "2.6.0", "O(1)", "nondeterministic_output"),
    server_command(CommandGroup::kServer, "lolwut", -1, kRead | kFast, &lolwut, "[VERSION version]",
                   "Display some computer art and the Redis version.", "5.0.0", ""),
};

}  // namespace connection_table
}  // namespace

std::span<const ServerCommand> connection_family() {
  return connection_table::kCommands;
}

}  // namespace synchrodb
