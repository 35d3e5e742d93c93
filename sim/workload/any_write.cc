#include "sim/workload/any_write.h"

#include <array>
#include <string_view>

#include "sim/clients/command_pattern.h"

namespace synchrodb::sim {
namespace {

// So few that each command often finds what another has left.
constexpr std::uint64_t kKeys = 6;
constexpr std::uint64_t kMembers = 12;
// More than small collections hold in one block.
constexpr std::uint64_t kMany = 200;

// K: a key; M: a member, a field or an element; N: a number; M…: many members.
constexpr std::array<std::string_view, 62> kCommands = {
    "SET K N",
    "SET K M EX 1",
    "INCR K",
    "APPEND K M",
    "SETRANGE K N M",
    "SETBIT K N 1",
    "BITOP XOR K K K",
    "GETDEL K",
    "HSET K M N M N",
    "HINCRBY K M N",
    "HDEL K M M",
    "SADD K M M M",
    "SADD K M…",
    "SADD K N N N",
    "SREM K M M",
    "SPOP K",
    "SPOP K N",
    "SMOVE K K M",
    "SINTERSTORE K K K",
    "SUNIONSTORE K K K",
    "SDIFFSTORE K K K",
    "RPUSH K M M",
    "RPUSH K M…",
    "LPUSH K M",
    "LPOP K N",
    "LMOVE K K LEFT RIGHT",
    "LMOVE K K RIGHT RIGHT",
    "RPOPLPUSH K K",
    "LSET K N M",
    "LINSERT K BEFORE M M",
    "LTRIM K 0 N",
    "LREM K N M",
    "LMPOP 2 K K LEFT COUNT 2",
    "ZADD K N M N M",
    "ZINCRBY K N M",
    "ZREM K M M",
    "ZPOPMIN K N",
    "ZPOPMAX K",
    "ZREMRANGEBYSCORE K 0 N",
    "ZREMRANGEBYRANK K N N",
    "ZRANGESTORE K K 0 N",
    "ZUNIONSTORE K 2 K K",
    "ZINTERSTORE K 2 K K",
    "ZMPOP 2 K K MAX COUNT 2",
    "XADD K * M N",
    "XADD K MAXLEN 10 * M N",
    "XGROUP CREATE K g 0 MKSTREAM",
    "XREADGROUP GROUP g M COUNT 3 STREAMS K >",
    "XAUTOCLAIM K g M 0 0 COUNT 2",
    "XTRIM K MAXLEN N",
    "XGROUP DESTROY K g",
    "PFADD K M M",
    "PFMERGE K K K",
    "GEOADD K 13.4 52.5 M",
    "SORT K ALPHA STORE K",
    "RENAME K K",
    "COPY K K REPLACE",
    "MOVE K 3",
    "DEL K",
    "EXPIRE K 1",
    "PERSIST K",
    "GETSET K M",
};

std::string member(std::uint64_t number) {
  return "m" + std::to_string(number);
}

void add_word(RandomStream& random, std::string_view word, std::vector<std::string>& argv) {
  if (word == "K") {
    argv.push_back("any:" + std::to_string(random.below(kKeys)));
  } else if (word == "M") {
    argv.push_back(member(random.below(kMembers)));
  } else if (word == "N") {
    argv.push_back(std::to_string(random.below(kMembers)));
  } else if (word == "M…") {
    for (std::uint64_t i = random.below(kMembers); i < kMany; ++i) argv.push_back(member(i));
  } else {
    argv.emplace_back(word);
  }
}

}  // namespace

std::vector<std::string> draw_any_write(RandomStream& random) {
  std::vector<std::string> argv;
  for_each_word(kCommands[random.below(kCommands.size())],
                [&](std::string_view word) { add_word(random, word, argv); });
  return argv;
}

}  // namespace synchrodb::sim
