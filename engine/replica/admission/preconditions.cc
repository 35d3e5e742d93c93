#include "engine/replica/admission/preconditions.h"

#include <algorithm>
#include <variant>

#include "engine/base/hash_slot.h"
#include "engine/command_table/routing.h"
#include "engine/keyspace/databases.h"
#include "engine/placement/shard_operation.h"
#include "engine/placement/shard_state.h"
#include "engine/replica/clients/client_replies.h"
#include "engine/requests/errors.h"
#include "engine/requests/feature_level.h"

namespace synchrodb {
namespace {

// Such a write is refused when it is applied, and that tells its client where the slots are. A slot
// that is being imported may be served by then.
bool names_key_of_another_group(const ShardState& shards, std::string_view payload) {
  if (!shards.in_use()) return false;
  const Result<Request> request = decode(payload);
  if (!request) return false;
  const RoutingScope scope = routing_scope_of(request.value());
  const auto is_elsewhere = [&](std::string_view key) {
    const std::uint16_t slot = hash_slot(key);
    return !shards.serves(slot) &&
           (shards.phase != ShardState::Phase::kImporting || !shards.moving.contains(slot));
  };
  return scope.kind == RoutingScope::Kind::kKeys && !shard_operation_in(payload) &&
         std::ranges::any_of(scope.keys, is_elsewhere);
}

}  // namespace

std::optional<ClientReply> Preconditions::check_write(AcceptedRequest& write) const {
  std::string& payload = write.request.payload;
  if (payload.size() > kMaxRequestBytes) return refused("the request is too large", false);
  if (memory_is_full()) {
    if (state_.may_need_memory(payload)) {
      if (!names_key_of_another_group(state_.shards(), payload))
        return refused(std::string(error_text(InternalError::kOutOfMemory)), false);
      // The entries that a new leader has yet to apply may bring the slot here.
      if (!applier_.own_term_applied()) return refused("the leader is catching up", false);
    }
    if (state_.runs_scripts(payload)) forbid_growth(payload);
  } else if (outruns_eviction(payload)) {
    return refused("keys are being evicted to make room", false);
  }
  if (const std::string_view command = feature_gated(payload); !command.empty()) {
    return refuse_feature_gated(command);
  }
  if (write.of == RequestClass::kPlan && has_stale_voters(payload)) {
    return refused(std::string(error_text(InternalError::kStaleInitialVoters)), false);
  }
  if (applier_.max_memory() > 0 && state_.needs_ceiling(payload)) {
    set_ceiling(payload, ceiling());
    if (payload.size() > kMaxRequestBytes) return refused("the request is too large", false);
  }
  return std::nullopt;
}

std::optional<ClientReply> Preconditions::check_blocking(const std::string& payload) const {
  if (const std::string_view command = state_.feature_gated(payload); !command.empty()) {
    return refuse_feature_gated(command);
  }
  if (memory_is_full() && state_.may_need_memory(payload)) {
    return refused(std::string(error_text(InternalError::kOutOfMemory)), false);
  }
  return std::nullopt;
}

bool Preconditions::memory_is_full() const {
  const bool full = applier_.exceeds_max_memory() && !evictor_.can_make_room();
  return (buggify_.buggify("replica.memory-full") || full) && leads();
}

// Translates the memory limit, which is this node's, into the weight of the keys, which is the same
// on all replicas. The entries ahead in the log count towards it once they are applied. A cache
// gets more slack, because its writes do not wait for eviction.
std::uint64_t Preconditions::ceiling() const {
  constexpr std::uint64_t kSlack = std::uint64_t{1} << 20;
  constexpr std::uint64_t kSlackOfCache = std::uint64_t{32} << 20;
  const std::uint64_t limit = applier_.max_memory();
  const std::uint64_t slack = evictor_.evicts() ? std::max(kSlackOfCache, limit / 8) : kSlack;
  const std::uint64_t sum = state_.keys().weight() + limit + slack;
  return sum - std::min<std::uint64_t>(sum, state_.memory_bytes());
}

// The client tries again after a pause.
bool Preconditions::outruns_eviction(const std::string& payload) const {
  return applier_.exceeds_max_memory() && evictor_.is_behind() &&
         (state_.may_need_memory(payload) || state_.runs_scripts(payload));
}

// Of a request that may not enter the log yet. An earlier release would let it in: there, as
// everywhere, the state machine does not know it then.
std::string_view Preconditions::feature_gated(const std::string& payload) const {
  if (state_.feature_level() >= kFeatureLevel || feature_level_ < kFeatureLevel) return {};
  return leads() ? state_.feature_gated(payload) : std::string_view{};
}

// The entry that raises the level may be among those that a new leader has yet to apply, after a
// restart even if it was committed long ago. The client asks again then.
ClientReply Preconditions::refuse_feature_gated(std::string_view command) const {
  if (!applier_.own_term_applied()) return refused("the leader is catching up", false);
  return refused(errors::feature_gated(command), false);
}

// Removed nodes never hear of a group, so one with them as its initial voters would never start.
// Only the leader can tell: its configuration is the one in force at the entry's index.
bool Preconditions::has_stale_voters(const std::string& plan_payload) const {
  if (!leads()) return false;
  const Configuration members =
      cluster_members(protocol_.configuration(), state_.shards().directory.placement);
  const std::uint64_t founded = state_.shards().directory.groups();
  if (const std::optional<Placement> placement = placement_in(plan_payload)) {
    // Planned for other members, it would make a learner a full member, or the reverse.
    if (cluster_members(protocol_.configuration(), *placement) != members) return true;
    return std::ranges::any_of(placement->groups, [&](const auto& placed) {
      return placed.first.value > founded &&
             !std::ranges::includes(members.voters, placed.second.voters);
    });
  }
  const std::optional<ShardPlan> plan = shard_plan_in(plan_payload);
  return plan && plan->groups > founded &&
         (members.joint() || plan->initial_voters != members.voters);
}

void Preconditions::raise_feature_level_if_due(const Now& now) {
  const std::uint32_t level = state_.feature_level();
  if (level >= feature_level_) return;
  const bool under_way = level_proposed_.index > state_.applied() &&
                         protocol_.term_at(level_proposed_.index) == level_proposed_.term;
  if (under_way) return;
  const ShardState& shards = state_.shards();
  std::uint32_t common = shards.self == kMetaGroup ? protocol_.common_feature_level() : meta_level_;
  // With limited copies, a node leaves the other groups before it leaves the meta group.
  if (shards.in_use() && shards.directory.placement.copies == 0)
    common = std::min(common, meta_level_);
  if (common <= level) return;
  const ProposeResult result = protocol_.propose_feature_level(now, encode_feature_level(common));
  if (const auto* at = std::get_if<Proposed>(&result)) level_proposed_ = *at;
}

}  // namespace synchrodb
