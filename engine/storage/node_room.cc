// How NodeStorage finds room for the log on a disk that is nearly full.
#include <algorithm>
#include <cstdint>

#include "engine/storage/node_storage.h"

namespace synchrodb::storage {

bool NodeStorage::make_room(std::uint64_t bytes) {
  return space_.has_room(bytes) || (snapshots_.give_up_unfinished() && space_.has_room(bytes));
}

void NodeStorage::await_room(std::uint64_t bytes) {
  while (!make_room(bytes)) {
    space_.set_log_waits(true);
    if (!wait_for_room(bytes - std::min(space_.free_bytes(), bytes))) break;
  }
  space_.set_log_waits(false);
}

// A short segment takes half of the room that is to spare, so that a snapshot may still fit.
Result<> NodeStorage::rotate() {
  std::uint64_t chosen = 0;
  const auto choose_size = [&](std::uint64_t least, std::uint64_t usual) {
    if (space_.has_room(usual + space_.left_by_log())) return chosen = usual;
    const std::uint64_t needed = least + space_.left_by_log();
    await_room(needed);
    const std::uint64_t spare = std::max(space_.free_bytes(), needed) - needed;
    return chosen = std::min(usual, least + spare / 2);
  };
  // Others may take the room between the question and the allocation.
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    Result<> rotated = wal_.rotate(builder_.length(), choose_size);
    if (rotated || rotated.error().code != ErrorCode::kNoSpace || attempt == kAttempts ||
        space_.has_room(chosen))
      return rotated;
  }
}

std::uint64_t NodeStorage::copy_budget(std::uint64_t bytes) const {
  return std::min(bytes, space_.free_bytes() / 4);
}

}  // namespace synchrodb::storage
