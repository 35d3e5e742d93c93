#include "sim/workload/collections/bitmap_model.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "consensus/assert.h"

namespace synchrodb::sim {
namespace {

constexpr std::size_t kByteBits = 8;
constexpr std::size_t kFieldBits = 4;  // BITFIELD is drawn with u4

std::int64_t read_bits(const Bitmap& bits, std::size_t offset, std::size_t width) {
  std::int64_t number = 0;
  for (std::size_t at = offset; at < offset + width; ++at) {
    number = 2 * number + (at < bits.size() && bits[at] ? 1 : 0);
  }
  return number;
}

void write_bits(Bitmap& bits, std::size_t offset, std::size_t width, std::int64_t number) {
  while (bits.size() < offset + width) bits.resize(bits.size() + kByteBits);
  for (std::size_t at = offset + width; at > offset; number >>= 1) bits[--at] = (number & 1) != 0;
}

// BITFIELD key OVERFLOW WRAP|SAT|FAIL INCRBY u4 offset increment
std::string increment_field(Bitmap& bits, const Argv& argv) {
  constexpr std::int64_t kLargest = (1 << kFieldBits) - 1;
  const std::size_t offset = std::stoull(argv[6]);
  const std::int64_t old = read_bits(bits, offset, kFieldBits);
  const std::int64_t sum = old + std::stoll(argv[7]);
  const std::int64_t clamped = std::clamp<std::int64_t>(sum, 0, kLargest);
  const bool fails = argv[3] == "FAIL" && clamped != sum;
  // The string grows even then.
  write_bits(bits, offset, kFieldBits, fails ? old : argv[3] == "SAT" ? clamped : sum);
  return fails ? kNilLeaf : leaf(read_bits(bits, offset, kFieldBits));
}

// BITCOUNT key [first last], in bytes. An index before the start means the first byte.
std::string count_bits(const Bitmap& bits, const Argv& argv) {
  const std::int64_t first = argv.size() > 2 ? std::stoll(argv[2]) : 0;
  const std::int64_t last = argv.size() > 2 ? std::stoll(argv[3]) : -1;
  if (last < first && first < 0) return "0 ";
  const auto bytes = static_cast<std::int64_t>(bits.size() / kByteBits);
  const auto absolute = [bytes](std::int64_t index) {
    return static_cast<std::size_t>(std::max<std::int64_t>(index < 0 ? bytes + index : index, 0));
  };
  std::int64_t count = 0;
  for (std::size_t at = absolute(first) * kByteBits; at < (absolute(last) + 1) * kByteBits; ++at) {
    count += read_bits(bits, at, 1);
  }
  return leaf(count);
}

}  // namespace

std::string on_bitmap(Bitmap& bits, const Argv& argv) {
  const std::string& name = argv[0];
  if (name == "STRLEN") return leaf(static_cast<std::int64_t>(bits.size() / kByteBits));
  if (name == "GETBIT") return leaf(read_bits(bits, std::stoull(argv[2]), 1));
  if (name == "BITCOUNT") return count_bits(bits, argv);
  if (name == "BITFIELD") return increment_field(bits, argv);
  if (name == "SETBIT") {
    const std::int64_t old = read_bits(bits, std::stoull(argv[2]), 1);
    write_bits(bits, std::stoull(argv[2]), 1, std::stoll(argv[3]));
    return leaf(old);
  }
  if (name == "BITPOS") {
    const bool wanted = argv[2] == "1";
    const auto at = std::find(bits.begin(), bits.end(), wanted);
    return leaf(at == bits.end() && wanted ? -1 : at - bits.begin());
  }
  SYNCHRODB_ASSERT(name == "GET", "the model knows every command that is drawn");
  std::string bytes;
  for (std::size_t at = 0; at < bits.size(); at += kByteBits) {
    bytes += static_cast<char>(read_bits(bits, at, kByteBits));
  }
  return bytes.empty() ? kNilLeaf : leaf(bytes);
}

Bitmap combine_bitmaps(const std::string& operation, Bitmap left, Bitmap right) {
  if (operation == "NOT") {
    left.flip();
    return left;
  }
  left.resize(std::max(left.size(), right.size()));
  right.resize(left.size());
  for (std::size_t at = 0; at < left.size(); ++at) {
    const bool a = left[at];
    const bool b = right[at];
    left[at] = operation == "AND" ? a && b : operation == "OR" ? a || b : a != b;
  }
  return left;
}

}  // namespace synchrodb::sim
