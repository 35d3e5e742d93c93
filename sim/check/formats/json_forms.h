// Events as JSON objects: one a line, over several lines, or in an array.
#pragma once

#include <memory>
#include <string_view>

#include "sim/check/formats/forms.h"

namespace synchrodb::check {

std::unique_ptr<FormReader> make_json_reader(std::string_view text, std::size_t first_line);

}  // namespace synchrodb::check
