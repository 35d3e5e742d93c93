// Streams in Redis' dumps: blocks of up to a hundred entries, which share the fields of the first;
// then groups, with what is pending, and their consumers.
#include <utility>

#include "engine/rdb/dump.h"
#include "engine/rdb/packs.h"
#include "engine/types/stream.h"

namespace synchrodb::rdb {
namespace {

constexpr std::size_t kEntriesPerBlock = 100;

void put_id(const StreamId& id, std::string& out) {
  put_length(id.ms, out);
  put_length(id.sequence, out);
}
void put_raw_id(const StreamId& id, std::string& out) {
  put_big_endian(id.ms, out);
  put_big_endian(id.sequence, out);
}

// ---- entries -----------------------------------------------------------------------------------

void put_block(const std::vector<std::pair<StreamId, std::string_view>>& entries,
               std::string& out) {
  if (entries.empty()) return;
  Strings strings{std::to_string(entries.size()), "0", "0", "0"};  // no fields are shared
  const StreamId first = entries.front().first;
  for (const auto& [id, fields] : entries) {
    const std::size_t begin = strings.size();
    strings.insert(strings.end(),
                   {"0", std::to_string(static_cast<std::int64_t>(id.ms - first.ms)),
                    std::to_string(static_cast<std::int64_t>(id.sequence - first.sequence)), ""});
    for (ByteReader in(fields); !in.at_end();) strings.emplace_back(in.string());
    strings[begin + 3] = std::to_string((strings.size() - begin - 4) / 2);
    strings.push_back(std::to_string(strings.size() - begin));
  }
  std::string key;
  put_raw_id(first, key);
  put_text(key, out);
  put_text(write_listpack(strings), out);
}

// ---- groups ------------------------------------------------------------------------------------

void put_group(const ConsumerGroup& group, const Step& step, std::string& out) {
  put_id(group.last_delivered, out);
  put_length(static_cast<std::uint64_t>(group.entries_read), out);
  put_length(group.pending().size(), out);
  for (auto at = group.pending().begin(); at != group.pending().end(); ++at) {
    step();
    put_raw_id(at->first, out);
    put_fixed64(static_cast<std::uint64_t>(at->second.delivered_ms), out);
    put_length(at->second.deliveries, out);
  }
  put_length(group.consumers().size(), out);
  for (const auto& [name, consumer] : group.consumers()) {
    step();
    put_text(name, out);
    put_fixed64(static_cast<std::uint64_t>(consumer.seen_ms), out);
    put_length(consumer.pending, out);
    for (auto at = group.owned().lower_bound(OwnedEntry{consumer.number, {}});
         at != group.owned().end() && at->consumer == consumer.number; ++at) {
      step();
      put_raw_id(at->id, out);
    }
  }
}

}  // namespace

void put_stream(const Value& value, const Step& step, std::string& out) {
  const Stream& all = stream::of(value);
  put_length((all.entries().size() + kEntriesPerBlock - 1) / kEntriesPerBlock, out);
  std::vector<std::pair<StreamId, std::string_view>> entries;
  for_entries(all, {}, StreamId::most(), true, 0, [&](const StreamId& id, std::string_view fields) {
    step_over(4 * (fields.size() + WorkBudget::kBytesPerUnit),
              step);  // put_block() copies it four times
    entries.emplace_back(id, fields);
    if (entries.size() < kEntriesPerBlock) return;
    put_block(entries, out);
    entries.clear();
  });
  put_block(entries, out);
  put_length(all.entries().size(), out);
  put_id(all.last_id(), out);
  put_id(all.first_id(), out);
  put_id(all.greatest_deleted(), out);
  put_length(all.entries_added(), out);
  put_length(all.groups().size(), out);
  for (const auto& [name, listed] : all.groups()) {
    step_over(name.size(), step);
    put_text(name, out);
    put_group(*listed.group, step, out);
  }
}

}  // namespace synchrodb::rdb
