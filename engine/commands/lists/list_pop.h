// What LPOP, RPOP and LMPOP share.
#pragma once

#include <cstddef>
#include <vector>

#include "engine/commands/edit.h"
#include "engine/requests/reply.h"

namespace synchrodb::commands {

// Takes up to `count` elements off one end of a list that is there, the outermost first.
std::vector<Reply> pop_elements(WriteContext& context, CollectionEdit& edit, std::size_t count,
                                bool at_head);

}  // namespace synchrodb::commands
