// The operator's side of a node's RPC port: engine/wire/node.capnp and administration.capnp, with
// plain structs. For command lines (`client->status().wait(scope)`) and for fibers
// (`loop.await(client->status())`) alike.
#pragma once

#include <capnp/rpc-twoparty.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/health/comparison.h"
#include "engine/wire/node.capnp.h"
#include "net/client/dialer.h"

namespace synchrodb::net::administration {

using ClusterId = std::array<unsigned char, 16>;
std::string to_hex(const ClusterId& id);

// What a node says of one of its groups; the fields are those of the schema.
struct GroupStatus {
  std::uint64_t group = 0;
  std::string role;
  std::uint64_t term = 0;
  std::uint64_t leader = 0;  // 0: unknown
  std::uint64_t commit = 0;
  std::uint64_t applied = 0;
  std::uint64_t first_index = 0;
  std::uint64_t last_index = 0;
  std::uint64_t durable_index = 0;
  std::uint64_t snapshot_index = 0;
  std::uint64_t keys = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t log_bytes = 0;
  bool recovering = false;
  // What waits for members to be upgraded; by whom, a leader tells.
  std::vector<std::string> held_back;
  std::vector<std::uint64_t> held_back_by;
};

struct NodeStatus {
  std::uint64_t node = 0;
  ClusterId cluster{};
  std::string version;
  double uptime_seconds = 0;
  std::vector<GroupStatus> groups;
  std::string kept_out = {};   // why it neither votes nor serves clients; empty: it does
  std::string not_ready = {};  // why its /readyz answers 503; empty: it does not
  int election_quorum_surplus = 0;
};

struct Member {
  std::uint64_t node = 0;
  std::string role;
  bool leader = false;
  std::string rpc;
  std::string resp;
  bool connected = false;
  std::uint64_t match_index = 0;  // this and the next: only where the asked node leads
  std::uint64_t last_heard_ms = 0;
};

// Both ends are included.
struct Slots {
  std::uint16_t first = 0;
  std::uint16_t last = 0;
};

struct Shard {
  std::uint64_t group = 0;
  std::uint64_t leader = 0;  // 0: unknown
  std::vector<std::uint64_t> voters;
  std::vector<Slots> slots;
  std::uint64_t keys = 0;
  std::uint64_t memory_bytes = 0;
};

struct PlacedNode {
  std::uint64_t node = 0;
  std::string zone;
  std::string host;
  std::string state;  // active, draining, dead
};

struct Shards {
  std::vector<Shard> groups;
  std::uint32_t slots_to_move = 0;
  std::uint32_t copies = 0;  // of each group but the first; 0: one on every node
  std::uint32_t replicas_to_move = 0;
  std::string obstacle = {};           // what keeps replicas from their places; empty: nothing
  std::vector<PlacedNode> nodes = {};  // empty while `copies` is 0
  std::uint64_t received_bytes = 0;    // of the replicas that are being copied
};

struct SlotMove {
  Slots slots;
  std::uint64_t source = 0;  // this and `keys`: in results only
  std::uint64_t target = 0;
  std::uint64_t keys = 0;
};

struct ShardWish {
  std::uint64_t groups = 0;
  bool rebalance = false;
  std::vector<SlotMove> moves;
  bool dry_run = false;
};

// What is 0 or unset stays as it is.
struct PlacementWish {
  std::optional<std::uint32_t> copies = {};  // 0: one on every node
  std::uint64_t merge_into = 0;              // so many groups keep slots
  std::uint64_t drain = 0;                   // a node
  std::uint64_t undrain = 0;
  bool dry_run = false;
  std::uint64_t newcomer = 0;  // for a dry run: planned as if it were a voter
};

struct Relocation {
  std::uint64_t group = 0;
  std::vector<std::uint64_t> from;  // empty: the group is new
  std::vector<std::uint64_t> to;
  std::uint64_t bytes = 0;  // of one copy
};

struct PlacementChange {
  std::vector<Relocation> relocations;
  std::vector<SlotMove> moves;
};

struct RecoveryRequest {
  std::uint64_t group = 0;
  std::vector<std::uint64_t> stopped = {};
  bool empty = false;
  bool accept_data_loss = false;
  bool dry_run = false;
};

// The fields of these two are those of the schema.
struct GroupRecovery {
  std::uint64_t epoch = 0;
  std::uint64_t founder = 0;
  std::vector<Slots> slots;
  bool done = false;
  bool already = false;
  std::uint64_t copy_index = 0;
  std::vector<Slots> locked;
  std::vector<std::uint64_t> unasked;
  std::optional<SlotMove> move;
};

struct LostSlots {
  std::vector<std::uint64_t> groups;
  std::vector<Slots> slots;
  std::vector<Slots> locked;
};

struct TakenSnapshot {
  std::uint64_t index = 0;
  bool stale = false;  // no leader answered, so it may lack acknowledged writes
};

struct SnapshotPiece {
  std::uint64_t index = 0;
  std::uint64_t total = 0;
  std::string bytes;    // empty at the end
  LostSlots lost = {};  // with the first piece
};

struct LinkFault {
  bool drop = false;
  std::uint32_t delay_ms = 0;
  std::uint32_t loss_ppm = 0;
};

struct DiskFault {
  std::uint32_t sync_delay_ms = 0;
  bool full = false;
  bool fail_syncs = false;
  bool lie = false;
};

// One connection to one node, as an operator. Every call is rejected with a kj::Exception when it
// fails (error_of puts it into words); there is no time-out but the connection's. The client must
// outlive the promises that it gave.
class Client {
 public:
  // `password` is the cluster-secret or one of `user`, and empty where the server asks for none.
  // The dialer must outlive the promise.
  static kj::Promise<kj::Own<Client>> connect(Dialer& dialer, const Destination& destination,
                                              const std::string& password,
                                              const std::string& user = "");
  explicit Client(kj::Own<kj::AsyncIoStream> stream);

  kj::Promise<NodeStatus> status();
  kj::Promise<std::vector<Member>> members();
  // True: it was one already. `patience`: how long the caller waits for that.
  kj::Promise<bool> add(std::uint64_t node, const std::string& rpc, bool learner,
                        kj::Duration patience = 60 * kj::SECONDS);
  // Its id is never to be given to another node.
  kj::Promise<void> remove(std::uint64_t node);
  kj::Promise<std::uint64_t> transfer_leader(std::uint64_t target);  // the new leader
  kj::Promise<TakenSnapshot> take_snapshot();
  kj::Promise<SnapshotPiece> read_snapshot(std::uint64_t index, std::uint64_t offset);
  kj::Promise<SnapshotPiece> read_snapshot(std::uint64_t index, std::uint64_t offset,
                                           bool skip_lost);
  kj::Promise<std::string> metrics();
  kj::Promise<void> set_log_level(const std::string& level);
  kj::Promise<Shards> shards();
  kj::Promise<std::vector<SlotMove>> plan_shards(const ShardWish& wish);  // what will move
  kj::Promise<void> cancel_moves();
  kj::Promise<PlacementChange> place(const PlacementWish& wish);  // what will move
  kj::Promise<Assessment> health();
  kj::Promise<Assessment> can_stop(const std::vector<std::uint64_t>& nodes,
                                   const std::string& zone);
  kj::Promise<Comparison> verify(std::uint64_t group);
  kj::Promise<GroupRecovery> recover_group(const RecoveryRequest& request);
  kj::Promise<LostSlots> lost_slots();

  // Refused by servers without --enable-fault-injection.
  kj::Promise<void> set_link(std::uint64_t peer, const LinkFault& fault);
  kj::Promise<void> set_clock_offset(std::int64_t wall_ns);
  kj::Promise<void> set_disk(const DiskFault& fault);
  // Fulfilled when the node is gone.
  kj::Promise<void> lose_power();

 private:
  kj::Promise<void> authenticate(const std::string& password, const std::string& user);

  kj::Own<kj::AsyncIoStream> stream_;
  capnp::TwoPartyClient connection_;
  wire::Administration::Client node_;
};

}  // namespace synchrodb::net::administration
