// `synchrodb-sim check --model list-append|rw-register`.
#pragma once

#include "cmd/sim/check_input.h"

namespace synchrodb::sim {

// Prints the verdict; returns the exit code.
int print_transactions(const CheckArguments& arguments, const check::Judged& judged,
                       const check::JudgedTransactions& found);

}  // namespace synchrodb::sim
