// Operations whose values may be anything, as those of Maelstrom's echo, unique-ids and kafka are.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/formats/events.h"

namespace synchrodb::check {

struct Call {
  std::int32_t process = 0;
  std::string function;
  Edn argument;
  Edn result;  // if it is ok
  Outcome outcome = Outcome::kInfo;
  bool rewinds = false;  // marked :seek-to-beginning?

  // "process 3"
  std::string caller() const { return "process " + std::to_string(process); }
};

struct CallsResult : EventsResult {
  std::vector<Call> calls;  // in order of invocation
};

// An operation that is not among `functions` is an error.
CallsResult read_calls(std::string_view bytes, const ReadOptions& options,
                       const std::vector<std::string_view>& functions);

}  // namespace synchrodb::check
