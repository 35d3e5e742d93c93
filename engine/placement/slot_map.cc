#include "engine/placement/slot_map.h"

#include <algorithm>
#include <utility>

#include "consensus/defects.h"

namespace synchrodb {
namespace {

constexpr std::size_t kUsualRunBytes = 7;  // encoded

void append_run(std::vector<SlotMap::Run>& runs, const SlotMap::Run& next) {
  if (!runs.empty() && runs.back().group == next.group && runs.back().epoch == next.epoch) {
    runs.back().slots.last = next.slots.last;
  } else {
    runs.push_back(next);
  }
}

}  // namespace

void put_range(SlotRange slots, std::string& out) {
  put_varint(slots.first, out);
  put_varint(slots.last, out);
}

SlotRange read_range(ByteReader& in) {
  const std::uint64_t first = in.varint();
  const std::uint64_t last = in.varint();
  if (first <= last && last < kHashSlots) {
    return {static_cast<std::uint16_t>(first), static_cast<std::uint16_t>(last)};
  }
  in.fail();
  return {};
}

GroupId read_group(ByteReader& in) {
  const GroupId group{in.varint()};
  if (!group || group.value > kMaxGroups) in.fail();
  return group;
}

SlotMap::SlotMap() : runs_(1) {}

const SlotMap::Run& SlotMap::at(std::uint16_t slot) const {
  return *std::partition_point(runs_.begin(), runs_.end(),
                               [slot](const Run& run) { return run.slots.last < slot; });
}

SlotRange SlotMap::owned_from(std::uint16_t slot) const {
  const Run* run = &at(slot);
  while (run != &runs_.back() && run[1].group == run->group) ++run;
  return {slot, run->slots.last};
}

std::vector<SlotRange> SlotMap::ranges_of(GroupId group) const {
  std::vector<SlotRange> ranges;
  for (const Run& run : runs_) {
    if (run.group != group) continue;
    if (!ranges.empty() && ranges.back().last + 1 == run.slots.first) {
      ranges.back().last = run.slots.last;
    } else {
      ranges.push_back(run.slots);
    }
  }
  return ranges;
}

std::uint32_t SlotMap::count_of(GroupId group) const {
  std::uint32_t count = 0;
  for (const Run& run : runs_) count += run.group == group ? run.slots.size() : 0;
  return count;
}

std::optional<std::uint16_t> SlotMap::first_newer_slot(const SlotMap& other) const {
  auto mine = runs_.cbegin();
  auto theirs = other.runs_.cbegin();
  while (mine != runs_.cend()) {
    if (mine->epoch > theirs->epoch) return std::max(mine->slots.first, theirs->slots.first);
    const std::uint16_t last = std::min(mine->slots.last, theirs->slots.last);
    if (mine->slots.last == last) ++mine;
    if (theirs->slots.last == last) ++theirs;
  }
  return std::nullopt;
}

GroupId SlotMap::highest_owner() const {
  return std::ranges::max(runs_, {}, &Run::group).group;
}

bool SlotMap::learn(const Run& run) {
  SlotMap other;
  other.runs_.clear();
  const auto [first, last] = run.slots;
  if (first > 0) other.runs_.push_back({{0, static_cast<std::uint16_t>(first - 1)}});
  other.runs_.push_back(run);
  if (last < kHashSlots - 1) other.runs_.push_back({{static_cast<std::uint16_t>(last + 1)}});
  return learn(other);
}

bool SlotMap::learn(const SlotMap& other) {
  if (!defect(Defect::kMapIgnoresEpochs) && !other.first_newer_slot(*this)) return false;
  std::vector<Run> merged;
  merged.reserve(runs_.size() + 2);  // one move cuts a run into three
  auto mine = runs_.cbegin();
  auto theirs = other.runs_.cbegin();
  for (std::uint32_t slot = 0; slot < kHashSlots;) {
    const std::uint64_t known = defect(Defect::kMapIgnoresEpochs) ? 0 : mine->epoch;
    Run newer = theirs->epoch > known ? *theirs : *mine;
    newer.slots = {static_cast<std::uint16_t>(slot),
                   std::min(mine->slots.last, theirs->slots.last)};
    append_run(merged, newer);
    slot = newer.slots.last + 1U;
    if (mine->slots.last < slot) ++mine;
    if (theirs->slots.last < slot) ++theirs;
  }
  return std::exchange(runs_, std::move(merged)) != runs_;
}

void SlotMap::put(std::string& out) const {
  out.reserve(out.size() + runs_.size() * kUsualRunBytes);
  for (const Run& run : runs_) {
    put_range(run.slots, out);
    put_varint(run.group.value, out);
    put_varint(run.epoch, out);
  }
}

SlotMap SlotMap::read(ByteReader& in) {
  SlotMap map;
  map.runs_.clear();
  map.runs_.reserve(std::min<std::size_t>(in.remaining() / kUsualRunBytes, kHashSlots));
  for (std::uint32_t slot = 0; slot < kHashSlots;) {
    const Run run{read_range(in), read_group(in), in.varint()};
    if (run.slots.first != slot) in.fail();
    if (!in.ok()) return {};
    append_run(map.runs_, run);
    slot = run.slots.last + 1U;
  }
  return map;
}

}  // namespace synchrodb
