// What SCAN has in common with HSCAN, SSCAN and ZSCAN.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "engine/base/glob.h"
#include "engine/commands/context.h"

namespace synchrodb {

struct ScanOptions {
  std::string_view pattern = "*";
  std::size_t count = 10;
  std::optional<std::string_view> type = {};  // as TYPE answers; any if there is none
  bool values = true;                         // false: NOVALUES

  bool matches(std::string_view name) const { return pattern == "*" || glob_match(pattern, name); }
};

// Null on success, else the error to answer with.
std::optional<Reply> parse_scan_options(Args args, ScanOptions& options,
                                        bool takes_novalues = false);

// As strtoul reads a number: an optional sign, then digits; a negative one wraps around.
std::optional<std::uint64_t> parse_cursor(std::string_view text);

}  // namespace synchrodb
