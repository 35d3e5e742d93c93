// The options of an imitated socket. The real kernel checks each value and knows each default: the
// supervisor tries them on sockets of its own, which are never bound.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {

class SocketOptions {
 public:
  SocketOptions(int family, int type) : family_(family), type_(type) {}

  // These throw CallError.
  void set(int level, int name, const std::string& value);
  const std::string& get(int level, int name) const;

  // What get() would give if the program has set the option, and else `otherwise`.
  template <class Value = int>
  Value value(int level, int name, Value otherwise = {}) const {
    const auto found = values_.find({level, name});
    if (found != values_.end())
      found->second.copy(reinterpret_cast<char*>(&otherwise), sizeof otherwise);
    return otherwise;
  }
  bool is_on(int level, int name) const { return value(level, name) != 0; }

 private:
  int family_;
  int type_;
  std::map<std::pair<int, int>, std::string> values_;
};

}  // namespace synchrodb::supervisor
