// A machine's end of TCP: listeners, buffers, and how connections end. The simulator has the wire
// and its timers. Connections within the machine never leave it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/systems/programs/supervisor/network/socket_table.h"

namespace synchrodb::supervisor {

class Tcp {
 public:
  // All outlive this.
  Tcp(SocketTable& table, const Clock& clock, Frames& outbox)
      : table_(table), clock_(clock), outbox_(outbox) {}

  // ---- The simulator.
  void receive(const Frame& frame);
  void begin_turn();
  // Whether a sender waits for the next turn.
  bool has_more_to_send() const { return throttled_; }
  Nanoseconds next_deadline() const;
  void fire_due();

  // ---- What programs ask for. These throw CallError.
  void listen(Socket& socket, int backlog);
  void connect(Socket& socket, Endpoint remote);
  // Removes the first connection of the backlog.
  void pop_backlog(Socket& listener);
  // How many bytes send() takes now.
  static std::size_t room(const Socket& socket);
  // Those that its send buffer holds.
  static std::size_t unsent(const Socket& socket);
  void send(Socket& socket, std::string bytes);
  // Only within the machine.
  static void send_urgent(const Socket& socket, char byte);
  // The program has read so many bytes.
  void consume(Socket& socket, std::size_t count);
  void shut_down(Socket& socket, int how);
  void on_option(Socket& socket);
  // Its last descriptor is closed.
  void close(Socket& socket);
  // Whether a socket that lingers still has bytes to deliver; and the end of that.
  static bool is_delivering(const Socket& socket);
  void stop_lingering(Socket& socket);

 private:
  Socket* choose_listener(Endpoint target);
  void report_listeners(std::uint16_t port);
  void stop_listening(Socket& listener);
  void dial_within(Socket& socket);
  Socket& enqueue(Socket& listener, std::uint64_t id, Endpoint local, Endpoint remote);
  void on_incoming(const Frame& frame);
  void on_data(Socket& socket, std::string_view bytes);
  void on_fin(Socket& socket);
  void on_reset(Socket& socket);
  void on_room(Socket& socket, bool has_progressed);
  void on_timer(Socket& socket);
  void end_output(Socket& socket);
  // Tells the peer, and then finishes.
  void abort(Socket& socket, int error);
  void finish(Socket& socket, int error);

  SocketTable& table_;
  const Clock& clock_;
  Frames& outbox_;
  std::set<std::pair<std::uint16_t, std::uint64_t>> listeners_;  // by port and id
  std::map<std::uint64_t, Nanoseconds> timers_;                  // by id
  std::vector<std::uint64_t> senders_;                           // in this turn
  bool throttled_ = false;
  std::size_t connections_taken_ = 0;
};

}  // namespace synchrodb::supervisor
