// The load on SynchroDB's typed API, through its Cap'n Proto client.
#pragma once

#include "tests/bench/peers/load/options.h"
#include "tests/bench/peers/load/results.h"

namespace synchrodb::load {

// Thread `thread`'s share of the load: each connection is a client of its own to a node's RPC port,
// with `pipeline` calls under way. Reads are linearizable. As run_resp() otherwise.
Result<Results> run_capnp(const Options& options, unsigned thread, Window& window);

}  // namespace synchrodb::load
