// The name of a script: the SHA-1 of its text, as 40 digits.
#pragma once

#include <string>
#include <string_view>

namespace synchrodb {

std::string sha_of(std::string_view text);

}  // namespace synchrodb
