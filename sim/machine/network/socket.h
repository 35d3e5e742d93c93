// One end of a simulated TCP connection.
//
// What is sent arrives once and in order, or the connection is reset. Faults of the link delay it:
// a loss costs a retransmission, and a partition holds it until it heals. A connection of a program
// also backs off and times out as on Linux (wire_timers.cc). A connection carries bytes, or values
// in the place of what an RPC library would serialise.
#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/env/fibers.h"
#include "sim/machine/network/network.h"

namespace synchrodb::sim {

class Sockets;

// The options of a program's socket, with the defaults of Linux.
struct TcpLimits {
  Duration keepalive_idle = {};  // 0: no probes
  Duration keepalive_interval = seconds(75);
  std::int64_t keepalive_probes = 9;
  Duration user_timeout = {};  // 0: none
  std::int64_t syn_retries = 6;
  std::size_t send_buffer = SIZE_MAX;
};

class Socket {
 public:
  // What has arrived can be read in every state.
  enum class State : std::uint8_t {
    kConnecting,
    kOpen,
    kEnded,  // the other end sends nothing more
    kReset,
    kRefused,  // nothing that was sent has reached a process
    kTimedOut,
  };

  // Closes it. Unread input makes that a reset.
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  State state() const { return state_; }
  bool broken() const { return state_ >= State::kReset; }
  // Nothing more will arrive.
  bool over() const { return state_ >= State::kEnded; }
  NodeId peer() const;
  std::uint16_t port() const;
  // That of the end that has dialled, if it has told it with tell_port(); else 0.
  std::uint16_t port_of_dialler() const;
  void tell_port(std::uint16_t port);
  // Counts the connections of the endpoint that has dialled, from 1.
  std::uint64_t number() const;

  // ---- Sending never parks, and may begin while the socket connects. A broken one sends nothing.
  void send(std::string_view bytes);
  // `shown`: what onlookers see it as; nothing: they do not see it.
  void send_value(std::any value, std::optional<PacketKind> shown = {}, std::size_t bytes = 0);
  // How many bytes more the buffers between the two ends hold.
  std::size_t room() const;
  // Sends nothing more, and goes on receiving.
  void end();
  // Breaks the connection here at once, and at the other end once that hears of it.
  void reset();
  void set_limits(const TcpLimits& limits);
  // Whether something that it has sent has not arrived. If so, it changes once all has.
  bool awaits_delivery();

  // ---- Receiving.
  bool has_input() const { return !input_.empty() || !values_.empty(); }
  std::size_t read(char* buffer, std::size_t size);
  std::string read_all();
  // Parks until a value is there. Empty: the deadline has come, or the connection is over.
  std::any receive(Fibers& fibers, Instant deadline = kNever);

  // Whether anything is on its way, in either direction.
  bool in_transit() const;
  // Whether the link passes nothing, in one direction or both.
  bool blocked() const;
  // Whether the other end of an open connection no longer exists, which this end may not know yet.
  bool peer_is_gone() const;

  // Parks until `holds()`, which is asked whenever the socket has changed. False: the deadline
  // came.
  template <class Condition>
  bool await(Fibers& fibers, Instant deadline, Condition holds) {
    while (!holds()) {
      if (!park(fibers, deadline)) return holds();
    }
    return true;
  }
  // Called whenever the socket has changed; must neither park nor destroy it.
  std::function<void()> on_change;

 private:
  friend class Sockets;
  class Wire;

  Socket(std::shared_ptr<Wire> wire, std::size_t side, State state);
  bool park(Fibers& fibers, Instant deadline);
  void changed();
  // Its process is dead. The other end hears of it after `silence`.
  void die(Duration silence);
  // Its machine has lost power, and the other end hears nothing.
  void vanish();

  std::shared_ptr<Wire> wire_;
  std::size_t side_;  // 0: the end that has dialled
  std::uint64_t serial_;
  State state_;
  bool ended_ = false;  // this end sends nothing more
  std::string input_;
  std::deque<std::any> values_;
  std::vector<std::pair<Fibers*, Fiber*>> waiters_;
};

}  // namespace synchrodb::sim
