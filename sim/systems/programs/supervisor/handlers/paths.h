// What the handlers share that take paths.
#pragma once

#include <string>

#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {

// A path among a call's arguments.
struct PathArgument {
  // `at_folder`: the argument before it is a folder.
  PathArgument(const Thread& thread, std::size_t index, bool at_folder);

  int folder;
  std::string asked;
  std::string path;  // the supervisor's for it
};

std::string canonical_path(const std::string& path);
// The path as one that begins with /proc; empty: it leads elsewhere.
std::string path_in_proc(const Machine& machine, const Thread& thread, const PathArgument& path);
// For a path that a program does not find. It is recorded if Linux would have it.
void record_missing(Machine& machine, const Thread& thread, const std::string& path);
// Reports a change of a file that its read-only mount is going to refuse.
void check_existing_file(Machine& machine, const Thread& thread, const std::string& path);

}  // namespace synchrodb::supervisor
