// Redis' error texts, to the letter.
#pragma once

#include <string>
#include <string_view>

#include "engine/requests/reply.h"

namespace synchrodb::errors {

// The answer to a command that may need more memory when all that is allowed is in use. Such a
// request never reaches the log: ClientReply::why has this text.
inline constexpr std::string_view kOutOfMemory =
    "OOM command not allowed when used memory > 'maxmemory'.";
// Between nodes, in the place of a reply that does not fit a frame: to reads, and to writes, which
// were executed. Only the first release does not ask for such replies in pieces. The first also
// answers a batch of reads beyond kMaxReplyBytes, which is then asked for apart.
inline constexpr std::string_view kReplyTooLarge =
    "ERR the reply is larger than what travels between nodes (64 MiB): ask for less at once, or "
    "ask the leader";
inline constexpr std::string_view kWriteReplyTooLarge =
    "ERR the reply is too large to travel between nodes; the command was executed, and only the "
    "leader can give its reply";
// Beyond kMaxReplyBytes (reply_limit.h); and in the place of one of several replies, of which the
// earlier ones are as much already.
inline constexpr std::string_view kReplyOverLimit =
    "ERR the reply would be larger than 1 GiB: ask for less at once";
inline constexpr std::string_view kReplyLeftOut =
    "ERR the command was executed, but the replies of this request are larger than 1 GiB together";
// The answer to what not every node of the cluster knows yet, with the command's name. Such a
// request never reaches the log: ClientReply::why has this text.
inline constexpr std::string_view kFeatureGated = "UPGRADING";
inline std::string feature_gated(std::string_view command) {
  return std::string(kFeatureGated) + " '" + std::string(command) +
         "' can be used once every node of the cluster runs a release that has it: "
         "'synchrodb-cli cluster status' names those that do not";
}
// In the place of a reply, to a request that waits (command.h): ask again. No client sees it.
inline constexpr std::string_view kNothingYet = "NOTHINGYET";
// To a request whose session has seen a later one.
inline constexpr std::string_view kStaleSequence = "ERR session: stale sequence";
// To the commands of a pipeline, which are not all of one group: none was executed. No client sees
// it.
inline constexpr std::string_view kAskApart = "ASKAPART";
// To a plan that would found groups on other nodes than the first group's voters.
inline constexpr std::string_view kStaleFounders =
    "ERR the members are changing, or this node has missed a change";
// Whether an error is one of those that a request gets before it is in the log, because of a
// command that may be the only one of them to deserve it.
inline bool refused_before_the_log(std::string_view why) {
  return why == kOutOfMemory || why == kStaleFounders || why.starts_with(kFeatureGated);
}

inline Reply wrong_type() {
  return Reply::error("WRONGTYPE Operation against a key holding the wrong kind of value");
}
inline Reply syntax() {
  return Reply::error("ERR syntax error");
}
inline Reply out_of_range() {
  return Reply::error("ERR value is out of range");
}
inline Reply not_positive() {
  return Reply::error("ERR value is out of range, must be positive");
}
// Of commands that say how many keys follow.
inline Reply no_keys() {
  return Reply::error("ERR numkeys should be greater than 0");
}
inline Reply fewer_arguments() {
  return Reply::error("ERR Number of keys can't be greater than number of args");
}
// To the least 64-bit integer, where its negation is needed as well.
inline Reply too_negative() {
  return Reply::error(
      "ERR value is out of range, value must between -9223372036854775807 and "
      "9223372036854775807");
}
inline Reply not_integer() {
  return Reply::error("ERR value is not an integer or out of range");
}
inline Reply not_float() {
  return Reply::error("ERR value is not a valid float");
}
inline Reply no_such_key() {
  return Reply::error("ERR no such key");
}
inline Reply string_too_long() {
  return Reply::error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
}
inline Reply offset_out_of_range() {
  return Reply::error("ERR offset is out of range");
}
inline Reply bit_offset() {
  return Reply::error("ERR bit offset is not an integer or out of range");
}
inline Reply increment_overflow() {
  return Reply::error("ERR increment or decrement would overflow");
}
inline Reply invalid_expire(std::string_view command) {
  return Reply::error("ERR invalid expire time in '" + std::string(command) + "' command");
}
inline Reply wrong_arity(std::string_view command) {
  return Reply::error("ERR wrong number of arguments for '" + std::string(command) + "' command");
}
// An error is one line of the protocol.
inline std::string one_line(std::string_view text) {
  std::string line(text);
  for (char& c : line) {
    if (c == '\r' || c == '\n') c = ' ';
  }
  return line;
}
// `argv` as the client sent it, at least the name.
template <class Argv>
Reply unknown_command(const Argv& argv) {
  std::string text = "ERR unknown command '";
  text.append(std::string_view(argv[0]).substr(0, 128));
  text.append("', with args beginning with: ");
  std::string arguments;
  for (std::size_t i = 1; i < argv.size() && arguments.size() < 128; ++i) {
    const std::string_view argument(argv[i]);
    arguments.push_back('\'');
    arguments.append(argument.substr(0, 128 - (arguments.size() - 1)));
    arguments.append("' ");
  }
  return Reply::error(one_line(text + arguments));
}

}  // namespace synchrodb::errors
