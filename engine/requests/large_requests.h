// Requests of megabytes, copied in turns: to touch fresh memory takes a millisecond or two for
// each.
#pragma once

#include <string>
#include <string_view>

#include "engine/base/work_budget.h"
#include "engine/requests/command.h"

namespace synchrodb {

// `budget` may be null.
inline void append_in_turns(std::string_view bytes, std::string& out, WorkBudget* budget) {
  constexpr std::size_t kPiece = std::size_t{1} << 16;
  if (bytes.size() > kPiece) out.reserve(out.size() + bytes.size());
  do {
    const std::string_view piece = bytes.substr(0, kPiece);
    out.append(piece);
    bytes.remove_prefix(piece.size());
    if (budget != nullptr) budget->worked(1 + piece.size() / WorkBudget::kBytesPerUnit);
  } while (!bytes.empty());
}

// The bytes of encode(request).
std::string encode_in_turns(const Request& request, WorkBudget* budget);

}  // namespace synchrodb
