#include "engine/sharding/cut.h"

#include <algorithm>
#include <utility>

#include "engine/placement/shard_state.h"
#include "engine/state/merge.h"

namespace synchrodb {
namespace {

constexpr std::string_view kCutMagic = "SDGS";
constexpr std::size_t kCutNumberBytes = 8;

constexpr int kCutAttempts = 5;
// For this node's own work under the lock. Clients wait meanwhile, and the resolver ends a lock
// that is much older.
constexpr Duration kLongestHold = milliseconds(800);
constexpr Duration kCatchUpTimeout = seconds(5);

using Readers = std::vector<std::unique_ptr<SnapshotReader>>;

class CutReader final : public SnapshotReader {
 public:
  explicit CutReader(Readers groups) : groups_(std::move(groups)), head_(kCutMagic) {
    put_fixed64(groups_.size(), head_);
    for (const auto& group : groups_) put_fixed64(group->size(), head_);
  }

  const SnapshotMeta& meta() const override { return groups_.front()->meta(); }
  std::uint64_t size() const override {
    std::uint64_t bytes = head_.size();
    for (const auto& group : groups_) bytes += group->size();
    return bytes;
  }
  Result<std::string> read(std::uint64_t offset, std::size_t max_bytes) override {
    std::string out = offset < head_.size() ? head_.substr(offset, max_bytes) : "";
    std::uint64_t begin = head_.size();
    for (const auto& group : groups_) {
      const std::uint64_t next = offset + out.size();
      if (out.size() < max_bytes && next < begin + group->size()) {
        Result<std::string> piece = group->read(next - begin, max_bytes - out.size());
        if (!piece) return piece.error();
        out += piece.value();
      }
      begin += group->size();
    }
    return out;
  }

 private:
  Readers groups_;
  std::string head_;
};

// A busy group would otherwise make one snapshot after the other, and replace that of the cut
// before it is opened. Writes that the lock refuses count towards the next one, too.
class SnapshotHold {
 public:
  explicit SnapshotHold(const ShardHost& host) : replicas_(host.replicas()) {
    for (Replica* replica : replicas_) replica->hold_snapshots();
  }
  ~SnapshotHold() {
    for (Replica* replica : replicas_) replica->release_snapshots();
  }
  SnapshotHold(const SnapshotHold&) = delete;
  SnapshotHold& operator=(const SnapshotHold&) = delete;

 private:
  std::vector<Replica*> replicas_;
};

// One attempt. Its errors say what it waited for in vain.
class Cutting {
 public:
  Cutting(Env& env, ShardHost& host, Client& client) : env_(env), host_(host), client_(client) {}

  Result<Readers> run() {
    // What can take long comes before the lock.
    if (Result<> level = catch_up(host_.replicas().size(), kCatchUpTimeout); !level) {
      return level.error();
    }
    await_snapshots();
    Result<> begun = Error{ErrorCode::kUnavailable, "the groups could not all be locked"};
    client_.with_all_locked([&](const TransactionId& lock, std::uint64_t groups) {
      begun = begin_snapshots(lock, groups);
    });
    if (!begun) return begun.error();
    return open_snapshots();
  }

 private:
  // A snapshot at any of these indexes shows the group at the moment of the cut.
  struct Part {
    Replica* replica;
    Index first;
    Index last = {};
  };

  static Error failure(GroupId group, const char* what) {
    return {ErrorCode::kUnavailable, "group " + std::to_string(group.value) + " " + what};
  }

  void pause() { sleep_until(env_.fibers, env_.clock.now() + milliseconds(1)); }

  Result<> catch_up(std::uint64_t groups, Duration timeout) {
    parts_.clear();
    for (GroupId id = kMetaGroup; id.value <= groups; id = id.next()) {
      const Outcome fresh = client_.read_index(id);
      if (fresh.kind != Outcome::Kind::kOk) return failure(id, "has no leader");
      parts_.push_back({host_.replica(id), fresh.index});
      if (parts_.back().replica == nullptr) return failure(id, "has not started at this node");
    }
    const Instant deadline = env_.clock.now() + timeout;
    for (const Part& part : parts_) {
      if (part.replica->protocol().status().commit < part.first) hasten(part.replica->group());
      if (await_applied(env_, *part.replica, part.first, deadline - env_.clock.now())) continue;
      return failure(part.replica->group(), "is behind at this node");
    }
    return {};
  }

  // A follower learns of a commit with the next entry or heartbeat, and clients may be locked out
  // until then. An empty transaction is such an entry.
  void hasten(GroupId group) {
    Request nothing;
    nothing.transaction = true;
    client_.group(group).post(nothing);
  }

  void await_snapshots() {
    for (const Part& part : parts_) {
      while (part.replica->snapshot_in_progress()) pause();
    }
  }

  // Each state has all that was acknowledged when the last lock was taken. If it still has its own
  // lock, then all were locked at that moment, and none has changed since.
  Result<> begin_snapshots(const TransactionId& lock, std::uint64_t groups) {
    const Duration hold = scaled_for_all_groups(host_, kLongestHold);
    if (Result<> level = catch_up(groups, hold); !level) return level;
    // Round trips do not count: another attempt would take as many.
    const Instant deadline = env_.clock.now() + hold;
    for (Part& part : parts_) {
      const Replica& replica = *part.replica;
      if (!begin_snapshot(part, deadline)) return failure(replica.group(), "began no snapshot");
      if (replica.state_machine().shards().transactions.find_lock(lock) == nullptr) {
        return failure(replica.group(), "was unlocked too early (see lock-patience-ms)");
      }
      part.last = replica.state_machine().applied();
    }
    return {};
  }

  // One that is under way may be of an earlier moment.
  bool begin_snapshot(const Part& part, Instant deadline) {
    Replica& replica = *part.replica;
    for (bool requested = false; env_.clock.now() < deadline; pause()) {
      const bool making = replica.snapshot_in_progress();
      const bool begun = making ? requested : replica.snapshot_index() >= part.first;
      if (begun && !replica.mid_command()) return true;
      if (!making && !std::exchange(requested, true)) replica.request_snapshot();
    }
    return false;
  }

  // Each as soon as it is made: a group whose next one is overdue begins it in spite of the hold.
  Result<Readers> open_snapshots() {
    Readers readers;
    for (const Part& part : parts_) {
      while (part.replica->snapshot_in_progress() && part.replica->snapshot_index() < part.first) {
        pause();
      }
      Result<std::unique_ptr<SnapshotReader>> opened = part.replica->open_snapshot();
      if (!opened) return opened.error();
      const Index index = opened.value()->meta().index;
      if (index < part.first || index > part.last) {
        return failure(part.replica->group(), "has not kept its snapshot");
      }
      readers.push_back(std::move(opened).value());
    }
    return readers;
  }

  Env& env_;
  ShardHost& host_;
  Client& client_;
  std::vector<Part> parts_;
};

}  // namespace

Result<std::unique_ptr<SnapshotReader>> take_cut(Env& env, ShardHost& host) {
  if (host.replica(kMetaGroup) == nullptr)
    return Error{ErrorCode::kUnavailable, "the node is recovering"};
  const SnapshotHold hold(host);
  Client client = make_host_client(env, host);
  const Instant deadline = env.clock.now() + kCatchUpTimeout;
  for (int attempt = 1;; ++attempt) {
    Result<Readers> readers = Cutting(env, host, client).run();
    if (readers) {
      return std::unique_ptr<SnapshotReader>(
          std::make_unique<CutReader>(std::move(readers).value()));
    }
    if (attempt == kCutAttempts || env.clock.now() >= deadline) return readers.error();
    sleep_until(env.fibers, env.clock.now() + milliseconds(100));
  }
}

bool begins_cut(std::string_view bytes) {
  return bytes.starts_with(kCutMagic);
}

// ---- reading -----------------------------------------------------------------------------------

std::string_view CutIntake::add_to_head(std::string_view bytes) {
  constexpr std::size_t kFixed = kCutMagic.size() + kCutNumberBytes;
  const auto fill_to = [&](std::size_t size) {
    const std::string_view part = bytes.substr(0, size - std::min(size, head_.size()));
    head_.append(part);
    bytes.remove_prefix(part.size());
    return head_.size() >= size;
  };
  if (!fill_to(kFixed)) return bytes;
  const std::uint64_t groups =
      ByteReader(std::string_view(head_).substr(kCutMagic.size())).fixed64();
  malformed_ = !begins_cut(head_) || groups < 2 || groups > kMaxGroups;
  if (malformed_ || !fill_to(kFixed + groups * kCutNumberBytes)) return bytes;
  ByteReader in(std::string_view(head_).substr(kFixed));
  for (GroupId id = kMetaGroup; id.value <= groups; id = id.next()) {
    lengths_.push_back(in.fixed64());
    intakes_.emplace_back(SnapshotMeta{}, lengths_.back(), StateMachineOptions{.group = id});
  }
  return bytes;
}

void CutIntake::add(std::string_view bytes) {
  if (malformed_) return;
  if (lengths_.empty()) bytes = add_to_head(bytes);
  for (std::size_t i = 0; i < intakes_.size(); ++i) {
    const std::string_view part = bytes.substr(0, lengths_[i] - intakes_[i].received());
    if (!part.empty()) intakes_[i].add(part);
    bytes.remove_prefix(part.size());
  }
  malformed_ = malformed_ || !bytes.empty();
}

Result<StateMachine> CutIntake::finish() {
  const auto corrupt = [](std::string why) { return Error{ErrorCode::kCorrupt, std::move(why)}; };
  if (malformed_ || intakes_.empty()) return corrupt("its list of groups is malformed");
  std::vector<StateMachine> states;
  for (SnapshotIntake& intake : intakes_) {
    if (Result<> whole = intake.finish(); !whole) {
      return Error{whole.error().code,
                   "group " + std::to_string(states.size() + 1) + ": " + whole.error().message};
    }
    states.push_back(intake.take_state());
  }
  if (states.front().shards().directory.groups() != states.size()) {
    return corrupt("it has another number of groups than its cluster had");
  }
  MergedGroups merged = merge_groups(std::move(states));
  if (merged.incomplete.empty()) return std::move(merged.state);
  return corrupt("no group has slot " + std::to_string(merged.incomplete.front().first));
}

}  // namespace synchrodb
