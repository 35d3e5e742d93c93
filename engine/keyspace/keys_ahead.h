// For loops over many keys, whose lookups would otherwise wait for the memory one by one.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "engine/keyspace/keyspace.h"

namespace synchrodb {

// Asks for the memory of the next keys of a list before the first of them is looked up.
class KeysAhead {
 public:
  // Keys stand at `first` and every `step` names from there on. Both outlive this.
  KeysAhead(const Keyspace& keys, std::span<const std::string_view> names, std::size_t first,
            std::size_t step = 1)
      : keys_(keys), names_(names), next_(first), step_(step) {}

  // The key that stands at `at`: each of them, in order.
  const KeyRef& at(std::size_t at) {
    if (at == next_) ask();
    return ahead_[taken_++];
  }

 private:
  static constexpr std::size_t kAtOnce = 32;

  void ask() {
    std::size_t found = 0;
    for (; next_ < names_.size() && found < kAtOnce; next_ += step_) {
      ahead_[found++] = KeyRef(names_[next_]);
    }
    taken_ = 0;
    if (found > 1) keys_.prefetch({ahead_.data(), found});
  }

  const Keyspace& keys_;
  std::span<const std::string_view> names_;
  std::size_t next_;
  std::size_t step_;
  std::array<KeyRef, kAtOnce> ahead_;
  std::size_t taken_ = 0;
};

}  // namespace synchrodb
