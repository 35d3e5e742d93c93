#include "engine/state/data/state_pieces.h"

#include <algorithm>
#include <utility>

#include "engine/commands/context.h"
#include "engine/keyspace/snapshot_format.h"

namespace synchrodb {

// ---- writing -----------------------------------------------------------------------------------

StateWriter::StateWriter(Databases& databases, ClientSessions& sessions, Index applied,
                         std::uint64_t version, bool many, std::string head,
                         RequestParts::Kept parts, std::optional<ScriptCache::Kept> scripts,
                         std::vector<FunctionLibraries::Library> libraries, std::uint64_t digest)
    : many_(many),
      sessions_(sessions),
      head_(std::move(head)),
      parts_(std::move(parts)),
      scripts_(std::move(scripts)),
      libraries_(std::move(libraries)),
      session_count_(sessions.size()),
      digest_(digest) {
  databases.for_each([&](std::size_t number, Keyspace& keys) {
    if (number > 0 && keys.size() == 0) return;
    keys_.push_back({number, &keys, keys.size()});
    keys.begin_snapshot(version);
  });
  sessions_.begin_snapshot(applied);
}

StateWriter::~StateWriter() {
  for (const Keys& keys : keys_) keys.keyspace->end_snapshot();
  sessions_.end_snapshot();
}

bool StateWriter::next(std::size_t max_bytes, std::string& out) {
  const std::size_t limit = out.size() + max_bytes;
  while (out.size() < limit) {
    const std::size_t room = limit - out.size();
    switch (stage_) {
      case Stage::kHead:
        out.append(head_);
        stage_ = Stage::kParts;
        break;
      case Stage::kParts:
        if (parts_out_ < parts_.size()) {
          put_string(parts_[parts_out_++], out);
          break;
        }
        parts_ = {};
        if (scripts_) put_varint(scripts_->size(), out);
        stage_ = Stage::kScripts;
        break;
      case Stage::kScripts:
        if (scripts_ && scripts_out_ < scripts_->size()) {
          put_string(std::exchange((*scripts_)[scripts_out_++], nullptr)->text, out);
          break;
        }
        if (scripts_) put_varint(libraries_.size(), out);
        stage_ = Stage::kLibraries;
        break;
      case Stage::kLibraries:
        if (libraries_out_ < libraries_.size()) {
          FunctionLibraries::put(*std::exchange(libraries_[libraries_out_++], nullptr), out);
          break;
        }
        put_varint(session_count_, out);
        stage_ = Stage::kSessions;
        break;
      case Stage::kSessions:
        if (!sessions_.next_piece(room, out)) return false;
        put_varint(keys_[0].count, out);
        stage_ = Stage::kKeys;
        break;
      case Stage::kKeys:
        if (!keys_[keys_out_].keyspace->next_piece(room, out)) return false;
        if (many_ && keys_out_ == 0) put_varint(keys_.size() - 1, out);
        ++keys_out_;
        stage_ = Stage::kNextKeys;
        break;
      case Stage::kNextKeys:
        if (keys_out_ == keys_.size()) {
          put_fixed64(digest_, out);
          return true;
        }
        put_varint(keys_[keys_out_].number, out);
        put_varint(keys_[keys_out_].count, out);
        stage_ = Stage::kKeys;
        break;
    }
  }
  return false;
}

// ---- reading -----------------------------------------------------------------------------------

Result<> StateReader::add(std::string_view bytes) {
  // Most pieces end amid an item, which is the only one to be copied.
  std::string joined = std::exchange(waiting_, {});
  if (!joined.empty()) {
    joined.append(bytes);
    bytes = joined;
  }
  while (!bytes.empty()) {
    ByteReader in(bytes);
    const Step done = step(in);
    if (done == Step::kBad) {
      if (stage_ != Stage::kHead) return Error{ErrorCode::kCorrupt, "malformed key-value snapshot"};
      const auto version = static_cast<unsigned char>(bytes[kStateMagic.size()]);
      if (!bytes.starts_with(kStateMagic)) {
        return Error{ErrorCode::kCorrupt, "not a snapshot of the key-value state machine"};
      }
      if (feature_level_ > kFeatureLevel) {
        return Error{ErrorCode::kUnsupported,
                     "the key-value snapshot has feature level " + std::to_string(feature_level_) +
                         ", and this release knows " + std::to_string(kFeatureLevel) +
                         ": run a later one"};
      }
      return Error{ErrorCode::kUnsupported,
                   "key-value snapshot of an unknown version " + std::to_string(version)};
    }
    if (done == Step::kShort) break;
    bytes.remove_prefix(bytes.size() - in.remaining());
  }
  if (joined.empty() || bytes.empty()) {
    waiting_.assign(bytes);
  } else {
    joined.erase(0, joined.size() - bytes.size());
    waiting_ = std::move(joined);
  }
  return {};
}

Result<> StateReader::finish() {
  if (stage_ == Stage::kEnd) return {};
  return Error{ErrorCode::kCorrupt, "key-value snapshot ends too soon"};
}

StateReader::Step StateReader::step(ByteReader& in) {
  // Empty lists have no item to wait for.
  if (stage_ == Stage::kParts && left_ == 0) {
    stage_ = feature_level_ > 0 ? Stage::kScriptCount : Stage::kSessionCount;
  }
  if (stage_ == Stage::kScripts && left_ == 0) stage_ = Stage::kLibraryCount;
  if (stage_ == Stage::kLibraries && left_ == 0) stage_ = Stage::kSessionCount;
  if (stage_ == Stage::kSessions && left_ == 0) stage_ = Stage::kKeyCount;
  if (stage_ == Stage::kKeys && left_ == 0) stage_ = Stage::kOthers;
  if (stage_ == Stage::kOthers && (feature_level_ == 0 || databases_left_ == 0U)) {
    stage_ = Stage::kDigest;
  }
  switch (stage_) {
    case Stage::kHead:
      return step_head(in);
    case Stage::kParts:
      return step_part(in);
    case Stage::kScriptCount:
      return step_count(in, Stage::kScripts);
    case Stage::kScripts:
      return step_script(in);
    case Stage::kLibraryCount:
      return step_count(in, Stage::kLibraries);
    case Stage::kLibraries:
      return step_library(in);
    case Stage::kSessionCount:
      return step_count(in, Stage::kSessions);
    case Stage::kSessions:
      return step_session(in);
    case Stage::kKeyCount:
      return step_count(in, Stage::kKeys);
    case Stage::kKeys:
      return step_key(in);
    case Stage::kElements:
      return step_element(in);
    case Stage::kTail:
      return step_tail(in);
    case Stage::kOthers:
      return step_database(in);
    case Stage::kDigest:
      digest_ = in.fixed64();
      if (!in.ok()) return Step::kShort;
      stage_ = Stage::kEnd;
      return Step::kDone;
    case Stage::kEnd:
      break;
  }
  return Step::kBad;  // bytes behind the end
}

StateReader::Step StateReader::step_head(ByteReader& in) {
  if (in.remaining() <= kStateMagic.size()) return Step::kShort;
  bool known = true;
  for (const char c : kStateMagic) known &= in.byte() == static_cast<std::uint8_t>(c);
  const std::uint8_t version = in.byte();
  known &= version >= kStateVersion && version <= kStateVersionWithShards;
  if (!known) return Step::kBad;
  if (version >= kStateVersionWithLevel) {
    const std::uint64_t level = in.varint();
    if (!in.ok()) return Step::kShort;
    feature_level_ = static_cast<std::uint32_t>(std::min<std::uint64_t>(level, UINT32_MAX));
    if (level == 0 || level > kFeatureLevel) return Step::kBad;
  }
  applied_ = Index{in.varint()};
  stamp_ = WallTime{in.signed_varint()};
  const bool sharded = version == kStateVersionWithShards;
  const std::string_view shards = sharded ? in.string() : "";
  std::optional<acl::UserTable> users =
      feature_level_ >= kUsersLevel ? acl::UserTable::decode(in.string()) : acl::UserTable();
  std::optional<SubscriberTable> subscribers = feature_level_ >= kSubscribersLevel
                                                   ? SubscriberTable::decode(in.string())
                                                   : SubscriberTable();
  const bool has_removals = feature_level_ >= kWatchAbsentLevel;
  const std::string_view removals = has_removals ? in.string() : "";
  left_ = feature_level_ > 0 ? in.varint() : 0;
  if (!in.ok()) return Step::kShort;
  stage_ = Stage::kParts;
  if (!users || !subscribers) return Step::kBad;
  if (has_removals && !databases_.removals().restore(removals)) return Step::kBad;
  users_ = *std::move(users);
  subscribers_ = *std::move(subscribers);
  return !sharded || shards_.restore(shards) ? Step::kDone : Step::kBad;
}

StateReader::Step StateReader::step_count(ByteReader& in, Stage of) {
  left_ = in.varint();
  if (!in.ok()) return Step::kShort;
  stage_ = of;
  return Step::kDone;
}

StateReader::Step StateReader::step_part(ByteReader& in) {
  const std::string_view part = in.string();
  if (!in.ok()) return Step::kShort;
  if (!parts_.restore(part)) return Step::kBad;
  --left_;
  return Step::kDone;
}

StateReader::Step StateReader::step_script(ByteReader& in) {
  const std::string_view text = in.string();
  if (!in.ok()) return Step::kShort;
  if (!scripts_.restore(text)) return Step::kBad;
  --left_;
  return Step::kDone;
}

StateReader::Step StateReader::step_library(ByteReader& in) {
  if (!libraries_.restore_one(in)) return in.ok() ? Step::kBad : Step::kShort;
  --left_;
  return Step::kDone;
}

StateReader::Step StateReader::step_session(ByteReader& in) {
  if (!sessions_.restore_one(in)) return in.ok() ? Step::kBad : Step::kShort;
  --left_;
  return Step::kDone;
}

StateReader::Step StateReader::step_key(ByteReader& in) {
  const std::string_view key = in.string();
  const ByteReader at_value = in;
  const std::uint64_t kind = in.varint();
  if (!in.ok()) return Step::kShort;
  if (kind >= kLarge) return begin_collection(key, kind - kLarge, in);
  if (kind != kPacked) in = at_value;
  const std::string_view bytes = in.string();
  const Tail tail{in.signed_varint(), in.varint()};
  if (!in.ok()) return Step::kShort;
  if (kind != kPacked) {
    return bytes.size() <= kMaxStringBytes ? add_key(key, bytes, tail) : Step::kBad;
  }
  std::optional<Packed> packed = Packed::read(bytes);
  return packed ? add_key(key, std::move(*packed), tail) : Step::kBad;
}

StateReader::Step StateReader::step_database(ByteReader& in) {
  if (!databases_left_) {
    const std::uint64_t count = in.varint();
    if (!in.ok()) return Step::kShort;
    if (count >= kDatabases) return Step::kBad;
    databases_left_ = count;
    return Step::kDone;
  }
  const std::uint64_t number = in.varint();
  const std::uint64_t count = in.varint();
  if (!in.ok()) return Step::kShort;
  if (number == 0 || number >= kDatabases || count == 0) return Step::kBad;
  keys_ = &databases_.at(number);
  if (keys_->size() > 0) return Step::kBad;
  left_ = count;
  --*databases_left_;
  stage_ = Stage::kKeys;
  return Step::kDone;
}

StateReader::Step StateReader::begin_collection(std::string_view key, std::uint64_t type,
                                                ByteReader& in) {
  elements_left_ = in.varint();
  if (!in.ok()) return Step::kShort;
  collection_ = make_collection(type);
  if (collection_ == nullptr || elements_left_ == 0) return Step::kBad;
  key_ = key;
  stage_ = Stage::kElements;
  return Step::kDone;
}

StateReader::Step StateReader::step_element(ByteReader& in) {
  if (!collection_->restore_one(in)) return in.ok() ? Step::kBad : Step::kShort;
  if (--elements_left_ == 0) stage_ = Stage::kTail;
  return Step::kDone;
}

StateReader::Step StateReader::step_tail(ByteReader& in) {
  const Tail tail{in.signed_varint(), in.varint()};
  if (!in.ok()) return Step::kShort;
  stage_ = Stage::kKeys;
  return add_key(key_, std::move(collection_), tail);
}

StateReader::Step StateReader::add_key(std::string_view name, Value value, const Tail& tail) {
  const KeyRef key(name);
  const bool sound = tail.expiry_ms >= kNoExpiry &&
                     tail.version <= applied_.value + shards_.version_offset &&
                     std::as_const(*keys_).find(key) == nullptr;
  if (!sound) return Step::kBad;
  keys_->insert(key, std::move(value), tail.expiry_ms, tail.version);
  --left_;
  return Step::kDone;
}

}  // namespace synchrodb
