// A cluster that lost its quorum for good goes on with the one node that is left.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "consensus/protocol.h"
#include "engine/node/offline.h"
#include "engine/server/folder/data_directory.h"
#include "engine/server/options/server_options.h"

namespace synchrodb::net {

// What is left, before anything is changed.
struct Survivor {
  NodeIdentity identity;
  DurableState state;
  Configuration members;  // as its log has them
};

struct Recovered {
  ClusterId cluster;  // a new one, so that members that come back are refused
  TakenOver entry;
};

// Makes the node whose folder `options` name the only voter of a new cluster with its data:
// make_sole_voter() says at what price. `before` is called once it is certain that this can be
// done, and before anything is.
//
// The cluster's id is changed first, then the log, each at once: what a crash leaves is refused by
// the former members, and this may be run again. kInvalid: there is nothing to do, or the folder is
// another node's; kNotFound: there is no such folder; kUnavailable: a server runs on it; else what
// the storage says. Blocks.
Result<Recovered> recover_alone(const ServerOptions& options,
                                const std::function<void(const Survivor&)>& before);

struct Salvaged {
  std::size_t groups = 0;
  std::size_t keys = 0;
  bool damaged = false;
  std::vector<SlotRange> incomplete;  // as MergedGroups'
};

// Saves what the node has, of any number of groups, as a backup of one (salvage()). The node stays
// a member of its cluster. Errors as above; kInvalid, too, if the file exists. Blocks.
Result<Salvaged> recover_to_backup(const ServerOptions& options, const std::string& file);

}  // namespace synchrodb::net
