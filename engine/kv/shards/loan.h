// What a participant lends to the coordinator of a transaction: keys that it has locked.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/kv/shards/slot_map.h"

namespace synchrodb {

// Of the keys that one transaction borrows, and of those that it hands back.
inline constexpr std::size_t kMostLoanBytes = std::size_t{8} << 20;
inline constexpr std::string_view kLoanTooLarge =
    "CROSSSLOT the keys are in several groups, and more than 8 MiB would travel between them: give "
    "them one hash tag; nothing was executed";

// Views, into the bytes that it was decoded from.
struct Loan {
  GroupId group;
  std::vector<std::string_view> keys;
  std::string_view parcel;  // of those that exist

  std::string encode() const {
    std::string out;
    put_varint(group.value, out);
    put_varint(keys.size(), out);
    for (const std::string_view key : keys) put_string(key, out);
    put_string(parcel, out);
    return out;
  }

  static std::optional<Loan> decode(std::string_view bytes) {
    ByteReader in(bytes);
    Loan loan{read_group(in), {}, {}};
    for (std::size_t left = in.count(); left > 0; --left) loan.keys.push_back(in.string());
    loan.parcel = in.string();
    return in.ok() && in.at_end() ? std::optional(std::move(loan)) : std::nullopt;
  }
};

}  // namespace synchrodb
