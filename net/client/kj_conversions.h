// KJ's times and exceptions in the terms of engine/typed_client/. Private to the client.
#pragma once

#include <kj/timer.h>

#include "engine/typed_client/node_choice.h"
#include "engine/typed_client/settings.h"
#include "net/client/database.h"

namespace synchrodb::net {

inline Duration from_kj(kj::Duration length) {
  return nanoseconds(length / kj::NANOSECONDS);
}
inline Instant from_kj(kj::TimePoint time) {
  return Instant{from_kj(time - kj::origin<kj::TimePoint>()).ns};
}
inline kj::Duration to_kj(Duration length) {
  return length.ns * kj::NANOSECONDS;
}
inline kj::TimePoint to_kj(Instant time) {
  return kj::origin<kj::TimePoint>() + to_kj(Duration{time.ns});
}

inline typed::Failure failure_of(const kj::Exception& exception) {
  return {error_of(exception), is_distrust(exception)};
}

inline typed::Settings settings_of(const DatabaseOptions& options) {
  return {from_kj(options.call_timeout), from_kj(options.attempt_timeout), from_kj(options.pause),
          options.idle_sessions, options.follow_leader};
}

}  // namespace synchrodb::net
