// Asks the memory for the keys of several requests at once, before they run one by one.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "engine/state/state_machine.h"

namespace synchrodb {

// `payload_of` gives the payload of each of `count`, or nothing for what cannot be prefetched.
template <class PayloadOf>
void prefetch_keys(const StateMachine& state, std::size_t count, PayloadOf payload_of) {
  // A larger one has many commands, which see to themselves, or a value that outweighs a lookup.
  constexpr std::size_t kLargest = 4096;
  std::array<std::string_view, StateMachine::kPrefetchedAtOnce> payloads;
  std::size_t found = 0;
  for (std::size_t i = 0; i < std::min(count, payloads.size()); ++i) {
    const std::string_view payload = payload_of(i);
    if (!payload.empty() && payload.size() <= kLargest) payloads[found++] = payload;
  }
  // One alone would be waited for at once.
  if (found > 1) state.prefetch({payloads.data(), found});
}

}  // namespace synchrodb
