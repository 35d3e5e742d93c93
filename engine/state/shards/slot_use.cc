#include "engine/state/shards/slot_use.h"

#include <algorithm>
#include <optional>

#include "engine/commands/table/routing.h"
#include "engine/placement/shard_state.h"
#include "engine/state/shards/steps.h"

namespace synchrodb {
namespace {

constexpr std::size_t kLargestInspected = 128 * 1024;

std::vector<std::string_view> keys_needed(std::string_view payload,
                                          const std::optional<ShardStep>& step) {
  using Kind = ShardStep::Kind;
  RequestHead head;
  RequestViews request;
  if (payload.size() > kLargestInspected || !read_request(payload, head, request)) return {};
  if (!step) return routing_scope_of(request, head.transaction).keys;
  if (step->kind == Kind::kPrepare) {
    const Args keys = Args(request.arguments).subspan(2, request.counts[0] - 2);
    return {keys.begin(), keys.end()};
  }
  const bool has_commands = step->kind == Kind::kDecide || step->kind == Kind::kReadPart ||
                            step->kind == Kind::kFingerprint;
  if (!has_commands) return {};
  return routing_scope_of(shard_steps::commands_behind(request), head.transaction).keys;
}

}  // namespace

SlotUse slot_use_of(std::string_view payload, const ShardState& shards) {
  const std::optional<ShardStep> step = step_in(payload);
  if (step && step->kind == ShardStep::Kind::kFinish) {
    return {SlotUse::Kind::kUnlock, {}, step->transaction};
  }
  SlotUse use;
  if (step && step->kind == ShardStep::Kind::kPrepare) {
    use = {SlotUse::Kind::kLock, {}, step->transaction};
  }
  for (const std::string_view key : keys_needed(payload, step)) {
    if (const std::uint16_t slot = hash_slot(key); shards.serves(slot)) use.slots.push_back(slot);
  }
  std::ranges::sort(use.slots);
  use.slots.erase(std::unique(use.slots.begin(), use.slots.end()), use.slots.end());
  return use;
}

}  // namespace synchrodb
