// The command lines of `synchrodb-cli import` and `synchrodb-cli export`.
#pragma once

#include <span>
#include <string>

#include "cmd/cli/common/context.h"

namespace synchrodb::cli {

bool is_transfer(std::span<const std::string> words);

// The exit code.
int run_transfer(const Context& context, std::span<const std::string> words);

}  // namespace synchrodb::cli
