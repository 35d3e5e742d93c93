// gdb's remote serial protocol, as its manual describes it. It reads, and never writes to a
// program.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/systems/programs/supervisor/gdb/session.h"

namespace synchrodb::supervisor {

class GdbServer {
 public:
  // What gdb sees while the machine stands still. It takes all threads for those of one process.
  struct View {
    std::vector<const Thread*> threads;
    pid_t halted;
    int signal;               // 0: none
    std::string_view reason;  // as in a stop reply, such as "swbreak:;"
    Nanoseconds time;
    Breakpoints& breakpoints;
  };
  struct Order {
    enum class Kind : std::uint8_t { kRun, kRunBack, kStepBack, kLeave };
    Kind kind = Kind::kRun;
    pid_t stepping = 0;       // the thread that is to make one step
    bool others_halt = true;  // at their breakpoints
  };

  explicit GdbServer(int connection) : connection_(connection) {}

  // Sends bytes that are no packet.
  void send(std::string_view bytes) const;
  // These answer an order. gdb prints the line.
  void tell(std::string_view line) const;
  void report_halt(const View& view) const;
  void report_end() const;

  // Answers questions until there is an order.
  Order serve(const View& view);
  // Whether Ctrl-C was pressed in gdb, or gdb is gone.
  bool is_interrupted() const;

 private:
  std::optional<std::string> receive() const;
  void reply(std::string_view packet) const;
  std::string answer(std::string_view packet, const View& view);
  std::string answer_query(std::string_view packet, const View& view) const;

  int connection_;
  pid_t selected_ = 0;
};

}  // namespace synchrodb::supervisor
