"""Faults of an application's processes, and a mix of faults for applications.

The times of all faults in a test of an `App` count from the start of its processes.
"""

from __future__ import annotations

import math
import random as _random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from .. import _core
from ..display.text import nearest
from ..forms import faults_named
from .arguments import Moments, Seconds, refuse
from .base import Injection, Nemesis, Setting, Strikes, nothing
from .faults import explicit, fault, given
from .operators import ACTION, drawn_actions


@explicit
def app_pause(*, every: Seconds | None = None, at: Moments | None = None,
              random: Seconds | None = None, lasting: Seconds | None = None,
              process: int | str | None = None) -> Nemesis:
    """A process of an `App` stops for a while, and its clocks go on. `process`: its name, or its
    position in the App's `processes`; without it, one is drawn each time.

    >>> app_pause(every=5, lasting=2)
    fault('app-pause', every=5.0, lasting=2.0)
    """
    return fault("app-pause", **given(locals()))


@explicit
def app_kill(*, every: Seconds | None = None, at: Moments | None = None,
             random: Seconds | None = None, process: int | str | None = None,
             down_ms: int | None = None) -> Nemesis:
    """A process of an `App` dies without running a `finally`, and starts anew after `down_ms`.

    >>> app_kill(random=3, process=0)
    fault('app-kill', process=0, random=3.0)
    """
    return fault("app-kill", **given(locals()))


@explicit
def app_clock(*, every: Seconds | None = None, at: Moments | None = None,
              random: Seconds | None = None, lasting: Seconds | None = None,
              process: int | str | None = None, offset_ms: int | None = None) -> Nemesis:
    """The wall clock of a process of an `App` is off by `offset_ms`. Its monotonic clock is right.

    >>> app_clock(offset_ms=-30_000)
    fault('app-clock', offset_ms=-30000)
    """
    return fault("app-clock", **given(locals()))


def _between(rng: _random.Random, low: float, high: float) -> float:
    """Each order of magnitude is as likely as the others. Rounded to milliseconds."""
    return round(math.exp(rng.uniform(math.log(low), math.log(high))), 3)


STRIKES: Strikes = {
    "crash": ("cluster", lambda rng: {"target": rng.choice(["leader", "random"])}),
    "restart": ("cluster", lambda rng: {"target": rng.choice(["leader", "random"])}),
    "leadership-transfer": ("cluster", lambda rng: {}),
    "pause-clock-running": ("cluster", lambda rng: {"target": "leader",
                                                    "lasting": _between(rng, 0.2, 4)}),
    "partition-isolate-leader": ("cluster", lambda rng: {"lasting": _between(rng, 0.5, 4)}),
    "connection-reset": ("connection", lambda rng: {
        "target": "all", "lasting": _between(rng, 0.1, 5),
        "parameters": {"ppm": rng.choice([10_000, 50_000, 200_000])}}),
    "connection-stall": ("connection", lambda rng: {
        "target": "all", "lasting": _between(rng, 0.1, 5),
        "parameters": {"ppm": rng.choice([20_000, 100_000]),
                       "stall-ms": rng.choice([300, 3_000, 8_000])}}),
    "app-pause": ("app", lambda rng: {"lasting": _between(rng, 0.2, 15)}),
    "app-kill": ("app", lambda rng: {}),
    "app-clock": ("app", lambda rng: {
        "lasting": _between(rng, 1, 30),
        "parameters": {"offset-ms": rng.choice([-1, 1]) * rng.choice([500, 5_000, 120_000])}}),
}
#: Redis takes seconds to fail over, so its outages last longer. It hands over no leadership.
STRIKES_OF_PROGRAMS: Strikes = {
    **{name: strike for name, strike in STRIKES.items() if name != "leadership-transfer"},
    "crash": ("cluster", lambda rng: {
        "target": rng.choice(["leader", "leader", "random"]),
        "parameters": {"down-ms": rng.choice([300, 5_000, 10_000]), "while-writing-percent": 0}}),
    "pause-clock-running": ("cluster", lambda rng: {"target": "leader",
                                                    "lasting": _between(rng, 0.5, 10)}),
    "partition-isolate-leader": ("cluster", lambda rng: {"lasting": _between(rng, 2, 12)}),
}
#: The faults of which `app_swarm` draws.
APP_SWARM_FAULTS = tuple(STRIKES)
#: What the swarm does to an application's own servers: the chance of each, and its fields.
_OF_MACHINES: dict[str, tuple[float, Callable[[_random.Random], dict[str, Any]]]] = {
    "pause-clock-running": (0.25, lambda rng: {"lasting": _between(rng, 0.2, 10)}),
    "restart": (0.3, lambda rng: {"parameters": {"down-ms": rng.choice([300, 3_000])}}),
    "crash": (0.3, lambda rng: {"parameters": {"down-ms": rng.choice([300, 3_000]),
                                               "power-loss": rng.choice([0, 1, 1])}}),
    "delay": (0.4, lambda rng: {"lasting": _between(rng, 1, 30), "parameters": {
        "mean-us": rng.choice([3_000, 20_000, 100_000])}}),
    "partition-isolate-one": (0.4, lambda rng: {"lasting": _between(rng, 1, 30)}),
}
#: Beside such servers, a whole group brings more faults along.
_IMPLIED = {"connection": ("delay", "partition-isolate-one"), "cluster": (ACTION,)}
_NAMES = (*STRIKES, *(name for names in _IMPLIED.values() for name in names))


@dataclass(frozen=True)
class AppSwarm(Nemesis):
    """A mix of faults for an application; made by `app_swarm`."""

    names: tuple[str, ...]

    def inject(self, setting: Setting, rng: _random.Random) -> Injection:
        layout, strikes = setting.layout, setting.app_strikes or STRIKES
        has_servers = any(each.ports or each.role == "machine" for each in layout.machines)
        # Unless it is known how long the program runs, each seed aims at another span of time.
        span = min(_between(rng, 0.05, 30), setting.until)
        if has_servers and layout.seconds:
            span = min(layout.seconds, setting.until)
        names = [name for name in self.names
                 if name in strikes and (layout.has_nodes or strikes[name][0] != "cluster")]
        more = [name for name in self._with_implied(has_servers) if _victims(name, setting)]
        if not names and not more:
            refuse("faults", f"{', '.join(self.names)} cannot strike "
                   + ("real servers" if layout.has_nodes else "an application without Redis"))
        chosen = [name for name in names
                  if rng.random() < (0.25 if strikes[name][0] == "cluster" else 0.5)]
        chosen = chosen or ([] if more else [rng.choice(names)])
        actions = [each for name in chosen for each in _strikes(name, strikes, setting, span, rng)]
        while not (actions := actions + _of_machines(more, setting, span, rng)):
            pass
        return Injection(actions)

    def _with_implied(self, has_servers: bool) -> list[str]:
        implied = [name for group, names in _IMPLIED.items() for name in names
                   if _strikes_named(group) <= {*self.names} and (has_servers or name == ACTION)]
        return list(dict.fromkeys([*self.names, *implied]))


def _moment(span: float, rng: _random.Random) -> float:
    return math.floor(rng.uniform(0, span) * 1e3) / 1e3


def _strikes(name: str, strikes: Strikes, setting: Setting, span: float,
             rng: _random.Random) -> Iterator[_core.FaultAction]:
    group, draw = strikes[name]
    for _ in range(rng.randint(1, 3)):
        fields = draw(rng)
        if group == "app":
            process = rng.randrange(setting.processes)
            fields["parameters"] = {**fields.get("parameters", {}), "process": process}
        yield _core.FaultAction(fault=name, at=_moment(span, rng), **fields)


def _victims(name: str, setting: Setting) -> Sequence[str]:
    """Those at which the swarm aims a fault, besides the nodes."""
    layout = setting.layout
    servers = [each.name for each in layout.machines if each.role == "machine"]
    return {"pause-clock-running": servers, "restart": layout.with_data, "crash": layout.with_data,
            "delay": ["all"],
            "partition-isolate-one": [each.name for each in layout.machines
                                      if each.role != "operator"],
            ACTION: layout.actions}.get(name, ())


def _of_machines(names: list[str], setting: Setting, span: float,
                 rng: _random.Random) -> list[_core.FaultAction]:
    actions = [_core.FaultAction(fault=name, at=_moment(span, rng),
                                 target=rng.choice(_victims(name, setting)), **draw(rng))
               for name, (chance, draw) in _OF_MACHINES.items()
               if name in names and rng.random() < chance for _ in range(rng.randint(1, 2))]
    return actions + (drawn_actions(setting, span, rng) if ACTION in names else [])


def swarm_of_machines(families: Sequence[str], setting: Setting, rng: _random.Random) -> Injection:
    """What `swarm(*families)` injects into an application that has no nodes."""
    named = faults_named(families or ["all"])
    names = tuple(name for name in _NAMES if name in named and not name.startswith("app-"))
    if not names and families != ("none",):
        refuse("nemesis", f"no fault of {', '.join(families)} can strike an application without "
                          "Redis")
    return AppSwarm(names).inject(setting, rng) if names else Injection()


def app_swarm(*kinds: str) -> Nemesis:
    """Faults that each seed draws anew, for an `App` that runs for milliseconds or for a minute.

    `kinds`: `"cluster"` (crashes, restarts, pauses and partitions of servers, and an operator's
    actions), `"connection"` (resets, lost and late replies; beside the App's own servers also
    delays, and machines that are cut off), `"app"` (paused and killed processes, skewed clocks), or
    words as for `swarm` that name some of these, such as `"app-pause"` or `"all"`. Without
    any: `"cluster"` and `"connection"`.

    >>> app_swarm("connection", "app-kill")
    AppSwarm(names=('connection-reset', 'connection-stall', 'app-kill'))
    """
    words = _core.fault_words(kinds) or ("cluster", "connection")
    if words == ("none",):
        return nothing()
    wanted = {name for word in words for name in _strikes_named(word)}
    return AppSwarm(tuple(name for name in _NAMES if name in wanted))


def _strikes_named(word: str) -> set[str]:
    """A group goes before the family of its name, which has fewer of these faults."""
    named = ({name for name, (group, _) in STRIKES.items() if word in (group, "all")}
             or faults_named([word]) & {*_NAMES})
    if not named:
        known = [*dict.fromkeys(group for group, _ in STRIKES.values()), *_NAMES]
        refuse("faults", f"{word!r} is none of {', '.join(known)}{nearest(word, known)}")
    return named
