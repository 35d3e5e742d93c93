// Events as Jepsen logs them.
#pragma once

#include <memory>
#include <string_view>

#include "sim/check/formats/forms.h"

namespace synchrodb::check {

// Whether the line tells of an event, whatever stands before it.
bool is_log_event(std::string_view line);

std::unique_ptr<FormReader> make_log_reader(std::string_view text, std::size_t first_line);

}  // namespace synchrodb::check
