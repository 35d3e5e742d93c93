// Frames for a supervisor, as Python gives them.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "sim/systems/programs/frames.h"

namespace synchrodb::python {

// The name of its kind, its id, its number and its data.
using PythonFrame = std::tuple<std::string, std::uint64_t, std::int64_t, std::string>;

sim::Frames to_frames(const std::vector<PythonFrame>& given);

}  // namespace synchrodb::python
