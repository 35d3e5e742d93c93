// One pass over an encoded request, shared by decode() and by apply(), which wants views of the
// arguments instead of copies.
#pragma once

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/base/codec.h"
#include "engine/requests/command.h"

namespace synchrodb {

inline constexpr std::uint8_t kRequestVersion = 1;
inline constexpr std::uint8_t kTransactionFlag = 1;
inline constexpr int kDatabaseShift = 4;           // in the same byte as the kind
inline constexpr std::uint8_t kWaitingFlags = 14;  // a Waiting, one bit up
inline constexpr std::uint8_t kNoGrowthFlag = 16;
inline constexpr std::uint8_t kRestrictedFlag = 32;
inline constexpr std::uint8_t kCeilingFlag = 64;
// No sum of a ceiling and a weight overflows.
inline constexpr std::uint64_t kMaxCeiling = std::uint64_t{1} << 62;

struct RequestHead {
  RequestKind kind = RequestKind::kExecute;
  SessionId session;
  std::uint64_t sequence = 0;
  bool transaction = false;
  std::uint8_t database = 0;
  Waiting waiting = Waiting::kNot;
  bool may_grow = true;
  bool restricted = false;
  std::string_view permissions;  // if so. They come last, and only read_request() finds them
  bool has_ceiling = false;
  std::uint64_t ceiling = 0;  // if so; it follows the permissions
};

inline bool read_head(ByteReader& in, RequestHead& head) {
  if (in.byte() != kRequestVersion) return false;
  const std::uint8_t both = in.byte();
  head.database = both >> kDatabaseShift;
  const std::uint8_t kind = both & 15;
  if (kind > static_cast<std::uint8_t>(RequestKind::kStamp)) return false;
  head.kind = static_cast<RequestKind>(kind);
  head.session = SessionId{in.varint()};
  head.sequence = in.varint();
  const std::uint8_t flags = in.byte();
  head.transaction = (flags & kTransactionFlag) != 0;
  head.waiting = static_cast<Waiting>((flags & kWaitingFlags) >> 1);
  head.may_grow = (flags & kNoGrowthFlag) == 0;
  head.restricted = (flags & kRestrictedFlag) != 0;
  head.has_ceiling = (flags & kCeilingFlag) != 0;
  constexpr int kKnownFlags =
      kTransactionFlag | kWaitingFlags | kNoGrowthFlag | kRestrictedFlag | kCeilingFlag;
  return (flags & ~kKnownFlags) == 0 && head.waiting <= Waiting::kOver && in.ok();
}

// Calls, in order: sink.command(count), sink.argument(view) count times ...; then
// sink.watch(key, version) for each watched key. False if the payload is not a request; the sink
// may have been called by then. The views live as long as the payload.
template <class Sink>
bool read_request(std::string_view payload, RequestHead& head, Sink& sink) {
  ByteReader in(payload);
  if (!read_head(in, head)) return false;
  const std::size_t commands = in.count(2);
  std::size_t arguments_left = kMaxRequestArguments;
  for (std::size_t i = 0; i < commands && in.ok(); ++i) {
    const std::size_t arguments = in.count();
    if (arguments == 0 || arguments > arguments_left) return false;
    arguments_left -= arguments;
    sink.command(arguments);
    for (std::size_t j = 0; j < arguments && in.ok(); ++j) sink.argument(in.string());
  }
  const std::size_t watched = in.count(2);
  for (std::size_t i = 0; i < watched && in.ok(); ++i) {
    const std::string_view key = in.string();
    sink.watch(key, in.varint());
  }
  head.permissions = head.restricted ? in.string() : std::string_view();
  head.ceiling = head.has_ceiling ? in.varint() : 0;
  if (!in.ok() || !in.at_end()) return false;

  // Meaningless combinations are malformed too: a request has one encoding.
  const bool executes = head.kind == RequestKind::kExecute;
  if (!executes && (commands > 0 || watched > 0 || head.transaction || head.database > 0)) {
    return false;
  }
  if (executes && commands == 0 && !head.transaction) return false;
  const bool alone = executes && head.session && commands == 1 && watched == 0 && !head.transaction;
  if (head.waiting != Waiting::kNot && !alone) return false;
  if (!executes && !head.may_grow) return false;
  if (head.restricted && (!executes || head.permissions.empty())) return false;
  if (head.has_ceiling && (!executes || head.ceiling == 0 || head.ceiling > kMaxCeiling))
    return false;
  return true;
}

// The commands of a request as views into its payload.
struct RequestViews {
  std::vector<std::string_view> arguments;  // of all commands, one after the other
  std::vector<std::size_t> counts;          // of each command
  std::vector<std::pair<std::string_view, std::uint64_t>> watched;

  // Keeps ordinary buffers for the next request and hands huge ones back.
  void clear() {
    constexpr std::size_t kKept = 1024;
    if (std::max({arguments.capacity(), counts.capacity(), watched.capacity()}) > kKept) {
      *this = RequestViews();
    }
    arguments.clear();
    counts.clear();
    watched.clear();
  }
  void command(std::size_t count) {
    counts.push_back(count);
    if (count > arguments.capacity()) arguments.reserve(arguments.size() + count);
  }
  void argument(std::string_view bytes) { arguments.push_back(bytes); }
  void watch(std::string_view key, std::uint64_t version) { watched.emplace_back(key, version); }
};

}  // namespace synchrodb
