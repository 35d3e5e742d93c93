// Watcher of engine/wire/database.capnp: the client's end of a watch, as each world reaches it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "engine/connection/watch_cursor.h"

namespace synchrodb {

// Keys from `from` on, up to `to` exclusively; `to` empty: no end.
struct KeyRange {
  std::string from;
  std::string to;
  bool contains(std::string_view key) const { return key >= from && (to.empty() || key < to); }
};

// Change.version of the schema.
inline std::uint64_t version_of(const WatchCursor::Batch::Item& item) {
  const bool puts = item.change != nullptr && !item.change->gone;
  return puts ? item.change->version : item.entry->version;
}

// Both methods park until the client has answered, or for the timeout.
class Watcher {
 public:
  enum class End : std::uint8_t { kFellBehind, kNoLeader, kShutdown };

  virtual ~Watcher() = default;

  // All changes up to `position` are told with these. False: the client is gone, or has not
  // answered.
  virtual bool tell(const WatchCursor::Batch& batch, const LogPosition& position,
                    Duration timeout) = 0;
  // The last call. A client that does not hear it notices the silence.
  virtual void end(End reason, const char* why, Duration timeout) = 0;
};

}  // namespace synchrodb
