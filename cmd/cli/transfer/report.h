// The last words of an import or export that has failed.
#pragma once

#include <string>

#include "cmd/cli/common/context.h"
#include "cmd/cli/common/output.h"
#include "cmd/cli/transfer/failure.h"
#include "cmd/cli/transfer/progress.h"
#include "net/log/terminal.h"

namespace synchrodb::cli::transfer {

// `aftermath`: what state things are in, and how to go on. Returns the exit code.
inline int report_failure(const Context& context, Progress& progress, const Failure& failure,
                          const std::string& aftermath) {
  progress.show("");
  const std::string message = net::without_controls(failure.what());
  complain(message + "\n" + aftermath);
  if (context.options.format == Format::kJson) print_json({{"error", message}});
  return failure.exit_code();
}

}  // namespace synchrodb::cli::transfer
