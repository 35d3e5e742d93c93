// Large collections that nobody holds any more. They are freed piece by piece, in turns: all of one
// at once would hold up the node.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "engine/keyspace/record.h"

namespace synchrodb {

class Leftovers {
 public:
  // Whatever else the value is, is freed here and now.
  void take(Value value) {
    if (value.large() != nullptr) values_.push_back(std::move(value));
  }
  void take(std::unique_ptr<Record> record) { take(std::move(record->value)); }
  void take_all(Leftovers& other) {
    for (Value& value : other.values_) values_.push_back(std::move(value));
    other.values_.clear();
  }

  // Frees about `limit` elements, and takes them off it; true when nothing is left.
  bool free_some(std::size_t& limit) {
    while (!values_.empty() && values_.back().large()->free_some(limit)) values_.pop_back();
    return values_.empty();
  }

 private:
  std::vector<Value> values_;
};

}  // namespace synchrodb
