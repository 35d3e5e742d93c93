// A machine's TCP connections. Each is a socket pair (socket_pair.h): the kernel keeps the buffers
// and tells who is ready, and this class carries the bytes to and from the simulator. Connections
// within the machine never leave it.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>

#include "sim/systems/programs/supervisor/thread.h"

namespace synchrodb::supervisor {

struct Endpoint {
  std::uint32_t address = 0;
  std::uint16_t port = 0;
};

struct TcpSocket {
  enum class State : std::uint8_t { kNew, kListening, kConnecting, kOpen, kBroken };

  std::uint64_t id = 0;
  State state = State::kNew;
  int error = 0;  // the errno that it has yet to report
  bool connect_has_returned = false;
  Endpoint local = {};
  Endpoint remote = {};
  std::map<std::pair<int, int>, int> options = {};  // by level and name
  // While a listener has any, it has a byte to read, so that it is readable.
  std::deque<std::uint64_t> backlog = {};

  Fd far = {};  // empty until it is accepted, and once it is broken
  ino_t inode = 0;
  std::uint32_t watched_events = 0;
  std::uint64_t loopback_peer = 0;
  std::string inbox = {};  // has arrived, and does not fit into the kernel's buffer yet
  bool received_fin = false;
  bool sent_fin = false;
  bool receive_paused = false;       // the peer has been told to send no more for now
  bool send_paused = false;          // the peer has told this socket the same
  bool has_buffered_output = false;  // bytes wait at the far end, and new ones must not pass them
  std::size_t sent_in_turn = 0;
};

class Network {
 public:
  // `opens_loopback`: other machines reach what listens only at 127.0.0.1.
  Network(std::uint32_t address, bool opens_loopback, Frames& outbox);

  std::uint32_t address() const { return address_; }
  // A frame of the simulator.
  void receive(const Frame& frame);
  // Readable when forward() has work to do.
  const Fd& activity() const { return epoll_; }
  // Passes on what programs have written or closed.
  void forward();
  void begin_turn();
  // Whether bytes wait for the next turn.
  bool has_more_to_send() const { return throttled_; }

  // Null: the descriptor with this inode is something else.
  TcpSocket* find(ino_t inode);
  TcpSocket& add(TcpSocket socket);
  // Gives the socket a descriptor in the thread's process.
  long attach(TcpSocket& socket, Thread& thread, int flags);

  // Whether connect() can lead to this address.
  static bool reaches(std::uint32_t address);

  // These throw CallError.
  void bind(TcpSocket& socket, Endpoint local);
  void listen(TcpSocket& socket);
  void connect(TcpSocket& socket, const Fd& near, Endpoint remote);
  // Gives the call's result and the peer. The backlog must not be empty.
  std::pair<long, Endpoint> accept(TcpSocket& listener, const Fd& near, Thread& thread, int flags);

  // Whether send() may bypass the kernel, which saves waking the program when it is writable again.
  static bool can_send_directly(const TcpSocket& socket, std::size_t bytes);
  void send(TcpSocket& socket, std::string bytes);
  void report_keepalive(const TcpSocket& socket);

 private:
  TcpSocket* by_id(std::uint64_t id);
  std::vector<TcpSocket*> listeners_at(Endpoint local);
  TcpSocket* choose_listener(Endpoint local);
  bool is_in_use(const TcpSocket& wanting, Endpoint local);
  // The address under which other machines' connections to a port arrive.
  Endpoint entrance(std::uint16_t port);
  bool is_own(std::uint32_t address) const;
  std::uint16_t next_port();
  void emit(const TcpSocket& socket, Frame::Kind kind, std::string bytes = {});
  void deliver(const Frame& frame);
  void deliver_loopback();
  void enqueue(TcpSocket& listener, TcpSocket accepted);
  void on_incoming(const Frame& frame);
  void on_connected(TcpSocket& socket);
  void on_ready(TcpSocket& socket, std::uint32_t events);
  void on_closed(TcpSocket& socket, bool abortive);
  void flush(TcpSocket& socket);
  void break_connection(TcpSocket& socket, int error);
  void update_watch(TcpSocket& socket);

  std::uint32_t address_;
  bool opens_loopback_;
  Frames& outbox_;
  Fd epoll_;
  std::map<std::uint64_t, TcpSocket> sockets_;
  std::map<ino_t, std::uint64_t> id_of_inode_;
  std::set<std::uint64_t> listeners_;
  std::deque<std::uint64_t> broken_;  // the oldest first
  std::deque<Frame> loopback_;
  std::vector<std::uint64_t> senders_;  // in this turn
  bool throttled_ = false;
  std::uint64_t next_id_ = 1;
  std::uint32_t ports_used_ = 0;
  std::size_t connections_taken_ = 0;
};

}  // namespace synchrodb::supervisor
