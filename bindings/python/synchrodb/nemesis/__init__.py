"""Nemeses: what goes wrong, where, and when.

Each function here makes a nemesis, a value; they add up with `+`. A nemesis becomes the faults of a
plan, the same for the same seed. When it strikes, one of:

- `every=5`: every 5 seconds, the first time after 5; a fault that lasts then lasts half of that, or
  as `lasting` says;
- `at=[3, "12.5s"]`: at these moments, also in the last third of a run;
- `random=5`: at random, 5 seconds apart in the mean;
- neither: for the whole faulty phase; what is momentary strikes once, at random.

Whom it strikes: `targets="leader"`, `"follower"`, `"followers"`, `"random"`, `"minority"`,
`"majority"` or `"all"`, or a role that a protocol declares, as it is at that moment; or a node's
name (`"n1"`) or index (0), or several; or the name of another machine of the test (`"db"`,
`"client-0"`), or a role (`"process"`, `"service"`, `"machine"`, `"client"`), for one that has it.
With several Raft groups, leader and followers are those of a group that is drawn
each time; `"isolate-leader"` and `transfer_leadership` mean group 1. `fault_table()` of the package
lists every fault with its parameters.

>>> from synchrodb import nemesis
>>> stacked = nemesis.partition("ring", every=5) + nemesis.clock(drift_ppm=300)
>>> for action in stacked.faults(nodes=5, until=12, seed=1):
...     print(action.fault, action.at, action.lasting)
clock-drift 0.0 12.0
partition-ring 5.0 2.5
partition-ring 10.0 2.0
"""

from .aiming import aim
from .applications import app_clock, app_kill, app_pause, app_swarm
from .arguments import TARGETS, seconds
from .base import Injection, Nemesis, Setting, Stack, compile, nothing
from .beyond import lying_sync, roll_back_disk, violate_clock_bound, wipe_under_old_name
from .clocks import clock
from .cluster import membership, move_slots, reconfigure, snapshot, transfer_leadership
from .connections import connection_reset, connection_stall
from .faults import MOMENTARY, Fault, Nature, fault
from .links import latencies
from .networks import (
    MESSAGE_TYPES,
    PARTITIONS,
    bandwidth,
    bimodal_delay,
    clog,
    delay,
    drop_messages,
    duplicate,
    flip_bits,
    link_bias,
    loss,
    network,
    one_way_loss,
    partition,
    reorder,
)
from .operators import action, first_boot
from .processes import (copied_folder, crash, memory_limit, pause, power_outage, restart, slow,
                        unmounted_disk, wipe)
from .schedule import Schedule
from .storage import DISKS, disk, disks
from .swarms import Swarm, buggify, knobs, swarm
from .threads import holds

__all__ = [
    "DISKS", "Fault", "Injection", "MESSAGE_TYPES", "MOMENTARY", "Nature", "Nemesis",
    "PARTITIONS", "Schedule", "Setting", "Stack", "Swarm", "TARGETS", "bandwidth",
    "bimodal_delay", "buggify", "clock", "clog", "compile", "crash", "delay", "disk", "disks",
    "drop_messages", "duplicate", "fault", "flip_bits", "knobs", "link_bias", "loss",
    "lying_sync", "membership", "memory_limit", "move_slots", "network", "nothing",
    "one_way_loss", "partition", "pause", "reconfigure", "reorder", "restart", "seconds", "slow",
    "snapshot", "swarm", "transfer_leadership", "violate_clock_bound", "wipe",
    "wipe_under_old_name", "roll_back_disk", "connection_reset", "connection_stall",
    "unmounted_disk", "app_clock", "app_kill", "app_pause", "app_swarm", "aim", "power_outage",
    "latencies", "copied_folder", "action", "first_boot", "holds",
]
