#include "sim/systems/programs/supervisor_process.h"

#include <fcntl.h>
#include <sched.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <iterator>
#include <utility>

#include "base/hash.h"

namespace synchrodb::sim {
namespace {

// A test finds its machines up for a while. After a loss of power, programs start with the machine.
Duration draw_uptime(std::uint64_t random, bool is_after_outage) {
  const Duration least = is_after_outage ? seconds(30) : seconds(1'000);
  const Duration spread = is_after_outage ? seconds(60) : seconds(100'000);
  return least +
         Duration{static_cast<std::int64_t>(random % static_cast<std::uint64_t>(spread.ns))};
}

Frames describe_machine(const Launch& launch, std::uint64_t seed, std::uint32_t number,
                        std::uint64_t life) {
  using Kind = Frame::Kind;
  Frames frames{
      {Kind::kMachine, seed, number, "", life},
      {Kind::kCpuLimit, 0, launch.cpu_limit.ns},
      {Kind::kNameserver, 0, 0, launch.nameserver},
      {Kind::kDirectory, 0, 0, launch.directory},
      {Kind::kOutline, static_cast<std::uint64_t>(launch.outline.descriptor), launch.outline.limit},
      {Kind::kTrace, static_cast<std::uint64_t>(launch.trace.descriptor), launch.trace.limit, "",
       static_cast<std::uint64_t>(launch.trace_since.ns)}};
  if (!launch.data_folder.empty()) frames.push_back({Kind::kDataFolder, 0, 0, launch.data_folder});
  if (launch.opens_loopback) frames.push_back({Kind::kOpenLoopback});
  frames.push_back({Kind::kCores, 0, launch.cores});
  if (const auto& files = launch.debugging)
    frames.push_back({Kind::kDebug, static_cast<std::uint64_t>(files->first), files->second});
  for (const std::string& path : launch.shared)
    frames.push_back({Kind::kShared, 0, launch.shared_by, path});
  for (const std::string& line : launch.hosts) frames.push_back({Kind::kHost, 0, 0, line});
  for (const std::string& variable : launch.environment) {
    frames.push_back({Kind::kEnvironment, 0, 0, variable});
  }
  for (const std::vector<std::string>& command : launch.commands) {
    Frame& frame = frames.emplace_back(Frame{Kind::kCommand});
    for (const std::string& word : command) frame.data += word + '\0';
  }
  return frames;
}

}  // namespace

// The simulator, its supervisors and their programs take turns. A turn passes several times faster
// within one core, so the thread stays on its present one, and the supervisors inherit that.
class SupervisorProcess::CorePin {
 public:
  static std::shared_ptr<CorePin> of_this_thread() {
    static thread_local std::weak_ptr<CorePin> shared;
    std::shared_ptr<CorePin> pin = shared.lock();
    if (pin == nullptr) shared = pin = std::make_shared<CorePin>();
    return pin;
  }

  CorePin() {
    const int core = ::sched_getcpu();
    pinned_ = core >= 0 && ::sched_getaffinity(thread_, sizeof before_, &before_) == 0;
    if (!pinned_) return;
    cpu_set_t one{};
    CPU_SET(static_cast<std::size_t>(core), &one);
    ::sched_setaffinity(thread_, sizeof one, &one);
  }
  ~CorePin() {
    if (pinned_) ::sched_setaffinity(thread_, sizeof before_, &before_);
  }
  CorePin(const CorePin&) = delete;
  CorePin& operator=(const CorePin&) = delete;

 private:
  pid_t thread_ = ::gettid();
  cpu_set_t before_{};
  bool pinned_ = false;
};

SupervisorProcess::SupervisorProcess(const Launch& launch, std::uint64_t seed, std::uint32_t number,
                                     std::uint64_t life, Frames disk, Boot& boot)
    : pin_(CorePin::of_this_thread()),
      boot_(boot),
      seed_(hash_mix(seed, number)),
      first_turn_(describe_machine(launch, seed, number, life)) {
  std::ranges::move(disk, std::back_inserter(first_turn_));
  spawn(launch);
}

// In a process group of its own, so that Ctrl-C reaches only the tester.
void SupervisorProcess::spawn(const Launch& launch) {
  const std::string& path = launch.supervisor;
  std::array ends{-1, -1};
  int error = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) < 0 ? errno : 0;
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, ends[1], kChannelDescriptor);
  for (int stream = 0; stream < kChannelDescriptor; ++stream) {
    ::posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
  }
  const auto [session, gdb] = launch.debugging.value_or(std::pair(-1, -1));
  for (const int descriptor : {launch.outline.descriptor, launch.trace.descriptor, session, gdb}) {
    // A copy onto itself keeps a descriptor open across exec.
    if (descriptor > kChannelDescriptor)
      ::posix_spawn_file_actions_adddup2(&actions, descriptor, descriptor);
  }
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t all;
  ::sigfillset(&all);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(
      &attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  const std::array<char*, 2> words{const_cast<char*>(path.c_str()), nullptr};
  if (error == 0) {
    error = ::posix_spawn(&pid_, path.c_str(), &actions, &attributes, words.data(), &words[1]);
  }
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  channel_ = ends[0];
  if (error == 0) return;
  pid_ = -1;
  failure_ = "the supervisor cannot start: " + path + ": " + std::strerror(error);
}

SupervisorProcess::~SupervisorProcess() {
  ::shutdown(channel_, SHUT_RDWR);  // a child of this process may hold a copy
  ::close(channel_);
  while (pid_ > 0 && ::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

void SupervisorProcess::boot_at(Instant now) {
  if (!boot_.id_) {
    boot_.id_ = seed_;
    boot_.origin_ = draw_uptime(seed_, boot_.is_after_outage_) - Duration{now.ns};
  }
  first_turn_.push_back({Frame::Kind::kBoot, *boot_.id_});
  first_turn_.append_range(boot_.closed_ports_);
}

SupervisorProcess::Turn SupervisorProcess::run(Instant now, WallTime wall, Duration elapsed,
                                               Frames inputs) {
  if (!first_turn_.empty()) boot_at(now);
  inputs.insert(inputs.begin(), std::make_move_iterator(first_turn_.begin()),
                std::make_move_iterator(first_turn_.end()));
  first_turn_ = {};
  inputs.push_back({Frame::Kind::kRun, static_cast<std::uint64_t>(wall.ns),
                    (now + boot_.origin_).ns, "", static_cast<std::uint64_t>(elapsed.ns)});
  Turn turn = exchange(inputs);
  turn.now = std::max(turn.now, now);
  return turn;
}

Frames SupervisorProcess::report_files() {
  if (!first_turn_.empty()) return {};
  return exchange({{Frame::Kind::kReportFiles}}).frames;
}

Frames SupervisorProcess::close_sockets(Instant now) {
  if (!first_turn_.empty()) return {};
  Frames resets;
  boot_.closed_ports_.clear();
  for (Frame& frame : exchange({{Frame::Kind::kKill, 0, (now + boot_.origin_).ns}}).frames) {
    if (frame.kind == Frame::Kind::kClosedPort) boot_.closed_ports_.push_back(frame);
    if (frame.kind == Frame::Kind::kReset) resets.push_back(frame);
  }
  return resets;
}

SupervisorProcess::Turn SupervisorProcess::exchange(const Frames& frames) {
  std::optional<Frames> answer;
  if (send_turn(channel_, frames)) answer = receive_turn(channel_);
  if (!answer || answer->empty() || answer->back().kind != Frame::Kind::kIdle) {
    return {{{Frame::Kind::kGaveUp, 0, 0, failure_}}, {}};
  }
  const Frame idle = answer->back();
  answer->pop_back();
  const auto deadline = static_cast<std::int64_t>(idle.id);
  return {std::move(*answer), Instant{idle.number - boot_.origin_.ns},
          deadline == kNoDeadline ? kNever : Instant{deadline - boot_.origin_.ns}, idle.token};
}

}  // namespace synchrodb::sim
