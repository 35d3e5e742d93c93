#include "sim/systems/programs/supervisor/threads/refusals.h"

#include <format>
#include <utility>

namespace synchrodb::supervisor {
namespace {

// In the order of the enumeration.
constexpr std::array kRefusalNames{"habit", "habit",  "harmless",   "probe",
                                   "call",  "silent", "durability", "data"};
// Names may hold paths, of which a program can make up any number.
constexpr std::size_t kMaxRefusalNames = 500;
// A program that fails over a probe may still release a lock or say goodbye. It has survived the
// probe if its machine takes so many more inputs, or one after so much time.
constexpr unsigned kInputsToSurvive = 8;
constexpr Nanoseconds kTimeToSurvive = kSecond;

}  // namespace

void Refusals::record(pid_t process, Refusal kind, const std::string& what, int error) {
  const bool starts = !with_input_.contains(process);
  if (kind == Refusal::kHabitAtStart) kind = starts ? Refusal::kHabit : Refusal::kProbe;
  const std::string name = recorded_.size() < kMaxRefusalNames ? what : "further calls";
  const char* kind_name = kRefusalNames.at(std::to_underlying(kind));
  const bool is_told = kind == Refusal::kProbe || kind == Refusal::kCall;
  // What a runtime has done without at its start, the program may need later.
  if (!recorded_.insert(std::format("{} {} {}", kind_name, is_told && starts, name)).second) return;
  if (is_told) open_probes_[name] = {process, clock_.now()};
  send(kind_name, error, name);
}

Attempt Refusals::refuse(Thread& thread, Refusal kind, const std::string& what, int error) {
  record(thread, kind, what, error);
  return thread.answer(-error);
}

void Refusals::send(std::string_view kind, int error, const std::string& what) {
  outbox_.push_back({Frame::Kind::kRefusedCall, 0, 0, std::format("{} {} {}", kind, error, what)});
}

template <class Predicate>
void Refusals::close_probes(Predicate is_survived) {
  std::erase_if(open_probes_, [&](const auto& entry) {
    if (!is_survived(entry.second)) return false;
    send("survived", 0, entry.first);
    return true;
  });
}

bool Refusals::awaits_input(const Thread& thread) const {
  return !open_probes_.empty() || !with_input_.contains(thread.process().id);
}

void Refusals::on_input(const Thread& thread) {
  const pid_t process = thread.process().id;
  const bool has_started = with_input_.insert(process).second;
  for (auto& [name, probe] : open_probes_) ++probe.later_inputs;
  close_probes([&](const Probe& probe) {
    return (has_started && probe.process == process) || probe.later_inputs >= kInputsToSurvive ||
           clock_.now() - probe.time >= kTimeToSurvive;
  });
}

void Refusals::on_success(const Process& process) {
  close_probes([&](const Probe& probe) { return probe.process == process.id; });
}

}  // namespace synchrodb::supervisor
