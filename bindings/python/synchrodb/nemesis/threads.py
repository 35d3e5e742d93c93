"""Holds: a thread of an unmodified program waits at an instruction, while the others go on."""

from __future__ import annotations

import random as _random
from dataclasses import dataclass, replace

from .. import _core
from .arguments import Moments, Seconds, Targets
from .base import Injection, Nemesis, Setting
from .faults import explicit, fault, given

AT_RANDOM, AT = "hold-at-random", "hold-at"
#: With one core, runtimes such as Go's and Tokio's would run nothing beside a held thread.
CORES = {"cores": 2}
#: Holds a second, and their microseconds. Together they take less time than one thread has.
_PACES = ((8, 100_000), (30, 20_000), (30, 20_000), (100, 5_000))


@dataclass(frozen=True)
class Holds(Nemesis):
    """Made by `holds`."""

    fault: Nemesis

    def inject(self, setting: Setting, rng: _random.Random) -> Injection:
        return replace(self.fault.inject(setting, rng), options=dict(CORES))

    def __repr__(self) -> str:
        return repr(self.fault).replace(f"fault({AT_RANDOM!r}", "holds(").replace("(, ", "(")


@explicit
def holds(*, every: Seconds | None = None, at: Moments | None = None,
          random: Seconds | None = None, lasting: Seconds | None = None,
          targets: Targets | None = None, per_second: int | None = None,
          hold_us: int | None = None) -> Nemesis:
    """Brings out races in unmodified programs. About `per_second` times a second, a thread
    waits for `hold_us` at an instruction that is drawn. Programs see two cores.

    >>> holds(per_second=100, hold_us=5_000)
    holds(per_second=100, hold_us=5000)
    """
    return Holds(fault(AT_RANDOM, **given(locals())))


def drawn_holds(until: float, rng: _random.Random, **aim: object) -> _core.FaultAction:
    """What a swarm has. `aim`: its `nodes` or its `target`, which the run does not draw, so that
    the holds that have struck can take its place."""
    per_second, microseconds = rng.choice(_PACES)
    return _core.FaultAction(fault=AT_RANDOM, lasting=until, parameters={
        "per-second": per_second, "hold-us": microseconds}).replace(**aim)
