#include "engine/keyspace/eviction.h"

#include <algorithm>
#include <tuple>

#include "engine/keyspace/databases.h"

namespace synchrodb {
namespace {

constexpr std::size_t kSamplesPerVictim = 8;
constexpr std::size_t kMinVictims = 8;
constexpr std::size_t kMaxVictims = 1024;
// Where fewer keys than one in so many have an expiry, a sample of all finds too few of them.
constexpr std::size_t kMaxOversampling = 4;

bool is_volatile(EvictionPolicy policy) {
  return policy < EvictionPolicy::kAllKeysLru;
}

struct Candidate : Victim {
  std::uint64_t coldness;

  // The older write goes first among equals, such as keys that were loaded from a snapshot.
  auto order() const { return std::tuple(~coldness, record->version, database, record->key()); }
};

std::uint64_t coldness_of(const Keyspace& keys, const Record& record, EvictionPolicy policy,
                          std::uint64_t seed) {
  if (policy == EvictionPolicy::kVolatileTtl) return ~static_cast<std::uint64_t>(record.expiry_ms);
  if (measure_of(policy) != KeyUsage::Measure::kNone) return keys.usage().coldness(record);
  return hash_mix(seed, stable_hash(record.key()));
}

// About `count` keys that the policy may take, of a keyspace that has some.
std::vector<const Record*> sample_of(const Keyspace& keys, EvictionPolicy policy, std::size_t count,
                                     std::uint64_t seed) {
  if (!is_volatile(policy)) return keys.sample(count, seed);
  const std::size_t one_in = std::min(keys.size() / keys.expiring(), kMaxOversampling);
  std::vector<const Record*> sample = keys.sample(count * one_in, seed);
  std::erase_if(sample, [](const Record* record) { return record->expiry_ms == kNoExpiry; });
  if (policy == EvictionPolicy::kVolatileTtl || sample.size() * 2 < count)
    std::ranges::copy(keys.first_to_expire(count), std::back_inserter(sample));
  return sample;
}

}  // namespace

KeyUsage::Measure measure_of(EvictionPolicy policy) {
  switch (policy) {
    case EvictionPolicy::kVolatileLru:
    case EvictionPolicy::kAllKeysLru:
      return KeyUsage::Measure::kRecency;
    case EvictionPolicy::kVolatileLfu:
    case EvictionPolicy::kAllKeysLfu:
      return KeyUsage::Measure::kFrequency;
    default:
      return KeyUsage::Measure::kNone;
  }
}

std::size_t evictable_keys(const Databases& databases, EvictionPolicy policy) {
  if (policy == EvictionPolicy::kNone) return 0;
  return is_volatile(policy) ? databases.expiring() : databases.size();
}

std::vector<Victim> choose_victims(const Databases& databases, EvictionPolicy policy,
                                   std::size_t bytes, std::uint64_t seed,
                                   const std::function<bool(std::string_view)>& available) {
  const std::size_t evictable = evictable_keys(databases, policy);
  if (evictable == 0) return {};
  const std::size_t bytes_per_key = databases.memory_bytes() / databases.size() + 1;
  const std::size_t most = std::clamp(bytes / bytes_per_key * 3 / 2, kMinVictims, kMaxVictims);

  std::vector<Candidate> candidates;
  databases.for_each([&](std::size_t database, const Keyspace& keys) {
    const std::size_t here = is_volatile(policy) ? keys.expiring() : keys.size();
    if (here == 0) return;
    const std::size_t count = most * kSamplesPerVictim * here / evictable + 1;
    for (const Record* record : sample_of(keys, policy, count, seed))
      candidates.push_back({{database, record}, coldness_of(keys, *record, policy, seed)});
  });
  std::ranges::sort(candidates, {}, &Candidate::order);

  std::vector<Victim> victims;
  std::size_t freed = 0;
  for (const Candidate& next : candidates) {
    if (freed >= bytes || victims.size() == most) break;
    const bool repeated = !victims.empty() && victims.back().record == next.record;
    if (repeated || !available(next.record->key())) continue;
    victims.push_back({next.database, next.record});
    freed += Keyspace::memory_of(*next.record);
  }
  return victims;
}

}  // namespace synchrodb
