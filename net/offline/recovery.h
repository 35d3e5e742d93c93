// A cluster that lost its quorum for good goes on with the one node that is left.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "engine/server/offline/quorum_loss.h"
#include "engine/server/options/server_options.h"

namespace synchrodb::net {

// Makes the node whose folder `options` name the only voter of a new cluster with its data:
// make_sole_voter() says at what price. `before` is called once it is certain that this can be
// done, and before anything is.
//
// kInvalid: there is nothing to do, or the folder is
// another node's; kNotFound: there is no such folder; kUnavailable: a server runs on it; else what
// the storage says. Blocks.
Result<Recovered> recover_alone(const ServerOptions& options,
                                const std::function<void(const Survivor&)>& before);

// Saves what the node has, of any number of groups, as a backup of one (salvage()). The node stays
// a member of its cluster. `others`: the folders of further survivors. Errors as above; kInvalid,
// too, if the file exists. Blocks.
Result<Salvaged> recover_to_backup(const ServerOptions& options, const std::string& file,
                                   const std::vector<std::string>& others = {});

}  // namespace synchrodb::net
