// Whether a Lua script reads keys, as far as its text tells.
#pragma once

#include <string_view>

namespace synchrodb {

// False: it calls only commands that do not. A script that hides what it calls, behind a name of
// its own say, may read.
bool may_read(std::string_view script);

}  // namespace synchrodb
