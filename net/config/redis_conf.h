// Advice for people who bring Redis' configuration. No value is repeated: it may be a password.
#pragma once

#include <string>
#include <string_view>

namespace synchrodb::net {

// What to do in place of a directive or flag of Redis that is no option here; empty if Redis has no
// such directive either.
std::string advice_on_redis_directive(std::string_view name);

// An error with a line for each directive; empty unless the text is a redis.conf or a
// sentinel.conf.
std::string advice_on_redis_conf(std::string_view text, const std::string& file);

}  // namespace synchrodb::net
