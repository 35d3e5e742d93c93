// The arguments that XREAD and XREADGROUP share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "engine/commands/context.h"

namespace synchrodb {

struct StreamReading {
  std::size_t count = 0;                    // of entries from each stream; 0: all
  std::optional<std::int64_t> patience_ms;  // BLOCK; 0: without end
  std::string_view group;
  std::string_view consumer;
  bool acknowledged = false;  // NOACK: at once
  Args keys;
  Args ids;
};

// Null on success, else the error to answer with. `by_group`: of XREADGROUP.
std::optional<Reply> parse_reading(Args args, bool by_group, StreamReading& reading);

}  // namespace synchrodb
