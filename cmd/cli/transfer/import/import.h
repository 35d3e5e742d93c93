// `synchrodb-cli import`: from files or running servers into the cluster.
#pragma once

#include <string>

#include "cmd/cli/common/context.h"
#include "net/client/dialer.h"

namespace synchrodb::cli::transfer {

struct ImportOptions {
  std::string source;  // a path, "-" or a URL
  bool follow = false;
  bool replace = false;
  bool mirror = false;
  bool users = false;
  bool scan = false;
  bool one_shard = false;
  bool dry_run = false;
  net::DialOptions source_dial;
};

// Prints progress, problems and a summary. The exit code is 0 only if the cluster was verified to
// hold all of the source.
int run_import(const Context& context, const ImportOptions& options);

}  // namespace synchrodb::cli::transfer
