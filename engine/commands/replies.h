// Replies made of views into values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/base/long_vectors.h"
#include "engine/base/turns.h"
#include "engine/requests/large_replies.h"
#include "engine/requests/reply.h"
#include "engine/types/value.h"

namespace synchrodb::commands {

inline Reply bulk(std::string_view bytes) {
  return Reply::bulk(std::string(bytes));
}
inline Reply bulk_or_nil(const std::optional<std::string_view>& bytes) {
  return bytes ? bulk(*bytes) : Reply::nil();
}
// How many elements there are; null: there is no such key.
inline Reply size_of(const Value* collection) {
  return Reply::integer(collection != nullptr ? static_cast<std::int64_t>(collection->size()) : 0);
}

// push_back() for a reply that may have millions of elements, or wide ones: making the element
// counts as work, and the vector grows in turns. `turns` may be null.
inline const Reply& add_element(Turns* turns, std::vector<Reply>& elements, Reply element) {
  const std::size_t units = turns != nullptr ? units_within(element) : 0;
  if (units > 0) turns->worked_here(units);
  append_in_turns(turns, elements, std::move(element));
  return elements.back();
}

// add_element() for a bulk; quicker where neither it nor the vector is long.
inline void add_bulk(Turns* turns, std::vector<Reply>& elements, std::string_view bytes) {
  if (bytes.size() < Turns::kBytesPerUnit && elements.size() <= kShortVector) {
    elements.push_back(bulk(bytes));
  } else {
    add_element(turns, elements, bulk(bytes));
  }
}

}  // namespace synchrodb::commands
