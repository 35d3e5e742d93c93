// What programs find in /proc. Much of the real one tells of real time, real memory or the real
// machine. Those files are made up when they are opened, from what the supervisor knows.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "sim/systems/programs/supervisor/threads/refusals.h"

namespace synchrodb::supervisor {

struct Machine;

struct ProcFile {
  enum class Kind : std::uint8_t {
    kReal,    // the kernel's is the same in every run
    kMadeUp,  //
    kFolder,  // it holds made-up files, and cannot be opened
    kMissing,
  };
  Kind kind;
  std::function<std::string()> contents = {};
};

// `path` is normal, and begins with /proc.
ProcFile find_proc_file(Machine& machine, const Thread& reader, const std::string& path);
// For a path that a program does not find. Nothing: Linux would not have it either.
std::optional<Refusal> refusal_of_missing(const std::string& path);

// ---- proc_contents.cc: by their paths within /proc, and within the folder of a process.
using MachineFile = std::string (*)(Machine& machine);
// `folder`: the kernel's for the process, or for one of its threads.
using ProcessFile = std::string (*)(Machine& machine, pid_t thread, const std::string& folder);
const std::map<std::string, std::string, std::less<>>& constant_proc_files();
const std::map<std::string, MachineFile, std::less<>>& files_of_machine();
const std::map<std::string, ProcessFile, std::less<>>& files_of_process();

}  // namespace synchrodb::supervisor
