// The parts of a machine, as the handlers of system calls use them.
#pragma once

#include <set>
#include <string>

#include "sim/systems/programs/supervisor/aio.h"
#include "sim/systems/programs/supervisor/disk.h"
#include "sim/systems/programs/supervisor/network/network.h"
#include "sim/systems/programs/supervisor/processes.h"
#include "sim/systems/programs/supervisor/sandbox.h"
#include "sim/systems/programs/supervisor/threads/refusals.h"
#include "sim/systems/programs/supervisor/timers.h"

namespace synchrodb::supervisor {

// What the simulator's first turn says.
struct Description {
  explicit Description(const Frames& frames);

  std::uint64_t seed = 0;
  std::uint64_t boot = 0;
  SandboxOptions sandbox;
  Nanoseconds cpu_limit = 0;
  bool opens_loopback = false;
  CallLogOptions call_log;
  // Inherited descriptors.
  struct Debugging {
    int session;
    int connection;
  };
  std::optional<Debugging> debugging;
  std::optional<Disk::FileId> first_unused_file;
  std::vector<std::string> environment;
  std::vector<std::vector<std::string>> commands;
};

struct Machine {
  // Enters the sandbox.
  explicit Machine(const Description& description);

  // Tells the simulator, once, of a file that the run depends on.
  void report_installed(const std::string& path, const struct stat& file);

  // The kernel's inode numbers of pipes and sockets differ between runs, so they get others.
  ino_t number_of(dev_t device, ino_t inode) {
    return inode_numbers_.try_emplace({device, inode}, inode_numbers_.size() + 1).first->second;
  }
  bool is_in_proc(const struct stat& file) const { return file.st_dev == proc_device_; }
  // Whether a file that seems installed has got its times from the kernel during the run: it is in
  // /proc, or a program of some machine has changed it in an overlay.
  bool has_real_time(const struct stat& file) const;

  Frames outbox;
  Sandbox sandbox;
  Clock clock;
  Nanoseconds booted = 0;  // the time of day at which this life began
  std::uint64_t boot_id;
  int cores;  // that programs see, although their threads take turns
  Random entropy;
  CallLog calls;
  Tracer tracer;
  Processes processes;
  Timers timers;
  Refusals refusals{clock, outbox};
  Network network;
  Disk disk;
  AioContexts aio;
  std::uint64_t futex_waits = 0;
  bool has_read_from_others = false;  // a program has read bytes that another machine sent
  bool has_opened_proc = false;       // so a relative path may lead into it
  bool has_direct_files = false;      // a program has used O_DIRECT
  std::map<std::pair<dev_t, ino_t>, ino_t> numbers_by_path;

 private:
  dev_t proc_device_ = 0;
  Nanoseconds real_beginning_ = 0;  // of the run's overlays, as a time of day
  std::set<std::string> reported_;
  std::map<std::pair<dev_t, ino_t>, ino_t> inode_numbers_;
};

}  // namespace synchrodb::supervisor
