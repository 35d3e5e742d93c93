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
  };

  Wire(Sockets& its_sockets, NodeId from, NodeId to, std::uint16_t its_port, bool from_client);

  // `weight`: its bytes on the link. `hold`: it leaves so much later.
  void send(std::size_t side, Segment segment, std::size_t weight = 0, Duration hold = {});
  void send_bytes(std::size_t side, std::string_view bytes);
  // Both ends hear of it after what is on its way.
  void reset_both();

  Sockets& sockets;
  std::uint16_t port;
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

  bool counts_faults_;  // those of its links
  bool accepted_ = false;
};

}  // namespace synchrodb::sim
