// Asking the memory early for what is about to be read.
#pragma once

#include <cstddef>

namespace synchrodb {

// Always inline: gcc drops calls to a function that only prefetches.
[[gnu::always_inline]] inline void prefetch_bytes(const void* begin, std::size_t size) {
  constexpr std::size_t kCacheLine = 64;
  const auto* bytes = static_cast<const char*>(begin);
  for (std::size_t at = 0; at < size; at += kCacheLine) __builtin_prefetch(bytes + at);
  if (size > 0) __builtin_prefetch(bytes + size - 1);
}

}  // namespace synchrodb
