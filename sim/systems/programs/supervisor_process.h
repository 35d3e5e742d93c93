// The simulator's handle on one supervisor (sim/systems/programs/supervisor/): one life of one
// machine.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/types.h"
#include "sim/systems/programs/frames.h"

namespace synchrodb::sim {

// What a machine runs.
struct Launch {
  // A file or folder that is durably on the disk before the programs start.
  struct File {
    std::string path;                     // relative to kDiskPath; its folder comes before it
    std::optional<std::string> contents;  // nothing: a folder
    std::uint32_t mode = 0;               // with S_IFLNK, the contents are a link's target
    bool removed = false;                 // it is to be removed instead, with all that it holds
  };

  // A file to which the supervisor appends (sim/systems/programs/supervisor/threads/call_log.h). A
  // limit of 0: there is none.
  struct Log {
    int descriptor = -1;  // of this process, and above kChannelDescriptor
    std::int64_t limit = 0;
  };

  std::string supervisor;  // the path of synchrodb-supervisor
  std::vector<std::vector<std::string>> commands;
  std::vector<std::string> environment;  // NAME=value
  std::string directory;
  std::vector<std::string> hosts;  // lines of /etc/hosts
  std::string nameserver;          // empty: none
  // Mount points in the user and mount namespace of `shared_by`, which programs may write to.
  std::vector<std::string> shared;
  pid_t shared_by = 0;
  std::vector<File> files;
  Duration cpu_limit;
  Log outline = {};
  Log trace = {};
  Duration trace_since = {};
  std::string data_folder = {};  // where programs also find kDataFolder, which `files` must hold
  bool opens_loopback = false;   // other machines reach what listens only at 127.0.0.1
  std::int64_t cores = 1;        // that programs see
  // The descriptors of a debugging session and of gdb's connection, as those of a Log.
  std::optional<std::pair<int, int>> debugging = {};
};

// What a machine's kernel keeps from one life of its programs to the next.
class Boot {
 public:
  Boot() = default;
  void lose_power() { *this = Boot(true); }

 private:
  friend class SupervisorProcess;
  explicit Boot(bool is_after_outage) : is_after_outage_(is_after_outage) {}

  bool is_after_outage_ = false;
  std::optional<std::uint64_t> id_;
  Duration origin_;  // the machine's monotonic clock minus the simulator's
  Frames closed_ports_;
};

class SupervisorProcess {
 public:
  // What a machine did in a turn. Times are on the simulator's monotonic clock for that machine.
  struct Turn {
    Frames frames;
    Instant now;
    Instant deadline = kNever;
    std::uint64_t digest = 0;
  };

  // `number` gives the machine's address, and `life` its process ids. `disk`: the frames that
  // restore it; the launch's files are not looked at. Whatever goes wrong, here or later, arrives
  // as a frame kGaveUp. `boot` outlives this.
  SupervisorProcess(const Launch& launch, std::uint64_t seed, std::uint32_t number,
                    std::uint64_t life, Frames disk, Boot& boot);
  // Kills the programs, and waits until they are gone.
  ~SupervisorProcess();
  SupervisorProcess(const SupervisorProcess&) = delete;
  SupervisorProcess& operator=(const SupervisorProcess&) = delete;

  // These block in real time, for about the launch's cpu_limit at most. `elapsed`: the time of
  // the run, which only the log of system calls shows.
  Turn run(Instant now, WallTime wall, Duration elapsed, Frames inputs);
  // What the simulator does not know yet of the programs' files.
  Frames report_files();
  // Before the programs are killed on a machine that keeps its power. Gives a kReset for each
  // connection that does not end in order. No other call may follow but report_files().
  Frames close_sockets(Instant now);

 private:
  class CorePin;

  void spawn(const Launch& launch);
  void boot_at(Instant now);
  Turn exchange(const Frames& frames);

  std::shared_ptr<CorePin> pin_;
  Boot& boot_;
  std::uint64_t seed_;
  Frames first_turn_;  // until it is sent
  pid_t pid_ = -1;
  int channel_ = -1;
  std::string failure_ = "the supervisor was killed";
};

}  // namespace synchrodb::sim
