// The server's Host on a real machine.
#pragma once

#include <string>
#include <utility>

#include "engine/server/host/host.h"
#include "net/loop/loop.h"

namespace synchrodb::net {

class RealHost final : public Host {
 public:
  // Both outlive the host. `config_file`: empty if there was none.
  RealHost(Loop& loop, Clock& clock, std::string config_file = {})
      : Host(clock, loop), loop_(loop), config_file_(std::move(config_file)) {}

  Instant turn_began() override { return loop_.turn_began(); }
  Result<std::string> random_bytes(std::size_t count) override;
  void describe(ServerFacts& facts) override;
  ProcessFacts process_facts() override;
  void release_memory() override;
  void stop() override { loop_.stop(); }
  void fail(const std::string& why) override;

  bool failed() const { return failed_; }
  void set_io_uring_active(bool active) { io_uring_active_ = active; }

 private:
  void write_log(LogLevel level, std::string_view topic, std::string_view event,
                 std::initializer_list<LogField> fields) override;

  Loop& loop_;
  std::string config_file_;
  bool failed_ = false;
  bool io_uring_active_ = false;
};

}  // namespace synchrodb::net
