// Strings of hundreds of megabytes, made in turns: it takes a good part of a second to touch their
// memory alone.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "engine/base/work_budget.h"
#include "engine/types/text.h"

namespace synchrodb {

// From here on a string moves instead of being copied.
inline constexpr std::size_t kLongText = std::size_t{1} << 20;

// The bytes [from, from + count) of a string that has zeros behind it.
inline void copy_padded(std::string_view source, std::size_t from, std::size_t count, char* to) {
  const std::size_t kept = from < source.size() ? source.copy(to, count, from) : 0;
  std::fill(to + kept, to + count, '\0');
}

// `fill(from, count, to)` writes the bytes of each piece. `budget` may be null.
template <class Fill>
Text make_text(WorkBudget* budget, std::size_t size, const Fill& fill) {
  constexpr std::size_t kPiece = std::size_t{1} << 16;
  Text text = Text::of_size(size);
  for (std::size_t from = 0; from < size; from += kPiece) {
    const std::size_t count = std::min(kPiece, size - from);
    fill(from, count, text.data() + from);
    if (budget != nullptr) budget->worked(1 + count / WorkBudget::kBytesPerUnit);
  }
  return text;
}

}  // namespace synchrodb
