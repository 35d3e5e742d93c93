#include "sim/systems/programs/supervisor/proc_files.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <format>
#include <string_view>

#include "sim/systems/programs/supervisor/machine.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::string_view kProc = "/proc/";

// Within the folder of a process, these and all below them are the kernel's.
constexpr std::array<std::string_view, 10> kRealNames{
    "maps", "exe", "cmdline", "environ", "comm", "fd", "cwd", "root", "limits", "children"};
// The beginnings of paths that the C library, Abseil or libuv reads at any time, and does without.
constexpr std::array kPathsOfLibc{"/sys/devices/system/cpu/cpu0/tsc_freq_khz", "/dev/tty",
                                  "/proc/version_signature"};
// Those that runtimes, allocators and common libraries read as they start.
constexpr std::array kPathsOfRuntimes{
    "/proc/cgroups", "/proc/self/auxv",          "/proc/sys/crypto/",
    "/proc/sys/vm/", "/sys/devices/system/cpu/", "/sys/devices/system/node",
    "/sys/fs/",      "/sys/kernel/mm/"};

std::string_view take_name(std::string_view& path) {
  const std::string_view name = path.substr(0, path.find('/'));
  path.remove_prefix(std::min(name.size() + 1, path.size()));
  return name;
}

// 0: it is no number.
pid_t id_in(std::string_view name) {
  pid_t id = 0;
  const auto parsed = std::from_chars(name.data(), name.data() + name.size(), id);
  return parsed.ptr == name.data() + name.size() ? id : 0;
}

ProcFile find_machine_file(Machine& machine, std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  if (const auto found = constant_proc_files().find(path); found != constant_proc_files().end())
    return {ProcFile::Kind::kMadeUp, [found] { return found->second; }};
  if (const auto found = files_of_machine().find(path); found != files_of_machine().end())
    return {ProcFile::Kind::kMadeUp, [found, &machine] { return found->second(machine); }};
  const auto is_within = [folder = std::string(path) + "/"](const auto& entry) {
    return entry.first.starts_with(folder);
  };
  const bool is_folder = std::ranges::any_of(constant_proc_files(), is_within) ||
                         std::ranges::any_of(files_of_machine(), is_within);
  return {is_folder ? ProcFile::Kind::kFolder : ProcFile::Kind::kMissing};
}

// The first two lines, which have the position and the flags.
ProcFile describe_descriptor(const std::string& path) {
  const std::string real = read_file(path);
  if (real.empty()) return {ProcFile::Kind::kReal};
  return {ProcFile::Kind::kMadeUp, [real] { return real.substr(0, real.find("mnt_id")); }};
}

}  // namespace

ProcFile find_proc_file(Machine& machine, const Thread& reader, const std::string& path) {
  const std::string_view within =
      std::string_view(path).substr(std::min(kProc.size(), path.size()));
  std::string_view rest = within;
  const std::string_view first = take_name(rest);
  pid_t id = first == "self"          ? reader.process().id
             : first == "thread-self" ? reader.id()
                                      : id_in(first);
  if (first.empty()) return {ProcFile::Kind::kReal};
  if (id == 0) return find_machine_file(machine, within);
  std::string folder = std::format("/proc/{}", id);
  if (std::string_view below = rest; take_name(below) == "task") {
    const std::string_view thread = take_name(below);
    id = id_in(thread);
    folder += std::format("/task/{}", thread);
    rest = below;
  }
  if (rest.empty() || ::access(folder.c_str(), F_OK) < 0) return {ProcFile::Kind::kReal};
  if (const auto found = files_of_process().find(rest); found != files_of_process().end())
    return {ProcFile::Kind::kMadeUp, [=, &machine] { return found->second(machine, id, folder); }};
  const std::string_view name = rest.substr(0, rest.find('/'));
  if (name == "net" || name == "mounts") return find_machine_file(machine, rest);
  // The first process is the supervisor, whose path differs from one computer to the next.
  if (id == 1 && name == "cmdline") return {ProcFile::Kind::kMadeUp, [] { return "init"; }};
  if (name == "fdinfo") return describe_descriptor(std::format("{}/{}", folder, rest));
  return {std::ranges::contains(kRealNames, name) ? ProcFile::Kind::kReal
                                                  : ProcFile::Kind::kMissing};
}

std::optional<Refusal> refusal_of_missing(const std::string& path) {
  const auto begins = [&](std::string_view prefix) { return path.starts_with(prefix); };
  if (std::ranges::any_of(kPathsOfLibc, begins)) return Refusal::kHabit;
  if (std::ranges::any_of(kPathsOfRuntimes, begins)) return Refusal::kHabitAtStart;
  if (begins(kProc)) {
    // The kernel's /proc has only the folders of processes, but all that belongs there.
    std::string_view within = std::string_view(path).substr(kProc.size());
    const std::string_view first = take_name(within);
    const bool is_of_process = id_in(first) != 0 || first.ends_with("self");
    if (is_of_process && ::access(path.c_str(), F_OK) < 0 && errno == ENOENT) return std::nullopt;
    return Refusal::kProbe;
  }
  const bool is_device =
      begins("/dev/") && !begins("/dev/shm/") && !begins("/dev/fd/") && !begins("/dev/pts/");
  if (is_device || begins("/sys/")) return Refusal::kProbe;
  return std::nullopt;
}

}  // namespace synchrodb::supervisor
