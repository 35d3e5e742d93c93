// `synchrodb-cli export`: the cluster's keys and function libraries as an RDB file.
#pragma once

#include <string>

#include "cmd/cli/common/context.h"

namespace synchrodb::cli::transfer {

struct ExportOptions {
  std::string file;
  bool replace = false;
  bool valkey = false;  // in the dialect of Valkey 9
  bool skip_lost = false;
  bool snapshot = false;
  bool allow_writes = false;
};

// Scans the cluster, which takes little memory and few rights. If it was written to meanwhile, the
// file is made from a snapshot instead. The file appears only when it is complete. Returns the exit
// code.
int run_export(const Context& context, const ExportOptions& options);

}  // namespace synchrodb::cli::transfer
