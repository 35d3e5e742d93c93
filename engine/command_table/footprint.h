// The keys that a request touches, as far as its arguments tell.
#pragma once

#include <string_view>
#include <vector>

#include "engine/commands/context.h"
#include "engine/requests/request_reader.h"

namespace synchrodb {

// Names stand for the keys of all databases, and may be more than are really touched. They are
// views into the request.
struct Footprint {
  std::vector<std::string_view> read;     // watched keys too
  std::vector<std::string_view> written;  // and perhaps read
  // It needs more than these keys: KEYS, FLUSHALL, SORT with a pattern.
  bool needs_more = false;
  // It may write other keys: FLUSHALL, a script.
  bool writes_more = false;
  // It uses scripts or functions, whose keys show only when they run.
  bool scripts = false;
};

Footprint footprint_of(const RequestViews& request);
Footprint footprint_of(const CommandSpec& command, Args args);

}  // namespace synchrodb
