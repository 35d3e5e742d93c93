"""Faults for real servers on simulated machines: the swarm, and each fault in words.

Real servers suspect a peer after about a second, and each start costs real CPU time. So this swarm
has few strikes, which mostly last long enough for a failover. `make bench-bugs` measures it.
"""

from __future__ import annotations

import math
import random
from collections.abc import Callable, Sequence
from typing import Any

from .. import _core
from ..forms import faults_named
from .arguments import refuse
from .base import Injection, Setting
from .faults import MOMENTARY, rows_by_name
from .operators import ACTION, drawn_actions
from .threads import AT_RANDOM, CORES, drawn_holds

#: After these, a server that refuses to run is right to do so.
DAMAGING = ("bit-rot", "misdirected-write", "lying-sync", "sync-failure", "disk-error", "disk-full")
_MAX_RESTARTS = 6
#: In a burst of more operations than clients, one begins at the moment that another ends.
_LONG_BURST = 20

_Fields = dict[str, Any]
_Draw = Callable[[random.Random], _Fields]


def _between(rng: random.Random, low: float, high: float) -> float:
    """Each order of magnitude is as likely as the others."""
    return round(math.exp(rng.uniform(math.log(low), math.log(high))), 3)


def _fault(*targets: str, lasting: tuple[float, float] | None = (1.5, 12),
           **choices: Sequence[int]) -> _Draw:
    """Draws one of the targets, a duration, and one value for each parameter."""
    return lambda rng: {
        "target": rng.choice(targets) if targets else "",
        "lasting": _between(rng, *lasting) if lasting else 0,
        "parameters": {name.replace("_", "-"): rng.choice(values)
                       for name, values in choices.items()}}


_ONE = ("leader", "leader", "random")
_DOWN_MS = (100, 1_000, 4_000, 10_000)
_SKEW_MS = (-120_000, -5_000, -500, 500, 5_000, 120_000)
#: Faults that take a node or a link away. They mostly follow each other.
_OUTAGES: dict[str, _Draw] = {
    "partition-isolate-leader": _fault(), "partition-isolate-one": _fault("random"),
    "partition-halves": _fault(), "partition-majority-minority": _fault(),
    "partition-bridge": _fault(), "partition-ring": _fault(), "partition-random": _fault(),
    "one-way-loss": _fault(*_ONE, inbound=(0, 1)), "clog": _fault("all", lasting=(1, 6)),
    "crash": _fault(*_ONE, "minority", "majority", "all", lasting=None, down_ms=_DOWN_MS,
                    power_loss=(0, 1, 1)),
    "restart": _fault(*_ONE, lasting=None, down_ms=_DOWN_MS),
    "pause-clock-running": _fault(*_ONE), "pause-clock-stopped": _fault(*_ONE),
    "disk-hang": _fault(*_ONE),
    "sync-failure": _fault(*_ONE, lasting=(0.2, 1.5), ppm=(100_000, 1_000_000)),
    "disk-full": _fault(*_ONE, lasting=(0.2, 1.5), free_bytes=(0, 4_096)),
    "disk-error": _fault(*_ONE, lasting=(0.2, 1.5), ppm=(20_000, 200_000)),
}
#: Faults under which a cluster goes on. They overlap the others.
_BACKGROUND: dict[str, _Draw] = {
    "delay": _fault("all", lasting=(3, 30), mean_us=(2_000, 20_000, 100_000)),
    "bimodal-delay": _fault("all", lasting=(3, 30), slow_us=(100_000, 1_000_000)),
    "link-bias": _fault("all", lasting=(3, 30), max_us=(10_000, 200_000)),
    "loss": _fault("all", "random", lasting=(3, 30), ppm=(10_000, 100_000, 300_000)),
    "reordering": _fault("all", lasting=(3, 30)), "duplication": _fault("all", lasting=(3, 30)),
    "bandwidth": _fault("all", "random", lasting=(3, 30), bytes_per_second=(20_000, 200_000)),
    "connection-reset": _fault("all", *_ONE, lasting=(0.1, 5), peers=(0, 1, 1)),
    "connection-stall": _fault("all", lasting=(1, 10), stall_ms=(300, 3_000, 8_000)),
    "clock-offset": _fault(*_ONE, lasting=(3, 30), offset_ms=_SKEW_MS),
    "clock-step": _fault(*_ONE, lasting=(3, 30), step_ms=_SKEW_MS),
    "clock-strobe": _fault(*_ONE, step_ms=_SKEW_MS, period_ms=(100, 1_000)),
    "clock-drift": _fault("random", lasting=(3, 30), ppm=(-300, 300)),
    "clock-freeze": _fault(*_ONE),
    "disk-latency": _fault("all", *_ONE, lasting=(3, 30), sync_max_us=(10_000, 200_000)),
    "disk-stall": _fault(*_ONE, stall_ms=(800, 3_000)),
    "slow-node": _fault(*_ONE, extra_us=(200, 2_000)),
    "lying-sync": _fault("minority", "all"),
    "bit-rot": _fault(lasting=None), "misdirected-write": _fault(),
}
#: What a loss of power does to the disk, throughout the run.
_CRASH_MODEL = ("lost-writes", "torn-write", "lost-rename")
#: Most servers do not claim to survive the first two, the simulator counts a stopped clock as
#: beyond the budget, and only datagrams are duplicated.
_ONLY_BY_NAME = ("bit-rot", "misdirected-write", "pause-clock-stopped", "duplication")


#: The network and the disks of a whole run, and the share of seeds that have them. Quick ones leave
#: no time for anything to come between a reply and its sync.
_NATURE: dict[str, tuple[float, _Draw]] = {
    "disk-latency": (0.6, _fault("all", lasting=None, sync_max_us=(5_000, 30_000, 100_000))),
    "delay": (0.3, _fault("all", lasting=None, mean_us=(2_000, 10_000))),
}
#: Faults that wait for a moment on some node, and strike there.
_AMBUSHES: dict[str, _Draw] = {
    "crash": _fault("there", lasting=None, down_ms=(100, 1_000), power_loss=(0, 1),
                    while_writing_percent=(0,)),
    "pause-clock-running": _fault("there", lasting=(0.5, 5)),
    "partition-isolate-one": _fault("there", lasting=(0.5, 5)),
    "disk-hang": _fault("there", lasting=(1, 6)),
    "disk-full": _fault("there", lasting=(0.01, 0.5), free_bytes=(0, 4_096)),
    "sync-failure": _fault("there", lasting=(0.01, 0.5), ppm=(300_000, 1_000_000)),
}
#: Each kind of moment, and how many of them an ambush lets pass at most. Some servers seldom change
#: a file and others often, so that moment has two limits.
_MOMENTS = (("sync-started", 30), ("file-changed", 4), ("file-changed", 20), ("logged", 50))
_MAX_AMBUSHES = 6


def swarm_for_programs(families: Sequence[str], beyond_budget: bool, setting: Setting,
                       rng: random.Random) -> Injection:
    """What `swarm(*families)` injects into a test that has a `system`."""
    permitted = _permitted(families, beyond_budget, setting)
    acts = bool(setting.layout.actions) and (not families or ACTION in faults_named(families))
    knobs = setting.layout.knobs if not families or "knobs" in faults_named(families) else ()
    holds = bool(families) and "all" not in families and AT_RANDOM in faults_named(families)
    if families and not (permitted or acts or knobs or holds) and tuple(families) != ("none",):
        refuse("nemesis", f"no fault of {', '.join(families)} can strike this system")
    faults = _outages(_some([name for name in permitted if name in _OUTAGES], rng), setting, rng)
    background = _some([name for name in permitted if name in _BACKGROUND], rng)
    for _ in range(rng.randint(0 if faults else 1, 3) if background else 0):
        faults.append(_action(rng.choice(background), rng.uniform(0, setting.until * 0.8),
                              setting, rng))
    faults += [_core.FaultAction(fault=name, target="all", lasting=setting.until)
               for name in _CRASH_MODEL if name in permitted and rng.random() < 0.25]
    if "power-outage" in permitted and (not faults or rng.random() < 0.25):
        faults.append(_core.FaultAction(fault="power-outage", on="faulty-phase-ends"))
    while acts and not (faults := faults + drawn_actions(setting, setting.until * 0.95, rng)):
        pass
    faults += _ambushes([name for name in permitted if name in _AMBUSHES], faults, setting, rng)
    faults += [_core.FaultAction(fault=name, **draw(rng)) for name, (share, draw) in _NATURE.items()
               if name in permitted and rng.random() < share]
    faults += [_core.FaultAction(fault="knobs", action=rng.choice(values)) for values in knobs
               if rng.random() < 0.5]
    stops_clock = any(action.fault == "pause-clock-stopped" for action in faults)
    has_clients = any(each.role == "client" for each in setting.layout.machines)
    has_long_bursts = has_clients and (holds or not families) and rng.random() < 0.5
    options = {"burst": _LONG_BURST} if has_long_bursts else {}
    if has_long_bursts:  # a short error would mostly fall between two of them
        faults = [each.replace(on="sync-started") if each.fault == "disk-error" else each
                  for each in faults]
    if holds:
        faults.append(drawn_holds(setting.until, rng, nodes=range(setting.nodes)))
        options |= CORES
    return Injection(faults, options=options, beyond_budget=beyond_budget or stops_clock)


def _permitted(families: Sequence[str], beyond_budget: bool, setting: Setting) -> list[str]:
    named = faults_named(families)

    def wanted(name: str) -> bool:
        family = rows_by_name()[name]["family"]
        if name in families or name in _ONLY_BY_NAME:
            return name in families
        if name == "sync-failure" and not families:
            # Redis, for one, refuses the file that it leaves, as its manual says.
            return setting.layout.survives_failed_syncs
        return (beyond_budget or family != "beyond") and (not families or name in named)

    def possible(name: str) -> bool:
        return (_core.suits_programs(_core.FaultAction(fault=name))
                and (setting.has_leader or name != "partition-isolate-leader")
                and (bool(setting.damaged) or name not in ("bit-rot", "misdirected-write"))
                and (setting.nodes >= 5 or name != "partition-ring")
                and (setting.nodes >= 2 or not name.startswith("partition-")))

    return [name for name in (*_OUTAGES, *_BACKGROUND, *_CRASH_MODEL, "power-outage")
            if wanted(name) and possible(name)]


def _some(names: list[str], rng: random.Random) -> list[str]:
    """Leaves each name out with p = 1/2, but not all. Every family that remains is equally likely,
    however many faults it has. Damage excuses a server, so it is a family of its own, and rarer."""
    kept = [name for name in names if rng.random() < 0.5] or names
    families = ["damage" if name in DAMAGING else rows_by_name()[name]["family"] for name in kept]
    return [name for name, family in zip(kept, families, strict=True)
            for _ in range((8 if family == "damage" else 24) // families.count(family))]


def _outages(names: list[str], setting: Setting, rng: random.Random) -> list[_core.FaultAction]:
    faults, restarts = [], 0
    at = rng.uniform(0.02, 0.15) * setting.until
    # In a storm the faults are shorter, and each comes before the cluster has recovered.
    is_storm = random.Random(f"{setting.seed}/storm").random() < 0.25
    while names and at < setting.until * 0.95:
        action = _action(rng.choice(names), at, setting, rng)
        if is_storm:
            action = _shortened(action)
        if action.fault in MOMENTARY or action.fault in DAMAGING:
            restarts += {"all": setting.nodes, "majority": setting.nodes // 2 + 1}.get(
                action.target, 1)
        faults.append(action)
        if restarts >= _MAX_RESTARTS:
            names = [name for name in names if name not in MOMENTARY and name not in DAMAGING]
        felt = action.lasting or action.parameters["down-ms"] / 1e3
        # Some strikes come amid the failover that the one before has caused.
        is_early = rng.random() < 0.25
        at += (max(felt * rng.random(), 0.5) if is_early else
               felt + _between(rng, *((0.1, 1) if is_storm else (1, 8))))
    return faults


def _shortened(action: _core.FaultAction) -> _core.FaultAction:
    if action.fault in MOMENTARY:
        down = min(action.parameters["down-ms"], 1_000)
        return action.replace(parameters={**action.parameters, "down-ms": down})
    return action.replace(lasting=min(action.lasting, max(round(action.lasting / 4, 3), 0.2)))


def _ambushes(names: list[str], others: list[_core.FaultAction], setting: Setting,
              rng: random.Random) -> list[_core.FaultAction]:
    """Most seeds have some. They are mostly set where the operator acts, or another fault begins
    or ends, since servers then do what they rarely do."""
    if not names or rng.random() < 0.3:
        return []
    # A crash ends a narrow window, which few tries hit; so half of the seeds try nothing else.
    names = ["crash"] if "crash" in names and rng.random() < 0.5 else names
    stirs = [at for each in others if each.at for at in (each.at, each.at + each.lasting)
             if at < setting.until * 0.95 for _ in range(3 if each.action else 1)]
    ambushes = []
    for _ in range(rng.randint(1, _MAX_AMBUSHES)):
        at = (rng.choice(stirs) if stirs and rng.random() < 0.7
              else round(rng.uniform(0, setting.until * 0.8), 3))
        name, (moment, most) = rng.choice(names), rng.choice(_MOMENTS)
        fields = _AMBUSHES[name](rng)
        fields["lasting"] = min(fields["lasting"], setting.until - at)
        if "skip" in rows_by_name()[name]["parameters"]:
            fields["parameters"]["skip"] = int(_between(rng, 1, most + 1)) - 1
        ambushes.append(_core.FaultAction(fault=name, at=at, on=moment, **fields))
    return ambushes


def _action(name: str, at: float, setting: Setting, rng: random.Random) -> _core.FaultAction:
    fields = (_OUTAGES | _BACKGROUND)[name](rng)
    at = math.floor(at * 1e3) / 1e3
    fields["lasting"] = min(fields["lasting"], setting.until - at)
    if fields["target"] == "leader" and not setting.has_leader:
        fields["target"] = "random"
    if name in ("bit-rot", "misdirected-write"):
        fields["nodes"] = [rng.choice(setting.damaged)]
    return _core.FaultAction(fault=name, at=at, **fields)
