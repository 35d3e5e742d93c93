// The contents of the made-up files of /proc, in the formats of proc(5).
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include <cstring>
#include <format>
#include <iterator>
#include <sstream>

#include "sim/systems/programs/supervisor/machine.h"
#include "sim/systems/programs/supervisor/proc_files.h"
#include "sim/systems/programs/supervisor/sys_files.h"

namespace synchrodb::supervisor {
namespace {

constexpr Nanoseconds kTickOfProc = 10 * kMillisecond;

// ---- The machine.

struct Mount {
  const char* source;
  std::string_view path;
  const char* type;
  const char* options;
};
constexpr std::array kMounts{
    Mount{"/dev/vda", "/", "ext4", "ro"},  Mount{"/dev/vdb", sim::kDiskPath, "ext4", "rw"},
    Mount{"proc", "/proc", "proc", "rw"},  Mount{"sysfs", "/sys", "sysfs", "ro"},
    Mount{"tmpfs", "/dev", "tmpfs", "rw"}, Mount{"devpts", "/dev/pts", "devpts", "rw"},
    Mount{"tmpfs", "/run", "tmpfs", "rw"}, Mount{"tmpfs", "/tmp", "tmpfs", "rw"}};

std::string mounts(Machine& /*machine*/) {
  std::string text;
  for (const auto& [source, path, type, options] : kMounts)
    text += std::format("{} {} {} {} 0 0\n", source, path, type, options);
  return text;
}

std::string mount_information(Machine& machine, pid_t /*thread*/, const std::string& /*folder*/) {
  std::string text;
  for (int id = 0; const auto& [source, path, type, options] : kMounts) {
    struct stat root {};
    ::stat(std::string(path).c_str(), &root);
    text += std::format("{} 1 0:{} / {} {} - {} {} {}\n", ++id, machine.number_of(root.st_dev, 0),
                        path, options, type, source, options);
  }
  return text;
}

utsname system_names() {
  utsname names{};
  ::uname(&names);
  return names;
}

std::string uuid_of(std::uint64_t random) {
  const std::string digits =
      std::format("{:016x}{:016x}", hash_mix(random, 1), hash_mix(random, 2));
  return std::format("{}-{}-4{}-8{}-{}\n", digits.substr(0, 8), digits.substr(8, 4),
                     digits.substr(13, 3), digits.substr(17, 3), digits.substr(20));
}

std::string processors(Machine& machine) {
  std::string text;
  for (int i = 0; i < machine.cores; ++i) {
    text += std::format(
        "processor\t: {0}\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\nphysical id\t: 0\n"
        "siblings\t: {1}\ncore id\t\t: {0}\ncpu cores\t: {1}\n\n",
        i, machine.cores);
  }
  return text;
}

// Computing takes no virtual time, so the processor is idle.
std::string machine_statistics(Machine& machine) {
  const Nanoseconds idle = machine.clock.now() / kTickOfProc;
  std::string cores;
  for (int i = 0; i < machine.cores; ++i)
    cores += std::format("cpu{} 0 0 0 {} 0 0 0 0 0 0\n", i, idle);
  return std::format(
      "cpu  0 0 0 {} 0 0 0 0 0 0\n{}intr 0\nctxt 0\nbtime {}\n"
      "processes {}\nprocs_running 1\nprocs_blocked 0\nsoftirq 0\n",
      idle * machine.cores, cores, machine.clock.wall_offset() / kSecond,
      machine.processes.all().size());
}

// ---- Sockets.

// Each word of the address is printed as it lies in memory.
std::string hexadecimal(Endpoint endpoint, int family) {
  const std::string name = bytes_of(endpoint, family);
  const std::string address =
      family == AF_INET ? name.substr(offsetof(sockaddr_in, sin_addr), sizeof(in_addr))
                        : name.substr(offsetof(sockaddr_in6, sin6_addr), sizeof(in6_addr));
  std::string text;
  for (std::size_t at = 0; at < address.size(); at += sizeof(std::uint32_t)) {
    std::uint32_t word = 0;
    std::memcpy(&word, &address[at], sizeof word);
    text += std::format("{:08X}", word);
  }
  return std::format("{}:{:04X}", text, endpoint.port);
}

ino_t number_of_socket(Machine& machine, ino_t inode) {
  static const dev_t kDevice = Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)).status().st_dev;
  return inode == 0 ? 0 : machine.number_of(kDevice, inode);
}

template <int Family, bool IsUdp>
std::string internet_sockets(Machine& machine) {
  machine.network.notice_closes();
  std::string text =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout "
      "inode\n";
  for (int line = 0; const auto& [id, socket] : machine.network.table.all()) {
    const bool is_new = socket->state == Socket::State::kNew;
    if (socket->family != Family || socket->is_udp != IsUdp) continue;
    if (socket->local.port == 0 || (is_new && !IsUdp)) continue;
    const bool has_peer = !is_new && socket->state != Socket::State::kListening;
    text += std::format(
        "{:4}: {} {} {:02X} {:08X}:{:08X} 00:00000000 00000000  1000        0 {} 1 "
        "0000000000000000 {}\n",
        line++, hexadecimal(socket->local, Family),
        hexadecimal(has_peer ? socket->remote : Endpoint{.is_v6 = true}, Family),
        socket->kernel_state(), Tcp::unsent(*socket),
        socket->inbox.size() + socket->queued_bytes + socket->backlog.size(),
        number_of_socket(machine, socket->stand_in.inode()), IsUdp ? "0" : "100 0 0 10 0");
  }
  return text;
}

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream stream(text);
  return {std::istream_iterator<std::string>(stream), {}};
}

// Those that have a name, but for the supervisor's.
std::string unix_sockets(Machine& machine) {
  std::vector<UnixSocketLine> named = list_unix_sockets();
  std::erase_if(named, [](const UnixSocketLine& each) {
    return each.path.empty() || each.path.substr(1) == kSupervisorSocket.substr(1);
  });
  std::ranges::sort(named, {},
                    [](const UnixSocketLine& each) { return std::tie(each.path, each.inode); });
  std::string text = "Num       RefCount Protocol Flags    Type St Inode Path\n";
  for (const auto& [flags, type, state, inode, path] : named) {
    text += std::format("0000000000000000: 00000002 00000000 {} {} {} {} {}\n", flags, type, state,
                        number_of_socket(machine, inode), path);
  }
  return text;
}

// ---- Processes. Each has 32 MiB.

// The kernel finds every thread stopped by the tracer. Null: it has ended, or is the supervisor.
char state_of(const Thread* thread, char real) {
  if (thread == nullptr) return real == 'Z' ? 'Z' : 'S';
  if (thread->process().stopped) return 'T';
  return thread->wait.active || thread->suspended ? 'S' : 'R';
}

std::string process_statistics(Machine& machine, pid_t id, const std::string& folder) {
  // The fields from the state on, of which the first six tell of its family and its terminal.
  constexpr std::size_t kThreads = 17;
  constexpr int kFieldsAfterMemory = 28;
  const std::string real = read_file(folder + "/stat");
  const std::size_t end_of_name = real.rfind(')') + 1;
  const std::vector<std::string> fields = words_of(real.substr(end_of_name));
  const Thread* thread = machine.processes.find_thread(id);
  const Nanoseconds cpu = thread == nullptr           ? 0
                          : folder.contains("/task/") ? thread->cpu_time
                                                      : thread->process().cpu_time;
  const int nice = thread == nullptr ? 0 : thread->scheduling.nice;
  std::string text = std::format(
      "{} {} {} {} {} {} {} 0 0 0 0 0 {} 0 0 0 {} {} {} 0 {} 33554432 8192",
      real.substr(0, end_of_name), state_of(thread, fields.at(0)[0]), fields.at(1), fields.at(2),
      fields.at(3), fields.at(4), fields.at(5), cpu / kTickOfProc, 20 + nice, nice,
      fields.at(kThreads), machine.processes.start_of(id) / kTickOfProc);
  for (int i = 0; i < kFieldsAfterMemory; ++i) text += " 0";
  return text + "\n";
}

std::string process_status(Machine& machine, pid_t id, const std::string& folder) {
  static const std::map<char, const char*> kStates{
      {'R', "running"}, {'S', "sleeping"}, {'T', "stopped"}, {'Z', "zombie"}};
  constexpr std::array<std::string_view, 15> kRealFields{
      "Name",  "Umask",   "Tgid",   "Pid",    "PPid",   "Uid",    "Gid",   "NStgid",
      "NSpid", "Threads", "SigPnd", "ShdPnd", "SigBlk", "SigIgn", "SigCgt"};
  std::istringstream real(read_file(folder + "/status"));
  std::string text;
  for (std::string line; std::getline(real, line);) {
    const std::string name = line.substr(0, line.find(':'));
    if (std::ranges::contains(kRealFields, name)) text += line + "\n";
    if (name == "TracerPid") text += "TracerPid:\t0\n";
    if (name != "State") continue;
    const char state = state_of(machine.processes.find_thread(id), words_of(line).at(1)[0]);
    text += std::format("State:\t{} ({})\n", state, kStates.at(state));
  }
  return text + std::format(
                    "VmSize:\t32768 kB\nVmHWM:\t32768 kB\nVmRSS:\t32768 kB\nCpus_allowed:\t{:x}\n"
                    "Cpus_allowed_list:\t{}\nMems_allowed:\t1\nMems_allowed_list:\t0\n"
                    "voluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n",
                    mask_of_cores(machine.cores), list_of_cores(machine.cores));
}

std::string memory_map(Machine& /*machine*/, pid_t /*thread*/, const std::string& /*folder*/) {
  return "00400000-02400000 rw-p 00000000 00:00 0 [heap]\nSize: 32768 kB\nRss: 32768 kB\n"
         "Pss: 32768 kB\nPrivate_Dirty: 32768 kB\nSwap: 0 kB\n";
}

}  // namespace

const std::map<std::string, std::string, std::less<>>& constant_proc_files() {
  static const std::map<std::string, std::string, std::less<>> kFiles{
      {"diskstats", ""},
      {"filesystems", "nodev\tproc\nnodev\tsysfs\nnodev\ttmpfs\nnodev\tdevpts\n\text4\n"},
      {"loadavg", "0.00 0.00 0.00 1/1 1\n"},
      {"meminfo",
       "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\nBuffers: 0 kB\n"
       "Cached: 0 kB\nActive: 0 kB\nInactive: 0 kB\nShmem: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 "
       "kB\n"},
      {"net/dev",
       "Inter-|   Receive                                                |  Transmit\n"
       " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs "
       "drop fifo colls carrier compressed\n    lo: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"},
      {"net/if_inet6", "00000000000000000000000000000001 01 80 10 80       lo\n"},
      {"net/route",
       "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"},
      {"swaps", "Filename\tType\tSize\tUsed\tPriority\n"},
      {"sys/fs/aio-max-nr", "65536\n"},
      {"sys/fs/file-max", "1048576\n"},
      {"sys/fs/nr_open", "1048576\n"},
      {"sys/kernel/cap_last_cap", "40\n"},
      {"sys/kernel/ngroups_max", "65536\n"},
      {"sys/kernel/ostype", "Linux\n"},
      {"sys/kernel/pid_max", "4194304\n"},
      {"sys/kernel/threads-max", "65536\n"},
      {"sys/net/core/somaxconn", "4096\n"},
      {"sys/net/ipv4/ip_local_port_range", "32768\t60999\n"},
      {"sys/net/ipv4/tcp_fastopen", "1\n"},
      {"sys/vm/max_map_count", "1048576\n"},
      {"sys/vm/overcommit_memory", "1\n"},
      {"sys/vm/swappiness", "1\n"},
      {"vmstat", "pswpin 0\npswpout 0\n"}};
  return kFiles;
}

const std::map<std::string, MachineFile, std::less<>>& files_of_machine() {
  static const std::map<std::string, MachineFile, std::less<>> kFiles{
      {"cpuinfo", processors},
      {"mounts", mounts},
      {"net/tcp", internet_sockets<AF_INET, false>},
      {"net/tcp6", internet_sockets<AF_INET6, false>},
      {"net/udp", internet_sockets<AF_INET, true>},
      {"net/udp6", internet_sockets<AF_INET6, true>},
      {"net/unix", unix_sockets},
      {"stat", machine_statistics},
      {"sys/kernel/hostname",
       [](Machine&) { return std::format("{}\n", +system_names().nodename); }},
      {"sys/kernel/osrelease",
       [](Machine&) { return std::format("{}\n", +system_names().release); }},
      {"sys/kernel/random/boot_id", [](Machine& machine) { return uuid_of(machine.boot_id); }},
      {"sys/kernel/random/uuid", [](Machine& machine) { return uuid_of(machine.entropy.next()); }},
      {"uptime",
       [](Machine& machine) {
         const Nanoseconds now = machine.clock.now();
         return std::format("{0}.{1:02} {0}.{1:02}\n", now / kSecond, now % kSecond / kTickOfProc);
       }},
      {"version",
       [](Machine&) { return std::format("Linux version {}\n", +system_names().release); }}};
  return kFiles;
}

const std::map<std::string, ProcessFile, std::less<>>& files_of_process() {
  using Text = const std::string&;
  static const std::map<std::string, ProcessFile, std::less<>> kFiles{
      {"attr/current", [](Machine&, pid_t, Text) -> std::string { return "unconfined\n"; }},
      {"smaps", memory_map},
      {"smaps_rollup", memory_map},
      {"cgroup", [](Machine&, pid_t, Text) -> std::string { return "0::/\n"; }},
      {"coredump_filter", [](Machine&, pid_t, Text) -> std::string { return "00000033\n"; }},
      {"io",
       [](Machine&, pid_t, Text) -> std::string {
         return "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\n"
                "cancelled_write_bytes: 0\n";
       }},
      {"mountinfo", mount_information},
      {"oom_score_adj", [](Machine&, pid_t, Text) -> std::string { return "0\n"; }},
      {"stat", process_statistics},
      {"statm", [](Machine&, pid_t, Text) -> std::string { return "8192 8192 0 0 0 8192 0\n"; }},
      {"status", process_status},
      {"wchan", [](Machine&, pid_t, Text) -> std::string { return "0"; }}};
  return kFiles;
}

}  // namespace synchrodb::supervisor
