// synchrodb-supervisor: one life of one simulated machine. The simulator starts it, with a channel
// on descriptor 3 (sim/systems/programs/frames.h), and ends it by closing that.
//
// `synchrodb-supervisor --go-symbols FILE [ADDRESS]` prints GoTable::write_symbols() instead, after
// a comment with the address of the section.
#include <sys/resource.h>
#include <sys/wait.h>

#include <csignal>
#include <cstdio>
#include <iostream>

#include "sim/systems/programs/supervisor/code/go_table.h"
#include "sim/systems/programs/supervisor/scheduler.h"

namespace synchrodb::supervisor {
namespace {

// Reports why, and then waits for the channel's end like a machine that is down.
void give_up(Frames frames, const std::string& why) {
  frames.push_back({Frame::Kind::kGaveUp, 0, 0, why});
  do {
    frames.push_back({Frame::Kind::kIdle, static_cast<std::uint64_t>(kNever)});
  } while (sim::send_turn(sim::kChannelDescriptor, std::exchange(frames, {})) &&
           sim::receive_turn(sim::kChannelDescriptor));
}

// The kernel would kill them anyway, but their CPU time is counted only if they are waited for.
void kill_programs() {
  ::kill(-1, SIGKILL);
  while (::waitpid(-1, nullptr, __WALL) > 0 || errno == EINTR) {
  }
}

void supervise(Machine& machine, const Description& description, Frames first_turn) {
  try {
    machine.disk.restore(first_turn);
    mount_data_folder(description.sandbox);
    Scheduler scheduler(machine, description);
    for (std::optional<Frames> turn = std::move(first_turn); turn && !turn->empty();
         turn = sim::receive_turn(sim::kChannelDescriptor)) {
      scheduler.take_turn(*turn);
      sim::send_turn(sim::kChannelDescriptor, machine.outbox);
      machine.outbox.clear();
    }
    scheduler.end();
  } catch (const Abandoned&) {  // NOLINT(bugprone-empty-catch): nobody is left to tell.
  } catch (const GaveUp& reason) {
    machine.calls.flush();
    give_up(std::move(machine.outbox), std::string("a program ") + reason.what());
  } catch (const CallError& failure) {
    give_up({}, std::string("the supervisor failed: ") + std::strerror(failure.error));
  } catch (const std::exception& failure) {
    give_up({}, std::string("the supervisor failed: ") + failure.what());
  }
  kill_programs();
}

int print_go_symbols(const std::vector<std::string>& words) {
  try {
    const ElfFile file(words.at(2));
    const GoTable table(file);
    if (table.size() == 0) return 1;
    std::ios::sync_with_stdio(false);
    std::cout << "# " << std::hex << file.text().begin << std::dec << '\n';
    table.write_symbols(std::cout, words.size() > 3
                                       ? std::optional(std::stoul(words[3], nullptr, 0))
                                       : std::nullopt);
    return 0;
  } catch (const std::logic_error&) {
    return 1;
  }
}

int run() {
  std::optional<Frames> first_turn = sim::receive_turn(sim::kChannelDescriptor);
  if (!first_turn) {
    std::fputs("synchrodb-supervisor is started by the simulator, not by hand\n", stderr);
    return 2;
  }
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  descriptors.rlim_cur = descriptors.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &descriptors);
  std::signal(SIGPIPE, SIG_IGN);

  const Description description(*first_turn);
  std::optional<Machine> machine;
  try {
    machine.emplace(description);
  } catch (const std::exception& failure) {
    give_up({}, std::string("the supervisor cannot isolate programs: ") + failure.what());
    return 1;
  }
  supervise(*machine, description, std::move(*first_turn));
  return 0;
}

}  // namespace
}  // namespace synchrodb::supervisor

int main(int count, char** arguments) {
  const std::vector<std::string> words(arguments, arguments + count);
  if (count > 1 && words[1] == "--go-symbols")
    return synchrodb::supervisor::print_go_symbols(words);
  return synchrodb::supervisor::run();
}
