// The server's log: structured events, one a line. Any thread.
//
//   2026-03-01T12:00:00.123456Z info  peer: connected node=2 address=127.0.0.1:17380
//   {"time":"2026-03-01T12:00:00.123456Z","level":"info","topic":"peer","event":"connected",...}
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "engine/base/result.h"
#include "engine/server/host/log_field.h"
#include "engine/server/host/log_level.h"

namespace synchrodb::net {

// Where lines go from now on. An empty `file`: standard error. Errors name the file.
Result<> open_log(const std::string& file, LogFormat format, LogLevel level);
// Opens the file again by its name, as after logrotate. After an error the old one stays in use.
Result<> reopen_log();
// At run time.
void set_log_level(LogLevel level);
LogLevel log_level();

void log_event(LogLevel level, std::string_view topic, std::string_view event,
               std::initializer_list<LogField> fields = {});

}  // namespace synchrodb::net
