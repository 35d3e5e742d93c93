// Which commands and categories the rules of ACL SETUSER may name. Rules that were written for
// another server often name some that do not exist here, and then have no effect.
#pragma once

#include <string_view>

#include "engine/server/commands/call/command_list.h"

namespace synchrodb {

// As acl::CommandNames. `name` is in lower case.
bool may_be_in_rule(ServerCommandTable table, std::string_view name, bool allows);

}  // namespace synchrodb
