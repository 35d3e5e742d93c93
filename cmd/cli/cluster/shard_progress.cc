#include "cmd/cli/cluster/shard_progress.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>

#include "cmd/cli/cluster/shard_tables.h"

namespace synchrodb::cli {
namespace {

using net::administration::PlacedNode;
using net::administration::Shards;

constexpr const char* kMovesGoOn = "the moves go on. See `cluster groups` at another node";

class MoveCount {
 public:
  explicit MoveCount(const char* unit) : unit_(unit) {}

  // True: it has changed.
  bool update(std::uint32_t left) {
    all_ = std::max(all_, left);
    return std::exchange(left_, left) != left;
  }

  std::string text(double seconds) const {
    if (left_ == 0) return "";
    std::string line = std::to_string(all_ - left_) + " of " + std::to_string(all_) + " " + unit_;
    if (left_ < all_) line += ", " + format_span(seconds * left_ / (all_ - left_)) + " left";
    return line + " ";
  }

 private:
  const char* unit_;
  std::uint32_t all_ = 0;
  std::uint32_t left_ = 0;
};

Error stall_of(const Operator& op, const Shards& shards) {
  if (may_be_stale(shards)) {
    return {ErrorCode::kTimeout,
            "this node knows no leader of group 1, and cannot tell whether slots move. "
            "See `cluster groups` at another node"};
  }
  const bool of_slots = shards.slots_to_move > 0;
  return {ErrorCode::kTimeout,
          std::string(of_slots ? "no slot" : "no replica") + " has moved for " +
              format_span(op.timeout_seconds()) + ", and " +
              std::to_string(of_slots ? shards.slots_to_move : shards.replicas_to_move) +
              " are left" + (shards.obstacle.empty() ? "" : ": " + shards.obstacle) +
              ". The cluster goes on trying: see `cluster groups`"};
}

}  // namespace

Result<Shards> ask_shards(Operator& op, const char* consequence) {
  Result<Operator::Client*> node = op.node();
  if (!node) return node.error();
  return op.ask(node.value()->shards(), consequence);
}

bool limits_copies(Operator& op) {
  const Result<Shards> shards = ask_shards(op, kNothingChanged);
  return shards && shards.value().copies > 0;
}

Result<Shards> await_moves(Operator& op, std::uint64_t newcomer) {
  using Clock = std::chrono::steady_clock;
  const auto since = [](Clock::time_point then) {
    return std::chrono::duration<double>(Clock::now() - then).count();
  };
  const bool shows = isatty(STDERR_FILENO) != 0;
  const auto start = Clock::now();
  auto progressed = start;
  MoveCount slots("slots");
  MoveCount replicas("replicas");
  std::uint64_t received = 0;
  while (true) {
    Result<Shards> asked = ask_shards(op, kMovesGoOn);
    if (shows) std::fputs("\r\033[K", stderr);
    if (!asked) return asked;
    const Shards& shards = asked.value();
    const bool placed =
        newcomer == 0 || std::ranges::count(shards.nodes, newcomer, &PlacedNode::node) > 0;
    if (placed && shards.slots_to_move == 0 && shards.replicas_to_move == 0) return asked;
    if (slots.update(shards.slots_to_move)) progressed = Clock::now();
    if (replicas.update(shards.replicas_to_move)) progressed = Clock::now();
    if (std::exchange(received, shards.received_bytes) < shards.received_bytes)
      progressed = Clock::now();
    if (since(progressed) > op.timeout_seconds()) return stall_of(op, shards);
    if (shows) {
      std::string line = slots.text(since(start)) + replicas.text(since(start));
      if (received > 0) line += "+" + std::to_string(received >> 20) + " MiB ";
      std::fprintf(stderr, "%s(after Ctrl-C they go on moving)", line.c_str());
    }
    op.context().dialer.timer().afterDelay(50 * kj::MILLISECONDS).wait(op.context().io.waitScope);
  }
}

}  // namespace synchrodb::cli
