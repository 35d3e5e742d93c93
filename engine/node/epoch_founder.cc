#include "engine/node/epoch_founder.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "consensus/epoch.h"
#include "engine/node/offline.h"
#include "engine/placement/shard_operation.h"
#include "engine/replica/snapshots/snapshot_intake.h"
#include "engine/router/yielding_budget.h"
#include "engine/state/refound.h"

namespace synchrodb {
namespace {

constexpr Duration kFounderPollInterval = milliseconds(100);
constexpr Duration kFounderRetryInterval = seconds(1);
constexpr Duration kFounderStepTimeout = seconds(10);

class EpochFounder {
 public:
  EpochFounder(Env& env, ShardHost& host)
      : env_(env), host_(host), client_(make_host_client(env, host)) {}

  void poll() {
    std::vector<Recovery> open;
    for (const auto& [group, recovery] : recoveries().latest) {
      if (!recovery.founded && host_.replica(group) != nullptr) open.push_back(recovery);
    }
    for (const Recovery& recovery : open) {
      Replica& replica = *host_.replica(recovery.group);
      if (leads(replica) && epoch_of(replica.protocol().status().term) == recovery.epoch) {
        client_.run_operation(kMetaGroup, shard_command(shard_ops::Founded{recovery.epoch}));
      } else if (is_to_found(recovery, replica) && !found(recovery, replica)) {
        pause(kFounderRetryInterval);
      }
    }
  }

 private:
  const StateMachine& meta() const { return host_.replica(kMetaGroup)->state_machine(); }
  const Recoveries& recoveries() const { return meta().shards().directory.recoveries; }
  void pause(Duration length) const { sleep_until(env_.fibers, env_.clock.now() + length); }

  bool is_to_found(const Recovery& recovery, const Replica& replica) const {
    const ProtocolStatus status = replica.protocol().status();
    return recovery.founder == env_.self && status.term == first_term_of(recovery.epoch) &&
           status.last_term < status.term && !replica.mid_command();
  }

  // A restarted node applies old entries again, so only a fresh read shows that the recovery is
  // still open.
  bool found(const Recovery& recovery, Replica& replica) {
    const Outcome fresh = client_.read_index(kMetaGroup);
    if (fresh.kind != Outcome::Kind::kOk ||
        !await_applied(env_, *host_.replica(kMetaGroup), fresh.index, kFounderStepTimeout) ||
        *recoveries().find(recovery.group) != recovery) {
      return false;
    }
    const Refounding from(meta(), first_index_of(recovery.epoch));
    std::optional<StateMachine> state =
        recovery.empty ? StateMachine(replica.state_machine().options()) : replay(replica);
    if (!state) return false;
    YieldingBudget budget(env_.clock, env_.fibers);
    refound_group(*state, from, &budget);
    const Configuration alone =
        host_.replica(kMetaGroup)->protocol().configuration().with_voters({env_.self});
    return install(replica, *state, {from.index, first_term_of(recovery.epoch), alone, from.index});
  }

  // The state at the end of the log: entries beyond the commit index may have been acknowledged.
  std::optional<StateMachine> replay(Replica& replica) const {
    StateMachine state(replica.state_machine().options());
    std::unique_ptr<SnapshotReader> snapshot;
    if (replica.snapshot_index()) {
      Result<std::unique_ptr<SnapshotReader>> opened = replica.open_snapshot();
      if (!opened) return std::nullopt;
      snapshot = std::move(opened).value();
    }
    std::vector<EntryRef> entries;
    for (Index index = snapshot ? snapshot->meta().index : Index{};
         index < replica.protocol().status().last;) {
      index = index.next();
      // A newer snapshot may have replaced the entry since this one was opened.
      if (!entries.emplace_back(replica.protocol().entry_at(index))) return std::nullopt;
    }
    if (snapshot) {
      Result<StateMachine> loaded =
          load_snapshot(*snapshot, state.options(), [this] { pause({}); });
      if (!loaded) return std::nullopt;
      state = std::move(loaded).value();
    }
    YieldingBudget budget(env_.clock, env_.fibers);
    for (const EntryRef& entry : entries) {
      state.apply(*entry, &budget);
      budget.worked();
    }
    return state;
  }

  // The replica takes the state as it takes a leader's snapshot, so a crash leaves the old log or
  // the new one. The last chunk waits until `state` is freed, since the replica then loads a copy.
  bool install(Replica& replica, StateMachine& state, const SnapshotMeta& meta) const {
    SnapshotChunk chunk{meta.term, meta, 0, 0, nullptr};
    Result<> sent = write_sealed(state, [&](std::string_view piece) {
      chunk.total += piece.size();
      pause({});
      return Result<>();
    });
    sent = write_sealed(state, [&](std::string_view piece) -> Result<> {
      if (piece.empty()) return {};
      if (chunk.data && !send(replica, chunk)) return Error{ErrorCode::kTimeout, "not taken"};
      if (chunk.data) chunk.offset += chunk.data->size();
      chunk.data = std::make_shared<const std::string>(piece);
      return {};
    });
    constexpr std::size_t kFreedAtOnce = 2'000;
    while (!state.dismantle(kFreedAtOnce)) pause({});
    const auto is_installed = [&] { return replica.protocol().status().last_term >= meta.term; };
    return sent && await([&] { return replica.found_epoch(chunk); }) && await(is_installed);
  }

  bool send(Replica& replica, const SnapshotChunk& chunk) const {
    const std::uint64_t end = chunk.offset + chunk.data->size();
    return await([&] { return replica.found_epoch(chunk); }) &&
           await([&] { return replica.snapshot_received() == end; });
  }

  template <class Condition>
  bool await(Condition holds) const {
    const Instant deadline = env_.clock.now() + kFounderStepTimeout;
    for (; !holds(); pause(milliseconds(1))) {
      if (env_.clock.now() >= deadline) return false;
    }
    return true;
  }

  Env& env_;
  ShardHost& host_;
  Client client_;
};

}  // namespace

void found_epochs(Env& env, ShardHost& host) {
  EpochFounder founder(env, host);
  while (true) {
    founder.poll();
    sleep_until(env.fibers, env.clock.now() + kFounderPollInterval);
  }
}

}  // namespace synchrodb
