#include "sim/systems/programs/supervisor/proc_files.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>

namespace synchrodb::supervisor {
namespace {

constexpr std::string_view kProc = "/proc/";

const std::map<std::string, std::string> kMachineFiles{
    {"cpuinfo", "processor\t: 0\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\n\n"},
    {"loadavg", "0.00 0.00 0.00 1/1 1\n"},
    {"meminfo",
     "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\nBuffers: 0 kB\n"
     "Cached: 0 kB\nActive: 0 kB\nInactive: 0 kB\nShmem: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n"},
    {"stat", "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nintr 0\nctxt 0\nbtime 0\n"},
    {"uptime", "1000.00 1000.00\n"}};

// The beginnings of paths that the C library or Abseil reads at any time, and does without.
constexpr std::array kPathsOfLibc{
    "/sys/devices/system/cpu/online", "/sys/devices/system/cpu/cpu0/tsc_freq_khz",
    "/proc/sys/vm/overcommit_memory", "/proc/sys/kernel/ngroups_max", "/dev/tty"};
// Those that runtimes, allocators and common libraries read as they start.
constexpr std::array kPathsOfRuntimes{"/proc/filesystems",
                                      "/proc/mounts",
                                      "/proc/cgroups",
                                      "/proc/version",
                                      "/proc/self/auxv",
                                      "/proc/self/cgroup",
                                      "/proc/self/coredump_filter",
                                      "/proc/self/mountinfo",
                                      "/proc/net/if_inet6",
                                      "/proc/sys/crypto/",
                                      "/proc/sys/kernel/cap_last_cap",
                                      "/proc/sys/net/core/somaxconn",
                                      "/proc/sys/vm/",
                                      "/sys/devices/system/cpu/",
                                      "/sys/devices/system/node",
                                      "/sys/fs/",
                                      "/sys/kernel/mm/"};

// Every process has 32 MiB, and has used no CPU time.
std::optional<std::string> process_file(const std::string& name, const std::string& id) {
  if (name == "statm") return "8192 8192 0 0 0 8192 0\n";
  if (name == "status") {
    return "Name:\tprogram\nState:\tR (running)\nTgid:\t" + id + "\nPid:\t" + id +
           "\nPPid:\t1\nTracerPid:\t0\nUid:\t1000\t1000\t1000\t1000\nGid:\t1000\t1000\t1000\t1000\n"
           "VmSize:\t32768 kB\nVmHWM:\t32768 kB\nVmRSS:\t32768 kB\nThreads:\t1\n";
  }
  if (name != "stat") return std::nullopt;
  constexpr int kFieldsAfterMemory = 28;
  std::string stat = id + " (program) R 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 0 33554432 8192";
  for (int i = 0; i < kFieldsAfterMemory; ++i) stat += " 0";
  return stat + "\n";
}

}  // namespace

bool is_hidden_part_of_proc(const std::string& path) {
  constexpr std::array kShown{"maps", "exe", "cmdline", "environ", "comm", "fd", "cwd", "root"};
  if (path != "/proc" && !path.starts_with(kProc)) return false;
  const std::size_t begin = path.find('/', kProc.size()) + 1;
  return std::ranges::count(kShown, path.substr(begin, path.find('/', begin) - begin)) == 0;
}

std::optional<std::string> made_up_proc_file(const std::string& path, pid_t reader) {
  const std::string within = path.substr(std::min(kProc.size(), path.size()));
  if (kMachineFiles.contains(within)) return kMachineFiles.at(within);
  const std::size_t slash = within.find('/');
  if (slash == std::string::npos) return std::nullopt;
  const std::string process = within.substr(0, slash);
  const bool is_self = process == "self";
  if (!is_self && ::access((std::string(kProc) + process).c_str(), F_OK) < 0) return std::nullopt;
  return process_file(within.substr(slash + 1), is_self ? std::to_string(reader) : process);
}

std::optional<Refusal> refusal_of_missing(const std::string& path) {
  const auto begins = [&](std::string_view prefix) { return path.starts_with(prefix); };
  if (std::ranges::any_of(kPathsOfLibc, begins)) return Refusal::kHabit;
  if (std::ranges::any_of(kPathsOfRuntimes, begins)) return Refusal::kHabitAtStart;
  if (is_hidden_part_of_proc(path)) {
    const std::size_t end =
        std::min(path.find_first_not_of("0123456789", kProc.size()), path.size());
    if (end <= kProc.size()) return Refusal::kProbe;
    if (::access(path.substr(0, end).c_str(), F_OK) < 0) return std::nullopt;  // no such process
    return end == path.size() ? Refusal::kHabitAtStart : Refusal::kProbe;  // Java opens its folder
  }
  const bool is_device = begins("/dev/") && !begins("/dev/shm/") && !begins("/dev/fd/");
  if (is_device || path == "/sys" || begins("/sys/")) return Refusal::kProbe;
  return std::nullopt;
}

}  // namespace synchrodb::supervisor
