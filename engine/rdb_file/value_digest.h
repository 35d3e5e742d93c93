// Compares values across encodings, without holding them.
#pragma once

#include <cstdint>
#include <optional>

#include "engine/rdb_file/encoded_value.h"

namespace synchrodb::rdb_file {

// A hash of the type and the contents, whatever the form and the order of a set's or hash's
// elements. Of a stream it covers all but the times at which consumers were last seen. For a value
// without an obstacle; nothing if it is malformed. It covers the expiries of a hash's fields, and
// leaves out the fields that expire until `until_ms`.
std::optional<std::uint64_t> digest_of(const EncodedValue& value, const Pace& pace,
                                       std::int64_t until_ms = 0);

}  // namespace synchrodb::rdb_file
