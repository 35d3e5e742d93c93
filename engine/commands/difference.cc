#include "engine/commands/difference.h"

#include <memory>

#include "engine/commands/edit.h"
#include "engine/types/set.h"
#include "engine/types/sorted_set.h"

namespace synchrodb {

std::optional<Value> unite_if_cheaper(const ReadContext& context, std::size_t lookups,
                                      std::span<const Value* const> others) {
  std::size_t members = 0;
  for (const Value* other : others) members += other != nullptr ? other->size() : 0;
  if (others.size() < 2 || members * kUnitsPerWrite >= lookups * (others.size() - 1)) {
    return std::nullopt;
  }
  Value all(std::make_unique<LargeSet>());
  const auto add = [&](std::string_view member, double /*score*/ = 0) {
    count_write(context);
    set::add(all, member);
    return true;
  };
  for (const Value* other : others) {
    if (other == nullptr) continue;
    if (other->type() == Type::kSet) {
      set::for_each(*other, add);
    } else {
      sorted_set::for_range(*other, 0, other->size(), true, add);
    }
  }
  return all;
}

}  // namespace synchrodb
