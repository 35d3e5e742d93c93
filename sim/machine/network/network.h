// The simulated network between nodes and clients.
//
// The fault model. A packet is a peer message, a client's request or the reply to one; it travels
// over the directed link from its sender's endpoint to its receiver's, as a value. Each link
// delays, loses, duplicates, reorders and damages packets by draws of its own streams, numbered by
// packet: the n-th packet of a link draws the same whatever befell those before it. Links are cut
// by partitions, which overlap freely; packets under way when a link is cut are lost as well. A
// clogged link keeps its packets and releases them in a burst. Requests and replies go the same way
// as messages but are not duplicated, as on an ordered stream. Messages may travel on ordered
// connections instead: see LinkOrder.
//
// Faults are counted here, all three numbers; "effective" when the victim was alive to feel it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/core/kernel/kernel.h"
#include "sim/core/plan/fault_counter.h"
#include "sim/core/random/streams.h"
#include "sim/machine/network/link.h"
#include "sim/machine/network/partition.h"
#include "sim/machine/network/port.h"

namespace synchrodb::sim {

// TCP's shortest retransmission timeout.
inline constexpr Duration kRetransmission = milliseconds(200);

// Bytes of a peer message, for damage and for `always_encode`.
struct NetworkCodec {
  std::function<std::string(const Payload&)> encode_message;
  std::function<PayloadPtr(std::string_view)> decode_message;  // null: the bytes are damaged
};

// The order of peer messages on a link (ordered_links.h). The values are the option ordered-links.
enum class LinkOrder : std::uint8_t {
  kNone,           // datagrams
  kStrict,         // a receiver closes an old connection when it hears from a newer one
  kPerConnection,  // it goes on reading both
};

struct NetworkOptions {
  LinkOptions baseline;        // of links that nothing else was set for, and of a healthy network
  NetworkCodec codec;          // without one, no packet is damaged or encoded
  bool always_encode = false;  // every message travels as bytes; the digest is the same
  // A request that reaches an endpoint without a process is refused, so that the client learns at
  // once that it was not delivered, with so many ppm; else there is silence.
  std::uint64_t refusal_ppm = 500'000;
  LinkOrder order = LinkOrder::kNone;
};

enum class PacketKind : std::uint8_t { kMessage, kRequest, kReply };

// What a rule sees of a packet that is about to be sent.
struct PacketView {
  NodeId from;
  NodeId to;
  PacketKind kind;
  const Payload* payload;  // null while it is encoded, and of what connections carry

  const Payload* message() const { return kind == PacketKind::kMessage ? payload : nullptr; }
};

// A rule's verdict (after turmoil).
struct PacketVerdict {
  enum class Kind : std::uint8_t { kPass, kDeliver, kDrop } kind = Kind::kPass;
  Duration after;  // kDeliver: instead of the link's own delay

  static PacketVerdict pass() { return {}; }
  static PacketVerdict deliver(Duration after) { return {Kind::kDeliver, after}; }
  static PacketVerdict drop() { return {Kind::kDrop, {}}; }
};

using PacketRule = std::function<PacketVerdict(const PacketView&)>;

struct RuleId {
  std::uint64_t value = 0;
};
struct PartitionId {
  std::uint64_t value = 0;
};

class Network {
 public:
  // All must outlive the network; it and its ports must outlive the kernel's events, or
  // Kernel::shutdown() comes first.
  Network(Kernel& kernel, const Streams& streams, FaultCounters& counters,
          NetworkOptions options = {});
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // A new endpoint: a node, or a client, whose id only the network sees. Down until
  // Port::open(). `clock`: on which call deadlines are given.
  std::shared_ptr<Port> attach(NodeId id, Owner owner, const LocalTime& clock);

  bool has_endpoint(NodeId id) const { return endpoint_of(id) != kNoEndpoint; }

  // ---- Links.
  void set_link(NodeId from, NodeId to, const LinkOptions& options);
  // All links, those to come included.
  void set_all(const LinkOptions& options);
  const LinkOptions& link(NodeId from, NodeId to);
  const LinkOptions& baseline() const { return options_.baseline; }
  // Both directions of every link are as the baseline again, nothing is clogged, cut or ruled.
  // Packets on clogged links are released.
  void heal();

  // ---- Partitions. A link is open when no partition cuts it. Each packet lost counts under the
  // kind of the latest partition that cuts its link.
  PartitionId partition(LinkSet links, FaultKind kind);
  void heal(PartitionId partition);
  bool cut(NodeId from, NodeId to);

  // ---- Clogs. Packets wait, then come in a burst, in order.
  void clog(NodeId from, NodeId to);
  void release(NodeId from, NodeId to);

  // ---- Ordered links. Breaks the node's connections with other nodes, and returns how many.
  std::size_t reset_connections(NodeId node);

  // ---- Rules, asked in the order of their making; the first verdict other than pass holds. `kind`
  // is counted. Must not call the network.
  RuleId add_rule(FaultKind kind, PacketRule rule);
  void remove_rule(RuleId rule);
  // Messages of one type (Payload::type(): "append-request", "heartbeat") to one of `to` (empty:
  // to anyone) are lost with `ppm`.
  RuleId lose_type(std::string_view type, std::uint64_t ppm, std::vector<NodeId> to = {});

  // ---- For connections (socket.h), which deliver their segments themselves.
  // How long one takes, with the retransmissions that the link's losses cost.
  // `counted`: the faults that it meets count as effective.
  Duration segment_delay(NodeId from, NodeId to, std::size_t bytes, Stream& random,
                         bool counted = false);
  // After how long each copy of a datagram arrives: there may be none, or two.
  std::vector<Duration> datagram_delays(NodeId from, NodeId to, std::size_t bytes, Stream& random);
  // When the last segment that a fault has delayed arrives.
  TrueTime segments_delayed_until() const { return segments_delayed_until_; }
  // Counts the fault that holds a segment back, if there is one.
  void count_blocked_segment(NodeId from, NodeId to);
  // Whether nothing passes now.
  bool blocks(NodeId from, NodeId to);
  // Tells onlookers that a request or reply is sent. Returns its number on the link.
  std::uint64_t show_sent(NodeId from, NodeId to, PacketKind kind);
  void show_arrived(NodeId from, NodeId to, PacketKind kind, std::uint64_t number, bool delivered);

  // ---- Knowledge.
  std::uint64_t sent() const { return sent_; }
  std::uint64_t delivered() const { return delivered_; }
  // Packets under way, clogged or waiting for a paused process.
  std::size_t in_flight() const { return packets_.size() - free_packets_.size(); }
  // Called for each packet sent, delivered or dropped, for traces; empty costs nothing.
  struct PacketEvent {
    enum class Kind : std::uint8_t { kSent, kDelivered, kDropped } kind;
    PacketView packet;
    std::uint64_t link_number;  // which packet of its link
    const char* why;            // kDropped: "loss", "partition" …
  };
  void observe(std::function<void(const PacketEvent&)> observer) {
    observer_ = std::move(observer);
  }

 private:
  friend class Port;
  friend class ReturnPath;
  struct Link;
  struct Endpoint;
  struct Packet;
  struct Rule;
  struct Partition;
  class OrderedLinks;
  struct PendingCall;
  using CallId = std::uint64_t;

  static constexpr std::uint16_t kNoEndpoint = 0xffff;

  // What Port asks.
  bool send_message(std::uint16_t from, NodeId receiver, PayloadPtr message);
  void start_call(std::uint16_t from, NodeId to, PayloadPtr request, Instant deadline,
                  Port::Done done);
  void send_reply(std::uint16_t from, std::uint16_t to, CallId call, PayloadPtr reply);
  void close_endpoint(std::uint16_t endpoint);

  // Sending.
  std::uint16_t endpoint_of(NodeId id) const;
  Link& link_between(std::uint16_t from, std::uint16_t to);
  Link& link_of(const Packet& packet);
  // Draws the packet's fate and schedules it; false: refused because the link is full.
  bool send(Packet* packet);
  void send_faulty(Link& link, Packet* packet);
  bool lost(Link& link, Packet* packet);
  bool drawn(FaultKind kind, std::uint64_t ppm, Stream& stream);
  std::optional<Duration> ruled(Packet* packet, bool& dropped);
  Duration faulty_delay(Link& link, Packet& packet);
  Duration transmission(Link& link, Packet& packet);
  void announce_parts(const Link& link, Duration span);
  void duplicate(Link& link, const Packet& packet, Duration delay);
  void damage(Link& link, Packet& packet);
  void launch(Link& link, Packet* packet, Duration delay);

  // What the link's faults, other than its losses, add to the delay of a segment or a datagram.
  Duration added_delay(const LinkOptions& options, std::size_t bytes, Stream& random, bool counted);

  // Arriving.
  void arrive(Packet* packet);
  void deliver(Packet* packet);
  void deliver_backlog(std::uint16_t endpoint);
  void hand_over(Endpoint& endpoint, Packet* packet);
  void refuse(const Packet& request);
  bool decode(Packet& packet);
  void encode(Packet& packet);
  void count_effects(Link& link, const Packet& packet);
  void drop(Packet* packet, const char* why, std::optional<FaultKind> kind = std::nullopt);
  void drop_cut(Link& link, Packet* packet);
  void emit(PacketEvent::Kind kind, const Packet& packet, const char* why);
  PacketView view(const Packet& packet) const;
  bool receiver_alive(const Packet& packet) const;
  bool is_ordered(const Packet& packet) const;

  // Links and records.
  void refresh(Link& link);
  void release(Link& link);
  Packet* take_packet(PacketKind kind, std::uint16_t from, std::uint16_t to);
  void free_packet(Packet* packet);
  void arm_call(CallId id);
  void on_call_deadline(CallId id);
  void finish_call(CallId id, Result<PayloadPtr> result);

  Kernel& kernel_;
  Streams streams_;
  FaultCounters& counters_;
  NetworkOptions options_;
  LinkOptions standard_;  // of links to come

  std::vector<std::unique_ptr<Endpoint>> endpoints_;
  std::vector<std::uint16_t> endpoint_by_id_;  // by NodeId
  std::vector<std::unique_ptr<Link>> links_;   // row-major by endpoints, `stride_` wide
  std::size_t stride_ = 0;
  std::vector<Rule> rules_;
  std::map<std::uint64_t, Partition> partitions_;  // by id
  std::vector<std::unique_ptr<Packet>> packets_;
  std::vector<Packet*> free_packets_;
  std::map<CallId, PendingCall> calls_;
  CallId last_call_ = 0;
  std::uint64_t next_id_ = 1;
  TrueTime segments_delayed_until_;
  std::uint64_t sent_ = 0;
  std::uint64_t delivered_ = 0;
  std::function<void(const PacketEvent&)> observer_;
};

}  // namespace synchrodb::sim
