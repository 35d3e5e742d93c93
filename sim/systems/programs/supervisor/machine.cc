#include "sim/systems/programs/supervisor/machine.h"

#include <fcntl.h>
#include <sys/sysmacros.h>

#include <chrono>
#include <filesystem>
#include <sstream>

namespace synchrodb::supervisor {
namespace {

std::vector<std::string> split_words(const std::string& joined) {
  std::vector<std::string> words;
  std::istringstream stream(joined);
  for (std::string word; std::getline(stream, word, '\0');) words.push_back(word);
  return words;
}

// A folder's time says nothing, since the sandbox may have changed it.
std::uint64_t hash_of_names(const std::string& folder) {
  std::uint64_t sum = 0;
  std::error_code unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(folder, unreadable)) {
    sum += std::filesystem::hash_value(entry.path().filename());
  }
  return sum;
}

// The present time, where the kernel does not keep that of a folder's creation.
Nanoseconds time_of_birth(const std::string& folder) {
  struct statx status {};
  ::statx(AT_FDCWD, folder.c_str(), 0, STATX_BTIME, &status);
  if ((status.stx_mask & STATX_BTIME) != 0) {
    return status.stx_btime.tv_sec * kSecond + status.stx_btime.tv_nsec;
  }
  return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace

Description::Description(const Frames& frames) {
  for (const Frame& frame : frames) {
    switch (frame.kind) {
      case Frame::Kind::kMachine:
        seed = frame.id;
        sandbox.life = frame.token;
        sandbox.number = static_cast<std::uint32_t>(frame.number);
        break;
      case Frame::Kind::kBoot:
        boot = frame.id;
        break;
      case Frame::Kind::kCpuLimit:
        cpu_limit = frame.number;
        break;
      case Frame::Kind::kDisk:
        first_unused_file = frame.id;
        break;
      case Frame::Kind::kHost:
        sandbox.hosts += frame.data + "\n";
        break;
      case Frame::Kind::kNameserver:
        sandbox.nameserver = frame.data;
        break;
      case Frame::Kind::kEnvironment:
        environment.push_back(frame.data);
        break;
      case Frame::Kind::kDirectory:
        sandbox.directory = frame.data;
        break;
      case Frame::Kind::kShared:
        sandbox.shared.push_back(frame.data);
        sandbox.shared_by = static_cast<pid_t>(frame.number);
        break;
      case Frame::Kind::kDataFolder:
        sandbox.data_folder = frame.data;
        break;
      case Frame::Kind::kOpenLoopback:
        opens_loopback = true;
        break;
      case Frame::Kind::kCommand:
        commands.push_back(split_words(frame.data));
        break;
      case Frame::Kind::kCores:
        sandbox.cores = static_cast<int>(frame.number);
        break;
      case Frame::Kind::kDebug:
        debugging = {static_cast<int>(frame.id), static_cast<int>(frame.number)};
        break;
      case Frame::Kind::kOutline:
        call_log.outline = {static_cast<int>(frame.id), frame.number};
        break;
      case Frame::Kind::kTrace:
        call_log.trace = {static_cast<int>(frame.id), frame.number};
        call_log.trace_since = static_cast<Nanoseconds>(frame.token);
        break;
      default:
        break;
    }
  }
}

Machine::Machine(const Description& description)
    : sandbox(enter_sandbox(description.sandbox)),
      boot_id(description.boot),
      cores(description.sandbox.cores),
      entropy(description.seed),
      calls(description.call_log, description.sandbox.number, clock),
      tracer(description.cpu_limit, calls),
      processes(tracer, clock, outbox),
      timers(clock, processes),
      network(sim::kMachineNetwork + description.sandbox.number, description.opens_loopback, clock,
              refusals, outbox),
      disk(sandbox.disk, description.first_unused_file, clock, outbox) {
  proc_device_ = Fd(::open("/proc", O_PATH | O_CLOEXEC)).status().st_dev;
  // The shared folders are as old as the run, and /dev is as old as this machine.
  real_beginning_ = time_of_birth("/dev");
  for (const std::string& folder : description.sandbox.shared) {
    real_beginning_ = std::min(real_beginning_, time_of_birth(folder));
  }
}

bool Machine::has_real_time(const struct stat& file) const {
  const Nanoseconds changed = file.st_ctim.tv_sec * kSecond + file.st_ctim.tv_nsec;
  return is_in_proc(file) ||
         (S_ISREG(file.st_mode) && major(file.st_dev) == 0 && changed > real_beginning_);
}

void Machine::report_installed(const std::string& path, const struct stat& file) {
  if (has_real_time(file) || !reported_.insert(path).second) return;
  if (S_ISDIR(file.st_mode))
    return outbox.push_back({Frame::Kind::kInstalled, hash_of_names(path), 0, path});
  outbox.push_back({Frame::Kind::kInstalled, static_cast<std::uint64_t>(file.st_size),
                    file.st_mtim.tv_sec * kSecond + file.st_mtim.tv_nsec, path});
}

}  // namespace synchrodb::supervisor
