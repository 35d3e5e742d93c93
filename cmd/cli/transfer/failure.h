// How an import or export ends early. These are exceptions because they pass through the callbacks
// of the RDB reader; they do not leave this folder.
#pragma once

#include <stdexcept>
#include <string>

#include "cmd/cli/common/exit_codes.h"

namespace synchrodb::cli::transfer {

class Failure : public std::runtime_error {
 public:
  explicit Failure(const std::string& message, int exit_code = kExitFailed)
      : std::runtime_error(message), exit_code_(exit_code) {}

  int exit_code() const { return exit_code_; }

 private:
  int exit_code_;
};

// A server is unreachable, or cannot serve for now. Commands that were sent may have taken effect.
class Outage : public Failure {
 public:
  explicit Outage(const std::string& message) : Failure(message, kExitNoConnection) {}
};

// The copy no longer continues from the source's snapshot: slots have moved, or a part of the
// replication stream is lost. Only a new snapshot helps.
class Discontinuity : public Failure {
 public:
  explicit Discontinuity(const std::string& message) : Failure(message) {}
};

}  // namespace synchrodb::cli::transfer
