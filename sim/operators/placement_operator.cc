#include "sim/operators/placement_operator.h"

#include <algorithm>
#include <vector>

#include "sim/base/marks.h"
#include "sim/plan/options.h"

namespace synchrodb::sim {

bool PlacementOperator::ask(const std::function<bool(Administrator&)>& command) {
  const std::vector<NodeId> voters = cluster_.configuration(kMetaGroup).voters;
  const auto run = [command](const ServerParts& parts) {
    Administrator administrator(parts);
    return command(administrator);
  };
  const NodeId asked = voters[machine_.random.below(voters.size())];
  return machine_.call(asked, run, machine_.clock.now() + seconds(3)).value_or(false);
}

bool PlacementOperator::place(const PlacementWish& wish) {
  return ask(
      [wish](Administrator& administrator) { return administrator.place(wish, false).ok(); });
}

void PlacementOperator::limit_copies() {
  place({.copies = static_cast<std::uint32_t>(option_value(plan_, "copies"))});
}

void PlacementOperator::drain_or_undo() {
  std::vector<NodeId> draining;
  std::vector<NodeId> others;
  for (const auto& [id, node] : cluster_.placement().nodes)
    (node.draining ? draining : others).push_back(id);
  const bool spare = others.size() > cluster_.placement().copies;
  if (!draining.empty() && (!spare || machine_.random.chance(2, 3))) {
    place({.undrain = draining[machine_.random.below(draining.size())]});
  } else if (!others.empty()) {
    const bool drained = place({.drain = others[machine_.random.below(others.size())]});
    SOMETIMES(drained, "an operator drained a node");
  }
}

// Never fewer copies than the plan's, for which its damage was drawn.
void PlacementOperator::reshape() {
  const auto all = static_cast<std::uint64_t>(option_value(plan_, "groups")) - 1;
  const auto copies = static_cast<std::uint32_t>(option_value(plan_, "copies"));
  if (cluster_.placement().copies != copies) return limit_copies();
  if (machine_.random.chance(1, 3)) {
    place({.copies = machine_.random.chance(1, 2) ? 0 : std::min(copies + 2, kMaxCopies)});
  } else if (cluster_.placement().data_groups < all) {
    ask([all](Administrator& administrator) {
      return administrator.plan_shards({.groups = all, .rebalance = true}, false).ok();
    });
  } else if (all > 1) {
    const bool merged = place({.data_groups = 1 + machine_.random.below(all - 1)});
    SOMETIMES(merged, "an operator merged groups");
  }
}

}  // namespace synchrodb::sim
