// The keys that travel in two-phase commit: a participant's read set goes to the coordinator, and
// its write set comes back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/placement/slot_map.h"

namespace synchrodb {

// The highest that another group may ask for: replies carry versions as signed numbers.
inline constexpr std::uint64_t kHighestVersion = (std::uint64_t{1} << 62) - 1;
// Of all read sets of one transaction together, and likewise of its write sets.
inline constexpr std::size_t kMaxReadSetBytes = std::size_t{8} << 20;

// In a read set: the keys that exist, and the participant's version when it locked them.
// As a write set: the keys that have changed, and the version that the transaction gives them in
// every group.
struct VersionedBatch {
  std::uint64_t version = 0;
  std::string_view key_batch;

  std::string encode() const {
    std::string out;
    put_varint(version, out);
    put_string(key_batch, out);
    return out;
  }

  static std::optional<VersionedBatch> decode(std::string_view bytes) {
    ByteReader in(bytes);
    const VersionedBatch read{in.varint(), in.string()};
    const bool sound = in.ok() && in.at_end() && read.version <= kHighestVersion;
    return sound ? std::optional(read) : std::nullopt;
  }
};

// Views, into the bytes that it was decoded from.
struct ReadSet {
  GroupId group;
  std::vector<std::string_view> keys;
  std::string_view values;  // a VersionedBatch

  std::string encode() const {
    std::string out;
    put_varint(group.value, out);
    put_varint(keys.size(), out);
    for (const std::string_view key : keys) put_string(key, out);
    put_string(values, out);
    return out;
  }

  static std::optional<ReadSet> decode(std::string_view bytes) {
    ByteReader in(bytes);
    ReadSet read_set{read_group(in), {}, {}};
    for (std::size_t left = in.count(); left > 0; --left) read_set.keys.push_back(in.string());
    read_set.values = in.string();
    return in.ok() && in.at_end() ? std::optional(std::move(read_set)) : std::nullopt;
  }
};

}  // namespace synchrodb
