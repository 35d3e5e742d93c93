#include "engine/connection/masters.h"

#include "engine/node/node.h"

namespace synchrodb {

void Masters::note_leaders() {
  for (GroupId id = kMetaGroup; id.value <= node_.replicas().size(); id = id.next()) of(id);
}

NodeId Masters::of(GroupId group) {
  last_leaders_.resize(node_.replicas().size());
  if (!group || group.value > last_leaders_.size()) return {};
  NodeId& last = last_leaders_[group.value - 1];
  if (const NodeId leader = leader_of(group)) last = leader;
  return last;
}

// The first group's leader stands in for one that is being removed, but not for one that was never
// known: clients would miss a master, and its keys in their scans.
std::vector<MasterRange> Masters::ranges() {
  std::vector<MasterRange> ranges;
  for (const SlotMap::Run& run : node_.routes().map.runs()) {
    NodeId master = of(run.group);
    if (master && !is_member(master)) master = of(kMetaGroup);
    if (ranges.empty() || ranges.back().master != master) ranges.push_back({run.slots, master});
    ranges.back().slots.last = run.slots.last;
  }
  return ranges;
}

NodeId Masters::redirection(std::uint16_t slot) const {
  const GroupId group = node_.routes().map.owner(slot);
  const NodeId leader = leader_of(group);
  if (!leader || leader == self_) return {};
  // A client would ask for the map, find the stand-in there, and come back.
  return node_.routes().sharded && !is_member(leader) ? NodeId{} : leader;
}

NodeId Masters::leader_of(GroupId group) const {
  const bool hosted = group && group.value <= node_.replicas().size();
  return hosted ? node_.summary(group.value - 1).leader : NodeId{};
}

bool Masters::is_member(NodeId node) const {
  return node_.replica(kMetaGroup)->protocol().configuration().contains(node);
}

}  // namespace synchrodb
