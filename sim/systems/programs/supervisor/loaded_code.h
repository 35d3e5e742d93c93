// Which programs and libraries a machine's processes have loaded, and breakpoints in them.
//
// The file has the byte that a breakpoint replaces. So no books are kept of the breakpoints, which
// fork() copies and execve() drops: one that is no longer wanted goes when a thread meets it.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/code/program_code.h"
#include "sim/systems/programs/supervisor/processes.h"

namespace synchrodb::supervisor {

// An instruction, whatever process runs it.
struct Place {
  std::size_t file;  // in the order in which they were found
  std::uint64_t address;

  auto operator<=>(const Place&) const = default;
};

class LoadedCode {
 public:
  explicit LoadedCode(Processes& processes) : processes_(processes) {}

  // Looks at all processes anew. Until then, new libraries get no breakpoints.
  void refresh();
  void on_fork(pid_t parent, pid_t child);
  void on_exec(pid_t process) { mappings_.erase(process); }

  const ProgramCode& code_of(Place place) const { return files_[place.file].code; }
  // Such as "/usr/bin/etcd+0x4a3f20".
  std::string name_of(Place place) const;
  // Takes a file's path or its name. Nothing: no process has loaded it, or no hold can be there.
  std::optional<Place> find_site(std::string_view name) const;
  std::optional<Place> place_at(pid_t process, Address address) const;

  // These set breakpoints in all processes that have the file.
  void break_at(Place place);
  // At the beginning of each function that is not `known`, unless a process has had them.
  void break_at_functions(const std::set<Place>& known);
  // After a kBreakpoint. Removes it, and sets the thread back. Nothing: it is the program's own.
  std::optional<Place> take_breakpoint(Thread& thread);

 private:
  struct File {
    std::string path;
    ProgramCode code;
    std::set<std::uint64_t> sites = {};  // that have had a breakpoint
  };
  struct Mapping {
    AddressRange range;
    std::size_t file;
    Address bias;  // the address in memory minus that in the file
    bool breaks_at_functions = false;
  };

  void read_mappings(pid_t process);
  std::optional<std::size_t> file_at(const std::string& path);
  // Whether the memory has the file's code there. The process may have replaced or patched it.
  bool holds_code(pid_t process, Address address, Place place) const;

  Processes& processes_;
  std::vector<File> files_;
  std::map<std::string, std::optional<std::size_t>> files_by_path_;
  std::map<pid_t, std::vector<Mapping>> mappings_;
};

}  // namespace synchrodb::supervisor
