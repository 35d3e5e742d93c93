// How a Keyspace removes the fields of hashes that have expired.
#include <string>

#include "engine/keyspace/keyspace.h"
#include "engine/types/hash.h"

namespace synchrodb {
namespace {

// A field is erased from three trees.
constexpr std::size_t kUnitsPerField = 16;

// The pause comes before a removal, so a hash that is half changed always has an expired field: by
// that a speculative executor knows to leave it alone.
void erase_expired(LargeHash& hash, FieldRemoval& removal) {
  for (; removal.limit > 0 && is_past(hash.first_expiry_ms(), removal.now_ms); --removal.limit) {
    const std::string field = hash.expiries()->first().field;
    if (removal.budget != nullptr) {
      const std::size_t copied = hash.take_copied();
      const std::size_t units = WorkBudget::units_of(hash.bytes_per_element());
      removal.budget->worked_here(kUnitsPerField + (1 + copied) * units);
    }
    hash.erase(field);
    ++removal.count;
  }
}

}  // namespace

Record* Keyspace::expire_fields(Record& record, FieldRemoval& removal) {
  tell(EventClass::kHash, "hexpired", record.key());
  if (is_past(record.value.last_expiry_ms(), removal.now_ms)) {
    const std::string key(record.key());
    removal.count += record.value.size();
    erase(KeyRef(key));  // tidy() frees the fields
    tell(EventClass::kGeneric, "del", key);
    --removal.limit;
    return nullptr;
  }
  begin_change(record);
  erase_expired(record.value.as<LargeHash>(), removal);
  end_change(record, removal.version);
  return &record;
}

void Keyspace::remove_expired_fields(FieldRemoval& removal, const SlotFilter& may_change) {
  while (removal.limit > 0) {
    const auto key = expiring_hashes_.next_due(removal.now_ms, may_change, removal.budget);
    if (!key) return;
    expire_fields(*find(KeyRef(*key)), removal);
    if (touched_ != nullptr) touched_->last_had_expired();
  }
}

}  // namespace synchrodb
