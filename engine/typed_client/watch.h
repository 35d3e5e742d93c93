// The client's side of a watch, which goes on at another node without gap or repetition: where to
// resume, whether changes were missed, and when to leave a node. No I/O and no clock.
//
// A driver goes round this loop until a Step is kFail:
//   1. get the NodeChoice's connection; if there is none, on_not_connected()
//   2. subscribe(), and send what it says
//   3. on_subscribed(), or on_failure() if no answer has come by Subscription::until
//   4. if the Step is kFollow: on_changes() for each call of the node, until the node ends the
//      watch, the connection ends, or is_silent(); then on_ended()
//   5. wait until the program has taken all batches, and for Settings::pause
#pragma once

#include <cstdint>

#include "engine/typed_client/call_outcome.h"
#include "engine/typed_client/node_choice.h"
#include "engine/typed_client/settings.h"

namespace synchrodb::typed {

// As the parameters of `watch` in database.capnp.
struct WatchStart {
  std::uint64_t from = 0;
  Position after = {};
};

// As its results.
struct WatchResponse {
  CallOutcome outcome;
  std::uint64_t begin = 0;
  bool complete = false;
  Position position = {};
};

class Watch {
 public:
  // How often a driver asks is_silent().
  static constexpr Duration kSilenceCheckInterval = seconds(1);

  struct Subscription {
    WatchStart start;
    Instant until;
  };

  struct Step {
    enum class Kind : std::uint8_t { kFollow, kAgain, kFail } kind = Kind::kAgain;
    bool missed = false;  // kFollow: first tell the program that it has missed changes
    Error error = {};     // kFail
  };

  // `nodes` outlives the watch.
  Watch(const Settings& settings, NodeChoice& nodes, WatchStart start);

  Step on_not_connected(const Failure& failure);
  Subscription subscribe(ConnectionId connection, Instant now);
  Step on_subscribed(WatchResponse response, Instant now);
  Step on_failure(const Failure& failure, Instant now);

  void on_changes(Position position, std::uint64_t up_to, Instant now);
  // The program has taken a batch.
  void on_taken(Instant now) { heard_ = now; }
  // `backlog`: the program has batches to take. The node waits for that, and is silent meanwhile.
  bool is_silent(bool backlog, Instant now) const;
  // Why makes no difference: the node that is asked next says whether anything was missed.
  void on_ended() { nodes_.give_up(connection_); }

  // All changes up to here have been told, or were missed. Empty: the watch has no position.
  const Position& position() const { return position_; }
  // The first group's first entry that was not told of; 0: from now on.
  std::uint64_t next() const { return next_; }

 private:
  void reach(Position position, std::uint64_t up_to);
  Step fail(Error error);

  const Settings settings_;
  NodeChoice& nodes_;
  const std::uint64_t from_;  // as the program gave it; 0: it gave none
  std::uint64_t next_;
  Position position_;
  Duration attempt_timeout_;  // for a node to begin the watch
  // Of the latest subscription.
  ConnectionId connection_;
  Instant until_;
  Instant heard_;
};

}  // namespace synchrodb::typed
