#include "engine/rdb_file/file_writer.h"

#include <utility>

#include "consensus/assert.h"
#include "engine/base/codec.h"
#include "engine/rdb/dump.h"

namespace synchrodb::rdb_file {
namespace {

constexpr std::size_t kFlushBytes = std::size_t{1} << 20;

std::string sealed(Form form, std::string_view value) {
  constexpr char kRedis72 = 11;
  std::string dump(1, static_cast<char>(form));
  dump += value;
  rdb::put_end(
      kRedis72, [] {}, dump);
  return dump;
}

class PlainHash : public ValueVisitor {
 public:
  void field(std::string_view name, std::string_view value) override {
    ++count_;
    rdb::put_text(name, fields_);
    rdb::put_text(value, fields_);
  }

  std::string encoded() const {
    std::string out;
    rdb::put_length(count_, out);
    return out + fields_;
  }

 private:
  std::uint64_t count_ = 0;
  std::string fields_;
};

}  // namespace

FileWriter::FileWriter(std::function<void(std::string_view)> sink)
    : sink_(std::move(sink)), pending_("REDIS0010") {}

void FileWriter::add(const Library& library) {
  put(Opcode::kLibrary);
  rdb::put_text(library.code, pending_);
  flush();
}

void FileWriter::add(const Key& key) {
  SYNCHRODB_ASSERT(key.value.form <= Form::kStream2, "Redis 7.0 knows the form");
  if (database_ != key.database) {
    database_ = key.database;
    put(Opcode::kDatabase);
    rdb::put_length(key.database, pending_);
  }
  if (key.expiry_ms) {
    put(Opcode::kExpiryMs);
    put_fixed64(static_cast<std::uint64_t>(*key.expiry_ms), pending_);
  }
  pending_.push_back(static_cast<char>(key.value.form));
  rdb::put_text(key.name, pending_);
  for (std::size_t at = 0; at < key.value.bytes.size(); at += kFlushBytes) {
    pending_ += key.value.bytes.substr(at, kFlushBytes);
    if (pending_.size() >= kFlushBytes) flush();
  }
}

void FileWriter::finish() {
  put(Opcode::kEnd);
  flush();
  put_fixed64(checksum_.checksum(), pending_);
  flush();
}

void FileWriter::flush() {
  checksum_.process_bytes(pending_.data(), pending_.size());
  sink_(pending_);
  pending_.clear();
}

std::string restorable_dump(const EncodedValue& value, const Pace& pace) {
  if (value.form <= Form::kStream3) return sealed(value.form, value.bytes);
  if (value.type == Type::kStream) {
    StreamState state;
    std::string stream(split_stream(value, state, pace));
    put_stream_state(state, stream);
    return sealed(Form::kStream2, stream);
  }
  PlainHash hash;
  return sealed(Form::kHash, decode(value, hash, pace) ? hash.encoded() : "");
}

std::string dump_of_groups(std::vector<StreamState::Group> groups) {
  StreamState state;
  state.groups = std::move(groups);
  std::string stream;
  rdb::put_length(0, stream);
  put_stream_state(state, stream);
  return sealed(Form::kStream2, stream);
}

}  // namespace synchrodb::rdb_file
