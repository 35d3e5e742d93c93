// How much a read asks for by name, found without copying any of it.
#pragma once

#include <cstddef>
#include <optional>

#include "engine/commands/context.h"

namespace synchrodb {

// The bytes of the values in the reply to GET, MGET or HMGET; nothing for other commands. It counts
// no hits.
std::optional<std::size_t> bytes_of_named_values(const ReadContext& context, Args args);

}  // namespace synchrodb
