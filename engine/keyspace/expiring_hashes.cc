#include "engine/keyspace/expiring_hashes.h"

#include "engine/base/hash_slot.h"
#include "engine/base/memory.h"

namespace synchrodb {

void ExpiringHashes::add(const Record& record, std::uint64_t hash) {
  by_time_.insert({record.value.first_expiry_ms(), hash, record.key()});
}

void ExpiringHashes::remove(const Record& record, std::uint64_t hash) {
  const Entry entry{record.value.first_expiry_ms(), hash, record.key()};
  if (by_time_.erase(entry) == 0) deferred_.erase({hash_slot(entry.key), entry});
}

std::optional<std::int64_t> ExpiringHashes::earliest_ms() const {
  if (by_time_.empty()) return std::nullopt;
  return by_time_.begin()->expiry_ms;
}

std::optional<std::string_view> ExpiringHashes::next_due(std::int64_t now_ms,
                                                         const SlotFilter& may_change,
                                                         WorkBudget* budget) {
  while (!by_time_.empty() && is_past(by_time_.begin()->expiry_ms, now_ms)) {
    const Entry first = *by_time_.begin();
    const std::uint16_t slot = hash_slot(first.key);
    if (may_change(slot)) return first.key;
    deferred_.insert({slot, first});
    by_time_.erase(by_time_.begin());
    if (budget != nullptr) budget->worked_here(1);
  }
  return std::nullopt;
}

void ExpiringHashes::resume(std::uint16_t first, std::uint16_t last, const SlotFilter& may_change,
                            WorkBudget* budget) {
  const auto first_of = [this](std::uint32_t slot) {
    return deferred_.lower_bound({slot, {kNoExpiry, 0, {}}});
  };
  for (auto at = first_of(first); at != deferred_.end() && at->slot <= last;) {
    if (may_change(static_cast<std::uint16_t>(at->slot))) {
      by_time_.insert(at->entry);
      at = deferred_.erase(at);
    } else {
      at = first_of(at->slot + 1);
    }
    if (budget != nullptr) budget->worked_here(1);
  }
}

bool ExpiringHashes::free_some(std::size_t& limit) {
  for (; limit > 0 && !by_time_.empty(); --limit) by_time_.erase(by_time_.begin());
  for (; limit > 0 && !deferred_.empty(); --limit) deferred_.erase(deferred_.begin());
  return empty();
}

std::size_t ExpiringHashes::bytes_per_key() {
  return heap_block(4 * sizeof(void*) + sizeof(Entry));
}

}  // namespace synchrodb
