// A small collection as one block of bytes, which costs what its strings cost and a byte or two
// for each.
//
//   packed = form:1 count:2 { length:varint bytes }*
//
// What the strings are is up to the form: a hash has a field and its value in turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "engine/types/text.h"
#include "engine/types/type.h"

namespace synchrodb {

class Packed {
 public:
  // The numbers are in snapshots.
  enum class Form : std::uint8_t {
    kHash = 1,
    kIntegers = 2,  // a set of integers, in ascending order
    kMembers = 3,   // a set that has had another member
    kList = 4,
    kSortedSet = 5,
  };
  static constexpr std::size_t kMaxStrings = 0xffff;
  static constexpr Text::Mark kMark = Text::Mark::kFirst;

  explicit Packed(Form form);

  Form form() const { return static_cast<Form>(bytes_.data()[0]); }
  Type type() const;
  // How many strings there are, and how many elements they make.
  std::size_t count() const;
  std::size_t size() const { return count() / strings_each(); }
  // Of an element: a field and its value are two.
  std::size_t strings_each() const {
    return form() == Form::kHash || form() == Form::kSortedSet ? 2 : 1;
  }
  std::string_view bytes() const { return bytes_.view(); }
  std::size_t heap_bytes() const { return bytes_.heap_bytes(); }

  // Places of strings, in order. They die with the next change.
  using Place = std::size_t;
  Place begin() const { return kHead; }
  Place end() const { return bytes_.size(); }
  std::string_view at(Place place) const;
  Place next(Place place) const {
    const std::string_view string = at(place);
    return static_cast<Place>(string.data() + string.size() - bytes_.data());
  }

  // Puts `strings` where those in [from, to) are.
  void replace(Place from, Place to, std::initializer_list<std::string_view> strings);

  // Back from bytes(); nothing if they are not such a block.
  static std::optional<Packed> read(std::string_view bytes);

 private:
  static constexpr std::size_t kHead = 3;

  explicit Packed(std::string_view bytes) : bytes_(bytes, kMark) {}
  bool contents_fit() const;

  Text bytes_;
};

// Inline: searching a packed collection does little else.
inline std::string_view Packed::at(Place place) const {
  const char* at = bytes_.data() + place;
  std::size_t length = static_cast<unsigned char>(*at++);
  if (length < 0x80) [[likely]] {
    return {at, length};
  }
  length &= 0x7f;
  for (int shift = 7;; shift += 7) {
    const auto byte = static_cast<unsigned char>(*at++);
    length |= static_cast<std::size_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return {at, length};
  }
}

}  // namespace synchrodb
