// The collections of a move that do not fit into a key batch. Each travels whole once, and in later
// rounds as the edits since then, so a busy one is never copied while its clients wait.
//
// It reads copies, which share their pieces with the keys until those are written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/base/work_budget.h"
#include "engine/keyspace/record.h"

namespace synchrodb {

// Keys are named with their database in front (name_in).
class CollectionExport {
 public:
  // Brings a key batch to the target, and waits for the answer. False: it has failed.
  using Deliver = std::function<bool(std::string key_batch)>;

  // Whether the target has a copy of the key from an earlier round.
  bool has_sent(const std::string& name) const { return sent_.contains(name); }
  // The record, which holds a large collection, is due in this round as it is at this moment.
  void take(const std::string& name, const Record& record);
  // The key is gone, or travels like any other.
  void forget(const std::string& name);
  std::size_t due() const { return due_.size(); }

  // Delivers what is due in key batches of about `limit` bytes, and returns the last one instead;
  // nothing if a delivery has failed, after which the export is of no use. Parks.
  //
  // Expiry times travel in the last round alone: the target must not expire a copy that further
  // edits are meant for.
  std::optional<std::string> send(std::size_t limit, bool last_round, WorkBudget& budget,
                                  const Deliver& deliver);
  // Keys that the target has without their expiry times.
  const std::set<std::string>& lacking_expiry() const { return lacking_expiry_; }
  // Whether the last send() had edits alone, and no more than a key batch of them.
  bool caught_up() const { return caught_up_; }

  // Frees all copies. Parks.
  void release(WorkBudget& budget);

 private:
  struct Copy {
    Value value;
    std::int64_t expiry_ms;
    std::uint64_t version;
  };

  void free_retired(WorkBudget& budget);

  std::map<std::string, Copy> due_;
  std::map<std::string, Value> sent_;
  std::set<std::string> lacking_expiry_;
  std::vector<Value> retired_;
  bool caught_up_ = true;
};

}  // namespace synchrodb
