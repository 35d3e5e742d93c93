"""What an operator does by the user's own code, and when the first boot may be struck."""

from __future__ import annotations

import math
import random as _random
from dataclasses import dataclass

from .. import _core
from .arguments import Moments, Seconds, Targets, checked_targets
from .base import Injection, Nemesis, Setting
from .faults import Fault
from .schedule import schedule

ACTION = "operator-action"


@dataclass(frozen=True)
class Action(Nemesis):
    """One of the user's actions, on a schedule; made by `action`."""

    name: str
    fault: Fault

    def inject(self, setting: Setting, rng: _random.Random) -> Injection:
        moments = self.fault.inject(setting, rng).faults
        return Injection([each.replace(action=self.name) for each in moments])

    def __repr__(self) -> str:
        return repr(self.fault).replace(f"fault({ACTION!r}", f"action({self.name!r}", 1)


def action(name: str, *, every: Seconds | None = None, at: Moments | None = None,
           random: Seconds | None = None, targets: Targets = "random") -> Nemesis:
    """The operator calls a cluster's method that is marked with `synchrodb.action`, for each of the
    `targets`, or runs one of an `App`'s `actions`.

    >>> action("compact", every=5, targets="leader")
    action('compact', every=5.0, targets='leader')
    """
    if not isinstance(name, str):
        raise TypeError(f"name: must be a text, not {type(name).__name__}")
    return Action(name, Fault(ACTION, schedule(every, at, random, None), checked_targets(targets),
                              ()))


def drawn_actions(setting: Setting, span: float, rng: _random.Random) -> list[_core.FaultAction]:
    """What a swarm has the operator do within so many seconds: each action with p = 1/2."""
    return [_core.FaultAction(fault=ACTION, action=name, target="random",
                              at=math.floor(rng.uniform(0, span) * 1e3) / 1e3)
            for name in setting.layout.actions if rng.random() < 0.5
            for _ in range(rng.randint(1, 2))]


@dataclass(frozen=True)
class FirstBoot(Nemesis):
    """Made by `first_boot`."""

    def inject(self, setting: Setting, rng: _random.Random) -> Injection:
        return Injection(options={"strike-first-boot": 1})

    def __repr__(self) -> str:
        return "first_boot()"


def first_boot() -> Nemesis:
    """The disks of unmodified programs are not synced before the faults begin, so a loss of power
    may take what their first boot has written.

    >>> first_boot().faults(nodes=3, until=10)
    []
    """
    return FirstBoot()
