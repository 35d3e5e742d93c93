# The product's interface for client programs: typed calls on keys and values. Any node serves it and
# forwards to the leader what only the leader can do; `Node.database` of node.capnp gives it out.
# How to use it, from C++ and from other languages: net/client/README.md. The rules for changing this
# file are in README.md.
#
# What holds for every call:
#
#   Keys and values are any bytes. A key has 1 byte to 64 KiB, a value at most 8 MiB; a call carries at
#   most 8 MiB in all. A call that breaks a limit is answered `invalid`.
#
#   A call that reached the node is *answered*, however it ended: look at `outcome` first. Whatever else
#   comes back is an RPC exception: the node is not there (any more), or does not know the call.
#   Without an answer the outcome of a write is unknown.
#
#   Versions and indexes are places in the replicated log: they grow, and those of all keys can be
#   compared. A key's version is the index of the entry that wrote it last; 0: there is no such key.
#
#   A cluster that was split into several groups has a log for each (docs/shards.md). Then compare only
#   versions of one key, and indexes of one group. A *position* is a list with an index for each group,
#   from the first on; a group that it lacks is at 0.
#
#   Times are milliseconds since the Unix epoch, on the cluster's clock: the wall clock of the leader as
#   it is recorded in the log, which never goes back.
@0x9d1c2f7be86a4d05;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("synchrodb::wire");

interface Database {
  # The value of a key. `found` false: there is none, or it has expired.
  get @0 (key :Data, consistency :Consistency)
      -> (outcome :Outcome, found :Bool, record :Record);

  # Sets a key, and removes an earlier expiry unless told otherwise. `applied` false: the condition did
  # not hold, and nothing was changed. `version`: the key's new one; 0 where nothing was changed.
  put @1 (key :Data, value :Data, expiry :Expiry, condition :Condition, request :RequestId)
      -> (outcome :Outcome, applied :Bool, version :UInt64);

  # Deletes a key. `existed` false: there was none. `applied` as in put.
  delete @2 (key :Data, condition :Condition, request :RequestId)
      -> (outcome :Outcome, applied :Bool, existed :Bool);

  # If the key is as `expected`, sets it to `value`, or deletes it if `value` is absent; its expiry is
  # removed. `applied` false: it was not as expected. `version` as in put; 0 after a deletion.
  compareAndSet @3 (key :Data, expected :Maybe, value :Maybe, request :RequestId)
      -> (outcome :Outcome, applied :Bool, version :UInt64);

  # If all conditions hold, executes the operations one after the other, with nothing in between, as
  # one entry of the log; otherwise executes none, and `applied` is false. `results` has one element
  # for each operation if `applied`, else none. At most 1,024 conditions and operations together.
  #
  # An operation that cannot be done on what its key holds changes nothing and says so in its result;
  # the others are executed all the same. If that is true of all of them, the call is refused for the
  # first one's reason.
  transaction @4 (conditions :List(KeyCondition), operations :List(Operation), request :RequestId)
      -> (outcome :Outcome, applied :Bool, results :List(OperationResult));

  # Some of the keys of a range, in no particular order: begin with cursor 0 and go on with the one
  # that was answered, until that is 0. A key that exists throughout is given exactly once, one that
  # comes or goes meanwhile at most once; each answer is the state at its `index`. An answer may hold
  # no key and yet not be the last. `limit`: of keys an answer, at most 10,000; 0: 1,000. It may be
  # exceeded by a few (keys that no cursor tells apart), and undercut: an answer ends beyond 1 MiB.
  #
  # `group`: whose log `index` is of. `position`: with several groups, where to watch from afterwards; only
  # in the answer to cursor 0.
  scan @5 (range :KeyRange, cursor :UInt64, limit :UInt32, keysOnly :Bool,
           consistency :Consistency)
      -> (outcome :Outcome, records :List(Record), cursor :UInt64, index :UInt64,
          group :UInt32 = 1, position :List(UInt64));

  # Tells `watcher` of each change of the keys of a range, in the order of the log, without gaps, from
  # the entry at `from` on; 0: of every change made after this call. The watch lasts until `watch` is
  # dropped, the connection ends, or `watcher.end` is called.
  #
  # A node remembers recent changes only: about 8 MiB of them. `complete` false: those at
  # `from` are forgotten, and the watch begins at `begin`; read what you need to know once more. To
  # read and then follow without a gap: scan, and watch from the least `index` + 1 of its answers.
  #
  # The asked node tells of what it has applied itself: it may be late by what replication takes, or by
  # more while it is cut off; after 5 seconds without a leader it ends the watch (`noLeader`).
  # A node serves at most 1,024 watches, 64 a connection: more are refused as `overloaded`.
  #
  # `after`, unless empty, is a position that takes the place of `from`; the watch begins behind
  # `position`. With several groups only that resumes a watch: any `from` but 0 is not `complete`. Changes
  # are then in order for each key and within each group, and a flush ends the watch (`fellBehind`).
  watch @6 (range :KeyRange, from :UInt64, watcher :Watcher, after :List(UInt64))
      -> (outcome :Outcome, watch :Watch, begin :UInt64, complete :Bool, position :List(UInt64));

  # Opens a session, for writes that are applied exactly once however often they are sent; see
  # RequestId. It lasts until it is closed, or until 65,536 others have been used since. Opening one
  # too many does no harm.
  openSession @7 () -> (outcome :Outcome, session :UInt64);
  # Idempotent.
  closeSession @8 (session :UInt64) -> (outcome :Outcome);

  # Executes operations that only read, all on the state at `index`: those of Operation that say so.
  # `results` has one element for each. If one of them cannot be done (see OperationResult.refusal), the
  # call is refused for its reason. From 1 to 1,024 operations, whose answers have at most 64 MiB.
  # Keys of several groups are read by a linearizable transaction; `index` is of the last of them.
  read @9 (operations :List(Operation), consistency :Consistency)
      -> (outcome :Outcome, results :List(OperationResult), index :UInt64);
}

# How a call ended. Where it is not `ok`, the other results mean nothing.
struct Outcome {
  union {
    # Executed, exactly once. A condition that did not hold is `ok` as well.
    ok @0 :Void;
    # This attempt certainly is not executed, now or later. An earlier one of the same request may be.
    notExecuted @1 :Refusal;
    # A write that is executed once or not at all, now or later; the text says why nobody knows. With
    # a session: send the same request once more. Without: read, and decide.
    unknown @2 :Text;
  }
  # Of an `ok` from a node that does not lead: as Refusal.leader. Otherwise empty.
  leader @3 :Text;
  # Of an `ok` to get, read or a write, where there are several groups. Otherwise null.
  route @4 :Route;
  # Of an `ok` to a transaction over groups: besides the answer, its session keeps so many bytes on
  # every node, until its next write or until it is closed.
  keptBytes @5 :UInt32;
}

# The group that has the call's first key, and some hash slots around that key's. A hint: a write is
# quickest in a session whose last write was to the same group.
struct Route {
  group @0 :UInt32;
  firstSlot @1 :UInt16;
  lastSlot @2 :UInt16;
}

struct Refusal {
  reason @0 :Reason;
  why @1 :Text;  # for people
  # host:port of the RPC port of the node that is taken for the leader; empty: unknown. A hint for
  # programs that want to save a hop: every node forwards.
  leader @2 :Text;

  enum Reason {
    # The request breaks a rule of this file: it will never succeed.
    invalid @0;
    # No leader in time: an election is under way, or no majority can be reached. Try again.
    noLeader @1;
    # The node, or the cluster, has too much to do; or too little memory. Try again later.
    overloaded @2;
    # The session is unknown: never opened, closed, or forgotten. Nothing was executed by *this*
    # attempt; if the request was sent before, an earlier attempt may have been executed.
    sessionExpired @3;
    # The session has seen a later request. Of *this* request, as above.
    staleSequence @4;
    # The key holds another type than the operation is for.
    wrongType @5;
    # What should be added to is no number, or the sum would not be one or would be too large.
    notANumber @6;
    # The cluster is being upgraded, and not all of its nodes know the operation yet.
    upgrading @7;
  }
}

enum Consistency {
  # The newest state: whatever was acknowledged before the call is seen.
  linearizable @0;
  # The same, as long as clocks keep the promises that the cluster was configured with; saves a round
  # trip between the nodes.
  lease @1;
  # What the asked node has applied: may be old, and older than what an earlier read saw.
  stale @2;
}

# The name of a write, by which its repetitions are known. `session` 0: none; the call is then applied
# at most once, and what is unknown stays unknown.
#
# In a session, number requests from 1 upwards. A request that carries the number of the session's
# latest is answered as that was, without being executed: so ask again, under the same number, at any
# node, until there is an answer. A session has one request under way at a time: begin the next when
# the last is answered, or given up (it will then not be executed after the next one).
struct RequestId {
  session @0 :UInt64;
  sequence @1 :UInt64;
}

struct Record {
  key @0 :Data;
  value @1 :Data;  # empty where only keys were asked for, and for hashes and other collections
  version @2 :UInt64;
  expiryMs @3 :Int64 = -1;  # the key is gone after this time; -1: never
}

struct Expiry {
  union {
    none @0 :Void;
    keep @1 :Void;  # what the key has
    afterMs @2 :UInt64;  # from now on; at least 1
    atMs @3 :Int64;  # at this time; positive
  }
}

struct Condition {
  union {
    always @0 :Void;
    absent @1 :Void;
    present @2 :Void;
    value @3 :Data;  # the key exists and holds just this
    version @4 :UInt64;  # the key's version is this; 0: as absent
  }
}

struct KeyCondition {
  key @0 :Data;
  condition @1 :Condition;
}

struct Maybe {
  union {
    absent @0 :Void;
    value @1 :Data;
  }
}

# What transactions are made of, and reads: the operations marked (r) only read.
#
# Those on hashes, lists, sets and sorted sets create the key with its first element and delete it with
# its last; a key that does not exist is an empty one. A call sends and asks for at most 10,000 elements
# in all (`limit` and `count` in full), so large collections are written and read in pages. A `limit` of 0
# means 1,000.
struct Operation {
  key @0 :Data;
  union {
    get @1 :Void;  # (r) for collections: version and expiry, without a value
    put @2 :Put;
    delete @3 :Void;
    # When the key goes, whatever it holds; `keep` is refused. `found`: whether there was such a key.
    expire @4 :Expiry;

    # ---- Hashes: fields with a value each.
    hashGet @5 :List(Data);  # (r) `fields`: of these, those that exist. May name none.
    hashSet @6 :List(HashField);  # `changed`: how many are new
    hashDelete @7 :List(Data);  # `changed`: how many there were
    # Adds to the number that a field holds in decimal digits; 0 if there is no such field. `fields`: the
    # sum.
    hashIncrement @8 :HashIncrement;
    hashPage @9 :Page;  # (r) `fields`

    # ---- Lists. An index counts from 0, or from the end: -1 is the last element.
    listPush @10 :ListPush;
    listPop @11 :ListPop;  # `elements`: what was taken, in that order
    listGet @12 :ListRange;  # (r) `elements`: `limit` of them from `start` on
    listTrim @13 :ListRange;  # keeps just these; `limit` at least 1, and not counted
    listRemove @14 :ListRemove;  # `changed`: how many there were
    listMove @15 :ListMove;  # `elements`: what was moved; none if the list was empty

    # ---- Sets.
    setAdd @16 :List(Data);  # `changed`: how many are new
    setRemove @17 :List(Data);  # `changed`: how many there were
    setHas @18 :List(Data);  # (r) `elements`: of these, those in the set. May name none.
    setPage @19 :Page;  # (r) `elements`
    setPop @20 :UInt32;  # takes so many at random, 0: one. `elements`: these
    setCombine @21 :SetCombine;

    # ---- Sorted sets: members with a score each, in the order of scores, then of names. Scores may be
    # infinite.
    sortedSetAdd @22 :SortedSetAdd;  # `changed`: how many are new, or have another score
    sortedSetRemove @23 :List(Data);  # `changed`: how many there were
    sortedSetRemoveRange @24 :ScoreRange;  # likewise
    sortedSetIncrement @25 :ScoredMember;  # adds `score`; 0 if there is no such member. `members`: the sum
    sortedSetGet @26 :SortedSetGet;  # (r) `members`: of these, those that exist, with ranks
    sortedSetRange @27 :SortedSetRange;  # (r) `members`
    sortedSetPop @28 :SortedSetPop;  # `members`: what was taken, in that order
  }

  struct Put {
    value @0 :Data;
    expiry @1 :Expiry;
  }

  # Some of the fields or members, in no particular order: begin with cursor 0 and go on with the
  # result's, until that is 0. What is there throughout is given exactly once, what comes or goes
  # meanwhile at most once, unless the key itself goes and comes back. `limit` may be exceeded by a few,
  # and by a small collection, which comes in one page.
  struct Page {
    cursor @0 :UInt64;
    limit @1 :UInt32;
  }

  struct HashIncrement {
    field @0 :Data;
    union {
      by @1 :Int64;
      byReal @2 :Float64;  # finite
    }
  }

  struct ListPush {
    elements @0 :List(Data);  # one after the other: the last one gets outermost
    atHead @1 :Bool;  # else at the tail
  }
  struct ListPop {
    count @0 :UInt32;  # 0: one
    fromTail @1 :Bool;  # else from the head
  }
  struct ListRange {
    start @0 :Int64;
    limit @1 :UInt32;
  }
  struct ListRemove {
    element @0 :Data;  # those that are equal to it
    count @1 :UInt32;  # the first so many; 0: all
  }
  # Takes one element and pushes it to another list, or to the other end of the same.
  struct ListMove {
    to @0 :Data;
    fromTail @1 :Bool;
    atHead @2 :Bool;
  }

  # The key becomes a set of what these sets have together, whatever it held; see `size`.
  struct SetCombine {
    how @0 :How;
    keys @1 :List(Data);  # at least one; the key itself may be among them

    enum How {
      union @0;
      intersection @1;
      difference @2;  # the first without all others
    }
  }

  struct SortedSetAdd {
    members @0 :List(ScoredMember);
    only @1 :Only;

    enum Only {
      any @0;
      absent @1;  # add new members, leave the others as they are
      present @2;  # change scores, add nobody
      higher @3;  # change a score only to a higher one; new members are added
      lower @4;  # likewise
    }
  }
  struct SortedSetGet {
    members @0 :List(Data);  # may be none
    descending @1 :Bool;  # ranks count from the highest score
  }
  struct ScoreRange {
    min @0 :Float64 = -inf;
    max @1 :Float64 = inf;
    aboveMin @2 :Bool;  # without `min` itself
    belowMax @3 :Bool;  # without `max` itself
  }
  # In order, `limit` members after the first `offset`.
  struct SortedSetRange {
    scores @0 :ScoreRange;
    descending @1 :Bool;
    offset @2 :UInt32;
    limit @3 :UInt32;
  }
  struct SortedSetPop {
    count @0 :UInt32;  # 0: one
    highest @1 :Bool;  # else the lowest
  }
}

struct HashField {
  name @0 :Data;
  value @1 :Data;
}

struct ScoredMember {
  name @0 :Data;
  score @1 :Float64;
  rank @2 :UInt64;  # sortedSetGet: from 0
}

struct OperationResult {
  # get, delete, expire: whether there was such a key; collections: whether there is one now.
  found @0 :Bool;
  record @1 :Record;  # get, where found; else the key's version alone, 0 if it is gone
  # Null, or why the operation could not be done. What follows means nothing then.
  refusal @2 :Refusal;

  # Of operations on hashes, lists, sets and sorted sets; each says what it gives.
  size @3 :UInt64;  # always: the elements that the key has now
  changed @4 :UInt64;
  fields @5 :List(HashField);
  elements @6 :List(Data);
  members @7 :List(ScoredMember);
  cursor @8 :UInt64;  # of a page: where to go on; 0: that was the last
}

struct KeyRange {
  union {
    prefix @0 :Data;  # keys that begin with this; empty: all
    between :group {
      from @1 :Data;  # the least key
      to @2 :Data;  # the first key beyond; empty: there is none
    }
  }
}

# What the client provides to be told of changes.
interface Watcher {
  # The next changes; none at least every second, as a sign of life. All changes up to and including
  # the entry at `upTo` have been told now: to go on elsewhere, watch from `upTo` + 1. Changes of one
  # entry come in one call. The next call comes when this one has returned: take your time, but not
  # more than 30 seconds, nor more than the node remembers.
  #
  # The changes are all of `group`. `upTo` is the first group's part of `position`.
  changes @0 (changes :List(Change), upTo :UInt64, group :UInt32 = 1, position :List(UInt64)) -> ();
  # The last call of a watch.
  end @1 (reason :Reason, why :Text) -> ();

  enum Reason {
    # The watcher did not keep up, or the node took over a snapshot: what changed after the last `upTo`
    # is forgotten here. Read again, and watch anew.
    fellBehind @0;
    # The node has known no leader for a while: watch elsewhere, from the last `upTo` + 1.
    noLeader @1;
    # The node shuts down: likewise.
    shutdown @2;
  }
}

struct Change {
  union {
    # The key holds this since the entry at `record.version`. A value above 1 MiB is left out
    # (`valueOmitted`), and so is a collection: read it.
    put @0 :Record;
    # The key is gone: deleted or expired.
    deleted @1 :Data;
    # All keys are gone. Told whatever the range.
    cleared @2 :Void;
  }
  index @3 :UInt64;  # of the entry
  valueOmitted @4 :Bool;
  version @5 :UInt64;  # compares with the key's versions; 0: as `index`
}

# Drop it to end the watch.
interface Watch {}
