// What groups are asked about shards, and how they refuse keys that they do not serve.
//
// A step is a command of an ordinary request, so sessions make it take effect once. Its name is not
// in the command table: no connection and no script can send one.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/placement/directory.h"
#include "engine/requests/command.h"
#include "engine/requests/reply.h"

namespace synchrodb {

inline constexpr std::string_view kShardCommand = "synchrodb.shard";
inline constexpr std::uint32_t kShardsLevel = 1;
// That another group may ask for: replies carry versions as signed numbers.
inline constexpr std::uint64_t kHighestVersion = (std::uint64_t{1} << 62) - 1;

// The name of the request that decides the transaction, in the log of its coordinator.
struct TransactionId {
  GroupId coordinator = kMetaGroup;
  RequestName name;
  auto operator<=>(const TransactionId&) const = default;
};

void put_transaction_id(const TransactionId& id, std::string& out);
TransactionId read_transaction_id(ByteReader& in);

struct ShardStep {
  // The numbers are in logs. Behind each: its fields; its further arguments; its reply unless OK.
  enum class Kind : std::uint8_t {
    // Reads.
    kLayout = 0,  // a bulk: Layout
    kScatterGather =
        1,         // `number`: only locks up to this index matter (0: all); [Layout, the reply of
                   // the next command, over the group's own slots]; nil for a scan's Layout
    kOutcome = 2,  // `transaction`; what this kFinish of the group `number` must carry, or nil
    // To the first group.
    kPlan = 3,    // a ShardPlan
    kCancel = 4,  // empties the queue
    kClaim = 5,   // `move`; an integer: the attempt
    kDone = 6,    // `move`
    // To the two groups of a move, all with `move` and `attempt`.
    kBegin = 7,      // source; kAlready: it is sealed
    kOpen = 8,       // target; `number` 1: sealed; the source's functions; kAlready: it is active
    kImport = 9,     // target; `number`: the source's version; a key batch
    kSeal = 10,      // source
    kActivate = 11,  // target; the same as kImport, `stamp` and `sealed`
    kRelease = 12,   // source; `number`: it purges at most so many keys (0: its own limit)
    // Of two-phase commit, all with `transaction`.
    kPrepare = 13,     // `number`: a bit for each database that lends (0: all); keys; a bulk: their
                       // VersionedBatch
    kPrepareAll = 14,  // locks the whole group; a bulk: Layout
    kDecide = 15,     // a ReadSet of each participant; [the reply of the commands that follow, what
                      // the kFinish of each participant must carry]
    kDecideAll = 16,  // [the reply of the next command, what each other kFinish must carry]
    kAbort = 17,      // under the transaction's own name, so that it can never be decided
    kFinish = 18,     // what the decision says; nothing aborts
    kForget = 19,     // every participant has finished
    kLocal = 20,      // the reply of the next command, which changes this group's scripts
    // A read that the replica answers.
    kMembers = 21,  // a bulk: the configuration as of the read's index (consensus/configuration.h)
    // Under the name of a write; see SessionPlace. Its reply if it was executed here, else a
    // refusal.
    kMoveSession = 22,
    // Reads, of the commands that follow.
    kReadPart = 23,     // [the fingerprint of their keys, their reply]
    kFingerprint = 24,  // [the fingerprint]
  } kind = Kind::kLayout;
  Move move = {};
  std::uint64_t attempt = 0;
  TransactionId transaction = {};
  std::uint64_t number = 0;
  WallTime stamp = {};
  Index sealed = {};  // the source's log has the seal at or before this index

  // The command, to which the further arguments are appended.
  std::vector<std::string> command() const;
  std::vector<std::string> command(std::string argument) const;
  // Of the command's first argument.
  static std::optional<ShardStep> decode(std::string_view bytes);
};

// The first step of an encoded request, if it begins with one.
std::optional<ShardStep> step_in(std::string_view payload);
// The plan of an encoded request that begins with a well-formed kPlan.
std::optional<ShardPlan> plan_in(std::string_view payload);

// Statuses that steps answer with.
inline constexpr std::string_view kAlready = "ALREADY";
inline constexpr std::string_view kMoreToPurge = "MORE";  // of kOpen and kRelease: send it again
inline constexpr std::string_view kSuperseded = "SUPERSEDED";  // this attempt is over

// What a group knows of all groups. Only the first knows how many there are.
struct Layout {
  std::uint64_t groups = 1;
  SlotMap map;

  std::string encode() const;
  static std::optional<Layout> decode(const Reply& bulk);
};

// A request was not executed. A write's session keeps this as its reply, so no copy of the write
// runs later, even if its slot comes back: the client is free to ask another group.
//
// It travels as a push, which no command and no script can answer with.
struct Refusal {
  enum class Why : std::uint8_t {
    kBusy = 0,       // a transaction holds a slot: ask again
    kElsewhere = 1,  // not every slot is here; `detail` is a Layout
    kGiveBack = 2,   // to the end of a wait: it had taken `detail`, which the client must put back
    kSessionMoved = 3,  // `detail` says where to: SessionPlace
  } why = Why::kBusy;
  Reply detail = {};

  Reply reply() const;
  static bool is(const Reply& reply) { return reply.kind() == Reply::Kind::kPush; }
  static std::optional<Refusal> in(const Reply& reply);
};

}  // namespace synchrodb
