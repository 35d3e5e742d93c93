// The commands by which nodes read and change the table of users. They have no keys, and so go to
// the meta group. Clients cannot send them.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::acl {

// digest: the encoded table; nil if it has that digest.
inline constexpr const char* kReadUsers = "synchrodb.users";
// name old-record new-record: 1; or 0 if the user's record is not the old one.
inline constexpr const char* kSetUser = "synchrodb.setuser";
// name [name ...]: how many there were.
inline constexpr const char* kDeleteUsers = "synchrodb.deluser";

CommandRows user_rows();

}  // namespace synchrodb::acl
