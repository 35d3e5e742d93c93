// A string of bytes in 16 bytes: a short one stands inside, a longer one in one block of the heap.
//
// What the block has to spare follows from the size alone, so that no capacity is kept: blocks grow
// by a fifth or so, as the allocator would round them anyway.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "engine/base/memory.h"

namespace synchrodb {

// Redis' proto-max-bulk-len.
inline constexpr std::size_t kMaxStringBytes = std::size_t{512} << 20;

class Text {
 public:
  // Above what any command may write.
  static constexpr std::size_t kMostBytes = (std::size_t{1} << 30) - 1;
  // Whoever holds the text keeps two bits in it. A copy has them, too; an assignment leaves them.
  enum class Mark : std::uint32_t { kNone, kFirst, kSecond, kThird };

  Text() = default;
  explicit Text(std::string_view bytes, Mark mark = Mark::kNone);
  Text(const Text& other) : Text(other.view(), other.mark()) {}
  Text(Text&& other) noexcept { steal(other); }
  Text& operator=(const Text& other);
  Text& operator=(Text&& other) noexcept;
  ~Text() { free(); }

  // Whoever calls this writes all of the bytes.
  static Text of_size(std::size_t size) {
    Text text;
    text.make_room(size, 0);
    return text;
  }

  // Of the text that begins at `at`.
  static Mark mark_at(const void* at) {
    std::uint32_t head;
    std::memcpy(&head, at, sizeof head);
    return static_cast<Mark>(head >> kSizeBits);
  }
  Mark mark() const { return static_cast<Mark>(head_ >> kSizeBits); }

  std::size_t size() const { return head_ & kMostBytes; }
  std::string_view view() const { return {data(), size()}; }
  const char* data() const { return is_inside() ? inside_ : block(); }
  char* data() { return is_inside() ? inside_ : block(); }

  void assign(std::string_view bytes);  // of this text, too
  // The `bytes` of the next two may not be of this text.
  void append(std::string_view bytes);
  // Puts `bytes` where `count` are from `from` on.
  void replace(std::size_t from, std::size_t count, std::string_view bytes);
  // What is added is zero.
  void resize(std::size_t size);

  // A long text has room for a number behind its bytes. Copies and changes do not keep it.
  bool has_trailer() const { return size() > kLongestWithoutTrailer; }
  std::uint64_t trailer() const {
    std::uint64_t number = 0;
    std::memcpy(&number, block() + size(), sizeof number);
    return number;
  }
  void set_trailer(std::uint64_t number) { std::memcpy(block() + size(), &number, sizeof number); }

  // Beyond the object itself.
  std::size_t heap_bytes() const { return is_inside() ? 0 : heap_block(capacity_of(size())); }

 private:
  static constexpr int kSizeBits = 30;
  static constexpr std::size_t kInside = 12;
  static constexpr std::size_t kLongestWithoutTrailer = 4096;

  // Four sizes for each power of two.
  static constexpr std::size_t capacity_of(std::size_t size) {
    if (size <= 128) return (size + 15) / 16 * 16;
    if (size > kLongestWithoutTrailer) size += sizeof(std::uint64_t);
    const std::size_t step = std::bit_floor(size - 1) / 4;
    return (size + step - 1) & ~(step - 1);
  }

  bool is_inside() const { return size() <= kInside; }
  char* block() const {
    char* at;
    std::memcpy(static_cast<void*>(&at), inside_ + kBlockAt, sizeof at);
    return at;
  }
  void set_block(char* at) {
    std::memcpy(inside_ + kBlockAt, static_cast<const void*>(&at), sizeof at);
  }
  void set_size(std::size_t size) {
    head_ = (head_ & ~static_cast<std::uint32_t>(kMostBytes)) | static_cast<std::uint32_t>(size);
  }
  // Room for `size` bytes, of which the first `kept` are as before.
  void make_room(std::size_t size, std::size_t kept);
  // `other` is empty afterwards, with its mark.
  void steal(Text& other) noexcept;
  void free();

  static constexpr std::size_t kBlockAt = 4;

  std::uint32_t head_ = 0;  // the size, and the mark above it
  char inside_[kInside] = {};
};

static_assert(sizeof(Text) == 16);

}  // namespace synchrodb
