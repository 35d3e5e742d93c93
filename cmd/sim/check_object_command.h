// `synchrodb-sim check --model set|queue|counter|bank`.
#pragma once

#include "cmd/sim/check_input.h"

namespace synchrodb::sim {

// Prints the verdict; returns the exit code.
int print_object(const CheckArguments& arguments, const check::Judged& judged,
                 const check::JudgedObject& found);

}  // namespace synchrodb::sim
