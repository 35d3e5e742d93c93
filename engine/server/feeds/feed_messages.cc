#include "engine/server/feeds/feed_messages.h"

#include <utility>

#include "engine/base/codec.h"
#include "engine/keyspace/databases.h"
#include "engine/placement/slot_map.h"

namespace synchrodb {
namespace {

// A record begins with a tag. That of an event is kEventTag plus the bit of its class.
constexpr std::uint64_t kKeysTag = 0;
constexpr std::uint64_t kMessageTag = 1;
constexpr std::uint64_t kEventTag = 2;

struct NewsRecord {
  std::uint64_t tag;
  std::string_view body;
};

NewsRecord read_record(ByteReader& in) {
  return {in.varint(), in.string()};
}

template <class Write>
void put_record_of(std::uint64_t tag, std::string& out, Write write_body) {
  put_varint(tag, out);
  const std::size_t start = out.size();
  write_body();
  std::string length;
  put_varint(out.size() - start, length);
  out.insert(start, length);
}

void put_flags(std::initializer_list<bool> flags, std::string& out) {
  unsigned bits = 0;
  for (const bool flag : flags) bits = bits << 1 | (flag ? 1 : 0);
  put_varint(bits, out);
}

std::size_t read_database(ByteReader& in) {
  const std::uint64_t database = in.varint();
  if (database >= kDatabases) in.fail();
  return database;
}

bool replay_keys(Index index, ByteReader& in, ChangeListener& listener) {
  const std::size_t database = read_database(in);
  const std::uint64_t flags = in.varint();
  const std::uint64_t expired = in.varint();
  std::vector<Change> keys;
  while (!in.at_end()) keys.push_back({in.string(), nullptr, in.byte() != 0});
  if (!in.ok() || expired > keys.size()) return false;
  listener.on_changes(
      {index, (flags & 2) != 0, keys, (flags & 1) != 0, database, expired, 0, true});
  return true;
}

bool replay_record(Index index, const NewsRecord& record, ChangeListener& listener) {
  ByteReader in(record.body);
  if (record.tag == kKeysTag) return replay_keys(index, in, listener);
  if (record.tag == kMessageTag) {
    PublishedMessage message{std::string(in.string()), std::string(in.string()), in.byte() != 0};
    if (in.ok()) listener.on_published(std::make_shared<PublishedMessage>(std::move(message)));
    return in.ok();
  }
  const KeyEvent event{in.string(), in.string(), read_database(in),
                       static_cast<EventClass>(record.tag - kEventTag)};
  if (in.ok()) listener.on_event(event);
  return in.ok();
}

}  // namespace

std::string FeedRequest::encode() const {
  std::string out(1, static_cast<char>(kind));
  put_varint(after ? after->value + 1 : 0, out);
  put_flags({filter.keys, filter.messages, may_wait}, out);
  put_varint(filter.events, out);
  return out;
}

std::optional<FeedRequest> FeedRequest::decode(std::string_view bytes) {
  ByteReader in(bytes);
  FeedRequest request{static_cast<FeedKind>(in.byte()), std::nullopt};
  if (const std::uint64_t next = in.varint(); next > 0) request.after = Index{next - 1};
  const std::uint64_t flags = in.varint();
  request.filter = {(flags & 4) != 0, (flags & 2) != 0, static_cast<EventMask>(in.varint())};
  request.may_wait = (flags & 1) != 0;
  return in.ok() && request.kind <= FeedKind::kNews ? std::optional(request) : std::nullopt;
}

std::string FeedBatch::encode() const {
  std::string out;
  put_varint(forgotten.value, out);
  put_varint(position.value, out);
  put_flags({more}, out);
  for (const Item& item : items) {
    put_varint(item.index.value, out);
    put_string(item.bytes, out);
  }
  return out;
}

std::optional<FeedBatch> FeedBatch::decode(std::string_view bytes) {
  ByteReader in(bytes);
  FeedBatch batch{Index{in.varint()}, {}, Index{in.varint()}, in.varint() != 0};
  Index last = batch.forgotten;
  while (!in.at_end()) {
    batch.items.push_back({Index{in.varint()}, std::string(in.string())});
    if (std::exchange(last, batch.items.back().index) >= batch.items.back().index) in.fail();
  }
  constexpr Index kAboveLogs{std::uint64_t{1} << 62};
  if (!in.ok() || last > batch.position || batch.position >= kAboveLogs) return std::nullopt;
  return batch;
}

std::string encode_remembered(const RememberedEntry& entry) {
  std::string out;
  put_varint(entry.version, out);
  put_flags({entry.cleared, entry.follows.has_value()}, out);
  if (entry.follows) {
    put_varint(entry.follows->group.value, out);
    put_varint(entry.follows->index.value, out);
  }
  for (const RememberedChange& change : entry.changes) {
    put_string(change.key, out);
    put_flags({change.gone, change.value_omitted}, out);
    put_string(change.value, out);
    put_signed(change.expiry_ms, out);
    put_varint(change.version, out);
  }
  return out;
}

std::shared_ptr<RememberedEntry> decode_remembered(const FeedBatch::Item& item) {
  auto entry = std::make_shared<RememberedEntry>();
  entry->index = item.index;
  entry->text = item.bytes;
  ByteReader in(entry->text);
  entry->version = in.varint();
  const std::uint64_t flags = in.varint();
  entry->cleared = (flags & 2) != 0;
  if ((flags & 1) != 0) entry->follows = LogPlace{read_group(in), Index{in.varint()}};
  while (!in.at_end()) {
    const std::string_view key = in.string();
    const std::uint64_t state = in.varint();
    entry->changes.push_back(
        {key, (state & 2) != 0, (state & 1) != 0, in.string(), in.signed_varint(), in.varint()});
  }
  return in.ok() ? entry : nullptr;
}

void put_news(const EntryChanges& changes, std::string& out) {
  put_record_of(kKeysTag, out, [&] {
    put_varint(changes.database, out);
    put_flags({changes.cleared, changes.too_many}, out);
    put_varint(changes.expired, out);
    for (const Change& change : changes.keys) {
      put_string(change.key, out);
      put_flags({change.in_transit}, out);
    }
  });
}

void put_news(const KeyEvent& event, std::string& out) {
  put_record_of(kEventTag + bit_of(event.of), out, [&] {
    put_string(event.name, out);
    put_string(event.key, out);
    put_varint(event.database, out);
  });
}

void put_news(const PublishedMessage& message, std::string& out) {
  put_record_of(kMessageTag, out, [&] {
    put_string(message.channel, out);
    put_string(message.text, out);
    put_flags({message.sharded}, out);
  });
}

std::string filter_news(std::string_view records, const NewsFilter& filter) {
  std::string out;
  for (ByteReader in(records); !in.at_end();) {
    const NewsRecord record = read_record(in);
    const bool passes = record.tag == kKeysTag ? filter.keys
                        : record.tag == kMessageTag
                            ? filter.messages
                            : ((record.tag - kEventTag) & filter.events) != 0;
    if (!passes) continue;
    put_varint(record.tag, out);
    put_string(record.body, out);
  }
  return out;
}

bool replay_news(const FeedBatch::Item& item, ChangeListener& listener) {
  for (ByteReader in(item.bytes); !in.at_end();) {
    const NewsRecord record = read_record(in);
    if (!in.ok() || !replay_record(item.index, record, listener)) return false;
  }
  return true;
}

}  // namespace synchrodb
