#include "engine/sharding/collection_export.h"

#include <algorithm>
#include <utility>

#include "engine/commands/edit.h"
#include "engine/keyspace/databases.h"
#include "engine/state/shards/parcel.h"
#include "engine/types/delta/delta.h"

namespace synchrodb {
namespace {

// Fills parcels, and delivers each once there is something for the next.
class ParcelFiller {
 public:
  ParcelFiller(std::size_t limit, const CollectionExport::Deliver& deliver)
      : limit_(limit), deliver_(deliver) {}

  void add_whole(const ParceledKey& key, const Value& value, Turns& turns) {
    // A parcel of small elements that are not in the cache takes several turns.
    // Each step repeats the key, which must stay a small share of it.
    const std::size_t step = (std::size_t{16} << 10) + 16 * key.name.size();
    bool ends = false;
    for (std::size_t done = 0; !ends && !failed_;) {
      make_room();
      const std::size_t before = done;
      const std::size_t limit = limit_with_room_for(key.name, parcel_, limit_);
      ends = pack_value(key, value, done, std::min(limit, parcel_.size() + step), parcel_);
      turns.worked(done - before);
    }
  }

  void add_delta(const ParceledKey& key, const Value& before, const Value& after, Turns& turns) {
    make_room();
    std::string edits;
    std::size_t count = 0;
    write_delta(
        *before.large(), *after.large(), turns, [&](std::string_view edit, std::size_t weight) {
          const std::size_t limit = limit_with_room_for(key.name, parcel_, limit_);
          if (count > 0 && parcel_.size() + edits.size() + extra_weight_ >= limit) {
            pack_edits(key, std::exchange(count, 0), std::exchange(edits, {}), false, parcel_);
            hand_over();
          }
          edits += edit;
          extra_weight_ += weight - edit.size();
          ++count;
        });
    pack_edits(key, count, edits, true, parcel_);
  }

  bool failed() const { return failed_; }
  bool delivered_any() const { return delivered_any_; }
  std::string rest() { return std::move(parcel_); }

 private:
  void make_room() {
    if (parcel_.size() + extra_weight_ >= limit_) hand_over();
  }
  void hand_over() {
    std::string full = std::exchange(parcel_, {});
    extra_weight_ = 0;
    failed_ = failed_ || !deliver_(std::move(full));
    delivered_any_ = true;
  }

  std::size_t limit_;
  const CollectionExport::Deliver& deliver_;
  std::string parcel_;
  std::size_t extra_weight_ = 0;  // of its edits, beyond their bytes
  bool delivered_any_ = false;
  bool failed_ = false;
};

}  // namespace

void CollectionExport::take(const std::string& name, const Record& record) {
  const auto sent = sent_.find(name);
  if (sent != sent_.end() && sent->second.type() != record.value.type()) forget(name);
  due_.insert_or_assign(name, Copy{record.value, record.expiry_ms, record.version});
}

void CollectionExport::forget(const std::string& name) {
  if (auto due = due_.extract(name)) retired_.push_back(std::move(due.mapped().value));
  if (auto sent = sent_.extract(name)) retired_.push_back(std::move(sent.mapped()));
  lacking_expiry_.erase(name);
}

std::optional<std::string> CollectionExport::send(std::size_t limit, bool last_round, Turns& turns,
                                                  const Deliver& deliver) {
  ParcelFiller parcels(limit, deliver);
  bool any_whole = false;
  for (; !due_.empty() && !parcels.failed(); due_.erase(due_.begin())) {
    auto& [name, copy] = *due_.begin();
    const ParceledKey key{database_in_name(name), key_in_name(name),
                          last_round ? copy.expiry_ms : kNoExpiry, copy.version};
    const auto [sent, is_new] = sent_.try_emplace(name);
    if (is_new) {
      parcels.add_whole(key, copy.value, turns);
      any_whole = true;
    } else {
      parcels.add_delta(key, sent->second, copy.value, turns);
      retired_.push_back(std::move(sent->second));
    }
    sent->second = std::move(copy.value);
    lacking_expiry_.erase(name);
    if (key.expiry_ms != copy.expiry_ms) lacking_expiry_.insert(name);
    turns.worked();
  }
  if (parcels.failed()) return std::nullopt;
  caught_up_ = !any_whole && !parcels.delivered_any();
  if (!last_round) free_retired(turns);  // in the last, clients wait
  return parcels.rest();
}

void CollectionExport::release(Turns& turns) {
  for (; !due_.empty(); turns.worked()) forget(std::string(due_.begin()->first));
  for (; !sent_.empty(); turns.worked()) forget(std::string(sent_.begin()->first));
  free_retired(turns);
}

void CollectionExport::free_retired(Turns& turns) {
  for (; !retired_.empty(); retired_.pop_back()) free_in_turns(&turns, *retired_.back().large());
}

}  // namespace synchrodb
