"""Any fault of the fault table, by its name."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, ParamSpec

from .. import _core
from ..display.text import nearest
from ..forms import NodeOrName, is_node_name
from .arguments import Moments, Seconds, Targets, checked_targets, refuse
from .base import Injection, Nemesis, Setting
from .schedule import Schedule, schedule

#: Faults that strike and are over.
MOMENTARY = {"bit-rot", "crash", "restart", "wipe-and-rejoin", "leadership-transfer",
             "snapshot-now", "reconfigured-restart", "slot-move", "wiped-under-old-name",
             "app-kill", "power-outage", "operator-action"}
_WHEN = ("every", "at", "random", "lasting", "targets")
# Their victims stay the same in the whole run, so that the fault budget holds.
_DAMAGING = {"bit-rot", "misdirected-write", "wipe-and-rejoin"}
#: Faults that strike no single victim unless they are aimed.
CLUSTER_WIDE = {"partition-halves", "partition-majority-minority", "partition-isolate-leader",
                 "partition-bridge", "partition-ring", "partition-random", "membership-change",
                 "leadership-transfer", "slot-move", "app-pause", "app-kill", "app-clock"}
# Their targets form one side, or the bridge, so these cannot be all nodes.
_SPLITS = {"partition-halves", "partition-majority-minority", "partition-bridge"}
#: Faults without victims that could be chosen.
NO_VICTIM = CLUSTER_WIDE - _SPLITS - {"leadership-transfer", "membership-change"}
# These faults strike every link, unless this parameter restricts them to their victims.
_AIMED_BY = {"clog": "aimed", "message-type-loss": "inbound"}
_ONE_VICTIM = {"partition-isolate-one", "one-way-loss", "disk-stall", "sync-failure", "disk-full",
               "disk-error", "crash", "restart", "pause-clock-running", "pause-clock-stopped",
               "slow-node", "reconfigured-restart", "clock-bound-violated", "wiped-under-old-name",
               "snapshot-now", "clock-offset", "clock-step", "clock-strobe", "clock-freeze",
               "lying-sync", "memory-limit", "disk-hang", "disk-rollback", "unmounted-disk",
               "copied-folder"}


@functools.lru_cache(maxsize=1)
def rows_by_name() -> dict[str, dict]:
    """The fault table: a fault's row by its name."""
    return {row["name"]: row for row in _core.fault_table()}


@dataclass(frozen=True)
class Fault(Nemesis):
    """One fault of the fault table, on a schedule; made by `fault` and the functions after it."""

    name: str
    schedule: Schedule
    targets: str | tuple[NodeOrName, ...] | None
    parameters: tuple[tuple[str, int | str], ...]

    def by_index(self, setting: Setting) -> Fault:
        targets = setting.indexes(self.targets) if isinstance(self.targets, tuple) else self.targets
        return replace(self, targets=targets, parameters=tuple(
            (name, _process_index(value, setting) if name == "process"
             else setting.indexes([value])[0]) for name, value in self.parameters))

    def inject(self, setting, rng):
        return self.by_index(setting)._injection(setting, rng)

    def _injection(self, setting, rng):
        if rows_by_name()[self.name]["family"] == "outage":
            return Injection(faults=[_core.FaultAction(fault=self.name, on="faulty-phase-ends",
                                                       parameters=dict(self.parameters))])
        if self.name in _SPLITS and isinstance(self.targets, tuple):
            _check_split(self.name, self.targets, setting.nodes)
        actions = []
        momentary = self.name in MOMENTARY
        for at, lasting in self.schedule.moments(setting.until, momentary, rng):
            parameters = dict(self.parameters)
            if self.name in _AIMED_BY and self.targets not in (None, "all"):
                parameters[_AIMED_BY[self.name]] = 1
            if self.name.startswith("app-"):
                parameters.setdefault("process", rng.randrange(setting.processes))
            actions.append(_core.FaultAction(
                fault=self.name, at=at, lasting=0 if momentary else lasting,
                parameters=parameters, **self._victims(setting, rng)))
        beyond = rows_by_name()[self.name]["family"] == "beyond"
        return Injection(faults=actions, beyond_budget=beyond)

    def _victims(self, setting, rng):
        if isinstance(self.targets, tuple):
            return {"nodes": self.targets}
        if self.targets is not None:
            return {"target": self.targets}
        if self.name in _DAMAGING:
            if not setting.damaged:
                refuse("nodes", f"{self.name} needs three nodes or more: with {setting.nodes} "
                                "the fault budget allows no damage")
            return {"nodes": (rng.choice(setting.damaged),)}
        if self.name in CLUSTER_WIDE:
            return {}
        return {"target": "random" if self.name in _ONE_VICTIM else "all"}

    def __repr__(self):
        said = [repr(self.name), *(f"{name.replace('-', '_')}={value!r}"
                                   for name, value in self.parameters)]
        for name in ("every", "at", "random", "lasting"):
            value = getattr(self.schedule, name)
            if value is not None:
                said.append(f"{name}={list(value) if name == 'at' else value!r}")
        if self.targets is not None:
            said.append(f"targets={self.targets!r}")
        return f"fault({', '.join(said)})"


def _process_index(process: int | str, setting: Setting) -> int:
    names = [each.name for each in setting.layout.machines[:setting.processes]]
    if isinstance(process, str) and process not in names:
        refuse("process", f"{process!r} is none of {', '.join(names) or 'the processes of an App'}")
    return names.index(process) if isinstance(process, str) else process


def _check_split(name: str, targets: tuple[int, ...], nodes: int) -> None:
    needed = 2 if name == "partition-bridge" else 1
    if nodes > needed and len(set(range(nodes)) - set(targets)) < needed:
        refuse("targets", f"{name} of {list(targets)} would cut no link among {nodes} nodes")


def _check_number(argument: str, value: Any, low: int, high: int) -> None:
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"{argument}: must be an integer, not {type(value).__name__}")
    if not low <= value <= high:
        refuse(argument, f"{value} is outside {low} to {high}")


def given(arguments: dict[str, Any], *without: str) -> dict[str, Any]:
    """Those arguments that are not None.

    >>> given({"every": 5, "at": None, "kind": "ring"}, "kind")
    {'every': 5}
    """
    return {name: value for name, value in arguments.items()
            if value is not None and name not in without}


_Made = ParamSpec("_Made")


def explicit(function: Callable[_Made, Nemesis]) -> Callable[_Made, Nemesis]:
    """For functions that make a nemesis and name all their arguments: an error for an unknown one
    says which there are."""
    known = inspect.signature(function).parameters
    own = ", ".join(name for name in known if name not in _WHEN)

    @functools.wraps(function)
    def make(*args: _Made.args, **kwargs: _Made.kwargs) -> Nemesis:
        for name in kwargs:
            if name == "lasting" and name not in known:
                refuse(name, f"{function.__name__} strikes and is over; for how long it is felt "
                             f"see its parameters: {own or 'none'}")
            if name not in known:
                raise TypeError(f"{name}: {function.__name__} has no such parameter"
                                f"{nearest(name, known)}; it has {', '.join(known)}")
        made = function(*args, **kwargs)
        if isinstance(made, Fault) and len(made.parameters) > 1:
            # In the order of the call: a nemesis draws by its words.
            order = [name.replace("_", "-") for name in kwargs if name != "type"]
            made = replace(made, parameters=tuple(sorted(
                made.parameters, key=lambda one: order.index(one[0]) if one[0] in order else -1)))
        return made

    return make


def fault(name: str, *, every: Seconds | None = None, at: Moments | None = None,
          random: Seconds | None = None, lasting: Seconds | None = None,
          targets: Targets | None = None, **parameters: int | str) -> Nemesis:
    """Any fault of `fault_table()`, with its parameters (underscores for hyphens).

    >>> fault("loss", ppm=200_000, at=5, lasting=2)
    fault('loss', ppm=200000, at=[5.0], lasting=2.0)
    >>> fault("los")
    Traceback (most recent call last):
    synchrodb.InvalidInput: name: unknown fault 'los'; did you mean 'loss'?
    """
    if not isinstance(name, str):
        raise TypeError(f"name: must be a text, not {type(name).__name__}")
    table = rows_by_name()
    if name not in table:
        refuse("name", f"unknown fault {name!r}{nearest(name, table)}")
    if name == "operator-action":
        refuse("name", f"{name} needs the name of an action: use nemesis.action(…)")
    if name == "hold-at":
        refuse("name", f"{name} needs an instruction, which shrinking finds: use nemesis.holds()")
    if name in ("buggify", "knobs"):
        refuse("name", f"{name} is not a timed fault: use nemesis.{name}()")
    for argument, value in zip(_WHEN, (every, at, random, lasting, targets), strict=True):
        if value is not None and table[name]["family"] == "outage":
            refuse(argument, f"{name} strikes when the faulty phase ends, and chooses its victims")
    known = table[name]["parameters"]
    taken: list[tuple[str, int | str]] = []
    for key, value in parameters.items():
        parameter = key.replace("_", "-")
        if parameter in dict(taken):
            refuse(parameter, f"is given twice, as {parameter} and {parameter.replace('-', '_')}")
        if parameter not in known:
            of = f"has {', '.join(known).replace('-', '_')}" if known else "has none"
            raise TypeError(f"{key}: {name} has no such parameter; it {of}")
        if not (parameter == "peer" and is_node_name(value)
                or parameter == "process" and isinstance(value, str)):
            _check_number(key, value, known[parameter]["low"], known[parameter]["high"])
        taken.append((parameter, value))
    if lasting is not None and name in MOMENTARY:
        refuse("lasting", f"{name} strikes and is over; for how long a fault is felt see its "
                          f"parameters: {', '.join(known).replace('-', '_') or 'none'}")
    chosen = None if targets is None else checked_targets(targets)
    if chosen is not None and name in NO_VICTIM and (name, chosen) != (
            "partition-isolate-leader", "leader"):
        refuse("targets", f"{name} has no victim that could be chosen")
    if chosen == "all" and name in _SPLITS:
        chosen = None
    if chosen not in (None, "all") and (_AIMED_BY.get(name), 0) in taken:
        refuse("targets", f"with {_AIMED_BY[name]}=0, {name} strikes every link")
    return Fault(name, schedule(every, at, random, lasting), chosen, tuple(taken))


@dataclass(frozen=True)
class Nature(Nemesis):
    """The network's delays or the disks' latency throughout the run, healthy phase included."""

    name: str
    parameters: tuple[tuple[str, int], ...]

    def inject(self, setting, rng):
        return Injection(faults=[_core.FaultAction(fault=self.name, target="all",
                                                   parameters=dict(self.parameters))])
