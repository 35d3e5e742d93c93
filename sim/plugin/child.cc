#include "sim/plugin/child.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <optional>
#include <system_error>
#include <utility>

#include "sim/base/duration_text.h"
#include "sim/check/history/printable.h"
#include "sim/plugin/frames.h"
#include "sim/plugin/guest.h"

namespace synchrodb::sim {
namespace {

constexpr int kPollMs = 50;
constexpr std::size_t kOutputKept = 2'000;
constexpr std::int64_t kMaxResidentBytes = std::int64_t{1} << 30;
constexpr std::size_t kChunkBytes = 65'536;

void set_up_child(pid_t parent, int output) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(0);
  // Ctrl-C is the simulator's to handle, and must not look like a crash of the plug-in.
  ::setpgid(0, 0);
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  std::setvbuf(stdout, nullptr, _IONBF, 0);
}

// Appends what has arrived, up to a chunk. False at the end of the stream.
bool read_some(int fd, std::string& into) {
  std::array<char, kChunkBytes> chunk;
  const ssize_t got = ::read(fd, chunk.data(), chunk.size());
  if (got > 0) into.append(chunk.data(), static_cast<std::size_t>(got));
  return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

bool is_whole_frame(const std::string& bytes) {
  if (bytes.size() < sizeof(std::uint64_t)) return false;
  const std::uint64_t size = FrameReader(bytes).number();
  if (size > kMaxAnswerBytes) throw FrameReader::corrupted();
  return bytes.size() >= sizeof size + size;
}

}  // namespace

PluginProcess::PluginProcess(const std::string& path, std::uint32_t nodes, Duration timeout)
    : timeout_(timeout) {
  std::array sockets{-1, -1};
  std::array pipe{-1, -1};
  const pid_t parent = ::getpid();
  std::fflush(nullptr);
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) == 0 &&
      ::pipe2(pipe.data(), O_CLOEXEC) == 0) {
    pid_ = ::fork();
  }
  if (pid_ < 0) {
    const int why = errno;
    for (const int fd : {sockets[0], sockets[1], pipe[0], pipe[1]}) ::close(fd);
    throw std::system_error(why, std::generic_category(), "no process for the plug-in");
  }
  const std::size_t other_end = pid_ == 0 ? 0 : 1;
  ::close(sockets[other_end]);
  ::close(pipe[other_end]);
  if (pid_ == 0) {
    set_up_child(parent, pipe[1]);
    serve_plugin(path, nodes, sockets[1]);
  }
  socket_ = sockets[0];
  output_pipe_ = pipe[0];
  for (const int fd : {socket_, output_pipe_}) ::fcntl(fd, F_SETFL, O_NONBLOCK);
}

PluginProcess::~PluginProcess() {
  if (pid_ > 0) reap();
  ::close(socket_);
  ::close(output_pipe_);
}

std::string PluginProcess::reap() {
  const pid_t pid = std::exchange(pid_, -1);
  // Its group has what it started. It may not have founded the group yet.
  ::kill(-pid, SIGKILL);
  ::kill(pid, SIGKILL);
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status)) return "exited with status " + std::to_string(WEXITSTATUS(status));
  return "killed by signal " + std::to_string(WTERMSIG(status)) + " (" +
         ::strsignal(WTERMSIG(status)) + ")";
}

const std::string& PluginProcess::output() {
  if (output_pipe_ >= 0 && !read_some(output_pipe_, output_))
    ::close(std::exchange(output_pipe_, -1));
  if (output_.size() > kOutputKept) output_.erase(0, output_.size() - kOutputKept);
  return output_;
}

// Not by setrlimit(): sanitizers reserve terabytes of address space.
void PluginProcess::check_memory() const {
  std::int64_t mapped = 0;
  std::int64_t resident = 0;
  std::ifstream("/proc/" + std::to_string(pid_) + "/statm") >> mapped >> resident;
  if (resident * ::sysconf(_SC_PAGESIZE) > kMaxResidentBytes) {
    throw ProtocolFailure{"node-flood", "the plug-in uses over 1 GiB of memory"};
  }
}

Duration PluginProcess::starved() const {
  std::int64_t running_ns = 0;
  std::int64_t waiting_ns = 0;
  std::ifstream("/proc/" + std::to_string(pid_) + "/schedstat") >> running_ns >> waiting_ns;
  return Duration{waiting_ns};
}

std::string PluginProcess::transfer(std::string_view unsent) {
  std::string received;
  std::optional<Duration> starved_before;
  for (Duration waited; !is_whole_frame(received);) {
    // An overloaded machine is not the plug-in's fault. Quick calls are spared the look at /proc.
    if (!starved_before && waited >= std::min(timeout_, milliseconds(1)))
      starved_before = starved();
    if (waited > timeout_ && waited > timeout_ + starved() - *starved_before) {
      throw ProtocolFailure{"node-hang", "did not return within " + format_duration(timeout_) +
                                             " (--callback-timeout)"};
    }
    const auto began = std::chrono::steady_clock::now();
    const ssize_t sent =
        unsent.empty() ? 0 : ::send(socket_, unsent.data(), unsent.size(), MSG_NOSIGNAL);
    if (sent > 0) unsent.remove_prefix(static_cast<std::size_t>(sent));
    std::array polled{pollfd{socket_, POLLIN, 0}, pollfd{output_pipe_, POLLIN, 0}};
    if (!unsent.empty()) polled[0].events |= POLLOUT;
    ::poll(polled.data(), polled.size(), kPollMs);
    if (polled[1].revents != 0) output();
    if (!read_some(socket_, received)) throw ProtocolFailure{"node-exit", reap()};
    // Time in which the simulator itself was suspended does not count.
    const std::chrono::nanoseconds elapsed = std::chrono::steady_clock::now() - began;
    const Duration counted = std::min(Duration{elapsed.count()}, milliseconds(kPollMs));
    waited = waited + counted;
    since_memory_check_ = since_memory_check_ + counted;
    if (since_memory_check_ < milliseconds(kPollMs)) continue;
    since_memory_check_ = {};
    check_memory();
  }
  return FrameReader(received).text();
}

std::string PluginProcess::exchange(const std::string& frame) {
  const std::string answer = transfer(frame.empty() ? "" : FrameWriter().text(frame).bytes());
  FrameReader reader(answer);
  if (reader.number() == kFrameOk) return answer.substr(sizeof kFrameOk);
  throw ProtocolFailure{check::printable(reader.text(), 60), reader.text()};
}

}  // namespace synchrodb::sim
