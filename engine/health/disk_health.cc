#include "engine/health/disk_health.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

namespace synchrodb {
namespace {

// Rounds down, and keeps at least two digits.
std::string disk_size_text(std::uint64_t bytes) {
  std::uint64_t count = bytes >> 10;
  for (const char* unit : {" KiB", " MiB", " GiB"}) {
    if (count < 10 << 10) return std::to_string(count) + unit;
    count >>= 10;
  }
  return std::to_string(count) + " TiB";
}

}  // namespace

std::optional<Finding> check_disks(const HealthEvidence& all) {
  const phrases::Ids ids = all.nodes_where([](const Survey::Node& node) {
    return node.condition.disk.is_nearly_full() || !node.condition.disk.no_room_for.empty();
  });
  if (ids.empty()) return std::nullopt;
  std::set<std::uint64_t> unfit;
  for (const std::uint64_t id : ids) {
    for (const GroupId group : all.condition(id).disk.no_room_for) unfit.insert(group.value);
  }
  const phrases::Ids groups(unfit.begin(), unfit.end());
  const std::uint64_t fullest = std::ranges::min(
      ids, {}, [&](std::uint64_t id) { return all.condition(id).disk.free_bytes; });
  const DiskReport& disk = all.condition(fullest).disk;
  std::string text = phrases::named("node", ids, "is", "are") + " short of disk space: node " +
                     std::to_string(fullest) + " has " + disk_size_text(disk.free_bytes) + " of " +
                     disk_size_text(disk.total_bytes) + " free";
  if (!groups.empty())
    text += "; a snapshot or copy of " + phrases::named("group", groups) + " does not fit";
  return Finding{"", text, "free or add disk space, or delete keys, before the log has to wait",
                 ids, groups};
}

void note_free_space(const Survey& survey, std::vector<std::string>& notes) {
  constexpr std::size_t kNodesInNote = 6;
  std::vector<std::pair<std::uint64_t, NodeId>> disks;
  for (const auto& [id, node] : survey.nodes) {
    if (node.condition.disk.known()) disks.emplace_back(node.condition.disk.free_bytes, id);
  }
  std::ranges::sort(disks);
  for (std::size_t i = 0; i < disks.size(); ++i) {
    if (i % kNodesInNote == 0) notes.emplace_back("free disk space: ");
    notes.back() += (i % kNodesInNote == 0 ? "" : ", ") + disk_size_text(disks[i].first) +
                    " at node " + std::to_string(disks[i].second.value);
  }
}

}  // namespace synchrodb
