// What two nodes tell each other when they connect. engine/wire/node.capnp explains the fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/server/peers/address_book.h"
#include "engine/server/peers/incarnations.h"

namespace synchrodb {

struct Hello {
  // More than any cluster has.
  static constexpr std::size_t kMaxAddresses = 1024;

  std::uint16_t protocol = 0;
  std::string cluster;
  NodeId node;
  NodeId expected;
  std::string secret;
  std::string software;
  std::vector<NodeAddress> addresses;
  std::string folder;
  std::uint32_t feature_level = 0;
  std::uint32_t feature_level_in_use = 0;
  std::string architecture;
  int election_quorum_surplus = 0;
  Lineage lineage = {};
  bool is_copy = false;
  std::string new_secret = {};
};

}  // namespace synchrodb
