// What SDIFF and ZDIFF share: how to subtract many sets in linear time.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "engine/commands/context.h"
#include "engine/types/value.h"

namespace synchrodb {

// One set of the members of all `others`, if making it is less work than looking up `lookups`
// members in each of them. They are sets or sorted sets; null is an empty one. The caller discards
// the result (edit.h).
std::optional<Value> unite_if_cheaper(const ReadContext& context, std::size_t lookups,
                                      std::span<const Value* const> others);

}  // namespace synchrodb
