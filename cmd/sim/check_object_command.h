// `synchrodb-sim check --model set|queue|counter|bank`.
#pragma once

#include "cmd/sim/check_input.h"

namespace synchrodb::sim {

// Prints the verdict; returns the exit code.
// `out`: the fields that the JSON begins with.
int print_object(const CheckArguments& arguments, const check::Judged& judged,
                 const check::JudgedObject& found, nlohmann::ordered_json out);

}  // namespace synchrodb::sim
