// Compares values across encodings, without holding them.
#pragma once

#include <cstdint>
#include <optional>

#include "engine/rdb_file/encoded_value.h"

namespace synchrodb::rdb_file {

// A hash of the type and the contents, whatever the form and the order of a set's or hash's
// elements. Of a stream it covers all but the times at which consumers were last seen. For a value
// without an obstacle; nothing if it is malformed.
std::optional<std::uint64_t> digest_of(const EncodedValue& value, const Pace& pace);

}  // namespace synchrodb::rdb_file
