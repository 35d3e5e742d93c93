// What a replica answers a client.
#pragma once

#include <string>

#include "consensus/protocol.h"
#include "engine/env/transport.h"

namespace synchrodb {

// By the state machine, with this entry applied last.
ClientReply executed(Reply&& reply, Term term, Index index);

// The rest did not get into the log, and are certainly not executed.
ClientReply refused(std::string why, bool overloaded);
// More is uncommitted than may be. `again`: asking once more soon may help.
ClientReply refused_for_room(bool again);
ClientReply not_leader(NodeId leader);
// What a proposal without success means to whoever asked for it.
ClientReply not_proposed(const ProposeResult& result, NodeId leader);

}  // namespace synchrodb
