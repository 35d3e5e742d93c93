// Takes the source's scripts along with the slots of a move. ioredis, and so BullMQ, sends the text
// of a script once for each connection, and never recovers from NOSCRIPT inside a transaction.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "engine/router/group_client.h"
#include "engine/scripting/catalog/script_cache.h"

namespace synchrodb {

// For one attempt at a move.
class ScriptExport {
 public:
  // Only so many of those used last follow: an application that never repeats a script must not
  // slow down every move, nor push all others out of the target.
  static constexpr std::size_t kRecent = 256;

  // Those that are neither sent yet nor among `of_target`, which may be null or out of date. At
  // most `limit`, the one used last first.
  ScriptCache::Kept due(const ScriptCache& of_source, const ScriptCache* of_target,
                        std::size_t limit) const;
  // False: the target did not answer. A script that it refuses stays due. Parks.
  bool send(GroupClient& target, const ScriptCache::Kept& scripts);

 private:
  std::set<std::string> sent_;  // by SHA-1
};

}  // namespace synchrodb
