#include "sim/systems/programs/supervisor/threads/call_log.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <format>

#include "sim/systems/programs/supervisor/guest/embedded.h"
#include "sim/systems/programs/supervisor/threads/call_text.h"

namespace synchrodb::supervisor {
namespace {

// A thread may make calls that pass the filter without end, and all in one turn.
constexpr std::size_t kMaxUnwrittenBytes = 1 << 20;

struct OutlineRecord {
  std::int64_t time;
  std::int32_t thread;
  std::uint16_t machine;
  std::int16_t what;
};
static_assert(sizeof(OutlineRecord) == 16);

// A file that is full or fails is given up, since the log must not end a run.
void append_to_log(LogFile& file, std::string& bytes) {
  if (bytes.empty()) return;
  const bool written = ::lseek(file.descriptor, 0, SEEK_END) < file.limit &&
                       ::write(file.descriptor, bytes.data(), bytes.size()) == std::ssize(bytes);
  if (!written) file.limit = 0;
  bytes.clear();
}

}  // namespace

void CallLog::add_to_outline(const Thread& thread, long what) {
  if (options_.outline.limit == 0) return;
  const OutlineRecord record{time(), thread.id(), static_cast<std::uint16_t>(machine_),
                             static_cast<std::int16_t>(what)};
  outline_.append(reinterpret_cast<const char*>(&record), sizeof record);
}

void CallLog::on_call(const Thread& thread, const user_regs_struct& registers) {
  if (options_.trace.limit == 0) return;
  const auto number = static_cast<long>(registers.orig_rax);
  if (thread.process().is_starting && number != SYS_execve) return;
  const Arguments arguments = arguments_in(registers);
  open_calls_[thread.id()] = {
      number, arguments,
      std::format("{}\t{}\t{}\t{}", describe_caller(thread), number, name_of_call(number),
                  describe_arguments(thread, number, arguments))};
}

void CallLog::on_wait(const Thread& thread) {
  const auto open = open_calls_.find(thread.id());
  if (open == open_calls_.end() || std::exchange(open->second.has_waited, true)) return;
  add_line(open->second.line, "waits");
}

// A call that begins again gets its line then. The watchdog may have caused that, in real time.
void CallLog::on_return(const Thread& thread, long result) {
  const auto open = open_calls_.extract(thread.id());
  if (open.empty() || result == kCallBeginsAgain) return;
  const OpenCall& call = open.mapped();
  add_line(call.line, describe_result(call.number, result),
           checksum_of_call(thread, call.number, call.arguments, result));
}

void CallLog::on_exec(const Thread& thread) {
  on_return(thread, 0);
  programs_.erase(thread.process().id);
}

void CallLog::on_signal(const Thread& thread, int signal) {
  if (options_.trace.limit == 0) return;
  add_line(
      std::format("{}\t{}\tsignal\t{}", describe_caller(thread), -signal, describe_signal(signal)),
      "");
}

// The threads of a dying process end in any order, so only the one that asked for it gets a line.
void CallLog::on_death(pid_t thread) {
  programs_.erase(thread);
  const auto open = open_calls_.extract(thread);
  if (open.empty()) return;
  const OpenCall& call = open.mapped();
  if (call.number == SYS_exit || call.number == SYS_exit_group) add_line(call.line, "");
}

std::string CallLog::describe_caller(const Thread& thread) {
  const pid_t process = thread.process().id;
  std::string& program = programs_[process];
  if (program.empty()) {
    program = thread.process().is_starting ? "supervisor"
                                           : read_file(std::format("/proc/{}/comm", process));
    std::erase_if(program, [](char byte) { return static_cast<unsigned char>(byte) < ' '; });
  }
  return std::format("{}\t{}\t{}", process, thread.id(), program);
}

void CallLog::add_line(std::string_view call, std::string_view result, std::uint64_t checksum) {
  if (time() < options_.trace_since) return;
  std::format_to(std::back_inserter(trace_), "{}\t{}\t{}\t{}\t{:x}\n", time(), machine_, call,
                 result, checksum);
  if (trace_.size() > kMaxUnwrittenBytes) flush();
}

void CallLog::flush() {
  append_to_log(options_.outline, outline_);
  append_to_log(options_.trace, trace_);
}

}  // namespace synchrodb::supervisor
