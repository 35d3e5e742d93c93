#include "sim/workload/collections/commands.h"

#include <algorithm>

#include "sim/clients/command_pattern.h"

namespace synchrodb::sim {
namespace {

// So few that each command often finds what another has left.
constexpr std::uint32_t kMaxCollections = 4;
constexpr std::uint32_t kTaggedKeys = 2;
constexpr std::uint64_t kDistinctMembers = 8;
// A member of this size takes a hash, set or sorted set out of its compact form.
constexpr std::size_t kLongMemberBytes = 70;
constexpr std::uint64_t kNearBits = 40;
constexpr std::uint64_t kFarBits = 1000;
constexpr std::uint64_t kCountedElements = 24;

// Times to live are a week, which no run lasts. The key "other" has the wrong type, mostly.
constexpr std::string_view kHashWrites[] = {
    "HSET A M N M N", "HSETNX A M N", "HINCRBY A M N",    "HINCRBY K M C",
    "HDEL A M M M",   "DEL A",        "EXPIRE K 604800",  "PERSIST K",
    "RENAME K K",     "SADD other M", "COPY K K REPLACE",
};
constexpr std::string_view kHashReads[] = {
    "HGETALL A", "HGET A M", "HMGET A M M", "HLEN A", "EXISTS A",
};

constexpr std::string_view kListWrites[] = {
    "LPUSH A M M",
    "RPUSH A M M M",
    "RPUSH K U",
    "LPOP A C",
    "RPOP A C",
    "LSET A N M",
    "LREM A N M",
    "LTRIM A N N",
    "LINSERT A BEFORE M M",
    "LINSERT A AFTER M M",
    "LMOVE A A LEFT RIGHT",
    "LMOVE A A RIGHT LEFT",
    "LMOVE A A LEFT LEFT",
    "DEL A",
    "EXPIRE K 604800",
    "PERSIST K",
    "RENAME K K",
    "COPY K K REPLACE",
    "SADD other M",
};
constexpr std::string_view kListReads[] = {
    "LRANGE A 0 -1", "LRANGE A N N", "LINDEX A N", "LLEN A", "EXISTS A",
};
constexpr std::string_view kListWaits[] = {
    "BLPOP Q Q 1",
    "BRPOP K 1",
    "BLMOVE Q Q LEFT RIGHT 1",
};

constexpr std::string_view kSetWrites[] = {
    "SADD A M M M",      "SADD K M",         "SADD K N N",
    "SREM A M M N",      "SMOVE A A M",      "SUNIONSTORE A A A",
    "SINTERSTORE A A A", "SDIFFSTORE A A A", "DEL A",
    "EXPIRE K 604800",   "PERSIST K",        "RENAME K K",
    "COPY K K REPLACE",  "HSET other M N",   "SPOP A",
    "SPOP A C",
};
constexpr std::string_view kSetReads[] = {
    "SMEMBERS A", "SISMEMBER A M", "SCARD A", "SRANDMEMBER A C", "EXISTS A",
};

constexpr std::string_view kSortedSetWrites[] = {
    "ZADD A N M N M N M",
    "ZADD A NX N M",
    "ZADD A XX N M",
    "ZADD A GT N M N M",
    "ZADD A LT N M N M",
    "ZADD A CH N M N M",
    "ZINCRBY A N M",
    "ZREM A M M",
    "ZPOPMIN A C",
    "ZPOPMAX A C",
    "ZREMRANGEBYRANK A N N",
    "ZREMRANGEBYSCORE A N N",
    "ZUNIONSTORE A 2 A A AGGREGATE MAX",
    "ZINTERSTORE A 2 A A AGGREGATE MAX",
    "ZDIFFSTORE A 2 A A",
    "DEL A",
    "EXPIRE K 604800",
    "PERSIST K",
    "RENAME K K",
    "COPY K K REPLACE",
    "HSET other M N",
};
constexpr std::string_view kSortedSetReads[] = {
    "ZRANGE A 0 -1 WITHSCORES",
    "ZREVRANGE A N N WITHSCORES",
    "ZRANGEBYSCORE A N N WITHSCORES",
    "ZSCORE A M",
    "ZRANK A M",
    "ZCARD A",
    "EXISTS A",
};
constexpr std::string_view kSortedSetWaits[] = {"BZPOPMIN Q Q 1", "BZPOPMAX K 1"};

constexpr std::string_view kBitmapWrites[] = {
    "SETBIT A O B",
    "SETBIT K O 1",
    "SETBIT K O 1",
    "BITFIELD A OVERFLOW WRAP INCRBY u4 O N",
    "BITFIELD A OVERFLOW SAT INCRBY u4 O N",
    "BITFIELD A OVERFLOW FAIL INCRBY u4 O N",
    "BITOP AND A A A",
    "BITOP OR A A A",
    "BITOP XOR A A A",
    "BITOP NOT A A",
    "DEL A",
    "EXPIRE K 604800",
    "PERSIST K",
    "RENAME K K",
    "COPY K K REPLACE",
    "SADD other M",
};
constexpr std::string_view kBitmapReads[] = {
    "GET A", "GETBIT A O", "BITCOUNT A", "BITCOUNT A N N", "BITPOS A B", "STRLEN A",
};

constexpr std::string_view kHyperLogLogWrites[] = {
    "PFADD A E",       "PFADD A E E E", "PFADD K E E", "PFMERGE A A",      "PFMERGE A A A", "DEL A",
    "EXPIRE K 604800", "PERSIST K",     "RENAME K K",  "COPY K K REPLACE", "SADD other M",
};
constexpr std::string_view kHyperLogLogReads[] = {"PFCOUNT A", "PFCOUNT A A", "EXISTS A"};

constexpr std::string_view kGeoWrites[] = {
    "GEOADD A P 0.5 M",
    "GEOADD K P 0.5 M",
    "GEOADD A NX P 0.5 M",
    "GEOADD A XX P 0.5 M",
    "GEOADD A CH P 0.5 M",
    "GEOSEARCHSTORE A A FROMLONLAT P 0.5 BYRADIUS 400 km",
    "ZREM A M",
    "DEL A",
    "EXPIRE K 604800",
    "PERSIST K",
    "RENAME K K",
    "COPY K K REPLACE",
    "HSET other M N",
};
constexpr std::string_view kGeoReads[] = {
    "ZRANGE A 0 -1",
    "GEOPOS A M",
    "GEOSEARCH A FROMLONLAT P 0.5 BYRADIUS 50 km",
    "GEOSEARCH A FROMLONLAT P 0.5 BYRADIUS 250 km",
    "ZCARD A",
};

constexpr std::string_view kStreamWrites[] = {
    "XADD A 1-* M N",
    "XADD K 1-* M N",
    "XADD K 1-* M N",
    "XADD K 1-* M N",
    "XADD A MAXLEN C 1-* M N",
    "XADD A I M N",
    "XDEL A I I",
    "XTRIM A MAXLEN C",
    "XTRIM A MINID I",
    "XGROUP CREATE A g 0 MKSTREAM",
    "XGROUP CREATE K g 0 MKSTREAM",
    "XGROUP CREATE K g 0 MKSTREAM",
    "XGROUP DESTROY A g",
    "XGROUP SETID A g I",
    "XGROUP DELCONSUMER A g W",
    "XREADGROUP GROUP g W COUNT C STREAMS A >",
    "XREADGROUP GROUP g W COUNT C STREAMS K >",
    "XREADGROUP GROUP g W COUNT C STREAMS K >",
    "XACK A g I I",
    "XCLAIM A g W 0 I",
    "XAUTOCLAIM A g W 0 0 COUNT C",
    "DEL A",
    "EXPIRE K 604800",
    "PERSIST K",
    "RENAME K K",
    "COPY K K REPLACE",
    "SADD other M",
};
constexpr std::string_view kStreamReads[] = {
    "XRANGE A - +", "XREVRANGE A + I", "XREAD STREAMS A I", "XPENDING A g", "XLEN A", "EXISTS A",
};

// Messages, and some writes between them.
constexpr std::string_view kChannelWrites[] = {"PUBLISH K U", "PUBLISH A U", "HINCRBY K M C"};

constexpr Repertoire kRepertoires[] = {
    {"hashes", kHashWrites, kHashReads},
    {"lists", kListWrites, kListReads, kListWaits},
    {"sets", kSetWrites, kSetReads},
    {"sorted-sets", kSortedSetWrites, kSortedSetReads, kSortedSetWaits},
    {"bitmaps", kBitmapWrites, kBitmapReads},
    {"hyperloglogs", kHyperLogLogWrites, kHyperLogLogReads},
    {"geo", kGeoWrites, kGeoReads},
    {"stream-commands", kStreamWrites, kStreamReads},
    {"pubsub", kChannelWrites, kHashReads},
};

}  // namespace

const Repertoire* find_repertoire(std::string_view workload) {
  for (const Repertoire& repertoire : kRepertoires) {
    if (repertoire.workload == workload) return &repertoire;
  }
  return nullptr;
}

CommandDraw::CommandDraw(std::uint32_t keys, std::size_t value_bytes, bool sharded)
    : keys_(std::min(keys, kMaxCollections)),
      sharded_(sharded),
      long_member_(std::max(value_bytes, kLongMemberBytes), 'm') {}

std::string CommandDraw::key(std::uint64_t number) const {
  return "c" + std::to_string(number) + (sharded_ && number < kTaggedKeys ? "{c}" : "");
}

Argv CommandDraw::draw(RandomStream& random, std::span<const std::string_view> patterns) {
  Argv argv;
  for_each_word(patterns[random.below(patterns.size())],
                [&](std::string_view word) { argv.push_back(fill(random, word)); });
  return argv;
}

std::string CommandDraw::fill(RandomStream& random, std::string_view word) {
  if (word == "A" && random.chance(1, 10)) return "other";
  if (word == "A" || word == "K") return key(random.below(keys_));
  if (word == "Q") return key(random.below(sharded_ ? std::min(keys_, kTaggedKeys) : keys_));
  if (word == "N") return std::to_string(static_cast<int>(random.below(11)) - 5);
  if (word == "C") return std::to_string(1 + random.below(3));
  if (word == "U") return "u" + std::to_string(unique_++);
  if (word == "B") return std::to_string(random.below(2));
  if (word == "O") return std::to_string(random.below(random.chance(1, 16) ? kFarBits : kNearBits));
  if (word == "E") return "e" + std::to_string(random.below(kCountedElements));
  if (word == "P") return std::to_string(random.below(kDistinctMembers)) + ".5";
  if (word == "I") return "1-" + std::to_string(random.below(kDistinctMembers));
  if (word == "W") return "w" + std::to_string(random.below(3));
  if (word != "M") return std::string(word);
  return random.chance(1, 16) ? long_member_ : "m" + std::to_string(random.below(kDistinctMembers));
}

}  // namespace synchrodb::sim
