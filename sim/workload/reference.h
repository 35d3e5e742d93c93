// What Redis answers to a client that has it to itself: a few commands on strings, told again in
// the shortest way, for the engine to be judged by.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "engine/requests/reply.h"

namespace synchrodb::sim {

class Reference {
 public:
  // Of times to live it knows only whether there is one: TTL then answers 1. An error says why the
  // command itself is refused.
  Reply execute(const std::vector<std::string>& argv);

  bool has(const std::string& key) const { return values_.contains(key); }
  std::vector<std::string> keys() const;

 private:
  using Argv = std::vector<std::string>;
  struct Value {
    std::string text;
    bool expires = false;
  };

  Reply read(const Argv& argv) const;
  Reply change(const Argv& argv);
  Reply set(const Argv& argv);
  Reply set_several(const Argv& argv);
  Reply increment(const Argv& argv);
  Reply move(const Argv& argv);
  Reply value_of(const std::string& key) const;

  std::map<std::string, Value> values_;
};

}  // namespace synchrodb::sim
