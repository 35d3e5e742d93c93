// A key and what it holds, in one block of memory with the key at its end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <string_view>

#include "engine/types/value.h"

namespace synchrodb {

// Its address is stable while the key exists.
class Record {
 public:
  static std::unique_ptr<Record> make(std::string_view key) {
    return std::unique_ptr<Record>(new (Tail{key.size()}) Record(key));
  }
  std::unique_ptr<Record> copy() const {
    std::unique_ptr<Record> fresh = make(key());
    fresh->value = value;
    fresh->expiry_ms = expiry_ms;
    fresh->version = version;
    return fresh;
  }
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;
  static void operator delete(void* record) { ::operator delete(record); }

  std::string_view key() const { return {key_place(), key_size_}; }
  // Of the whole block.
  std::size_t bytes() const { return block_bytes(key_size_); }

  // Whether it holds a hash with fields that have expired, and are not removed yet.
  bool has_expired_fields(std::int64_t now_ms) const {
    return is_past(value.first_expiry_ms(), now_ms);
  }

  Value value;
  std::int64_t expiry_ms = kNoExpiry;  // absolute; gone once the stamp is past it
  std::uint64_t version = 0;           // of the entry that wrote it last
  mutable std::uint32_t usage = 0;     // see key_usage.h; 0: never noted

 private:
  struct Tail {
    std::size_t bytes;
  };

  explicit Record(std::string_view key) : key_size_(static_cast<std::uint32_t>(key.size())) {
    key.copy(const_cast<char*>(key_place()), key.size());
  }
  // Inline in every build, as its operator delete is: gcc would think that they do not match.
  [[gnu::always_inline]] static void* operator new(std::size_t, Tail tail) {
    return ::operator new(block_bytes(tail.bytes));
  }
  [[gnu::always_inline]] static std::size_t block_bytes(std::size_t key_size) {
    return sizeof(Record) + key_size;
  }
  const char* key_place() const { return reinterpret_cast<const char*>(this) + sizeof(Record); }
  static void operator delete(void* record, Tail) { ::operator delete(record); }

  std::uint32_t key_size_;
};

}  // namespace synchrodb
