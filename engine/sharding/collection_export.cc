#include "engine/sharding/collection_export.h"

#include <algorithm>
#include <utility>

#include "engine/commands/edit.h"
#include "engine/keyspace/databases.h"
#include "engine/state/shards/key_batch.h"
#include "engine/types/delta/delta.h"

namespace synchrodb {
namespace {

// Fills key batches, and delivers each once there is something for the next.
class KeyBatchBuilder {
 public:
  KeyBatchBuilder(std::size_t limit, const CollectionExport::Deliver& deliver)
      : limit_(limit), deliver_(deliver) {}

  void add_whole(const BatchedKey& key, const Value& value, WorkBudget& budget) {
    // A key batch of small elements that are not in the cache takes several time slices.
    // Each step repeats the key, which must stay a small share of it.
    const std::size_t step = (std::size_t{16} << 10) + 16 * key.name.size();
    bool ends = false;
    for (std::size_t done = 0; !ends && !failed_;) {
      make_room();
      const std::size_t before = done;
      const std::size_t limit = limit_with_room_for(key.name, key_batch_, limit_);
      ends = pack_value(key, value, done, std::min(limit, key_batch_.size() + step), key_batch_);
      budget.worked(done - before);
    }
  }

  void add_delta(const BatchedKey& key, const Value& before, const Value& after,
                 WorkBudget& budget) {
    make_room();
    std::string edits;
    std::size_t count = 0;
    write_delta(
        *before.large(), *after.large(), budget, [&](std::string_view edit, std::size_t weight) {
          const std::size_t limit = limit_with_room_for(key.name, key_batch_, limit_);
          if (count > 0 && key_batch_.size() + edits.size() + extra_weight_ >= limit) {
            pack_edits(key, std::exchange(count, 0), std::exchange(edits, {}), false, key_batch_);
            hand_over();
          }
          edits += edit;
          extra_weight_ += weight - edit.size();
          ++count;
        });
    pack_edits(key, count, edits, true, key_batch_);
  }

  bool failed() const { return failed_; }
  bool delivered_any() const { return delivered_any_; }
  std::string rest() { return std::move(key_batch_); }

 private:
  void make_room() {
    if (key_batch_.size() + extra_weight_ >= limit_) hand_over();
  }
  void hand_over() {
    std::string full = std::exchange(key_batch_, {});
    extra_weight_ = 0;
    failed_ = failed_ || !deliver_(std::move(full));
    delivered_any_ = true;
  }

  std::size_t limit_;
  const CollectionExport::Deliver& deliver_;
  std::string key_batch_;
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

std::optional<std::string> CollectionExport::send(std::size_t limit, bool last_round,
                                                  WorkBudget& budget, const Deliver& deliver) {
  KeyBatchBuilder key_batches(limit, deliver);
  bool any_whole = false;
  for (; !due_.empty() && !key_batches.failed(); due_.erase(due_.begin())) {
    auto& [name, copy] = *due_.begin();
    const BatchedKey key{database_in_name(name), key_in_name(name),
                         last_round ? copy.expiry_ms : kNoExpiry, copy.version};
    const auto [sent, is_new] = sent_.try_emplace(name);
    if (is_new) {
      key_batches.add_whole(key, copy.value, budget);
      any_whole = true;
    } else {
      key_batches.add_delta(key, sent->second, copy.value, budget);
      retired_.push_back(std::move(sent->second));
    }
    sent->second = std::move(copy.value);
    lacking_expiry_.erase(name);
    if (key.expiry_ms != copy.expiry_ms) lacking_expiry_.insert(name);
    budget.worked();
  }
  if (key_batches.failed()) return std::nullopt;
  caught_up_ = !any_whole && !key_batches.delivered_any();
  if (!last_round) free_retired(budget);  // in the last, clients wait
  return key_batches.rest();
}

void CollectionExport::release(WorkBudget& budget) {
  for (; !due_.empty(); budget.worked()) forget(std::string(due_.begin()->first));
  for (; !sent_.empty(); budget.worked()) forget(std::string(sent_.begin()->first));
  free_retired(budget);
}

void CollectionExport::free_retired(WorkBudget& budget) {
  for (; !retired_.empty(); retired_.pop_back()) free_in_turns(&budget, *retired_.back().large());
}

}  // namespace synchrodb
