// Helpers for CommandHooks::named_bytes: measuring the values that a read names.
#pragma once

#include <cstddef>
#include <string_view>

#include "engine/commands/context.h"

namespace synchrodb::commands {

// Null unless the key holds a value of this type. It counts neither a hit nor work.
inline const Value* live_value(const ReadContext& context, std::string_view key, Type type) {
  const Record* record = context.keys.find(KeyRef(key));
  const bool there = record != nullptr && suits(record, type) && !context.expired(*record);
  return there ? &record->value : nullptr;
}

template <class SizeOf>
std::size_t sum_in_turns(WorkBudget* budget, Args names, SizeOf size_of) {
  constexpr std::size_t kAtOnce = 64;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (budget != nullptr && (i + 1) % kAtOnce == 0) budget->worked_here(kAtOnce);
    bytes += size_of(names[i]);
  }
  return bytes;
}

}  // namespace synchrodb::commands
