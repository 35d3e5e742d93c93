// The recent changes of all groups of a node, within one budget of bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "engine/keyspace/change_history.h"

namespace synchrodb {

class GroupHistories {
 public:
  explicit GroupHistories(std::size_t max_bytes) : max_bytes_(max_bytes) {}
  GroupHistories(const GroupHistories&) = delete;
  GroupHistories& operator=(const GroupHistories&) = delete;

  // Made when it is first asked for, and lives as long as this.
  ChangeHistory& of(GroupId group);

  // As ChangeHistory's, for all groups.
  void on_news(std::function<void()> callback) { news_ = std::move(callback); }
  void set_readers(std::size_t count);
  bool has_readers() const { return readers_ > 0; }

 private:
  // Of a history, when it was last counted.
  struct Extent {
    std::size_t bytes = 0;
    std::uint64_t oldest_arrival = 0;
  };

  void count(std::size_t place);
  void trim();

  std::size_t max_bytes_;
  std::size_t readers_ = 0;
  std::deque<ChangeHistory> histories_;  // from the first group on
  std::vector<Extent> extents_;          // of each
  std::size_t bytes_ = 0;                // their sum
  std::uint64_t arrivals_ = 0;
  std::function<void()> news_ = [] {};
};

}  // namespace synchrodb
