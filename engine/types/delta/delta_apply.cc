#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <string>
#include <vector>

#include "engine/types/delta/delta.h"
#include "engine/types/delta/delta_format.h"
#include "engine/types/hash.h"
#include "engine/types/list.h"
#include "engine/types/set.h"
#include "engine/types/sorted_set.h"
#include "engine/types/stream.h"

namespace synchrodb {
namespace {

bool apply_to_hash(LargeHash& hash, DeltaEdit kind, ByteReader& in) {
  const std::string_view field = in.string();
  if (kind == DeltaEdit::kErase) return in.ok() && hash.size() > 1 && hash.erase(field);
  if (kind == DeltaEdit::kFieldExpiry) {
    const std::int64_t expiry_ms = in.signed_varint();
    const bool sound = in.ok() && expiry_ms >= kNoExpiry && expiry_ms <= kMaxFieldExpiryMs &&
                       hash.fields().find(NameRef(field)) != nullptr;
    if (sound) hash.set_expiry(field, expiry_ms);
    return sound;
  }
  const std::string_view value = in.string();
  if (!in.ok() || kind != DeltaEdit::kPut) return false;
  hash.set(field, value);
  return true;
}

bool apply_to_set(LargeSet& set, DeltaEdit kind, ByteReader& in) {
  const std::string_view member = in.string();
  if (!in.ok()) return false;
  if (kind == DeltaEdit::kErase) return set.size() > 1 && set.remove(member);
  return kind == DeltaEdit::kPut && set.add(member);
}

bool apply_to_sorted_set(LargeSortedSet& set, DeltaEdit kind, ByteReader& in) {
  const std::string_view member = in.string();
  if (kind == DeltaEdit::kErase) {
    if (!in.ok() || set.size() == 1 || set.scores().find(NameRef(member)) == nullptr) return false;
    set.remove(member);
    return true;
  }
  const auto score = std::bit_cast<double>(in.fixed64());
  if (!in.ok() || kind != DeltaEdit::kPut || std::isnan(score)) return false;
  set.set(member, score);
  return true;
}

bool apply_to_list(LargeList& list, DeltaEdit kind, ByteReader& in, WorkBudget* budget) {
  const std::uint64_t index = in.varint();
  if (index > list.size()) return false;
  if (kind == DeltaEdit::kInsert) {
    const std::string_view element = in.string();
    if (!in.ok()) return false;
    // The piece is hashed again.
    const bool amid = index > 0 && index < list.size();
    if (amid && budget != nullptr) budget->worked_here(Collection::kMaxPerPiece);
    list.insert(index, element);
    return true;
  }
  const std::uint64_t count = in.varint();
  const std::size_t most =
      std::min({Collection::kMaxPerPiece, list.size() - index, list.size() - 1});
  if (!in.ok() || kind != DeltaEdit::kEraseRange || count > most) return false;
  std::vector<std::size_t> indexes(count);
  std::iota(indexes.rbegin(), indexes.rend(), index);
  list.erase_all(indexes, budget);
  return true;
}

bool apply_to_group(ConsumerGroup& group, DeltaEdit kind, ByteReader& in) {
  if (kind == DeltaEdit::kPutConsumer) {
    const std::string_view name = in.string();
    const std::uint64_t number = in.varint();
    const std::int64_t seen_ms = in.signed_varint();
    if (!in.ok() || number > UINT32_MAX) return false;
    if (group.find(name) != nullptr) return group.see(name, seen_ms) == number;
    return group.restore(name, {static_cast<std::uint32_t>(number), seen_ms, 0});
  }
  const StreamId id = read_stream_id(in);
  if (kind == DeltaEdit::kErasePending) return in.ok() && group.acknowledge(id);
  if (kind == DeltaEdit::kPutGroup) {
    group.last_delivered = id;
    group.entries_read = in.signed_varint();
    return in.ok();
  }
  const std::uint64_t number = in.varint();
  const std::int64_t delivered_ms = in.signed_varint();
  const std::uint64_t deliveries = in.varint();
  if (!in.ok() || kind != DeltaEdit::kPutPending || number > UINT32_MAX) return false;
  group.acknowledge(id);
  return group.restore(id, {static_cast<std::uint32_t>(number), delivered_ms, deliveries});
}

bool apply_to_groups(Stream& stream, DeltaEdit kind, ByteReader& in, WorkBudget* budget) {
  const std::string_view name = in.string();
  if (in.ok() && kind == DeltaEdit::kPutGroup) stream.add_group(name, {}, 0);
  if (!in.ok() || stream.find_group(name) == nullptr) return false;
  if (kind != DeltaEdit::kEraseGroup) {
    return stream.change_group(
        name, [&](ConsumerGroup& group) { return apply_to_group(group, kind, in); });
  }
  const std::shared_ptr<ConsumerGroup> gone = stream.take_group(name);
  if (gone.use_count() == 1) free_in_turns(budget, *gone);
  return true;
}

// No entry is ever above the last id. The other counters are right only after kCounters.
bool apply_to_entries(Stream& stream, DeltaEdit kind, ByteReader& in) {
  const StreamId id = read_stream_id(in);
  if (kind == DeltaEdit::kEraseEntry) return in.ok() && stream.remove(id);
  if (kind == DeltaEdit::kPutEntry) {
    const std::string_view fields = in.string();
    if (!in.ok() || !stream::are_fields(fields)) return false;
    const StreamId last = std::max(stream.last_id(), id);
    stream.remove(id);
    stream.add(id, std::string(fields));
    stream.set_last_id(last);
    return true;
  }
  const StreamId greatest_deleted = read_stream_id(in);
  const std::uint64_t added = in.varint();
  const Stream::Entries& entries = stream.entries();
  if (!in.ok() || (entries.size() > 0 && (--entries.end())->first > id)) return false;
  stream.set_last_id(id);
  stream.set_greatest_deleted(greatest_deleted);
  stream.set_entries_added(added);
  return true;
}

}  // namespace

bool apply_edit(Collection& collection, ByteReader& in, WorkBudget* budget) {
  const auto kind = static_cast<DeltaEdit>(in.byte());
  if (kind == DeltaEdit::kCheck) return in.fixed64() == collection.hash() && in.ok();
  switch (collection.type()) {
    case Type::kHash:
      return apply_to_hash(collection.as<LargeHash>(), kind, in);
    case Type::kSet:
      return apply_to_set(collection.as<LargeSet>(), kind, in);
    case Type::kSortedSet:
      return apply_to_sorted_set(collection.as<LargeSortedSet>(), kind, in);
    case Type::kList:
      return apply_to_list(collection.as<LargeList>(), kind, in, budget);
    case Type::kStream:
      if (kind >= DeltaEdit::kPutEntry && kind <= DeltaEdit::kCounters) {
        return apply_to_entries(collection.as<Stream>(), kind, in);
      }
      return kind >= DeltaEdit::kPutGroup && kind <= DeltaEdit::kErasePending &&
             apply_to_groups(collection.as<Stream>(), kind, in, budget);
    case Type::kString:
      break;
  }
  return false;
}

}  // namespace synchrodb
