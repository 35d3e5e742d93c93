#include "sim/systems/programs/supervisor/holds.h"

#include <algorithm>
#include <ranges>

#include "sim/systems/programs/supervisor/threads/code_memory.h"

namespace synchrodb::supervisor {
namespace {

constexpr Nanoseconds kBetweenLooks = 250 * kMillisecond;
constexpr std::size_t kStackWords = 2'048;
constexpr std::size_t kLongestInstruction = 15;
// A machine that was idle or paused makes up for so many holds at most.
constexpr std::int64_t kMostOwed = 8;

}  // namespace

void Holds::receive(const Frame& frame) {
  if (frame.kind == Frame::Kind::kEndHolds) return end(frame.id);
  faults_[frame.id] =
      frame.kind == Frame::Kind::kHoldAt
          ? Fault{frame.number, frame.data}
          : Fault{frame.number, "", kSecond / std::stol(frame.data), machine_.clock.now()};
  next_look_ = 0;
}

void Holds::end(std::uint64_t fault) {
  faults_.erase(fault);
  std::erase_if(pending_, [&](const auto& each) {
    if (each.second.fault == fault) put_back(each.first, each.second);
    return each.second.fault == fault;
  });
}

void Holds::put_back(Place place, const Pending& pending) {
  if (pending.drawn_as) idle_.at(std::to_underlying(*pending.drawn_as)).push_back(place);
}

void Holds::set_breakpoints() {
  if (faults_.empty()) return;
  const Nanoseconds now = machine_.clock.now();
  if (now >= next_look_) look_for_code();
  for (auto& [id, fault] : faults_) {
    if (fault.interval == 0) continue;
    fault.next = std::max(fault.next, now - kMostOwed * fault.interval);
    for (; fault.next <= now; fault.next += fault.interval) {
      // Most sites never run, so more are drawn for as long as too few strike.
      fault.owed = std::min(fault.owed + 1, kMostOwed);
      for (std::int64_t i = 0; i < fault.owed; ++i) draw(id);
    }
  }
}

// Processes start and load libraries at any time.
void Holds::look_for_code() {
  next_look_ = machine_.clock.now() + kBetweenLooks;
  loaded_.refresh();
  for (const auto& [id, fault] : faults_) {
    if (const std::optional<Place> site = loaded_.find_site(fault.site)) {
      pending_.try_emplace(*site, Pending{id, {}});
      loaded_.break_at(*site);
    }
  }
  if (std::ranges::none_of(faults_ | std::views::values, &Fault::interval)) return;
  loaded_.break_at_functions(functions_);
  for (const auto& [id, thread] : machine_.processes.threads()) note_callers(thread, kStackWords);
}

void Holds::note_function(std::optional<Place> within) {
  if (!within) return;
  const ProgramCode& code = loaded_.code_of(*within);
  const std::optional<AddressRange> function = code.function_at(within->address);
  if (!function || !functions_.insert({within->file, function->begin}).second) return;
  for (const Site& site : code.sites_in(*function))
    idle_.at(std::to_underlying(site.kind)).push_back({within->file, site.address});
}

// A thread's main loop was entered long ago. Any word of its stack may be an address in there.
void Holds::note_callers(const Thread& thread, std::size_t stack_words) {
  const std::string stack =
      CodeMemory(thread.id()).read(thread.registers.rsp, stack_words * sizeof(Address));
  for (std::size_t at = 0; at + sizeof(Address) <= stack.size(); at += sizeof(Address))
    note_function(loaded_.place_at(thread.process().id, value_at<Address>(stack, at)));
}

void Holds::draw(std::uint64_t fault) {
  const auto kind = static_cast<Site::Kind>(random_.below(Site::kKinds));
  std::vector<Place>& sites = idle_.at(std::to_underlying(kind));
  if (sites.empty()) return;
  std::swap(sites[random_.below(sites.size())], sites.back());
  if (!pending_.try_emplace(sites.back(), Pending{fault, kind}).second) return;
  loaded_.break_at(sites.back());
  sites.pop_back();
}

Holds::Outcome Holds::on_breakpoint(Thread& thread) {
  const std::optional<Place> place = loaded_.take_breakpoint(thread);
  if (!place) return Outcome::kProgramsOwn;
  const auto pending = pending_.extract(*place);
  if (!pending.empty()) {
    put_back(*place, pending.mapped());
    hold(thread, *place, pending.mapped().fault);
    return Outcome::kHeld;
  }
  if (!faults_.empty()) {
    note_function(place);
    note_callers(thread, 1);
  }
  return Outcome::kGoesOn;
}

void Holds::hold(Thread& thread, Place place, std::uint64_t fault) {
  thread.wait_until(machine_.clock.after(faults_.at(fault).duration));
  machine_.outbox.push_back({Frame::Kind::kHeld, fault, 0, loaded_.name_of(place)});
  --faults_.at(fault).owed;
  if (!faults_.at(fault).site.empty()) {
    faults_.erase(fault);
    next_look_ = 0;  // another fault may wait for the same site
  }
  // A program that sees one core may rely on it that no instruction is split.
  if (machine_.cores == 1) return;
  const CodeMemory memory(thread.id());
  const std::string code = memory.read(thread.registers.rip, kLongestInstruction);
  if (const std::optional<AddressRange> range = updated_memory(code, thread.registers))
    updates_[thread.id()] = {range->begin, memory.read(range->begin, range->size()), code.front()};
}

// The instruction gets the value that it would have read before the hold. Nobody else must see that
// value, so neither a signal handler nor a new breakpoint may come first.
void Holds::release(Thread& thread) {
  const auto update = updates_.extract(thread.id());
  if (update.empty()) return;
  const auto& [address, bytes, first_code_byte] = update.mapped();
  try {
    if (bytes.empty() || thread.read(address, bytes.size()) == bytes) return;
    thread.write(address, bytes);
  } catch (const CallError&) {
    return;  // the instruction will fault
  }
  const CodeMemory memory(thread.id());
  const Address instruction = thread.registers.rip;
  const std::string present = memory.read(instruction, 1);
  const std::uint64_t mask = Tracer::signal_mask(thread);
  memory.write(instruction, first_code_byte);
  Tracer::set_signal_mask(thread, ~signal_bit(SIGTRAP));
  if (machine_.tracer.step(thread).kind != Stop::Kind::kStep)
    throw GaveUp("was killed from outside the simulator");
  Tracer::set_signal_mask(thread, mask);
  memory.write(instruction, present);
}

}  // namespace synchrodb::supervisor
