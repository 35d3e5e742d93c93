#include "engine/rdb_file/stream_state.h"

#include <algorithm>

#include "engine/base/codec.h"
#include "engine/rdb/dump.h"
#include "engine/rdb_file/stored_string.h"

namespace synchrodb::rdb_file {
namespace {

using Group = StreamState::Group;
using Pending = StreamState::Pending;

StreamId read_id(rdb::Input& in) {
  const std::uint64_t ms = in.length();
  return {ms, in.length()};
}

void put_id(const StreamId& id, std::string& out) {
  rdb::put_length(id.ms, out);
  rdb::put_length(id.sequence, out);
}

void put_binary_id(const StreamId& id, std::string& out) {
  rdb::put_big_endian(id.ms, out);
  rdb::put_big_endian(id.sequence, out);
}

void read_consumer(rdb::Input& in, int version, Group& group) {
  in.step();
  StreamState::Consumer& consumer = group.consumers.emplace_back();
  consumer.name = read_string(in);
  consumer.seen_ms = in.little_endian(8);
  if (version >= 3) in.take(8);  // when it last got an entry
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    in.step();
    const StreamId id = read_binary_id(in);
    const auto at = std::partition_point(group.pending.begin(), group.pending.end(),
                                         [&id](const Pending& entry) { return entry.id < id; });
    if (at == group.pending.end() || at->id != id || at->consumer != StreamState::kNoConsumer) {
      return in.fail();
    }
    at->consumer = group.consumers.size() - 1;
  }
}

void read_pending(rdb::Input& in, std::vector<Pending>& pending) {
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    in.step();
    pending.push_back({read_binary_id(in), in.little_endian(8), in.length()});
  }
  if (!std::ranges::is_sorted(pending, {}, &Pending::id))
    std::ranges::sort(pending, {}, &Pending::id);
  if (std::ranges::adjacent_find(pending, {}, &Pending::id) != pending.end()) in.fail();
}

void read_group(rdb::Input& in, int version, StreamState& state) {
  in.step();
  Group& group = state.groups.emplace_back();
  group.name = read_string(in);
  group.last_delivered = read_id(in);
  if (version >= 2) group.entries_read = in.length();
  read_pending(in, group.pending);
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    read_consumer(in, version, group);
  }
  const std::size_t released = version >= 5 ? in.count() : 0;
  in.take(16 * released);
  const auto unowned = std::count_if(
      group.pending.begin(), group.pending.end(),
      [](const Pending& entry) { return entry.consumer == StreamState::kNoConsumer; });
  if (static_cast<std::size_t>(unowned) != released) in.fail();
  if (released > 0) state.has_released_entries = true;
}

// True if there are any.
bool skip_producers(rdb::Input& in) {
  in.length();  // for how long ids are remembered, and how many
  in.length();
  const std::size_t producers = in.count();
  for (std::size_t left = producers; left > 0 && in.ok(); --left) {
    in.step();
    read_string(in);
    for (std::size_t ids = in.count(); ids > 0 && in.ok(); --ids) {
      in.step();
      read_string(in);
      read_id(in);
    }
  }
  in.length();  // how many ids were added, and how many were duplicates
  in.length();
  return producers > 0;
}

void put_group(const Group& group, std::string& out) {
  rdb::put_text(group.name, out);
  put_id(group.last_delivered, out);
  rdb::put_length(group.entries_read, out);
  rdb::put_length(group.pending.size(), out);
  std::vector<std::vector<StreamId>> owned(group.consumers.size());
  for (const Pending& entry : group.pending) {
    put_binary_id(entry.id, out);
    put_fixed64(entry.delivered_ms, out);
    rdb::put_length(entry.deliveries, out);
    owned.at(entry.consumer).push_back(entry.id);
  }
  rdb::put_length(group.consumers.size(), out);
  for (std::size_t i = 0; i < owned.size(); ++i) {
    rdb::put_text(group.consumers[i].name, out);
    put_fixed64(group.consumers[i].seen_ms, out);
    rdb::put_length(owned[i].size(), out);
    for (const StreamId& id : owned[i]) put_binary_id(id, out);
  }
}

}  // namespace

StreamId read_binary_id(rdb::Input& in) {
  const std::uint64_t ms = in.big_endian(8);
  return {ms, in.big_endian(8)};
}

StreamState read_stream_counters(rdb::Input& in, int version) {
  StreamState state;
  state.length = in.length();
  state.last_id = read_id(in);
  state.entries_added = state.length;
  if (version >= 2) {
    state.first_id = read_id(in);
    state.greatest_deleted = read_id(in);
    state.entries_added = in.length();
  }
  return state;
}

void read_stream_groups(rdb::Input& in, int version, StreamState& state) {
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) read_group(in, version, state);
  if (version >= 4) state.has_producers = skip_producers(in);
}

void put_stream_state(const StreamState& state, std::string& out) {
  rdb::put_length(state.length, out);
  put_id(state.last_id, out);
  put_id(state.first_id, out);
  put_id(state.greatest_deleted, out);
  rdb::put_length(state.entries_added, out);
  rdb::put_length(state.groups.size(), out);
  for (const Group& group : state.groups) put_group(group, out);
}

}  // namespace synchrodb::rdb_file
