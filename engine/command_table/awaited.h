// What requests that wait for something to take (Waiting in command.h) look for, and what a write
// may bring them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "engine/requests/command.h"
#include "engine/types/type.h"

namespace synchrodb {

struct CommandSpec;

// Whether a request with this command may be one that waits: the blocking pops and moves, and
// XREADGROUP. If they answer nil, they have changed nothing.
bool may_wait_to_take(const CommandSpec& command);

// The keys that a request waits for, and what they must hold. The views live as long as the
// payload.
struct Sought {
  std::uint8_t database = 0;
  Type type = Type::kList;
  std::vector<std::string_view> keys;  // each once
  bool first = true;                   // Waiting::kFirst
  std::string_view group = {};         // of XREADGROUP
};
// Nothing: it is no request that waits.
std::optional<Sought> sought_by(std::string_view payload);

// A key to which a write is going to add elements, and how many at most, as far as its arguments
// tell. Scripts and what copies whole keys tell nothing.
struct Offer {
  std::string_view key;
  Type type = Type::kList;
  std::size_t elements = 1;
};

struct Prospect {
  std::uint8_t database = 0;
  std::optional<RequestName> ended;  // whoever waits under this name does so no longer
  std::vector<Offer> offers;
};
Prospect prospect_of(std::string_view payload);

}  // namespace synchrodb
