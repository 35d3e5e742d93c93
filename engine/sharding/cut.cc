#include "engine/sharding/cut.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <utility>

#include "engine/env/knob.h"
#include "engine/placement/shard_state.h"
#include "engine/sharding/cut_service.h"
#include "engine/sharding/lost_groups.h"
#include "engine/state/merge.h"
#include "engine/state/refound.h"

namespace synchrodb {
namespace {

constexpr std::string_view kCutMagic = "SDGS";
constexpr std::size_t kCutNumberBytes = 8;

constexpr int kCutAttempts = 5;
// For this node's own work under the lock. Clients wait meanwhile, and the resolver ends a lock
// that is much older.
const TimeKnob kLongestHold{"cut-hold-ms", milliseconds(800), milliseconds(2)};
const TimeKnob kCatchUpTimeout{"cut-catch-up-ms", seconds(5), milliseconds(10)};

using Readers = std::vector<std::unique_ptr<SnapshotReader>>;

// Keeps the parts at other nodes from being forgotten while earlier ones are made or read.
class KeepAlive {
 public:
  void add(Env& env, std::function<void()> keep_alive) {
    if (parts_->empty())
      env.fibers.spawn("cut keep-alive",
                       [&env, parts = std::weak_ptr(parts_)] { run(env, parts); });
    parts_->push_back(std::move(keep_alive));
  }

 private:
  using Parts = std::vector<std::function<void()>>;
  static constexpr Duration kInterval = seconds(5);

  static void run(Env& env, const std::weak_ptr<Parts>& of_owner) {
    while (true) {
      sleep_until(env.fibers, env.clock.now() + kInterval);
      const std::shared_ptr<Parts> parts = of_owner.lock();
      if (parts == nullptr) return;
      for (const auto& keep_alive : *parts) keep_alive();
    }
  }

  std::shared_ptr<Parts> parts_ = std::make_shared<Parts>();
};

class CutReader final : public SnapshotReader {
 public:
  CutReader(Readers groups, KeepAlive remote)
      : groups_(std::move(groups)), remote_(std::move(remote)), head_(kCutMagic) {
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
  KeepAlive remote_;
  std::string head_;
};

// The snapshot of a group that is left out: it serves its slots, and has no keys.
class EmptyGroupReader final : public SnapshotReader {
 public:
  EmptyGroupReader(GroupId group, const Refounding& from) {
    StateMachine state({.group = group});
    refound_group(state, from);
    state.serialize(bytes_);
    SnapshotSeal seal;
    seal.add(bytes_);
    bytes_ += seal.bytes();
  }

  const SnapshotMeta& meta() const override { return meta_; }
  std::uint64_t size() const override { return bytes_.size(); }
  Result<std::string> read(std::uint64_t offset, std::size_t max_bytes) override {
    return bytes_.substr(offset, max_bytes);
  }

 private:
  SnapshotMeta meta_;
  std::string bytes_;
};

// One attempt. Its errors say what it waited for in vain.
class Cutting {
 public:
  Cutting(Env& env, ShardHost& host, Client& client, LostSlots& lost)
      : env_(env), host_(host), client_(client), lost_(lost) {}

  Result<std::unique_ptr<SnapshotReader>> run() {
    for (const Replica* replica : host_.replicas()) {
      if (is_dispensable(host_, replica->group())) unused_.push_back(replica->group());
    }
    // What can take long comes before the lock.
    Result<> done = catch_up(host_.replicas().size(), kCatchUpTimeout);
    if (done) done = with_each([](CutPart& part) { return part.await_snapshot(); });
    if (!done) return done.error();
    done = Error{ErrorCode::kUnavailable, "the groups could not all be locked"};
    const auto begin = [&](const TransactionId& lock, const Layout& all) {
      done = begin_snapshots(lock, all);
    };
    client_.with_all_locked(begin, unused_, lost_.groups);
    if (!done) return done.error();
    return open_snapshots();
  }

 private:
  bool leaves_out(GroupId id) const {
    return std::ranges::count(unused_, id) + std::ranges::count(lost_.groups, id) > 0;
  }

  Result<> with_each(const std::function<Result<>(CutPart&)>& step) {
    for (const auto& [id, part] : parts_) {
      if (Result<> done = step(*part); !done) return done;
    }
    return {};
  }

  Result<> add_part(GroupId id) {
    if (host_.replica(id) == nullptr) return cut_failure(id, "has not started at this node");
    if (host_.holds(id)) {
      parts_[id] = std::make_unique<LocalCutPart>(env_, *host_.replica(id));
      return {};
    }
    if (!host_.leader(id)) return cut_failure(id, "has no leader");
    RemoteCutPart remote = make_remote_cut_part(env_, id, host_.leader(id));
    parts_[id] = std::move(remote.part);
    remote_.add(env_, std::move(remote.keep_alive));
    return {};
  }

  Result<> catch_up(std::uint64_t groups, Duration timeout) {
    std::map<GroupId, Index> indexes;
    for (GroupId id = kMetaGroup; id.value <= groups; id = id.next()) {
      if (leaves_out(id)) continue;
      const Outcome fresh = client_.read_index(id);
      if (fresh.kind != Outcome::Kind::kOk) return cut_failure(id, "has no leader");
      indexes[id] = fresh.index;
      if (parts_.contains(id)) continue;
      if (Result<> added = add_part(id); !added) return added;
    }
    const Instant deadline = env_.clock.now() + timeout;
    for (const auto& [id, index] : indexes) {
      if (host_.holds(id) && host_.replica(id)->protocol().status().commit < index) hasten(id);
      if (Result<> level = parts_.at(id)->catch_up(index, deadline); !level) return level;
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

  Result<> begin_snapshots(const TransactionId& lock, const Layout& all) {
    all_ = all;
    const Duration hold = scaled_for_all_groups(host_, kLongestHold);
    if (Result<> level = catch_up(all.groups, hold); !level) return level;
    if (Result<> named = name_lost_slots(); !named) return named;
    // Round trips do not count: another attempt would take as many.
    const Result<> begun = with_each(
        [&](CutPart& part) { return part.begin_snapshot(lock, env_.clock.now() + hold); });
    return begun ? check_lost_slots() : begun;
  }

  // Below the level, a lock of a lost group's transaction has kept its group from being locked.
  Result<> name_lost_slots() {
    if (lost_.groups.empty()) return {};
    const StateMachine& meta = host_.replica(kMetaGroup)->state_machine();
    move_ = meta.shards().directory.move;
    lost_.slots = slots_of(lost_.groups, all_.map, {});
    lost_.locked.clear();
    if (meta.feature_level() < kRecoveryLevel) return {};
    for (const auto& [id, part] : parts_) {
      const auto locked = read_locks(client_, id, lost_.groups);
      if (!locked) return cut_failure(id, "has no leader");
      std::ranges::copy(*locked, std::back_inserter(lost_.locked));
    }
    lost_.locked = merge_ranges(std::move(lost_.locked));
    return {};
  }

  // A group that is left out is not locked. If it has come back, it may have finished a move, and
  // its stand-in would serve the same slots as the target.
  Result<> check_lost_slots() {
    if (!move_ || !leaves_out(move_->source) || leaves_out(move_->target)) return {};
    const Outcome told =
        client_.group(move_->target).read(one_command(shard_command(shard_ops::ReadLayout{})));
    const std::optional<Layout> layout = Layout::decode(told.reply);
    if (layout && !layout->map.first_newer_slot(all_.map)) return {};
    return cut_failure(move_->target, "has taken slots meanwhile");
  }

  // Each as soon as it is made: a group whose next one is overdue begins it in spite of the hold.
  Result<std::unique_ptr<SnapshotReader>> open_snapshots() {
    Readers readers(all_.groups);
    for (const auto& [id, part] : parts_) {
      Result<std::unique_ptr<SnapshotReader>> reader = part->open_snapshot();
      if (!reader) return reader.error();
      readers.at(id.value - 1) = std::move(reader).value();
    }
    Replica& meta = *host_.replica(kMetaGroup);
    for (GroupId id = kMetaGroup; id.value <= all_.groups; id = id.next()) {
      if (parts_.contains(id)) continue;
      if (!meta.await_gap(env_.clock.now() + kCatchUpTimeout))
        return cut_failure(kMetaGroup, "is busy at this node");
      Refounding from(meta.state_machine(), Index{1});
      from.map = all_.map;
      from.move.reset();
      readers[id.value - 1] = std::make_unique<EmptyGroupReader>(id, from);
    }
    return std::unique_ptr<SnapshotReader>(
        std::make_unique<CutReader>(std::move(readers), std::move(remote_)));
  }

  Env& env_;
  ShardHost& host_;
  Client& client_;
  LostSlots& lost_;
  std::vector<GroupId> unused_;
  Layout all_;                // under the lock
  std::optional<Move> move_;  // likewise, if a group is lost
  std::map<GroupId, std::unique_ptr<CutPart>> parts_;
  KeepAlive remote_;
};

}  // namespace

Result<std::unique_ptr<SnapshotReader>> take_cut(Env& env, ShardHost& host, LostSlots* lost) {
  if (host.replica(kMetaGroup) == nullptr)
    return Error{ErrorCode::kUnavailable, "the node is recovering"};
  Client client = make_host_client(env, host);
  LostSlots none;
  const Instant deadline = env.clock.now() + kCatchUpTimeout;
  for (int attempt = 1;; ++attempt) {
    Result<std::unique_ptr<SnapshotReader>> cut =
        Cutting(env, host, client, lost != nullptr ? *lost : none).run();
    if (cut || attempt == kCutAttempts || env.clock.now() >= deadline) return cut;
    sleep_until(env.fibers, env.clock.now() + milliseconds(100));
  }
}

Result<std::unique_ptr<SnapshotReader>> take_cut_of_halted_node(Env& env, ShardHost& host) {
  Readers readers;
  for (Replica* replica : std::vector(host.replicas())) {
    if (!await_applied(env, *replica, replica->protocol().status().commit, kCatchUpTimeout))
      return cut_failure(replica->group(), "is behind at this node");
    Result<std::unique_ptr<SnapshotReader>> reader = replica->open_snapshot();
    if (!reader) return reader.error();
    readers.push_back(std::move(reader).value());
  }
  return std::unique_ptr<SnapshotReader>(
      std::make_unique<CutReader>(std::move(readers), KeepAlive()));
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
  while (lengths_.size() < groups) lengths_.push_back(in.fixed64());
  return bytes;
}

void CutIntake::add(std::string_view bytes) {
  if (malformed_) return;
  if (lengths_.empty()) bytes = add_to_head(bytes);
  while (!bytes.empty() && taken_ && ended_ < lengths_.size()) {
    const std::uint64_t length = lengths_[ended_];
    if (!intake_)
      intake_.emplace(SnapshotMeta{}, length, StateMachineOptions{.group = {ended_ + 1}});
    const std::string_view part = bytes.substr(0, length - intake_->received());
    if (!part.empty()) intake_->add(part);
    bytes.remove_prefix(part.size());
    if (intake_->received() == length) end_group(*std::exchange(intake_, std::nullopt));
  }
  malformed_ = malformed_ || (taken_ && !bytes.empty());
}

void CutIntake::end_group(SnapshotIntake intake) {
  ++ended_;
  if (const Result<> whole = intake.finish(); !whole) {
    taken_ =
        Error{whole.error().code, "group " + std::to_string(ended_) + ": " + whole.error().message};
    return;
  }
  StateMachine state = intake.take_state();
  if (ended_ == 1 && state.shards().directory.groups() != lengths_.size()) {
    taken_ = Error{ErrorCode::kCorrupt, "it has another number of groups than its cluster had"};
  } else if (take_) {
    taken_ = take_(std::move(state));
  } else {
    states_.push_back(std::move(state));
  }
}

Result<> CutIntake::end() const {
  if (malformed_ || lengths_.empty())
    return Error{ErrorCode::kCorrupt, "its list of groups is malformed"};
  if (!taken_ || ended_ == lengths_.size()) return taken_;
  return Error{ErrorCode::kCorrupt, "group " + std::to_string(ended_ + 1) + ": it is cut short"};
}

Result<StateMachine> CutIntake::finish() {
  if (Result<> whole = end(); !whole) return whole.error();
  MergedGroups merged = merge_groups(std::move(states_));
  if (merged.incomplete.empty()) return std::move(merged.state);
  return Error{ErrorCode::kCorrupt,
               "no group has slot " + std::to_string(merged.incomplete.front().first)};
}

}  // namespace synchrodb
