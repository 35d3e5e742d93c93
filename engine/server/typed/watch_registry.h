// The watches of a node's clients: each is a fiber that tells one client of the changes that the
// node's histories remember.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/connection/watch_cursor.h"
#include "engine/server/parts/server_parts.h"
#include "engine/server/typed/watcher.h"

namespace synchrodb {

class RunningWatch;

// What the client holds. The watch ends when this is destroyed, which must happen before the
// registry is.
class WatchHandle {
 public:
  explicit WatchHandle(std::shared_ptr<RunningWatch> watch) : watch_(std::move(watch)) {}
  ~WatchHandle();
  WatchHandle(const WatchHandle&) = delete;
  WatchHandle& operator=(const WatchHandle&) = delete;

 private:
  std::shared_ptr<RunningWatch> watch_;
};

class WatchRegistry {
 public:
  // `parts` outlives the registry.
  explicit WatchRegistry(const ServerParts& parts);
  ~WatchRegistry();
  WatchRegistry(const WatchRegistry&) = delete;
  WatchRegistry& operator=(const WatchRegistry&) = delete;

  std::size_t size() const { return count_; }
  // Whether the node remembers all changes behind the position.
  bool remembers(const LogPosition& position) const;
  // Begins to tell `watcher` of the range's changes behind `after`. If the node ends the watch,
  // the watcher is told why; it does so once `permitted` is false. `ended` is called once when the
  // watch is over.
  std::unique_ptr<WatchHandle> start(KeyRange range, LogPosition after,
                                     std::unique_ptr<Watcher> watcher,
                                     std::function<bool()> permitted, std::function<void()> ended);
  // Ends all watches.
  void shut_down();
  bool closed() const { return closed_; }

 private:
  friend class RunningWatch;

  WatchCursor make_cursor(KeyRange range, LogPosition after) const;
  void wake_all();

  const ServerParts& parts_;
  std::size_t count_ = 0;
  bool closed_ = false;
  std::vector<RunningWatch*> sleeping_;  // to be woken by the next change
};

}  // namespace synchrodb
