// Streams in Redis' dumps: blocks of up to a hundred entries, which share the fields of the first;
// then groups, with what is pending, and their consumers.
#include <limits>
#include <map>
#include <utility>

#include "engine/base/numbers.h"
#include "engine/rdb/dump.h"
#include "engine/rdb/input.h"
#include "engine/rdb/packs.h"
#include "engine/types/stream.h"

namespace synchrodb::rdb {
namespace {

constexpr std::size_t kEntriesPerBlock = 100;
constexpr std::int64_t kDeleted = 1;
constexpr std::int64_t kSameFields = 2;

void put_id(const StreamId& id, std::string& out) {
  put_length(id.ms, out);
  put_length(id.sequence, out);
}
void put_raw_id(const StreamId& id, std::string& out) {
  put_big_endian(id.ms, out);
  put_big_endian(id.sequence, out);
}
StreamId read_id(Input& in) {
  const std::uint64_t ms = in.length();
  return {ms, in.length()};
}
StreamId read_raw_id(Input& in) {
  const std::uint64_t ms = in.big_endian(8);
  return {ms, in.big_endian(8)};
}

// ---- entries -----------------------------------------------------------------------------------

// Numbers and strings of a block, one after the other.
class Block {
 public:
  explicit Block(Strings strings) : strings_(std::move(strings)) {}

  bool ok() const { return ok_; }
  bool at_end() const { return at_ == strings_.size(); }
  const std::string& text() {
    static const std::string kNone;
    if (at_end()) ok_ = false;
    return ok_ ? strings_[at_++] : kNone;
  }
  std::int64_t number() {
    const auto value = parse_integer(text());
    if (!value) ok_ = false;
    return value.value_or(0);
  }
  // Of what follows, each a string at least.
  std::size_t count() {
    const std::int64_t items = number();
    if (items < 0 || static_cast<std::size_t>(items) > strings_.size()) ok_ = false;
    return ok_ ? static_cast<std::size_t>(items) : 0;
  }

 private:
  Strings strings_;
  std::size_t at_ = 0;
  bool ok_ = true;
};

std::string read_fields(Block& block, bool same, const Strings& master) {
  std::string fields;
  if (same) {
    for (const std::string& field : master) {
      put_string(field, fields);
      put_string(block.text(), fields);
    }
    return fields;
  }
  for (std::size_t left = 2 * block.count(); left > 0 && block.ok(); --left) {
    put_string(block.text(), fields);
  }
  return fields;
}

// False: malformed.
bool read_block(Block block, const StreamId& first, Allowance& allowance, Stream& stream) {
  block.number();  // how many entries there are, and how many were deleted
  block.number();
  Strings master;
  for (std::size_t left = block.count(); left > 0 && block.ok(); --left) {
    master.push_back(block.text());
  }
  block.text();
  while (block.ok() && !block.at_end()) {
    const std::int64_t flags = block.number();
    const StreamId id{first.ms + static_cast<std::uint64_t>(block.number()),
                      first.sequence + static_cast<std::uint64_t>(block.number())};
    std::string fields = read_fields(block, (flags & kSameFields) != 0, master);
    block.number();  // of strings in the entry, for who reads backwards
    if ((flags & kDeleted) != 0) continue;
    if (!block.ok() || fields.empty() || id <= stream.last_id()) return false;
    if (!allowance.take(fields.size())) return false;  // each entry has the shared names
    stream.add(id, std::move(fields));
  }
  return block.ok();
}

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

struct Delivered {
  std::int64_t ms;
  std::uint64_t deliveries;
};

bool read_group(Input& in, int version, const Allowance& allowance, Stream& stream) {
  const std::string name = in.string();
  const StreamId last_delivered = read_id(in);
  const auto entries_read =
      version >= 2 ? static_cast<std::int64_t>(in.length()) : ConsumerGroup::kUnknownCount;
  if (!in.ok() || entries_read < ConsumerGroup::kUnknownCount ||
      !stream.add_group(name, last_delivered, entries_read)) {
    return false;
  }
  std::map<StreamId, Delivered> pending;
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    allowance.step();
    const StreamId id = read_raw_id(in);
    const auto ms = static_cast<std::int64_t>(in.little_endian(8));
    if (ms < 0 || !pending.emplace(id, Delivered{ms, in.length()}).second) return false;
  }
  return stream.change_group(name, [&](ConsumerGroup& group) {
    for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
      allowance.step();
      const std::string consumer = in.string();
      const auto seen_ms = static_cast<std::int64_t>(in.little_endian(8));
      if (version >= 3) in.take(8);  // when it was last given something
      if (seen_ms < 0 || group.find(consumer) != nullptr) return false;
      const std::uint32_t number = group.see(consumer, seen_ms);
      for (std::size_t owned = in.count(); owned > 0 && in.ok(); --owned) {
        allowance.step();
        const StreamId id = read_raw_id(in);
        const auto at = pending.find(id);
        if (at == pending.end()) return false;  // or it has another consumer already
        group.give(id, {number, at->second.ms, at->second.deliveries});
        pending.erase(at);
      }
    }
    return in.ok() && pending.empty();
  });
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

std::optional<Value> read_stream(Input& in, int version, Allowance& allowance, Fault& fault) {
  Value value = Value::empty(Type::kStream);
  Stream& all = stream::of(value);
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    Input key(in.take(in.length()));
    const StreamId first = read_raw_id(key);
    std::optional<Strings> block = read_listpack(in.string(), allowance);
    if (!key.ok() || !block || !read_block(Block(*std::move(block)), first, allowance, all)) {
      return std::nullopt;
    }
  }
  const std::uint64_t length = in.length();
  const StreamId last = read_id(in);
  if (!in.ok() || length != all.entries().size() || last < all.last_id()) return std::nullopt;
  all.set_last_id(last);
  all.set_entries_added(length);
  if (version >= 2) {
    read_id(in);  // the first, which is known
    all.set_greatest_deleted(read_id(in));
    const std::uint64_t added = in.length();
    if (added < length || added > std::numeric_limits<std::int64_t>::max()) return std::nullopt;
    all.set_entries_added(added);
  }
  const std::size_t groups = in.count();
  if (groups > Stream::kMaxGroups) {
    fault = Fault::kTooManyGroups;
    return std::nullopt;
  }
  for (std::size_t left = groups; left > 0 && in.ok(); --left) {
    allowance.step();
    if (!read_group(in, version, allowance, all)) return std::nullopt;
  }
  if (!in.ok()) return std::nullopt;
  return value;
}

}  // namespace synchrodb::rdb
