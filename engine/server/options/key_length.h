// Guards the TOML parser against keys that it could not bear.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace synchrodb {

// Of "a.b.c", 3; options need 2. Each part is a table within the one before it, and toml++ destroys
// tables by recursion: a key of 200,000 parts would overflow the stack.
inline constexpr std::size_t kMaxKeyParts = 16;

// The number of the first line of a TOML text whose key has more parts; nothing: there is none
// before the first string that does not end, which ends the parser, too.
std::optional<std::size_t> line_of_long_key(std::string_view text);

}  // namespace synchrodb
