#include "sim/systems/programs/supervisor/threads/thread.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <csignal>

#include "sim/systems/programs/supervisor/threads/tracer.h"

namespace synchrodb::supervisor {
namespace {

// The kernel's own result for "restart the call if the handler asks for it".
constexpr long kRestartIfAsked = -512;

// A line such as "SigPnd:\t0000000000004000" of /proc/PID/status.
std::uint64_t mask_in(const std::string& status, std::string_view name) {
  const std::size_t at = status.find(name);
  return at == std::string::npos ? 0 : std::strtoull(&status[at + name.size()], nullptr, 16);
}

std::string status_of(pid_t thread) {
  return read_file("/proc/" + std::to_string(thread) + "/status");
}

std::uint64_t pending_in(const std::string& status) {
  return mask_in(status, "\nSigPnd:") | mask_in(status, "\nShdPnd:");
}

std::vector<iovec> part_of(const std::vector<iovec>& buffers, std::size_t skipped,
                           std::size_t limit) {
  std::vector<iovec> part;
  for (const iovec& buffer : buffers) {
    const std::size_t from = std::min(skipped, buffer.iov_len);
    const std::size_t length = std::min({buffer.iov_len - from, limit, std::size_t{INT_MAX}});
    skipped -= from;
    limit -= length;
    if (length > 0) part.push_back({static_cast<char*>(buffer.iov_base) + from, length});
  }
  return part;
}

}  // namespace

std::size_t size_of(const std::vector<iovec>& buffers) {
  std::size_t size = 0;
  for (const iovec& buffer : buffers) size += std::min<std::size_t>(buffer.iov_len, INT_MAX);
  return size;
}

std::string Thread::read(Address address, std::size_t size) const {
  return gather({{reinterpret_cast<void*>(address), size}}, 0, size);
}

// Reads aligned pieces, since the path may end just before a page that is not mapped.
std::string Thread::read_path(Address address) const {
  constexpr std::size_t kPieceBytes = 256;
  std::string path;
  while (path.size() < PATH_MAX) {
    const Address at = address + path.size();
    path += read(at, kPieceBytes - at % kPieceBytes);
    if (const std::size_t end = path.find('\0'); end != std::string::npos) {
      return path.substr(0, end);
    }
  }
  throw CallError{ENAMETOOLONG};
}

std::string Thread::gather(const std::vector<iovec>& buffers, std::size_t skipped,
                           std::size_t limit) const {
  const std::vector<iovec> wanted = part_of(buffers, skipped, limit);
  std::string bytes(size_of(wanted), '\0');
  const iovec here{bytes.data(), bytes.size()};
  if (!bytes.empty() &&
      ::process_vm_readv(id_, &here, 1, wanted.data(), wanted.size(), 0) != std::ssize(bytes)) {
    throw CallError{EFAULT};
  }
  return bytes;
}

void Thread::scatter(const std::vector<iovec>& buffers, std::size_t skipped,
                     std::string_view bytes) const {
  const std::vector<iovec> wanted = part_of(buffers, skipped, bytes.size());
  const iovec here{const_cast<char*>(bytes.data()), bytes.size()};
  if (!bytes.empty() &&
      ::process_vm_writev(id_, &here, 1, wanted.data(), wanted.size(), 0) != std::ssize(bytes)) {
    throw CallError{EFAULT};
  }
}

std::vector<iovec> Thread::read_buffers(Address array, std::size_t count) const {
  if (count > IOV_MAX) throw CallError{EINVAL};
  std::vector<iovec> buffers(count);
  read(array, count * sizeof(iovec))
      .copy(reinterpret_cast<char*>(buffers.data()), count * sizeof(iovec));
  return buffers;
}

void Thread::write(Address address, std::string_view bytes) const {
  if (address != 0) scatter({{reinterpret_cast<void*>(address), bytes.size()}}, 0, bytes);
}

Nanoseconds Thread::get_duration(Address address, Nanoseconds unit) const {
  constexpr long kMaxSeconds = 4'000'000'000;  // so that sums cannot overflow
  constexpr long kMaxFraction = kSecond - 1;
  const auto value = get<timespec>(address);
  if (value.tv_sec < 0 || value.tv_nsec < 0 || value.tv_nsec > kMaxFraction)
    throw CallError{EINVAL};
  return std::min(value.tv_sec, kMaxSeconds) * kSecond + value.tv_nsec * unit;
}

Fd Thread::try_borrow(int descriptor) const {
  const long borrowed = ::syscall(SYS_pidfd_getfd, process_.pidfd.get(), descriptor, 0);
  if (borrowed < 0 && errno != EBADF) must(borrowed, "pidfd_getfd");
  return Fd(borrowed);
}

Fd Thread::borrow(int descriptor) const {
  Fd file = try_borrow(descriptor);
  if (!file) throw CallError{EBADF};
  return file;
}

std::string Thread::resolve(int folder, const std::string& path) const {
  const std::string own = "/proc/" + std::to_string(id_);
  for (const std::string_view alias : {"/proc/self/", "/proc/thread-self/"}) {
    if (path.starts_with(alias)) return own + "/" + path.substr(alias.size());
  }
  if (path == "/dev/stdout" || path == "/dev/stderr")
    return own + (path.ends_with("out") ? "/fd/1" : "/fd/2");
  if (path.starts_with("/dev/fd/")) return own + path.substr(std::strlen("/dev"));
  if (path.starts_with('/')) return path;
  const std::string base = folder == AT_FDCWD ? "/cwd" : "/fd/" + std::to_string(folder);
  return own + base + (path.empty() ? "" : "/") + path;
}

long Thread::execute(long other_number, const Arguments& other_arguments) {
  if (std::exchange(call->executed, true))
    return tracer_.call_again(*this, other_number, other_arguments);
  return tracer_.finish_call(*this, other_number, other_arguments);
}

Attempt Thread::answer(long result) {
  user_regs_struct answered = registers;
  answered.rax = static_cast<std::uint64_t>(result);
  if (!call->executed) answered.orig_rax = ~std::uint64_t{0};  // the kernel skips the call
  Tracer::set_registers(*this, answered);
  call->answer = result;
  return Attempt::kDone;
}

Attempt Thread::repeat() {
  registers.rip -= kSyscallInstructionBytes;
  answer(number());
  call->answer = kCallBeginsAgain;
  return Attempt::kDone;
}

// The kernel restarts only a call that it has performed.
Attempt Thread::restart_or_interrupt() {
  if (!call->executed) execute(SYS_getpid, {});
  return answer(kRestartIfAsked);
}

Attempt Thread::wait_until(Deadline deadline) {
  wait.active = true;
  wait.deadline = deadline;
  return Attempt::kWaits;
}

std::uint64_t Thread::pending_signals() const {
  return pending_in(status_of(id_));
}

bool Thread::is_interrupted(std::optional<std::uint64_t> mask) {
  // A traced process gets even the signals that it ignores.
  constexpr std::uint64_t kIgnoredByDefault =
      signal_bit(SIGCHLD) | signal_bit(SIGURG) | signal_bit(SIGWINCH) | signal_bit(SIGCONT);
  if (!may_have_signal) return false;
  const std::string status = status_of(id_);
  may_have_signal = pending_in(status) != 0;
  const std::uint64_t ignored =
      mask_in(status, "\nSigIgn:") | (kIgnoredByDefault & ~mask_in(status, "\nSigCgt:"));
  return (pending_in(status) & ~ignored & ~mask.value_or(mask_in(status, "\nSigBlk:"))) != 0;
}

bool Thread::catches(int signal) const {
  return (mask_in(status_of(id_), "\nSigCgt:") & signal_bit(signal)) != 0;
}

}  // namespace synchrodb::supervisor
