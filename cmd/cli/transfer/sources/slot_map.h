// Which master of a Redis Cluster has which slots.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cmd/cli/transfer/failure.h"
#include "cmd/cli/transfer/link.h"

namespace synchrodb::cli::transfer {

struct SlotOwners {
  struct Master {
    std::string id;
    net::Destination address;

    bool operator==(const Master& other) const { return id == other.id; }
  };

  std::vector<Master> masters;        // ordered by id
  std::vector<std::uint16_t> owners;  // for each slot, an index into `masters`

  bool operator==(const SlotOwners&) const = default;
};

// Asks the node at `seed` for the masters, and each master for its own slots. Throws Discontinuity
// unless every slot has exactly one master and none is migrating. With `tls`, a master is addressed
// by the host name that it announces, because its certificate has that name.
SlotOwners read_slot_owners(Progress& progress, net::Dialer& dialer, const Endpoint& seed,
                            bool tls);

}  // namespace synchrodb::cli::transfer
