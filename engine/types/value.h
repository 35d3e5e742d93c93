// What a key holds: a string, or a collection, which is one block of bytes while it is small and
// consists of shared pieces once it is large.
//
// Each type has a file that reads and changes such a value (hash.h, set.h ...); everybody else
// needs no more than what stands here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>

#include "engine/types/collection.h"
#include "engine/types/packed.h"
#include "engine/types/text.h"
#include "engine/types/type.h"

namespace synchrodb {

class Value {
 public:
  Value() noexcept : text_() {}  // the empty string
  // Not explicit: most values are strings, and read as such.
  Value(std::string_view text) : text_(text) {}          // NOLINT(google-explicit-constructor)
  Value(const std::string& text) : text_(text) {}        // NOLINT(google-explicit-constructor)
  Value(const char* text) : text_(text) {}               // NOLINT(google-explicit-constructor)
  Value(Text text) noexcept : text_(std::move(text)) {}  // NOLINT(google-explicit-constructor)
  Value(Packed packed) : packed_(std::move(packed)) {}   // NOLINT
  Value(std::unique_ptr<Collection> large) : large_{kLarge, large.release()} {}  // NOLINT

  // Of a large collection: shares its pieces.
  Value(const Value& other);
  Value& operator=(const Value& other) { return *this = Value(other); }
  Value(Value&& other) noexcept { steal(other); }
  Value& operator=(Value&& other) noexcept;
  ~Value() { destroy(); }

  // A collection without elements, which no key holds.
  static Value empty(Type type);
  bool is_empty() const { return size() == 0; }

  Type type() const;
  bool is_text() const { return mark() == Text::Mark::kNone; }
  // Strings only.
  std::string_view text() const { return text_.view(); }
  const Text& whole_text() const { return text_; }
  Text& text_to_change() { return text_; }

  // Null unless the collection has this form.
  const Packed* packed() const { return mark() == Packed::kMark ? &packed_ : nullptr; }
  Packed* packed() { return mark() == Packed::kMark ? &packed_ : nullptr; }
  const Collection* large() const { return is_large() ? large_.held : nullptr; }
  Collection* large() { return is_large() ? large_.held : nullptr; }
  // The same as what it is; the value must hold it.
  template <class Kind>
  const Kind& as() const {
    return large()->as<Kind>();
  }
  template <class Kind>
  Kind& as() {
    return large()->as<Kind>();
  }

  // The bytes of a string, the elements of a collection.
  std::size_t size() const;
  // What Redis calls the form of a collection ("listpack"); empty for a string, whose form Redis
  // chooses by its contents.
  std::string_view encoding() const;
  // As Collection's. Only the fields of a large hash expire.
  std::int64_t first_expiry_ms() const {
    return is_large() ? large_.held->first_expiry_ms() : kNoExpiry;
  }
  std::int64_t last_expiry_ms() const {
    return is_large() ? large_.held->last_expiry_ms() : kNoExpiry;
  }
  // Beyond the object itself.
  std::size_t heap_bytes() const;
  // A rough size that follows from the contents alone, unlike heap_bytes(). Log entries are refused
  // by it, so a change of the formula needs a feature level.
  std::size_t weight() const {
    if (is_text()) return text_.size();
    return is_large() ? large_.held->weight() : packed_.bytes().size();
  }

 private:
  static constexpr Text::Mark kLargeMark = Text::Mark::kSecond;
  static constexpr std::uint32_t kLarge = static_cast<std::uint32_t>(kLargeMark) << 30;

  struct Large {
    std::uint32_t head;  // where a text has its mark
    Collection* held;    // owned
  };

  // All three begin with their mark, and 16 bytes are enough for each: there are millions of them.
  Text::Mark mark() const { return Text::mark_at(this); }
  bool is_large() const { return mark() == kLargeMark; }
  // Nothing is held before, and nothing by `other` afterwards but the empty string. None of the
  // three minds where it stands.
  void steal(Value& other) noexcept {
    std::memcpy(static_cast<void*>(this), &other, sizeof(Value));  // NOLINT: a relocation
    new (&other.text_) Text();
  }
  void destroy();

  union {
    Text text_;
    Packed packed_;
    Large large_;
  };
};

static_assert(sizeof(Value) == 16);

}  // namespace synchrodb
