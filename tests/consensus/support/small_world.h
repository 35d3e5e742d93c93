// Every order of events in a small world: a few nodes and entries, and a few disasters, each at any
// point. Worlds that have come to the same state are followed once.
//
// Messages between two nodes keep their order. There is no time: a timer may fire whenever it
// likes, as often as is allowed, so nothing that rests on clocks may be switched on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "consensus/options.h"

namespace synchrodb::test {

struct SmallWorldShape {
  std::uint64_t nodes = 3;
  unsigned entries = 2;   // proposed to whoever leads
  unsigned timeouts = 1;  // of any node: a follower campaigns, a leader asks again
  unsigned disasters =
      1;  // a crash that keeps any part of what is being written, or a node cut off
  // With any, node 1 has removed the others, and node 3 has missed that. Node 2 drops its replica
  // so often on the word of that one removal, while a leader may add it again and give it its vote.
  unsigned drops = 0;
  bool drops_forget_bound = false;  // the mistake that the search must find
};

struct SmallWorldResult {
  std::uint64_t states = 0;
  std::uint64_t events = 0;        // that led from one to the next
  std::uint64_t commits = 0;       // the most entries committed in any of them
  std::uint64_t returns = 0;       // states in which a dropped replica is a voter again
  std::string violation;           // the first; empty: none
  std::vector<std::string> story;  // how it came to that
};

// Begins with node 1 as the leader of a group at rest.
SmallWorldResult explore(const SmallWorldShape& shape, RaftOptions options);

}  // namespace synchrodb::test
