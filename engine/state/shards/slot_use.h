// What a request has to do with a group's locks, as far as can be told before it runs.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "engine/placement/transaction_id.h"

namespace synchrodb {

struct ShardState;

struct SlotUse {
  enum class Kind : std::uint8_t {
    kAccess,  // it is refused if one of `slots` is locked
    kLock,    // the same; otherwise `transaction` locks them, or with none the whole group
    kUnlock,  // it ends `transaction`
  } kind = Kind::kAccess;
  std::vector<std::uint16_t> slots;  // ascending, and served by the group
  TransactionId transaction = {};
};

// Hostile input is safe. A request that is malformed, or too large to be read without yielding, has
// no slots.
SlotUse slot_use_of(std::string_view payload, const ShardState& shards);

}  // namespace synchrodb
