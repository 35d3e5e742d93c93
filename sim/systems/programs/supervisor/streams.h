// The standard input, output and error that all of a machine's commands share.
#pragma once

#include <poll.h>

#include <array>
#include <span>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/threads/system.h"

namespace synchrodb::supervisor {

class StandardStreams {
 public:
  static constexpr std::size_t kCount = 3;

  explicit StandardStreams(Frames& outbox);

  std::array<int, kCount> programs_ends() const;
  void add_input(std::string_view bytes);

  // Appends kCount entries, and after poll() takes them back. False: none was ready.
  void add_to_poll(std::vector<pollfd>& polled) const;
  bool forward(std::span<const pollfd> polled);

 private:
  Frames& outbox_;
  std::array<Fd, kCount> own_ends_;
  std::array<Fd, kCount> programs_ends_;
  std::string input_;
};

}  // namespace synchrodb::supervisor
