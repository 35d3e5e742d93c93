// A sequential specification of Redis' types. It shares no code with the engine, and prefers the
// obvious way to the fast one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/workload/collections/bitmap_model.h"
#include "sim/workload/collections/leaves.h"
#include "sim/workload/collections/stream_model.h"

namespace synchrodb::sim {

class CollectionModel {
 public:
  // Takes the commands of commands.h, whose field values and scores are integers. Returns the
  // flattened reply. A blocking command does not wait, and no time to live runs out.
  // Where Redis may choose, as in SPOP, the model follows the reply that `observed` begins with, if
  // that is allowed.
  std::string execute(const Argv& argv, std::string_view observed = {});

 private:
  // A hash's fields with their values, a sorted set's members with their scores; those of a set or
  // a HyperLogLog with 0.
  using Members = std::map<std::string, std::int64_t>;
  struct Value {
    char type = 0;  // the initial of its commands: H, L, S, Z, B(itmap), P(F…) or X
    Members members = {};
    std::vector<std::string> list = {};
    Bitmap bits = {};
    StreamModel stream = {};
    bool lasts_empty = false;
    bool expires = false;
  };

  bool suits(const std::string& key, char type) const;
  // Creates an absent key; execute() removes it again if it stays empty.
  Value& open(const std::string& key, char type);

  std::string dispatch(const Argv& argv, std::string_view observed);
  std::string on_key(const Argv& argv);
  std::string pop_first(const Argv& argv);
  std::string move_element(const Argv& argv);
  std::string move_member(const Argv& argv);
  std::string store(const Argv& argv);
  std::string store_bitmap(const Argv& argv);
  std::string store_nearby(const Argv& argv);
  std::string on_hyperloglogs(const Argv& argv);

  std::map<std::string, Value> values_;
};

}  // namespace synchrodb::sim
