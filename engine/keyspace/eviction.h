// Which keys give way when memory is full.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "engine/keyspace/key_usage.h"

namespace synchrodb {

class Databases;

// Redis' maxmemory-policy. The volatile ones take only keys that have an expiry.
enum class EvictionPolicy : std::uint8_t {
  kVolatileLru,
  kVolatileLfu,
  kVolatileRandom,
  kVolatileTtl,
  kAllKeysLru,
  kAllKeysLfu,
  kAllKeysRandom,
  kNone,
};

KeyUsage::Measure measure_of(EvictionPolicy policy);
// How many keys the policy may take.
std::size_t evictable_keys(const Databases& databases, EvictionPolicy policy);

struct Victim {
  std::size_t database;
  const Record* record;
};

// The coldest keys of a random sample, until they take `bytes`. They may take less: the work of one
// call is bounded. Only keys that are `available` are chosen, and none twice.
std::vector<Victim> choose_victims(const Databases& databases, EvictionPolicy policy,
                                   std::size_t bytes, std::uint64_t seed,
                                   const std::function<bool(std::string_view)>& available);

}  // namespace synchrodb
