// DEBUG: the few subcommands that client libraries' tests use. It looks at its arguments by itself,
// as in Redis, where it is not a container.
#include <algorithm>
#include <cmath>

#include "engine/base/numbers.h"
#include "engine/scripting/catalog/sha.h"
#include "engine/server/commands/call/command_state.h"
#include "engine/server/commands/call/replies.h"
#include "engine/server/commands/keys/families.h"
#include "engine/server/commands/keys/value_encoding.h"

namespace synchrodb {
namespace {

constexpr double kLongestSleepSeconds = 3600;

// Only this connection sleeps. What is not a number is zero, as strtod has it.
Reply sleep(ServerCall& call) {
  const double asked = static_cast<double>(parse_long_double(call[2]).value_or(0));
  const double bounded = std::isfinite(asked) ? std::clamp(asked, 0.0, kLongestSleepSeconds) : 0;
  call.context.sleep(call.client, nanoseconds(std::llround(bounded * 1e9)));
  return Reply::ok();
}

Reply object(ServerCall& call) {
  ValueFacts facts;
  if (auto error = look_at_value(call, call[2], facts)) return *error;
  if (!facts.exists) return errors::no_such_key();
  return Reply::status("Value at:0x0 refcount:1 encoding:" + std::string(facts.encoding) +
                       " serializedlength:" + std::to_string(facts.bytes + 1) +
                       " lru:0 lru_seconds_idle:0");
}

// All that is in memory is on disk already; so nothing is read back.
Reply reload(ServerCall& call) {
  const Result<> saved = call.context.save_snapshot();
  return saved ? Reply::ok() : errors::failed(saved.error().message);
}

// One digest for each key: the same for what DUMP gives the same bytes.
Reply digest_values(ServerCall& call) {
  constexpr std::size_t kFooterBytes = 10;
  std::vector<Reply> digests;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const Reply dump = call.context.read({"DUMP", call[i]}, call.client.session.database());
    if (dump.is_error()) return dump;
    const std::string_view value = dump.is_nil() ? std::string_view() : dump.text();
    digests.push_back(Reply::status(value.empty()
                                        ? std::string(40, '0')
                                        : sha_of(value.substr(0, value.size() - kFooterBytes))));
  }
  return Reply::array(std::move(digests));
}

Reply debug(ServerCall& call) {
  const std::string& what = call[1];
  if (call.size() == 2 && is(what, "HELP")) return show_help(call);
  if (call.size() == 3 && is(what, "SLEEP")) return sleep(call);
  if (call.size() == 3 && is(what, "OBJECT")) return object(call);
  if (call.size() == 3 && is(what, "ERROR")) return errors::failed(call[2]);
  if (call.size() == 3 && is(what, "SET-ACTIVE-EXPIRE")) {
    call.context.set_active_expiry(parse_integer(call[2]).value_or(0) != 0);
    return Reply::ok();
  }
  if (is(what, "RELOAD") || (call.size() == 2 && is(what, "LOADAOF"))) return reload(call);
  if (is(what, "DIGEST-VALUE")) return digest_values(call);
  // Lists have no such nodes.
  if (call.size() == 3 && is(what, "QUICKLIST-PACKED-THRESHOLD")) return Reply::ok();
  if (is(what, "RESTART") || is(what, "SEGFAULT") || is(what, "PANIC") || is(what, "OOM") ||
      is(what, "POPULATE")) {
    return errors::failed("DEBUG " + in_upper_case(what) + " is not supported by SynchroDB");
  }
  return errors::unknown_subcommand_or_arity(call);
}

namespace debug_table {

constexpr CommandGroup kGroup = CommandGroup::kServer;

constexpr std::string_view kHelp =
    "DIGEST-VALUE <key> [<key> ...]\n"
    "    Output a hex signature of the values of all the specified keys.\n"
    "ERROR <string>\n"
    "    Return a Redis protocol error with <string> as message. Useful for clients\n"
    "    unit tests to simulate Redis errors.\n"
    "LOADAOF\n"
    "    The same as RELOAD.\n"
    "OBJECT <key>\n"
    "    Show low level info about `key` and associated value.\n"
    "QUICKLIST-PACKED-THRESHOLD <size>\n"
    "    Accepted, and without effect: lists have no such nodes here.\n"
    "RELOAD [option ...]\n"
    "    Save a snapshot. The dataset stays in memory.\n"
    "SET-ACTIVE-EXPIRE <0|1>\n"
    "    Setting it to 0 disables expiring keys in background when they are not\n"
    "    accessed (otherwise the Redis behavior). Setting it to 1 reenables back the\n"
    "    default.\n"
    "SLEEP <seconds>\n"
    "    Stop serving this connection for <seconds>. Decimals allowed.";

constexpr ServerCommand kDebug = [] {
  ServerCommand command =
      server_command(kGroup, "debug", -2, kAdmin | kNoScript | kLoading | kStale | kMayPark, &debug,
                     "", "A container for debugging commands.", "1.0.0", "Depends on subcommand");
  command.help = kHelp;
  return command;
}();
constexpr ServerCommand kCommands[] = {kDebug};

}  // namespace debug_table
}  // namespace

std::span<const ServerCommand> debug_family() {
  return debug_table::kCommands;
}

}  // namespace synchrodb
