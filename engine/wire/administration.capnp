# What operators ask of a node. The rules for changing this file are in README.md.
@0x9b1f6f1d6f0e2a53;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("synchrodb::wire");

# Calls that change the cluster may be made to any node: it forwards them to the leader. A call that
# fails throws; the text says why, and whether it may have taken effect.
interface Administration {
  status @0 () -> (status :NodeStatus);
  # As this node knows them.
  members @1 () -> (members :List(Member));
  # Adds a node as a learner and, unless `learner`, makes it a voter once it has caught up. `rpc`:
  # its host:port. `already`: it was one before. A voter is refused as a learner, and at another
  # address. May be repeated, as `remove`, when its outcome is unknown: a learner goes on to become a
  # voter. `patienceMs`: how long the caller waits for the answer; 0: a minute.
  add @2 (node :UInt64, rpc :Text, learner :Bool, patienceMs :UInt32) -> (already :Bool);
  # Refused if it is not a member or, with several groups, is the asked node. Where copies are
  # limited it drains the node first, and is refused if that takes more than 15 seconds.
  remove @3 (node :UInt64) -> ();
  # Of group 1. 0: to whichever voter is the most up to date, as the leader sees it. A leader that
  # `target` lags too far behind leads on, and the refusal says so.
  transferLeader @4 (target :UInt64) -> (leader :UInt64);
  # Makes a snapshot of what this node has applied and drops the log before it. It holds all that was
  # acknowledged before the call, unless it is `stale`: no leader answered. With several groups each
  # gets a snapshot; that promise and the index are group 1's.
  takeSnapshot @5 () -> (index :UInt64, stale :Bool);
  # The newest snapshot, piece by piece: what `synchrodb-cli cluster backup` saves. A piece is empty
  # at the end. `index` 0 in the first call chooses the newest, and makes one if there is none; later
  # calls name the one they got, which stays readable on this connection while newer ones come. Any
  # other is gone, and refused. With several groups, `index` 0 makes a snapshot of each, all of one
  # moment, which needs their leaders; the index is the first group's.
  # With `skipLost` it leaves out the groups that elect no leader, and the first piece names them.
  readSnapshot @6 (index :UInt64, offset :UInt64, skipLost :Bool)
      -> (index :UInt64, total :UInt64, piece :Data, lost :LostSlots);
  # In Prometheus' text format.
  metrics @7 () -> (text :Text);
  # trace, debug, info, warning, error, off
  setLogLevel @8 (level :Text) -> ();

  # The rest is refused unless the server was started with --enable-fault-injection.

  # What becomes of messages that this node sends to `peer` (0: to everyone).
  setLink @9 (peer :UInt64, fault :LinkFault) -> ();
  # Moves this node's wall clock (its monotonic clock never steps).
  setClockOffset @10 (wallNs :Int64) -> ();
  # A slow, full, failing or lying disk.
  setDisk @11 (fault :DiskFault) -> ();
  # As if the power failed: the process ends at once and what was not synced is gone.
  losePower @12 () -> ();

  # The rest is for every server again.

  # The groups and their slots, as this node knows them.
  shards @13 () -> (shards :Shards);
  # Founds groups until `groups` take slots (0: none), and queues `moves`, or with `rebalance` those
  # that give every group as many slots. Returns what will move; the cluster goes on by itself. Refused
  # while slots are moving.
  planShards @14 (groups :UInt64, rebalance :Bool, moves :List(SlotMove), dryRun :Bool)
      -> (moves :List(SlotMove));
  # Empties the queue, and ends a merge. The move under way, of at most 512 slots, is finished.
  cancelMoves @15 () -> ();
  # Changes where replicas should be. Returns what will move; the cluster goes on by itself, and
  # `shards` shows how far it is. May be repeated when its outcome is unknown.
  place @16 (wish :PlacementWish, dryRun :Bool)
      -> (relocations :List(Relocation), moves :List(SlotMove));

  # These three need no leader, and change nothing. The asked node asks every member.

  # The verdict is healthy, degraded or unavailable; at a node that is no member, unknown.
  health @17 () -> (assessment :Assessment);
  # Whether the groups go on serving if `node`, `nodes` and the members of `zone` all stop now: safe,
  # unsafe or unknown. Releases before 0.5 read only `node`: leave it 0 when you give the others, and
  # they answer unknown.
  canStop @18 (node :UInt64, nodes :List(UInt64), zone :Text) -> (assessment :Assessment);
  # Compares the replicas of a group at one index of its log. Takes as long as they need to read all
  # their keys. With group 1, each member also reads all its files.
  verify @19 (group :UInt64) -> (comparison :Comparison);
  # Removes the `stopped` nodes for good, and founds a group that has lost its majority again: from
  # the most up-to-date copy, or `empty`. Refused for group 1, while a stopped node answers or another
  # member does not, and without `acceptDataLoss` or `dryRun`. May be repeated, and should be until it
  # is `done`.
  recoverGroup @20 (group :UInt64, stopped :List(UInt64), empty :Bool, acceptDataLoss :Bool,
                    dryRun :Bool) -> (recovery :GroupRecovery);
  # Waits for the elections that are under way.
  lostSlots @21 () -> (lost :LostSlots);
}

struct Assessment {
  verdict @0 :Text;
  summary @1 :Text;
  problems @2 :List(Finding);  # the gravest first; empty: all is well
  notes @3 :List(Text);
}

struct Finding {
  kind @0 :Text;
  text @1 :Text;
  advice @2 :Text;
  nodes @3 :List(UInt64);
  groups @4 :List(UInt64);
}

struct Comparison {
  group @0 :UInt64;
  index @1 :UInt64;
  copies @2 :List(ComparedCopy);
  nextGroup @3 :UInt64;  # to be compared; 0: none
}

struct ComparedCopy {
  node @0 :UInt64;
  hasDigest @1 :Bool;
  digest @2 :UInt64;  # of its state at the index
  damaged @3 :Bool;  # its keys do not hash to its own digest
  unchecked @4 :Text;  # why its digest or its keys were not seen; empty: both were
  filesChecked @5 :Bool;  # all of the node's; only in group 1
  damagedFiles @6 :List(DamagedFile);
}

struct DamagedFile {
  name @0 :Text;  # in the data folder
  what @1 :Text;  # follows the name in a sentence: "is missing"
}

struct GroupRecovery {
  epoch @0 :UInt64;
  founder @1 :UInt64;  # the node that has the group's first copy
  slots @2 :List(SlotRange);  # all that may have lost writes
  done @3 :Bool;
  already @4 :Bool;  # an earlier call began it, and the rest is unset
  copyIndex @5 :UInt64;  # where the founder's log ends
  locked @6 :List(SlotRange);  # in other groups, by transactions that the group coordinates
  unasked @7 :List(UInt64);  # groups without a leader, which may have such locks
  move @8 :SlotMove;  # under way from or to the group; unset: none is
}

struct LostSlots {
  groups @0 :List(UInt64);  # those that elect no leader
  slots @1 :List(SlotRange);  # theirs
  locked @2 :List(SlotRange);  # in other groups, by transactions that they coordinate
}

struct Shards {
  groups @0 :List(Shard);
  slotsToMove @1 :UInt32;
  copies @2 :UInt32;  # of each group but the first; 0: one on every node
  replicasToMove @3 :UInt32;
  obstacle @4 :Text;  # what keeps replicas from their places; empty: nothing
  nodes @5 :List(PlacedNode);  # empty while `copies` is 0
  receivedBytes @6 :UInt64;  # of the replicas that are being copied
}

struct PlacedNode {
  node @0 :UInt64;
  zone @1 :Text;
  host @2 :Text;
  state @3 :Text;  # active, draining, dead
}

# What is 0 or unset stays as it is.
struct PlacementWish {
  setsCopies @0 :Bool;
  copies @1 :UInt32;  # 0: one on every node
  mergeInto @2 :UInt64;  # so many groups keep slots
  drain @3 :UInt64;  # a node
  undrain @4 :UInt64;
  newcomer @5 :UInt64;  # for a dry run: a node that has joined, planned as if it were a voter
}

struct Relocation {
  group @0 :UInt64;
  from @1 :List(UInt64);  # empty: the group is new
  to @2 :List(UInt64);
  bytes @3 :UInt64;  # of one copy
}

struct Shard {
  group @0 :UInt64;
  leader @1 :UInt64;  # 0: unknown
  voters @2 :List(UInt64);
  slots @3 :List(SlotRange);
  keys @4 :UInt64;
  memoryBytes @5 :UInt64;
}

# Both ends are included.
struct SlotRange {
  first @0 :UInt16;
  last @1 :UInt16;
}

struct SlotMove {
  slots @0 :SlotRange;
  target @1 :UInt64;
  # In results only.
  source @2 :UInt64;
  keys @3 :UInt64;
}

struct NodeStatus {
  node @0 :UInt64;
  cluster @1 :Data;  # 16 bytes
  version @2 :Text;
  uptimeSeconds @3 :Float64;
  groups @4 :List(GroupStatus);  # those that it holds
  # Why the node neither votes nor serves clients: its data folder is not the one that it had. Empty:
  # it does.
  keptOut @5 :Text;
  # Why /readyz answers 503. Empty: it does not.
  notReady @6 :Text;
  # Fixed when the cluster was founded. 0: its quorums are majorities.
  electionQuorumSurplus @7 :Int16;
}

struct GroupStatus {
  group @0 :UInt64;
  role @1 :Text;  # leader, follower, candidate, pre-candidate, learner
  term @2 :UInt64;
  leader @3 :UInt64;  # 0: unknown
  commit @4 :UInt64;
  applied @5 :UInt64;
  firstIndex @6 :UInt64;
  lastIndex @7 :UInt64;
  durableIndex @8 :UInt64;
  snapshotIndex @9 :UInt64;
  keys @10 :UInt64;
  memoryBytes @11 :UInt64;
  logBytes @12 :UInt64;
  recovering @13 :Bool;
  # What clients cannot use yet, and, from a leader alone, because of whom: these members run a
  # release that does not know it, or have not said what they know since the election.
  heldBack @14 :List(Text);
  heldBackBy @15 :List(UInt64);
}

struct Member {
  node @0 :UInt64;
  role @1 :Text;  # voter, learner, leaving
  leader @2 :Bool;
  rpc @3 :Text;
  resp @4 :Text;
  connected @5 :Bool;  # from the asked node
  # Only where the asked node leads group 1; 0 elsewhere.
  matchIndex @6 :UInt64;
  lastHeardMs @7 :UInt64;  # if never: since the asked node has started
}

struct LinkFault {
  drop @0 :Bool;
  delayMs @1 :UInt32;
  lossPpm @2 :UInt32;
}

struct DiskFault {
  syncDelayMs @0 :UInt32;  # added to every sync
  full @1 :Bool;
  failSyncs @2 :Bool;
  lie @3 :Bool;  # syncs answer at once and do nothing
}
