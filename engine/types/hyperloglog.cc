#include "engine/types/hyperloglog.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <utility>

namespace synchrodb {
namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr std::size_t kHeaderBytes = 16;
constexpr std::size_t kDenseBytes = HyperLogLog::kRegisters * 6 / 8;
constexpr int kIndexBits = 14;
constexpr int kCountedBits = 64 - kIndexBits;
// Redis' hll-sparse-max-bytes, by default; and the greatest register of a run.
constexpr std::size_t kMaxRunBytes = 3000;
constexpr std::uint8_t kMaxInRun = 32;

constexpr std::size_t kMaxZeros = 64;  // in one byte
constexpr std::size_t kMaxEqual = 4;

// MurmurHash64A, on a little-endian machine as Redis has it.
std::uint64_t murmur(std::string_view bytes) {
  constexpr std::uint64_t kSeed = 0xadc83b19;
  constexpr std::uint64_t kFactor = 0xc6a4a7935bd1e995;
  std::uint64_t h = kSeed ^ (bytes.size() * kFactor);
  const std::size_t whole = bytes.size() / 8 * 8;
  for (std::size_t at = 0; at < whole; at += 8) {
    std::uint64_t k = 0;
    std::memcpy(&k, bytes.data() + at, 8);
    k *= kFactor;
    k ^= k >> 47;
    h = (h ^ (k * kFactor)) * kFactor;
  }
  if (whole < bytes.size()) {
    std::uint64_t rest = 0;
    std::memcpy(&rest, bytes.data() + whole, bytes.size() - whole);
    h = (h ^ rest) * kFactor;
  }
  h = (h ^ (h >> 47)) * kFactor;
  return h ^ (h >> 47);
}

// The two corrections of Otmar Ertl's estimator (arXiv:1702.01284), for registers that are full and
// for those that are empty.
double tau(double x) {
  if (x == 0 || x == 1) return 0;
  double y = 1;
  double z = 1 - x;
  for (double before = -1; before != z;) {
    x = std::sqrt(x);
    before = z;
    y *= 0.5;
    z -= (1 - x) * (1 - x) * y;
  }
  return z / 3;
}
double sigma(double x) {
  if (x == 1) return std::numeric_limits<double>::infinity();
  double y = 1;
  double z = x;
  for (double before = -1; before != z;) {
    x *= x;
    before = z;
    z += x * y;
    y += y;
  }
  return z;
}

// How many registers have each value.
using Histogram = std::array<std::size_t, 64>;

std::uint64_t estimate(const Histogram& with) {
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  constexpr double kAll = HyperLogLog::kRegisters;
  const auto have = [&with](std::size_t value) { return static_cast<double>(with[value]); };
  double z = kAll * tau((kAll - have(kCountedBits + 1)) / kAll);
  for (std::size_t value = kCountedBits; value >= 1; --value) z = (z + have(value)) * 0.5;
  z += kAll * sigma(have(0) / kAll);
  return static_cast<std::uint64_t>(std::llround(kAlpha * kAll * kAll / z));
}

// What an element makes of a register, at least.
struct Observation {
  std::size_t index;
  std::uint8_t value;
};
Observation observe(std::string_view element) {
  const std::uint64_t hash = murmur(element);
  // Never more than all bits, for one is set behind them.
  const std::uint64_t rest = hash >> kIndexBits | std::uint64_t{1} << kCountedBits;
  return {hash & (HyperLogLog::kRegisters - 1),
          static_cast<std::uint8_t>(std::countr_zero(rest) + 1)};
}

std::string head_of(bool dense) {
  std::string head(kMagic);
  head.push_back(dense ? 0 : 1);
  head.resize(kHeaderBytes - 1);
  head.push_back(static_cast<char>(0x80));
  return head;
}

bool is_dense(std::string_view bytes) {
  return bytes.size() == kHeaderBytes + kDenseBytes && bytes.starts_with(kMagic) && bytes[4] == 0;
}

// Three bytes of the dense form are four registers.
std::uint32_t four_registers(const char* bytes) {
  const auto byte = [bytes](int at) -> std::uint32_t {
    return static_cast<unsigned char>(bytes[at]);
  };
  return byte(0) | byte(1) << 8 | byte(2) << 16;
}
void put_four_registers(std::uint32_t four, char* bytes) {
  for (int at = 0; at < 3; ++at) bytes[at] = static_cast<char>(four >> (8 * at));
}

// Calls visit(first, length, value) for runs of equal registers. False: the bytes are no
// HyperLogLog.
template <class Visit>
bool for_each_run(std::string_view bytes, Visit visit) {
  if (is_dense(bytes)) {
    for (std::size_t at = 0; at < HyperLogLog::kRegisters; at += 4) {
      const std::uint32_t four = four_registers(&bytes[kHeaderBytes + at / 4 * 3]);
#pragma GCC unroll 4
      for (std::size_t i = 0; i < 4; ++i)
        visit(at + i, 1, static_cast<std::uint8_t>(four >> (6 * i) & 63));
    }
    return true;
  }
  if (bytes.size() < kHeaderBytes || !bytes.starts_with(kMagic) || bytes[4] != 1) return false;
  std::size_t at = 0;
  for (std::string_view runs = bytes.substr(kHeaderBytes); !runs.empty();) {
    const auto first = static_cast<unsigned char>(runs.front());
    std::size_t length = 0;
    std::uint8_t value = 0;
    runs.remove_prefix(1);
    if ((first & 0x80) != 0) {
      length = (first & 3U) + 1;
      value = static_cast<std::uint8_t>(((first >> 2) & 31) + 1);
    } else if ((first & 0x40) == 0) {
      length = (first & 63U) + 1;
    } else if (!runs.empty()) {
      length = ((first & 63U) << 8 | static_cast<unsigned char>(runs.front())) + 1;
      runs.remove_prefix(1);
    }
    if (length == 0 || length > HyperLogLog::kRegisters - at) return false;
    visit(at, length, value);
    at += length;
  }
  return at == HyperLogLog::kRegisters;
}

}  // namespace

std::optional<HyperLogLog> HyperLogLog::read(std::string_view bytes) {
  HyperLogLog found;
  found.dense_ = is_dense(bytes);
  std::uint8_t* const registers = found.registers_.data();
  const auto fill = [registers](std::size_t first, std::size_t length, std::uint8_t value) {
    if (value > 0) std::fill_n(registers + first, length, value);
  };
  return for_each_run(bytes, fill) ? std::optional(std::move(found)) : std::nullopt;
}

std::optional<std::uint64_t> HyperLogLog::count_in(std::string_view bytes) {
  // Neighbours are often equal: with one histogram each increment would wait for the last.
  std::array<Histogram, 4> with{};
  const auto count = [&with](std::size_t first, std::size_t length, std::uint8_t value) {
    with[first % with.size()][value] += length;
  };
  if (!for_each_run(bytes, count)) return std::nullopt;
  for (std::size_t value = 0; value < with[0].size(); ++value) {
    with[0][value] += with[1][value] + with[2][value] + with[3][value];
  }
  return estimate(with[0]);
}

std::optional<HyperLogLog::Patch> HyperLogLog::patch_for(std::string_view bytes,
                                                         std::string_view element) {
  const Observation seen = observe(element);
  if (!is_dense(bytes)) {
    bool known = false;
    const auto look = [&](std::size_t first, std::size_t length, std::uint8_t value) {
      if (seen.index - first < length) known = value >= seen.value;
    };
    return for_each_run(bytes, look) && known ? std::optional(Patch{}) : std::nullopt;
  }
  const std::size_t offset = kHeaderBytes + seen.index / 4 * 3;
  const std::size_t shift = seen.index % 4 * 6;
  const std::uint32_t four = four_registers(&bytes[offset]);
  if ((four >> shift & 63) >= seen.value) return Patch{};
  if (!bytes.starts_with(head_of(true))) return std::nullopt;  // Redis has left a count there
  Patch patch{offset, std::string(3, '\0')};
  put_four_registers((four & ~(63U << shift)) | std::uint32_t{seen.value} << shift,
                     patch.bytes.data());
  return patch;
}

bool HyperLogLog::put_runs(std::string& out) const {
  for (std::size_t at = 0; at < kRegisters;) {
    const std::uint8_t value = registers_[at];
    std::size_t length = 1;
    constexpr std::array<std::uint8_t, 16> kZeros{};  // most of a sparse one
    while (value == 0 && at + length + kZeros.size() <= kRegisters &&
           std::memcmp(&registers_[at + length], kZeros.data(), kZeros.size()) == 0) {
      length += kZeros.size();
    }
    while (at + length < kRegisters && registers_[at + length] == value &&
           (value == 0 || length < kMaxEqual)) {
      ++length;
    }
    at += length;
    if (value > kMaxInRun || out.size() > kMaxRunBytes + kHeaderBytes) return false;
    if (value > 0) {
      out.push_back(static_cast<char>(0x80 | (value - 1) << 2 | static_cast<int>(length - 1)));
    } else if (length <= kMaxZeros) {
      out.push_back(static_cast<char>(length - 1));
    } else {
      out.push_back(static_cast<char>(0x40 | (length - 1) >> 8));
      out.push_back(static_cast<char>((length - 1) & 0xff));
    }
  }
  return out.size() <= kMaxRunBytes + kHeaderBytes;
}

void HyperLogLog::put_dense(std::string& out) const {
  const std::size_t begin = out.size();
  out.resize(begin + kDenseBytes);
  for (std::size_t at = 0; at < kRegisters; at += 4) {
    std::uint32_t four = 0;
    for (std::size_t i = 0; i < 4; ++i) four |= std::uint32_t{registers_[at + i]} << (6 * i);
    put_four_registers(four, &out[begin + at / 4 * 3]);
  }
}

std::string HyperLogLog::bytes() const {
  std::string out = head_of(false);
  if (!dense_ && put_runs(out)) return out;
  out = head_of(true);
  put_dense(out);
  return out;
}

bool HyperLogLog::add(std::string_view element) {
  const Observation seen = observe(element);
  if (seen.value <= registers_[seen.index]) return false;
  registers_[seen.index] = seen.value;
  return true;
}

void HyperLogLog::merge(const HyperLogLog& other) {
  dense_ = dense_ || other.dense_;
  for (std::size_t i = 0; i < kRegisters; ++i) {
    registers_[i] = std::max(registers_[i], other.registers_[i]);
  }
}

std::uint64_t HyperLogLog::count() const {
  Histogram with{};
  for (const std::uint8_t value : registers_) ++with[value];
  return estimate(with);
}

}  // namespace synchrodb
