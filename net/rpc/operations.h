// Operation of database.capnp, of which transactions and reads are made: as commands of the state
// machine, and the replies to these as results.
#pragma once

#include <string>
#include <vector>

#include "engine/wire/database.capnp.h"
#include "net/rpc/reply_walk.h"
#include "net/rpc/request_composer.h"

namespace synchrodb::net {

// Whether it is one of those that a read may hold.
bool only_reads(wire::Operation::Reader operation);

// Adds the operation's commands.
void compose(RequestComposer& composer, wire::Operation::Reader operation);

using Commands = std::vector<std::vector<std::string>>;

// How many operations these commands are; those of conditions are none.
unsigned count_operations(const Commands& commands);
// The results of operations that were composed to `commands`. False: the replies are not what such
// commands are answered with.
bool read_results(const Commands& commands, ReplyWalk& walk,
                  capnp::List<wire::OperationResult>::Builder out);

// What RequestComposer::get asked for; false: there is no such key.
bool read_record(ReplyWalk& walk, wire::Record::Builder out);
// The version that RequestComposer::put gave the key.
std::uint64_t read_put(ReplyWalk& walk);

}  // namespace synchrodb::net
