#include "engine/storage/free_space.h"

namespace synchrodb {

bool FreeSpace::has_room(std::uint64_t bytes) {
  last_ = disk_.space(bytes);
  return free_bytes() >= bytes;
}

}  // namespace synchrodb
