// Advice that has a command with arguments. A command is offered only where the survey says that
// the cluster would accept it. Private to this folder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "engine/health/evidence.h"

namespace synchrodb {

// For an asked node that is no member.
std::string advice_for_stranger(const HealthEvidence& all);
std::string advice_for_lost_groups(const HealthEvidence& all, const phrases::Ids& groups);
// A further sentence, which begins with `condition`; empty while no node should be removed.
std::string advice_to_remove(const HealthEvidence& all, std::uint64_t node,
                             std::string_view condition);
std::string advice_for_ignored_options(const HealthEvidence& all, const phrases::Ids& nodes);
// The command that sets an option of a running node; empty if the value is unfit for a shell.
std::string command_to_set(const std::string& option, const std::string& value);

}  // namespace synchrodb
