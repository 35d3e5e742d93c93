"""Faults that a test names, and that cannot happen. Its `ok` would claim that they were survived.

What can be known beforehand is refused by `check_possible`. The rest shows in the run, and
`never_possible` gives the reasons for which that is unknown. A fault that had its chance and
missed, such as a loss that spared every message or a partition that found no leader, is neither.
Nor is what a swarm draws.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from .. import _core
from ..display.described import described
from .aiming import Aimed
from .arguments import TARGETS, refuse
from .base import Nemesis, Setting
from .faults import Fault, rows_by_name
from .schedule import left_out

#: With fewer nodes these cut no link, or have no other node to work with.
_LEAST_NODES = {
    **dict.fromkeys(("partition-halves", "partition-isolate-one", "partition-isolate-leader",
                     "partition-random", "clog", "duplication", "leadership-transfer",
                     "unmounted-disk", "copied-folder"), 2),
    "partition-majority-minority": 3, "partition-bridge": 3, "partition-ring": 4}
_LEAST_NODES_OF_TARGETS = {"follower": 2, "followers": 2, "minority": 3}
#: These say what a crash does to the disk.
_OF_CRASHES = ("lost-writes", "torn-write", "lost-rename")
#: No node ends under these families and faults.
_ENDING_NO_NODE = {"network", "connection", "clock", "application", "pause-clock-running",
                   "pause-clock-stopped", "slow-node", "disk-latency", *_OF_CRASHES}
#: The simulator offers these each write or sync of a victim.
_OF_WRITES = ("disk-latency", "disk-stall", "sync-failure", "disk-error", "lying-sync")


def check_possible(nemesis: Nemesis | None, setting: Setting, *, live: bool = False,
                   has_disks: bool = True) -> None:
    """Refuses a nemesis of which a part cannot strike. `live`: whether a live nemesis may begin
    further faults. `has_disks`: whether the nodes keep their files on simulated disks.

    >>> from synchrodb import nemesis
    >>> check_possible(nemesis.crash(at=[3, 40]), Setting(nodes=3, until=20, time=30, seed=0))
    Traceback (most recent call last):
    synchrodb.InvalidInput: nemesis: fault('crash', at=[3.0, 40.0]) does not strike at 40 s: ...
    """
    parts = [] if nemesis is None else nemesis.parts()
    for part in parts:
        if why := why_impossible(part, parts, setting, live=live, has_disks=has_disks):
            refuse("nemesis", f"{described(part)} {why}")


def why_impossible(part: Nemesis, parts: Sequence[Nemesis], setting: Setting, *,
                   live: bool = False, has_disks: bool = True) -> str:
    """Why one of the `parts` of a nemesis cannot strike; empty if it can."""
    if (fault := _fault_of(part)) is None:
        return ""  # the plan itself refuses what a nemesis of one's own puts outside it
    if late := left_out(fault, setting.until, setting.time):
        return late[0].removeprefix(f"{fault!r} ")
    if not has_disks and (_family(fault.name) == "disk"
                          or fault.name in ("lying-sync", "disk-rollback")):
        return "cannot strike: disk faults do not reach these programs' files"
    names = [each.name for each in map(_fault_of, parts) if each is not None]
    if "membership-change" not in names and (why := _too_few_nodes(fault, setting.nodes)):
        return why
    if fault.name in _OF_CRASHES and not live and not any(map(_may_end_a_node, parts)):
        return "cannot strike: it takes effect in a crash, and the test has none"
    return ""


def _fault_of(part: Nemesis) -> Fault | None:
    return part.fault if isinstance(part, Aimed) else part if isinstance(part, Fault) else None


def _family(name: str) -> str:
    return str(rows_by_name()[name]["family"])


def _too_few_nodes(fault: Fault, nodes: int) -> str:
    if isinstance(fault.targets, str) and fault.targets not in TARGETS:
        return ""  # the plan knows the roles and the other machines
    least = _LEAST_NODES.get(fault.name, 1)
    if fault.name == "partition-majority-minority" and fault.targets is not None:
        least = 2  # its targets are one side
    if isinstance(fault.targets, str):
        least = max(least, _LEAST_NODES_OF_TARGETS.get(fault.targets, 1))
    return f"cannot strike: it needs {least} nodes, and the test has {nodes}" * (nodes < least)


def _may_end_a_node(part: Nemesis) -> bool:
    fault = _fault_of(part)
    return fault is None or not {fault.name, _family(fault.name)} & _ENDING_NO_NODE


def never_possible(nemesis: Nemesis | None, plan: _core.Plan,
                   unreached: Sequence[_core.FaultAction],
                   counts: Mapping[str, Mapping[str, int]] | None, *,
                   always_writes: bool, has_sockets: bool) -> Iterator[str]:
    """Why named faults could not happen in the run of a test's own plan.

    `unreached`: the actions that were due after their application had ended. `counts`: the
    simulator's, by fault; None on real servers. `always_writes`: whether the nodes write to their
    disks whatever clients do. `has_sockets`: whether clients are known to use TCP.
    """
    for part in [] if nemesis is None else nemesis.parts():
        fault = _fault_of(part)
        if fault is None or all(action.fault != fault.name for action in plan.faults):
            continue  # a fault at random times may not have been drawn at all
        why = _after_the_end(fault, plan, unreached)
        if not why and counts is not None and not (isinstance(part, Aimed) and part.on):
            why = _without_object(fault, counts.get(fault.name, {}), always_writes, has_sockets)
        if why:
            yield f"{described(part)} could not strike: {why}"


def _after_the_end(fault: Fault, plan: _core.Plan, unreached: Sequence[_core.FaultAction]) -> str:
    missed = [action.at for action in unreached if action.fault == fault.name]
    late = [at for at in fault.schedule.at or () if any(abs(at - each) < 1e-6 for each in missed)]
    # A fault that repeats has happened if one of its turns has come. Other times are drawn.
    planned = sum(each.fault == fault.name for each in plan.faults)
    if fault.schedule.every and len(missed) == planned:
        late = missed
    return f"the program had ended before {late[0]:g} s" if late else ""


def _without_object(fault: Fault, count: Mapping[str, int], always_writes: bool,
                    has_sockets: bool) -> str:
    if fault.name in _OF_WRITES and not always_writes and not count.get("offered"):
        return "its victims did not write to their disks"
    if has_sockets or _family(fault.name) != "connection":
        return ""
    met = count.get("offered" if fault.name == "connection-stall" else "effective")
    of_peers = dict(fault.parameters).get("peers")
    return "" if met or of_peers else "no client had a TCP connection; use loss and delay"
