#include "engine/placement/disk_report.h"

#include <algorithm>
#include <cstddef>

#include "engine/placement/slot_map.h"

namespace synchrodb {

// The sizes come from the network, and their sums must not overflow.
double DiskReport::low_water(std::uint64_t group_bytes) const {
  const std::uint64_t share = std::min(total_bytes / 10, std::uint64_t{1} << 30);
  return std::max(static_cast<double>(reserve_bytes) + 1.5 * static_cast<double>(group_bytes),
                  static_cast<double>(share));
}

bool DiskReport::is_nearly_full() const {
  return known() && static_cast<double>(free_bytes) < low_water(largest_group_bytes);
}

void DiskReport::put(std::string& out) const {
  put_varint(total_bytes, out);
  if (!known()) return;
  put_varint(free_bytes, out);
  put_varint(reserve_bytes, out);
  put_varint(largest_group_bytes, out);
  put_varint(no_room_for.size(), out);
  for (const GroupId group : no_room_for) put_varint(group.value, out);
}

DiskReport DiskReport::read(ByteReader& in) {
  DiskReport disk{.total_bytes = in.varint()};
  if (!disk.known()) return disk;
  disk.free_bytes = in.varint();
  disk.reserve_bytes = in.varint();
  disk.largest_group_bytes = in.varint();
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left)
    disk.no_room_for.push_back(read_group(in));
  return disk;
}

}  // namespace synchrodb
