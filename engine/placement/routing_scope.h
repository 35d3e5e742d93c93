// What a request needs of the database: by this clients route it, and groups admit it.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace synchrodb {

struct RoutingScope {
  enum class Kind : std::uint8_t {
    kKeys,           // nothing but `keys`; without any, every group will do
    kScatterGather,  // reads all slots: DBSIZE, KEYS, RANDOMKEY, SCAN
    kEverywhere,     // changes all groups at once: FLUSHALL, FLUSHDB, SWAPDB, FUNCTION LOAD ...
    kScriptCaches,   // SCRIPT
    kUnknown,        // one of those among other commands, or SORT with a pattern
  } kind = Kind::kKeys;
  // Views into the request, watched keys too. There may be repetitions, and words that only look
  // like keys.
  std::vector<std::string_view> keys;
  bool runs_script = false;
  bool publishes = false;
};

}  // namespace synchrodb
