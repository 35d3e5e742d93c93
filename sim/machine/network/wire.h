// What lies between the two sockets of a connection. Private to sim/machine/network/.
#pragma once

#include <any>
#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "sim/machine/network/sockets.h"

namespace synchrodb::sim {

class Socket::Wire : public std::enable_shared_from_this<Wire> {
 public:
  struct Segment {
    enum class Kind : std::uint8_t { kDial, kAccept, kRefuse, kBytes, kValue, kEnd, kReset } kind;
    std::string bytes = {};
    std::any value = {};
    std::optional<PacketKind> shown = {};
    std::uint64_t number = 0;  // on its link, if it is shown
    TrueTime due = {};
  };
  struct End {
    NodeId endpoint;
    Socket* socket = nullptr;  // null: not accepted yet, or closed
    std::deque<Segment> outgoing = {};
    std::size_t outgoing_bytes = 0;
    bool awaits_delivery = false;
    // The rest matters only if a program is at either end.
    TcpLimits limits = {};
    bool retransmits = true;
    std::uint64_t power_losses = 0;           // of its machine, when its socket was made
    std::optional<TrueTime> held_since = {};  // the first of `outgoing`
    std::uint64_t discards = 0;               // an event from before a discard does nothing
    TrueTime last_heard = {};
    std::int64_t unanswered_probes = 0;
    std::uint64_t keepalive_timers = 0;  // only the latest counts
    bool awaits_acknowledgement = false;
  };

  Wire(Sockets& its_sockets, NodeId from, NodeId to, std::uint16_t its_port, bool from_client);

  // `weight`: its bytes on the link. `hold`: it leaves so much later.
  void send(std::size_t side, Segment segment, std::size_t weight = 0, Duration hold = {});
  void send_bytes(std::size_t side, std::string_view bytes);
  // Both ends hear of it after what is on its way.
  void reset_both();
  void set_limits(std::size_t side, const TcpLimits& limits);
  // What a link holds back, now or later, is lost: it lay in the sender's memory.
  void stop_retransmitting(std::size_t side);
  // Whether the first segment would arrive now.
  bool is_open(std::size_t side) const;

  Sockets& sockets;
  std::uint16_t port;
  std::uint16_t port_of_dialler = 0;
  bool is_client;
  std::uint64_t number;
  std::array<End, 2> ends;
  Stream random;

 private:
  // False: the segment is lost, and the connection with it.
  bool suffer_faults(std::size_t side, Segment& segment);
  void schedule(std::size_t side);
  void pass_on(std::size_t side);
  void arrive(std::size_t side, Segment segment);
  void accept();

  // ---- wire_timers.cc
  bool passes(std::size_t side) const;
  // The first segment has not passed. It is tried again later, unless the sender gives up.
  void back_off(std::size_t side);
  void discard(std::size_t side);
  void time_out(std::size_t side);
  void note_delivery(std::size_t side);
  void probe_at(std::size_t side, TrueTime time);
  void probe(std::size_t side);

  bool has_program_;  // then it counts the faults of its links, and has the timers of TCP
  bool accepted_ = false;
};

}  // namespace synchrodb::sim
