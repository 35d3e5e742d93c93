// HyperLogLog: how many different elements there were, within a percent, in 12 KiB at most. In the
// bytes that Redis keeps, so that either reads what the other wrote.
//
//   value  = "HYLL" form:1 0:3 cached:8 registers
//   form 0 = 16,384 registers of 6 bits each, the lowest bits first
//   form 1 = runs of equal registers: 00llllll  l+1 zeros, 01llllll llllllll  the same for more,
//            1vvvvvll  l+1 registers of v+1
//
// `cached` is a count that Redis remembers; its highest bit says that it does not hold. It never
// does here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace synchrodb {

class HyperLogLog {
 public:
  static constexpr std::size_t kRegisters = 16'384;

  // Nothing if these bytes are none.
  static std::optional<HyperLogLog> read(std::string_view bytes);
  // In the shorter form as long as Redis would use that.
  std::string bytes() const;

  // False: nothing has changed.
  bool add(std::string_view element);
  void merge(const HyperLogLog& other);
  std::uint64_t count() const;

  // The same on the bytes, without decoding all registers.
  struct Patch {
    std::size_t offset;
    std::string bytes;  // empty: nothing changes
  };
  // What to overwrite so that the bytes are those of add() and bytes(); nothing if that takes more.
  static std::optional<Patch> patch_for(std::string_view bytes, std::string_view element);
  // Nothing if these bytes are none.
  static std::optional<std::uint64_t> count_in(std::string_view bytes);

 private:
  bool put_runs(std::string& out) const;
  void put_dense(std::string& out) const;

  // Not within the object: a fiber's stack is small.
  std::vector<std::uint8_t> registers_ = std::vector<std::uint8_t>(kRegisters);
  bool dense_ = false;  // and stays so
};

}  // namespace synchrodb
