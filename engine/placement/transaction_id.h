// The identity of a transaction over several groups.
#pragma once

#include <compare>
#include <string>

#include "engine/placement/slot_map.h"
#include "engine/requests/command.h"

namespace synchrodb {

// The name of the request that decides the transaction, in the log of its coordinator.
struct TransactionId {
  GroupId coordinator = kMetaGroup;
  RequestName name;
  auto operator<=>(const TransactionId&) const = default;
};

inline void put_transaction_id(const TransactionId& id, std::string& out) {
  put_varint(id.coordinator.value, out);
  put_varint(id.name.session.value, out);
  put_varint(id.name.sequence, out);
}

inline TransactionId read_transaction_id(ByteReader& in) {
  return {read_group(in), {SessionId{in.varint()}, in.varint()}};
}

}  // namespace synchrodb
