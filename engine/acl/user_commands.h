// The commands by which nodes read and change the table of users. They have no keys, and so go to
// the meta group. Clients cannot send them.
#pragma once

#include "engine/commands/command_spec.h"

namespace synchrodb::acl {

// digest: the encoded table; nil if it has that digest.
inline constexpr const char* kReadUsers = "synchrodb.users";

// A change names its author, and the record by which the author's node has allowed it. If the table
// has another record for the author by now, nothing is changed, and the reply is nil.
//
// author author-record name old-record new-record: 1; or 0 if the user's record is not the old one.
inline constexpr const char* kSetUserAs = "synchrodb.setuseras";
// author author-record name [name ...]: how many there were.
inline constexpr const char* kDeleteUsersAs = "synchrodb.deluseras";
// author author-record old-record new-record: as kSetUserAs, for the record of settings.
inline constexpr const char* kSetSettingsAs = "synchrodb.setsettingsas";

// The changes of users without their author. From kUserChangesLevel on, the reply is always nil.
inline constexpr const char* kSetUser = "synchrodb.setuser";
inline constexpr const char* kDeleteUsers = "synchrodb.deluser";

CommandRows user_rows();

}  // namespace synchrodb::acl
