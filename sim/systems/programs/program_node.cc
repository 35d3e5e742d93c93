#include "sim/systems/programs/program_node.h"

#include <cctype>
#include <csignal>
#include <ranges>
#include <utility>

#include "base/format.h"
#include "base/hash.h"

namespace synchrodb::sim {
namespace {

constexpr std::size_t kMaxLineBytes = 16 << 10;
// Of all machines of a run. A line counts with what keeping it costs.
constexpr std::uint64_t kMaxOutputMebibytes = 64;
constexpr std::size_t kBytesPerLine = 64;
// A line is news if the program has logged none of its kind for so long.
constexpr Duration kNewsAfter = seconds(5);

bool is_of_word(char byte) {
  return std::isalnum(static_cast<unsigned char>(byte)) != 0;
}

std::string describe_exit(const std::vector<std::string>& command, std::int64_t status) {
  return command.front() + (status >= 0 ? formatted(" exited with status {}", status)
                                        : formatted(" was ended by signal {}", -status));
}

}  // namespace

ProgramNode::ProgramNode(const ProgramMachine& machine, Programs& programs, std::uint64_t seed)
    : machine_(machine),
      programs_(programs),
      launch_(programs.launch(machine.index)),
      sockets_(machine.sockets, machine.id, [this] { machine_.kernel.wake(scheduler_); }),
      supervisor_(std::make_unique<SupervisorProcess>(
          launch_, seed, static_cast<std::uint32_t>(machine.id.value), machine.life,
          machine.disk.mount(launch_.files), machine.boot)),
      scheduler_(machine.kernel.spawn(machine.owner, "program", [this] { schedule_turns(); })),
      running_commands_(launch_.commands.size()) {
  launch_.files = {};
  programs.disks[machine.index] = &machine.disk;
  // A program may sleep until a time of day.
  machine.clock.on_change = [this] {
    clock_was_set_ = true;
    machine_.kernel.wake(scheduler_);
  };
  report("started");
}

ProgramNode::~ProgramNode() {
  machine_.clock.on_change = nullptr;
  machine_.kernel.cancel(turn_);
}

void ProgramNode::terminate() {
  if (!std::exchange(terminating_, true)) report("stopping");
  inputs_.push_back({Frame::Kind::kSignal, 0, SIGTERM});
  machine_.kernel.wake(scheduler_);
}

void ProgramNode::write_back() {
  record_files();
  machine_.disk.write_back();
}

void ProgramNode::report_losses() {
  report("power-lost", machine_.disk.describe_losses());
}

void ProgramNode::stop() {
  record_files();
  machine_.disk.remember_files();
  flush_output();
  if (!ended_ || terminating_) report("stopped");
}

void ProgramNode::close_sockets() {
  if (supervisor_ == nullptr) return;
  for (const Frame& frame : supervisor_->close_sockets(machine_.clock.local_now()))
    sockets_.perform(frame);
}

void ProgramNode::record_files() {
  if (supervisor_ == nullptr) return;
  for (const Frame& frame : supervisor_->report_files()) {
    frame.kind == Frame::Kind::kGaveUp ? give_up(frame.data) : machine_.disk.record(frame);
  }
}

// The turn itself is an event, since the caller's code may run in it.
void ProgramNode::schedule_turns() {
  Kernel& kernel = machine_.kernel;
  for (;;) {
    if (turn_pending_ || next_turn() == kNever) {
      kernel.park();
    } else if (machine_.clock.local_now() < next_turn()) {
      kernel.park_local(next_turn(), machine_.clock);
    } else {
      turn_pending_ = true;
      turn_ = kernel.after(Duration{}, [this] {
        machine_.kernel.when_running(machine_.owner, [this] { take_turn(); });
      });
    }
  }
}

Instant ProgramNode::next_turn() const {
  if (supervisor_ == nullptr || ended_) return kNever;
  return inputs_.empty() && !sockets_.has_changes() && !clock_was_set_ ? deadline_ : busy_until_;
}

void ProgramNode::take_turn() {
  Kernel& kernel = machine_.kernel;
  sockets_.add_changes(inputs_);
  inputs_.append_range(std::exchange(programs_.holds[machine_.index], {}));
  clock_was_set_ = false;
  SupervisorProcess::Turn turn =
      supervisor_->run(machine_.clock.now(), stamp_reading(machine_.clock.wall_now()),
                       kernel.now() - TrueTime{}, std::exchange(inputs_, {}));
  busy_until_ = turn.now;
  deadline_ = std::max(turn.deadline, turn.now);
  kernel.feed(DigestKind::kWorld, machine_.index, turn.digest);
  for (Frame& frame : turn.frames) perform(std::move(frame));
  if (machine_.disk.flooded()) give_up("a program floods its disk");
  if (machine_.disk.write_back_is_due()) write_back();
  turn_pending_ = false;
  kernel.wake(scheduler_);
}

void ProgramNode::perform(Frame frame) {
  using Kind = Frame::Kind;
  if (frame.kind == Kind::kInstalled) {
    programs_.installed_files[frame.data] = formatted("{}@{}", frame.id, frame.number);
    return;
  }
  if (frame.kind == Kind::kGaveUp) return give_up(frame.data);
  machine_.kernel.feed(DigestKind::kWorld, static_cast<std::uint64_t>(frame.kind),
                       stable_hash(frame.data));
  if (frame.changes_name()) announce("file-changed");
  if (frame.asks_disk()) return ask_disk(std::move(frame));
  if (frame.reports_disk_change()) return machine_.disk.record(frame);
  if (frame.is_of_network()) return sockets_.perform(frame);
  if (frame.kind == Kind::kOutput) return on_output(frame);
  if (frame.kind == Kind::kExited) return on_exit(frame);
  if (frame.kind == Kind::kHeld) return report("held", formatted("{} {}", frame.id, frame.data));
  report("refused", std::move(frame.data));
}

void ProgramNode::ask_disk(Frame frame) {
  machine_.kernel.spawn(machine_.owner, "disk", [this, request = std::move(frame)] {
    Frame done = machine_.disk.perform(request);
    if (request.kind == Frame::Kind::kResize && request.number == 0) announce("file-changed");
    inputs_.push_back(std::move(done));
    machine_.kernel.wake(scheduler_);
  });
}

void ProgramNode::on_output(const Frame& frame) {
  std::string& line = unfinished_lines_.at(frame.number == 1 ? 0 : 1);
  for (const char byte : frame.data) {
    if (byte != '\n') line += byte;
    if (byte != '\n' && line.size() < kMaxLineBytes) continue;
    programs_.output_bytes += line.size() + kBytesPerLine;
    if (programs_.output_bytes > kMaxOutputMebibytes << 20) {
      return give_up(formatted("a program floods its output: more than {} MiB in one run",
                               kMaxOutputMebibytes));
    }
    if (is_news(line)) announce("logged");
    report("output", std::exchange(line, {}));
  }
}

// Times, numbers and ids all have a digit, and the other words say what kind of line it is.
bool ProgramNode::is_news(std::string_view line) {
  std::string kind;
  for (const auto part : line | std::views::chunk_by([](char left, char right) {
                           return is_of_word(left) == is_of_word(right);
                         })) {
    const std::string_view word(part);
    if (word.find_first_of("0123456789") == std::string_view::npos) kind += word;
  }
  const TrueTime now = machine_.kernel.now();
  const auto [last, is_first] = last_logged_.try_emplace(stable_hash(kind), now);
  return now - std::exchange(last->second, now) >= kNewsAfter || is_first;
}

void ProgramNode::flush_output() {
  for (std::string& line : unfinished_lines_) {
    if (!line.empty()) report("output", std::exchange(line, {}));
  }
}

void ProgramNode::on_exit(const Frame& frame) {
  --running_commands_;
  if (ended_ || (terminating_ && running_commands_ > 0)) return;
  ended_ = true;
  flush_output();
  if (!terminating_) {
    report(disk_was_struck() ? "exited-on-disk-fault" : "exited",
           describe_exit(launch_.commands.at(frame.id), frame.number));
  }
  on_ended();
}

void ProgramNode::give_up(const std::string& why) {
  if (std::exchange(supervisor_, nullptr) != nullptr) report("gave-up", why);
}

void ProgramNode::report(const char* kind, std::string text) {
  programs_.events.push_back({machine_.kernel.now(), machine_.index, kind, std::move(text)});
  const bool is_routine = std::string_view(kind) == "output" || std::string_view(kind) == "held";
  if (!is_routine && programs_.on_event) programs_.on_event();
}

}  // namespace synchrodb::sim
