// How XADD and XTRIM shorten a stream.
#pragma once

#include <cstdint>
#include <optional>

#include "engine/commands/context.h"
#include "engine/commands/edit.h"
#include "engine/types/stream.h"

namespace synchrodb {

struct StreamTrim {
  enum class By : std::uint8_t { kNothing, kLength, kId } by = By::kNothing;
  bool about = false;  // by whole hundreds, as Redis does it to save work
  std::uint64_t most_entries = 0;
  StreamId least_id;
  std::optional<std::uint64_t> limit;  // of entries that are removed; 0: none
};

// Reads MAXLEN, MINID and LIMIT in front of `at`, and moves `at` behind them; also NOMKSTREAM, if
// `no_stream` is given. Stops at the first other argument. Null on success, else the error to
// answer with.
std::optional<Reply> parse_trim(Args args, std::size_t& at, StreamTrim& trim, bool* no_stream);
// Once all options are there.
std::optional<Reply> check_trim(const StreamTrim& trim);

// Returns how many entries were removed.
std::size_t trim_stream(const WriteContext& context, CollectionEdit& edit, const StreamTrim& trim);

}  // namespace synchrodb
