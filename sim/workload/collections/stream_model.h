// A sequential specification of a Redis stream with at most one consumer group. Every id is
// "1-<number>", so that no clock has a say.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/workload/collections/leaves.h"

namespace synchrodb::sim {

class StreamModel {
 public:
  // Which word of a command of commands.h is its key.
  static const std::string& key_of(const Argv& argv);

  // Returns the flattened reply.
  std::string execute(const Argv& argv);
  // A stream outlives its last entry.
  bool exists() const { return exists_; }

 private:
  using Id = std::int64_t;
  struct Group {
    Id delivered = -1;
    std::map<Id, std::string> pending = {};  // with its consumer
  };

  std::string add(const Argv& argv);
  std::int64_t trim(const std::string& strategy, const std::string& threshold);
  std::string read(const Argv& argv) const;
  std::string manage_group(const Argv& argv);
  std::string on_group(Group& group, const Argv& argv);
  std::string read_group(Group& group, const Argv& argv);
  std::string claim_oldest(Group& group, const Argv& argv);
  static std::string summarize(const Group& group);

  bool exists_ = false;
  Id last_ = -1;
  std::map<Id, std::string> entries_;  // flattened, with the id
  std::optional<Group> group_;
};

}  // namespace synchrodb::sim
