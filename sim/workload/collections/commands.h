// The commands that the workloads on collections and channels draw from.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "consensus/random_stream.h"
#include "sim/workload/collections/model.h"

namespace synchrodb::sim {

// Patterns of commands, whose words of one letter are drawn (CommandDraw).
struct Repertoire {
  std::string_view workload;
  std::span<const std::string_view> writes;
  std::span<const std::string_view> reads;  // the first one reads a whole key
  std::span<const std::string_view> blocking = {};
};

// Null for a workload of another kind.
const Repertoire* find_repertoire(std::string_view workload);

class CommandDraw {
 public:
  // `value_bytes`: the least size of the one long member.
  // `sharded`: the first two keys get one hash tag, as those of a blocking command must have.
  CommandDraw(std::uint32_t keys, std::size_t value_bytes, bool sharded);

  // Fills in one of the patterns. K: a key; Q: one of those that are in one slot; A: a key, now and
  // then one of another type; M: a member, field or element; N: a small number of either sign; C: a
  // count; U: a text never drawn before; B: a bit; O: a bit's offset; E: an element of a
  // HyperLogLog; P: a longitude; I: a stream id; W: a consumer.
  Argv draw(RandomStream& random, std::span<const std::string_view> patterns);

  bool sharded() const { return sharded_; }
  std::uint32_t keys() const { return keys_; }
  std::string key(std::uint64_t number) const;

 private:
  std::string fill(RandomStream& random, std::string_view word);

  std::uint32_t keys_;
  bool sharded_;
  std::string long_member_;
  std::uint64_t unique_ = 0;
};

}  // namespace synchrodb::sim
