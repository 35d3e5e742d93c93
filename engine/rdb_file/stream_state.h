// What follows the entries of a stream in an RDB file: counters, and the consumer groups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "engine/rdb/input.h"
#include "engine/types/stream_id.h"

namespace synchrodb::rdb_file {

struct StreamState {
  static constexpr std::size_t kNoConsumer = std::numeric_limits<std::size_t>::max();

  struct Pending {
    StreamId id;
    std::uint64_t delivered_ms = 0;
    std::uint64_t deliveries = 0;
    std::size_t consumer = kNoConsumer;  // an index into the group's consumers
  };
  struct Consumer {
    std::string name;
    std::uint64_t seen_ms = 0;
  };
  struct Group {
    std::string name;
    StreamId last_delivered;
    std::uint64_t entries_read = std::numeric_limits<std::uint64_t>::max();  // unknown
    std::vector<Pending> pending;                                            // by id
    std::vector<Consumer> consumers;
  };

  std::uint64_t length = 0;
  StreamId last_id;
  StreamId first_id;
  StreamId greatest_deleted;
  std::uint64_t entries_added = 0;
  std::vector<Group> groups;
  bool has_released_entries = false;  // by XNACK: they are pending without a consumer
  bool has_producers = false;         // of XADD IDMP
};

// `version`: 1 to 5. The groups follow the counters. Both fail `in` if they are malformed.
StreamState read_stream_counters(rdb::Input& in, int version);
void read_stream_groups(rdb::Input& in, int version, StreamState& state);
// In version 2. Every pending entry must have a consumer.
void put_stream_state(const StreamState& state, std::string& out);

// Sixteen bytes, big-endian.
StreamId read_binary_id(rdb::Input& in);

}  // namespace synchrodb::rdb_file
