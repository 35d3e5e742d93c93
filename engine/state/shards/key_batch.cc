#include "engine/state/shards/key_batch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/commands/context.h"
#include "engine/commands/edit.h"
#include "engine/keyspace/snapshot_format.h"
#include "engine/types/delta/delta.h"

namespace synchrodb {
namespace {

enum KeyBatchForm : std::uint64_t {
  kFormGone,
  kFormText,
  kFormPacked,
  kFormMore,
  kFormGathered,
  kFormEdits,
  kFormLarge = kFormEdits  // plus a Type, and strings are never large
};

struct KeyPiece {
  std::uint64_t form;
  std::uint64_t count;
  std::string_view bytes;
  // Of the key, once this piece is written.
  std::int64_t expiry_ms = kNoExpiry;
  std::uint64_t version = 0;
};

std::uint64_t form_of(const Value& value) {
  if (value.is_text()) return kFormText;
  if (value.packed() != nullptr) return kFormPacked;
  return kFormLarge + static_cast<std::uint64_t>(value.type());
}

bool add_elements(Collection& collection, const KeyPiece& piece, WorkBudget* budget) {
  ByteReader in(piece.bytes);
  for (std::uint64_t i = 0; i < piece.count; ++i) {
    if (budget != nullptr) budget->worked(kUnitsPerWrite);
    const bool sound =
        piece.form == kFormEdits ? apply_edit(collection, in, budget) : collection.restore_one(in);
    if (!sound) return false;
  }
  return in.at_end() && piece.count > 0;
}

std::optional<Value> first_piece(const KeyPiece& piece, WorkBudget* budget) {
  if (piece.form == kFormText) return Value(piece.bytes);
  if (piece.form == kFormPacked) {
    std::optional<Packed> packed = Packed::read(piece.bytes);
    return packed ? std::optional<Value>(std::move(*packed)) : std::nullopt;
  }
  std::unique_ptr<Collection> large = make_collection(piece.form - kFormLarge);
  if (large == nullptr || !add_elements(*large, piece, budget)) return std::nullopt;
  return Value(std::move(large));
}

// Null: it is malformed. The key gets its expiry and version at once: each change hashes the value.
Record* write_first_piece(Keyspace& keys, const KeyRef& key, const KeyPiece& piece,
                          const Unpacking& into) {
  std::optional<Value> value = first_piece(piece, into.budget);
  if (!value) return nullptr;
  Record* record = keys.find(key);
  if (record == nullptr) {
    return &keys.insert(key, std::move(*value), piece.expiry_ms, piece.version);
  }
  keys.replace(*record, std::move(*value), piece.expiry_ms, piece.version);
  return record;
}

// Null: it is malformed.
Record* write_further_piece(Keyspace& keys, const KeyRef& key, const KeyPiece& piece,
                            const Unpacking& into) {
  Record* record = keys.find(key);
  if (record == nullptr || record->value.packed() != nullptr) return nullptr;
  if (record->value.is_text()) {
    if (piece.form == kFormEdits) return nullptr;
    if (record->value.size() + piece.bytes.size() > kMaxStringBytes) return nullptr;
    keys.append(*record, piece.bytes, into.version);
    return record;
  }
  keys.begin_change(*record);
  const bool sound = add_elements(*record->value.large(), piece, into.budget);
  keys.end_change(*record, into.version);
  return sound ? record : nullptr;
}

bool unpack_items(std::string_view key_batch, const Unpacking& into, bool may_gather);

bool unpack_gathered(Keyspace& keys, const KeyRef& key, const Unpacking& into) {
  const Record* record = keys.find(key);
  if (record == nullptr || !record->value.is_text()) return false;
  return unpack_items(keys.take(key).text(), into, false);
}

bool unpack_item(ByteReader& in, const Unpacking& into, bool may_gather) {
  const std::uint64_t database = in.varint();
  const KeyRef key(in.string());
  const std::uint64_t form = in.varint();
  if (!in.ok() || database >= kDatabases || !into.expects(key.slot)) return false;
  Keyspace& keys = into.databases.at(database);
  if (form == kFormGone) {
    if (keys.find(key) != nullptr) keys.erase(key);
    keys.note_removed(key, into.version);  // a transaction may have created and deleted it
    return true;
  }
  if (form == kFormGathered) return may_gather && unpack_gathered(keys, key, into);
  KeyPiece piece{form, in.varint(), in.string()};
  const bool ends = in.varint() != 0;
  const std::int64_t expiry_ms = ends ? in.signed_varint() : kNoExpiry;
  const std::uint64_t version = ends ? in.varint() : 0;
  if (!in.ok() || expiry_ms < kNoExpiry || (into.keeps_versions && version > into.version)) {
    return false;
  }
  if (into.budget != nullptr) into.budget->worked(WorkBudget::units_of(piece.bytes.size()));
  const bool backdated = ends && into.keeps_versions;
  piece.expiry_ms = expiry_ms;
  piece.version = backdated ? version : into.version;
  const bool further = form == kFormMore || form == kFormEdits;
  Record* record = (further ? write_further_piece : write_first_piece)(keys, key, piece, into);
  if (record == nullptr) return false;
  if (further && expiry_ms != kNoExpiry) keys.set_expiry(*record, expiry_ms, into.version);
  if (backdated) keys.backdate(*record, version);
  return true;
}

bool unpack_items(std::string_view key_batch, const Unpacking& into, bool may_gather) {
  ByteReader in(key_batch);
  while (!in.at_end()) {
    if (!unpack_item(in, into, may_gather)) return false;
  }
  return true;
}

void put_item_head(std::size_t database, std::string_view key, std::uint64_t form,
                   std::string& out) {
  put_varint(database, out);
  put_string(key, out);
  put_varint(form, out);
}

void put_item_rest(const BatchedKey& key, std::size_t count, std::string_view bytes, bool ends,
                   std::string& out) {
  put_varint(count, out);
  put_string(bytes, out);
  put_varint(ends ? 1 : 0, out);
  if (!ends) return;
  put_signed(key.expiry_ms, out);
  put_varint(key.version, out);
}

}  // namespace

void pack_gone(std::size_t database, std::string_view key, std::string& out) {
  put_item_head(database, key, kFormGone, out);
}

bool pack_record(std::size_t database, const Record& record, std::size_t& done, std::size_t limit,
                 std::string& out) {
  return pack_value({database, record.key(), record.expiry_ms, record.version}, record.value, done,
                    limit, out);
}

bool pack_value(const BatchedKey& key, const Value& value, std::size_t& done, std::size_t limit,
                std::string& out) {
  put_item_head(key.database, key.name, done > 0 ? kFormMore : form_of(value), out);
  const std::size_t room =
      value.packed() != nullptr ? SIZE_MAX : std::max(limit, out.size() + 1) - out.size();
  if (value.is_text() && done == 0 && value.size() <= room) {  // copied once, and not twice
    done = parts_of(value);
    put_item_rest(key, done, value.text(), true, out);
    return true;
  }
  std::string bytes;
  const std::size_t count = put_part_of(value, done, room, bytes);
  done += count;
  const bool ends = done == parts_of(value);
  put_item_rest(key, count, bytes, ends, out);
  return ends;
}

void pack_edits(const BatchedKey& key, std::size_t count, std::string_view edits, bool ends,
                std::string& out) {
  put_item_head(key.database, key.name, kFormEdits, out);
  put_item_rest(key, count, edits, ends, out);
}

std::vector<std::string> cut_batch(std::string_view key_batch, std::string_view spare_key,
                                   std::size_t limit) {
  std::vector<std::string> pieces;
  for (std::size_t at = 0; at < key_batch.size(); at += limit) {
    const std::string_view bytes = key_batch.substr(at, limit);
    std::string& out = pieces.emplace_back();
    put_item_head(0, spare_key, at == 0 ? kFormText : kFormMore, out);
    put_varint(bytes.size(), out);
    put_string(bytes, out);
    put_varint(0, out);
  }
  put_item_head(0, spare_key, kFormGathered, pieces.back());
  return pieces;
}

bool unpack(std::string_view key_batch, const Unpacking& into) {
  return unpack_items(key_batch, into, true);
}

}  // namespace synchrodb
