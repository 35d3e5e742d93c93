// The watches of a node's clients: each a fiber that tells one client of the changes which the
// node's histories remember.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "engine/connection/watch_cursor.h"
#include "engine/wire/database.capnp.h"
#include "net/rpc/database_requests.h"
#include "net/rpc/database_service.h"

namespace synchrodb::net {

inline constexpr std::size_t kMaxWatches = 1024;
inline constexpr std::size_t kMaxWatchesPerConnection = 64;

void write_position(const LogPosition& position, capnp::List<std::uint64_t>::Builder out);

class Watching;

class WatchRegistry {
 public:
  explicit WatchRegistry(const DatabaseParts& parts);
  ~WatchRegistry();

  std::size_t size() const { return count_; }
  bool full() const { return count_ >= kMaxWatches || closed_; }

  // Whether the node remembers all changes behind it.
  bool remembers(const LogPosition& position) const;
  // Begins to tell `watcher` of the range's changes behind `after`. The watch ends
  // when the capability is dropped, or by the registry's decision, of which the watcher is told.
  // `ended` is called once when it is over.
  wire::Watch::Client start(KeyRange range, LogPosition after, wire::Watcher::Client watcher,
                            std::function<void()> ended);
  void shut_down();
  bool closed() const { return closed_; }

 private:
  friend class Watching;

  const DatabaseParts& parts_;
  std::size_t count_ = 0;
  bool closed_ = false;
  std::vector<Watching*> sleeping_;  // to be woken by the next change
};

}  // namespace synchrodb::net
