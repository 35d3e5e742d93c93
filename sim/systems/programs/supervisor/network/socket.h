// A TCP or UDP socket. The supervisor has all its state and its buffers, and the program has a
// stand-in (stand_ins.h).
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sim/systems/programs/supervisor/network/socket_options.h"
#include "sim/systems/programs/supervisor/threads/endpoint.h"
#include "sim/systems/programs/supervisor/threads/stand_ins.h"

namespace synchrodb::supervisor {

class ByteQueue {
 public:
  std::string_view bytes() const { return std::string_view(bytes_).substr(taken_); }
  std::size_t size() const { return bytes_.size() - taken_; }
  void append(std::string_view bytes) { bytes_ += bytes; }
  void take(std::size_t count);
  void keep_first(std::size_t count) { bytes_.resize(taken_ + std::min(count, size())); }

 private:
  std::string bytes_;
  std::size_t taken_ = 0;
};

// What a sender may choose of an IP header. Between machines these arrive as their defaults.
struct HeaderFields {
  int hop_limit = 64;
  int traffic_class = 0;
};

struct Datagram {
  Endpoint from;
  Endpoint to;
  std::string bytes;
  HeaderFields header{};
};

struct Socket : std::enable_shared_from_this<Socket> {
  // A UDP socket is kNew, or kOpen once it is connected.
  enum class State : std::uint8_t { kNew, kListening, kConnecting, kOpen, kClosed };

  Socket(int its_family, int type);

  // What poll() reports.
  short events() const;
  // As TCP_INFO and /proc/net/tcp have it.
  std::uint8_t kernel_state() const;
  // Has the stand-in show what has become ready. `has_news`: new input gives a new edge.
  void show(bool has_news = false);
  // The same for what is no longer ready, at the end of a program's call.
  void settle(const Fd& near);

  // Whether what is sent to this endpoint reaches it.
  bool takes(Endpoint target) const;
  std::size_t send_buffer() const;
  std::size_t receive_buffer() const;
  // Of SO_LINGER; nothing: it is off.
  std::optional<Nanoseconds> linger_time() const;

  int family;
  bool is_udp;
  SocketOptions options;
  std::uint64_t id = 0;
  SocketStandIn stand_in;
  State state = State::kNew;
  int error = 0;  // the errno that it has yet to report
  Endpoint local;
  Endpoint remote;
  Endpoint bound;  // as the program has asked; port 0: it has not
  bool input_has_ended = false;
  bool output_has_ended = false;

  // ---- TCP.
  std::size_t backlog_limit = 0;
  std::deque<std::shared_ptr<Socket>> backlog;
  bool connect_has_returned = false;
  bool may_begin_again = false;  // connect() has reported a failure, or it was a listener
  Nanoseconds dialled_at = 0;
  bool is_local = false;  // its peer is on the same machine
  std::weak_ptr<Socket> local_peer;
  // On the loopback, what exceeds the receive buffer counts as not sent yet.
  ByteQueue inbox;
  std::optional<char> urgent_byte;
  std::optional<std::size_t> bytes_before_urgent;
  bool received_fin = false;
  bool closes_first = false;
  bool is_writable = true;
  bool receive_paused = false;  // the simulator has been told to send no more for now
  bool send_paused = false;     // it has told this socket the same
  bool may_linger = false;      // a thread is closing it, and would wait
  bool lingers = false;
  std::size_t sent_in_turn = 0;
  std::string reported_limits;

  // ---- UDP.
  std::deque<Datagram> datagrams;
  std::size_t queued_bytes = 0;
  pid_t last_sender = 0;
};

}  // namespace synchrodb::supervisor
