"""What the testbed must say about each behaviour of the calibration server.

A bug imitates what one of Jepsen's analyses saw, and not the code that caused it there.
"""

from typing import NamedTuple

from synchrodb import nemesis

#: The property that each workload's checker judges.
PROPERTIES = {
    "register": "linearizability", "cas_register": "linearizability", "set": "set",
    "counter": "counter", "monotonic": "monotonic", "bank": "bank",
    "list_append": "strict-serializable", "queue": "queue"}

# The simulator gets the default swarm. Three runs on real processes would meet too few of its
# faults, so each row names one that strikes them again and again.
NO_FAULT = nemesis.nothing()
CRASH = nemesis.crash(every=1.5, down_ms=200)
CRASH_ALL = nemesis.crash(every=3, targets="all", down_ms=200)
RESTART = nemesis.restart(every=3, down_ms=200)
ISOLATION = nemesis.partition("isolate-leader", at=[1, 6], lasting=4)
SKEW = nemesis.clock(offset_ms=-5_000, every=3, lasting=2)
DELAY = nemesis.delay(at=0.5, min_us=50_000, mean_us=20_000)
SWARM = nemesis.swarm("crash", "restart", "pause", "partition", "one-way-loss", "delay",
                      "link-bias", "clock-offset", "clock-step", "clock-strobe")
#: Real processes share one kernel and keep its page cache, their disks do not fail, and their
#: connections pass through a proxy.
NEEDS_SIMULATOR = None


class Bug(NamedTuple):
    name: str
    #: The title of Jepsen's analysis, if the bug is from one.
    analysis: str
    #: Each must notice the bug in the simulator, and the first also on real processes.
    workloads: str
    real_faults: nemesis.Nemesis | None
    #: The property that is violated, unless it is that of the workload's checker.
    violates: str = ""
    file: str = "bugs.py"
    #: For a bug that needs a coincidence: what strikes it in the simulator, in place of the swarm.
    faults: nemesis.Nemesis | None = None


class Oddity(NamedTuple):
    name: str
    real_faults: nemesis.Nemesis | None = SWARM
    file: str = "oddities.py"


REDIS_RAFT, NATS, HAZELCAST = "Redis-Raft 1b3fbf6", "NATS 2.12.1", "Hazelcast 3.8.3"
BUFSTREAM, DGRAPH = "Bufstream 0.1.0", "Dgraph 1.0.2"
UNSEEN, OF_KERNEL = "unseen.py", "kernel_bugs.py"

BUGS = [
    Bug("OneNodeForgets", NATS, "counter set register list_append bank", CRASH),
    Bug("OneNodeReadsNothing", REDIS_RAFT, "register set monotonic queue", CRASH),
    Bug("ReadsBeforeReplay", REDIS_RAFT, "monotonic register list_append", CRASH_ALL),
    Bug("ReplaysLogTwice", REDIS_RAFT, "set counter list_append", CRASH),
    Bug("OneNodeCorruptsValues", "Tendermint 0.10.2", "register bank", CRASH_ALL, "corrupt-value"),
    Bug("FoundsSecondCluster", NATS, "monotonic set cas_register queue", CRASH),
    Bug("DiscardsLogAfterCrash", NATS, "set counter", CRASH_ALL),
    Bug("FollowersReadLocally", REDIS_RAFT, "monotonic register counter list_append", NO_FAULT),
    Bug("DeposedLeaderReads", "etcd and Consul", "monotonic register counter", ISOLATION),
    Bug("CrossesReplies", REDIS_RAFT, "list_append register", ISOLATION + CRASH, "corrupt-value"),
    Bug("AcknowledgesBeforeSync", NATS, "set register list_append", NEEDS_SIMULATOR),
    Bug("AcknowledgesBeforeReplication", "Redis", "set counter queue", ISOLATION),
    Bug("ElectsOutdatedNode", "MongoDB 3.4.0-rc3", "set monotonic",
        nemesis.partition("isolate-one", every=3, lasting=2)),
    Bug("MinorityGoesOn", HAZELCAST, "monotonic set cas_register",
        nemesis.partition("isolate-one", at=[1, 6], lasting=4)),
    Bug("FailoverLosesAll", REDIS_RAFT, "counter set register", ISOLATION),
    Bug("DropsWrites", BUFSTREAM, "set register counter bank list_append", NO_FAULT),
    Bug("LastTimestampWins", "Cassandra", "register cas_register", SKEW),
    Bug("RetriesWrites", "jetcd 0.8.2", "set list_append",
        DELAY + nemesis.crash(every=2.5, targets="leader", down_ms=200)),
    Bug("DeniesOpenWrites", REDIS_RAFT, "set counter list_append",
        nemesis.delay(every=4, lasting=3, min_us=400_000, mean_us=1_000)),
    Bug("IncrementsLocally", HAZELCAST, "monotonic counter", NO_FAULT),
    Bug("ComparesLocally", HAZELCAST, "cas_register",
        nemesis.delay(at=0.1, min_us=20_000, mean_us=5_000)),
    Bug("IgnoresConflicts", "TiDB 2.1.7", "queue bank", DELAY),
    Bug("ShowsHalfATransaction", "Radix DLT 1.0-beta.35.1", "bank list_append", NO_FAULT),
    Bug("NeverElectsAgain", REDIS_RAFT, "register set", CRASH_ALL, "liveness"),
    Bug("OnlyReadsAfterFailover", BUFSTREAM, "register set list_append bank", ISOLATION,
        "liveness"),
    Bug("OnlyErrorsAfterFailover", REDIS_RAFT, "counter set queue", ISOLATION, "liveness"),
    Bug("HangsAtRestart", DGRAPH, "register", CRASH, "liveness"),
    Bug("DropsWritesAndHangs", DGRAPH, "counter register set", nemesis.crash(at=6)),
    Bug("ExitsAtRestart", REDIS_RAFT, "register", RESTART, "node-exit"),
    Bug("ExitsWhenDeposed", REDIS_RAFT, "register", ISOLATION, "node-exit"),
    Bug("ReusesSerialNumber", "", "set monotonic", CRASH, file=UNSEEN),
    Bug("AppliesOverwrittenEntries", "", "set list_append", ISOLATION, file=UNSEEN),
    Bug("CatchesUpOutOfOrder", "", "list_append register", ISOLATION, file=UNSEEN),
    Bug("AbandonsLaggingFollower", "", "register set", nemesis.crash(at=3, down_ms=20_000),
        "liveness", UNSEEN),
    Bug("LeadsOnAfterDiskError", "", "register set", NEEDS_SIMULATOR, "liveness", UNSEEN),
    Bug("ExitsWhenClockStepsBack", "", "register set", SKEW, "node-exit", UNSEEN),
    Bug("SyncsOnlyItsIndex", "", "set register", NEEDS_SIMULATOR, file=OF_KERNEL),
    Bug("TakesAioForSync", "", "set register", NEEDS_SIMULATOR, file=OF_KERNEL),
    Bug("BindsWithoutReuse", "", "register", NEEDS_SIMULATOR, "node-exit", OF_KERNEL),
    Bug("StampsWithMonotonicClock", "", "register cas_register", NEEDS_SIMULATOR, file=OF_KERNEL),
    Bug("ExitsWhenLinkTimesOut", "", "register", NEEDS_SIMULATOR, "node-exit", OF_KERNEL),
    Bug("TakesEndOfStreamForHandover", "", "set monotonic", NEEDS_SIMULATOR, file=OF_KERNEL,
        faults=nemesis.crash(at=5, targets="leader", power_loss=False)),
    Bug("TakesSendForDelivery", "", "set", NEEDS_SIMULATOR, file=OF_KERNEL,
        faults=nemesis.partition(sides=[[0, 1], [2]], at=5, lasting=3)
        + nemesis.crash(at=5.5, targets=[2], down_ms=5_000)),
]

ODDITIES = [
    Oddity("StopsSlowly", RESTART),
    Oddity("StopsWithAnErrorCode", RESTART),
    Oddity("StartsSlowly", RESTART),
    Oddity("StaysDownAfterDiskError", NEEDS_SIMULATOR),
    Oddity("ProbesSystemCalls"),
    Oddity("LocksFileInTmp"),
    Oddity("BindsUdpPort"),
    Oddity("RewritesJournal"),
    Oddity("LogsAlarmingLines"),
    Oddity("ErrorAfterWrite"),
    Oddity("StandbyRefusesWrites"),
    Oddity("StandbyRefusesAll"),
    Oddity("ShedsLoad"),
    Oddity("HangsUp"),
    Oddity("WritesLate"),
    Oddity("RotatesLeader"),
    Oddity("ElectsSlowly", CRASH_ALL),
    Oddity("ElectsOnDemand", nemesis.pause(at=2, lasting=4, targets="all"), UNSEEN),
    Oddity("ReplacesItsProcess", file=UNSEEN),
    Oddity("StallsInMidReply", file=UNSEEN),
    Oddity("AbortsWithoutConflict", file=UNSEEN),
]
