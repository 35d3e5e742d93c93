#include "sim/systems/programs/supervisor/threads/spin_detector.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <sstream>

#include "base/hash.h"
#include "sim/systems/programs/supervisor/threads/ptrace.h"
#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {
namespace {

constexpr std::ptrdiff_t kEqualRounds = 4;

template <class Value>
std::uint64_t mix_words(std::uint64_t state, const Value& value) {
  constexpr std::size_t kBytes = sizeof value;
  std::array<std::uint64_t, kBytes / sizeof(std::uint64_t)> words;
  std::memcpy(words.data(), &value, sizeof words);
  for (const std::uint64_t word : words) state = hash_mix(state, word);
  return state;
}

std::uint64_t hash_of_registers(pid_t thread, user_regs_struct registers) {
  constexpr std::uint64_t kProgramFlags = 0xeff;  // without those of single steps
  registers.eflags &= kProgramFlags;
  const auto floats = ptrace_get<user_fpregs_struct>(PTRACE_GETFPREGS, thread);
  return mix_words(mix_words(mix_words(0, registers), floats.st_space), floats.xmm_space);
}

// Reads only the pages that are in memory or swapped out, since runtimes reserve gigabytes.
std::uint64_t mix_pages(std::uint64_t hash, const std::string& process, off_t begin, off_t end) {
  constexpr off_t kEntryBytes = sizeof(std::uint64_t);
  const Fd page_table(::open((process + "/pagemap").c_str(), O_RDONLY | O_CLOEXEC));
  const Fd memory(::open((process + "/mem").c_str(), O_RDONLY | O_CLOEXEC));
  std::array<std::uint64_t, kPageBytes / kEntryBytes> entries{};
  std::array<std::uint64_t, kPageBytes / kEntryBytes> page{};
  for (off_t at = begin; at < end;) {
    must(::pread(page_table.get(), entries.data(), sizeof entries, at / kPageBytes * kEntryBytes),
         "pagemap");
    for (std::size_t i = 0; i < entries.size() && at < end; ++i, at += kPageBytes) {
      const bool exists = entries.at(i) >> 62 != 0;
      if (exists && ::pread(memory.get(), page.data(), sizeof page, at) > 0) {
        hash = mix_words(hash, page);
      }
    }
  }
  return hash;
}

std::uint64_t hash_of_writable_memory(pid_t thread) {
  const std::string process = "/proc/" + std::to_string(thread);
  std::istringstream maps(read_file(process + "/maps"));
  std::uint64_t hash = 0;
  for (std::string line; std::getline(maps, line);) {
    if (line.at(line.find(' ') + 2) != 'w') continue;
    hash = mix_pages(hash, process, std::stol(line, nullptr, 16),
                     std::stol(line.substr(line.find('-') + 1), nullptr, 16));
  }
  return hash;
}

}  // namespace

SpinDetector::Verdict SpinDetector::observe(const user_regs_struct& registers) {
  const std::size_t step = states_.size();
  states_.push_back(hash_of_registers(thread_, registers));
  if (period_ == 0) find_period();
  if (period_ == 0) return step < most_steps_ ? Verdict::kUndecided : Verdict::kComputes;
  if (step == first_step_) memory_ = hash_of_writable_memory(thread_);
  if (step < first_step_ + period_) return Verdict::kUndecided;
  const bool unchanged =
      states_[step] == states_[first_step_] && memory_ == hash_of_writable_memory(thread_);
  return unchanged ? Verdict::kSpins : Verdict::kComputes;
}

// Some state occurs only once in a round, so its last two steps are a round apart.
void SpinDetector::find_period() {
  const std::size_t step = states_.size() - 1;
  const std::size_t before =
      std::exchange(last_steps_.try_emplace(states_.back(), step).first->second, step);
  const auto period = static_cast<std::ptrdiff_t>(step - before);
  const auto end = states_.end();
  if (period == 0 || period * kEqualRounds > std::ssize(states_)) return;
  if (!std::equal(end - period * (kEqualRounds - 1), end, end - period * kEqualRounds)) return;
  std::map<std::uint64_t, std::size_t> counts;
  std::for_each(end - period, end, [&](std::uint64_t state) { ++counts[state]; });
  const auto chosen = std::ranges::min_element(
      end - period, end, {}, [&](std::uint64_t state) { return std::pair(counts[state], state); });
  period_ = static_cast<std::size_t>(period);
  first_step_ = static_cast<std::size_t>(chosen - states_.begin()) + period_;
}

}  // namespace synchrodb::supervisor
