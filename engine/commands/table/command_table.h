// One table of every command: it drives lookup, arity checks, the read or write path, slot routing,
// dispatch and documentation.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/commands/context.h"
#include "engine/requests/reply.h"

namespace synchrodb {

enum class CommandGroup : std::uint8_t {
  kString,
  kHash,
  kSet,
  kList,
  kSortedSet,
  kBitmap,
  kGeneric,
  kTransactions,
  kConnection,
  kServer,
  kCluster,
  kScripting,
  kPubSub,
  kStream,
  kHyperLogLog,
  kGeo,
};

// Bits of CommandSpec::flags.
enum CommandFlag : std::uint32_t {
  kWrite = 1u << 0,      // goes through the log
  kRead = 1u << 1,       // goes to the read path
  kStateless = 1u << 2,  // needs no keys: answered where it arrives
  kSession = 1u << 3,    // handled by the connection's session: MULTI, EXEC, WATCH ...
  kFast = 1u << 4,       // O(1) or O(log n)
  kDenyOom = 1u << 5,    // may need more memory
  kCondition = 1u << 6,  // a read that answers 1 or 0: unless 1, its transaction does nothing
  kBlocking = 1u << 7,   // a write that may wait for something to take: Waiting in command.h
  kMayStore = 1u << 8,   // a write if it says where its result goes, else it changes nothing
};

// Of CommandSpec::key_count_at: the keys are the first half of what follows the word STREAMS.
inline constexpr int kKeysAfterStreams = -1;

struct CommandSpec {
  using Read = Reply (*)(const ReadContext&, Args);
  using Write = Reply (*)(WriteContext&, Args);

  std::string_view name;  // lower case
  int arity = 0;          // with the name; negative: at least that many
  std::uint32_t flags = 0;
  // Key positions as in Redis: argv indexes, last counted from the end if negative; 0: no keys.
  int first_key = 0;
  int last_key = 0;
  int key_step = 0;
  Read read = nullptr;    // null for session commands, and for what always writes
  Write write = nullptr;  // null for reads and session commands
  CommandGroup group = CommandGroup::kGeneric;
  std::string_view arguments;  // as a hint for people
  std::string_view summary;
  std::string_view since;  // the version of Redis that had it first; empty: SynchroDB's own
  std::string_view complexity;
  // The feature level that it came with (feature_level.h): below, nobody knows it.
  std::uint32_t feature_level = 0;
  // Where argv says how many keys follow, as in SINTERCARD; 0: it does not. Or kKeysAfterStreams.
  int key_count_at = 0;

  bool has(CommandFlag flag) const { return (flags & flag) != 0; }
  bool accepts(std::size_t argc) const {
    return arity >= 0 ? argc == static_cast<std::size_t>(arity)
                      : argc >= static_cast<std::size_t>(-arity);
  }
};

// Every command, in alphabetical order.
std::span<const CommandSpec> command_table();

// Case-insensitive; null if there is no such command.
const CommandSpec* find_command(std::string_view name);

// Redis' word for a group: "string", "generic" ...
std::string_view to_string(CommandGroup group);

// Of a kMayStore command: "store" before this position is a key or a member, and no option.
std::size_t first_option_position(Args argv);
// Where argv says where the result of a kMayStore command goes; 0: nowhere.
std::size_t store_position(Args argv);

// The positions in argv that hold keys, for an argument count that the command accepts.
std::vector<std::size_t> key_positions(const CommandSpec& spec, Args argv);
std::vector<std::size_t> key_positions(const CommandSpec& spec, std::span<const std::string> argv);

}  // namespace synchrodb
