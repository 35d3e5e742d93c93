"""What the simulator chooses for a seed: rare paths in the code, odd knobs, any fault."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from .. import _core
from .arguments import refuse
from .base import Injection, Nemesis, Setting


@dataclass(frozen=True)
class Swarm(Nemesis):
    """The simulator's own choice of faults for a seed; made by `swarm`."""

    families: tuple[str, ...]
    beyond_budget: bool
    code_only: bool = False

    def inject(self, setting, rng):
        return (setting.draw_swarm or swarm_for_store)(self, setting, rng)


def swarm_for_store(swarm: Swarm, setting: Setting, rng: random.Random) -> Injection:
    """The faults, rare paths and knobs of the simulator's own plan for the seed."""
    shape = _core.PlanShape(faults=swarm.families, **_shape(swarm, setting))
    return _injection(swarm, setting, _core.generate_plan(setting.seed, shape))


def swarm_for_protocols(swarm: Swarm, setting: Setting) -> Injection:
    """The same without what only the store can have, and aimed at what the protocol declares."""
    if swarm.families and not any(map(_may_suit_protocols, swarm.families)):
        refuse("nemesis", f"no fault of {', '.join(swarm.families)} suits a protocol")
    return _injection(swarm, setting, for_protocols(
        setting.seed, swarm.families, setting.vocabulary, **_shape(swarm, setting)))


def _shape(swarm: Swarm, setting: Setting) -> dict[str, Any]:
    return {"nodes": setting.nodes, "time": setting.time, "options": setting.options,
            "beyond_budget": swarm.beyond_budget}


def _injection(swarm: Swarm, setting: Setting, plan: _core.Plan) -> Injection:
    faults = [] if swarm.code_only else [
        action.replace(lasting=min(action.lasting, setting.until - action.at))
        for action in plan.faults if action.at < setting.until]
    return Injection(faults, dict(plan.buggify), dict(plan.options), swarm.beyond_budget)


def for_protocols(seed: int, families: Iterable[str], declared: _core.Vocabulary | None = None,
                  **shape: Any) -> _core.Plan:
    """The plan that a seed draws from `families` for a `PlanShape`'s other fields, without the
    faults that make no sense for a protocol of one's own. Faults aim at what is `declared`."""
    asked = _core.fault_words(families if isinstance(families, str) else tuple(families))
    return _core.generate_protocol_plan(seed, _core.PlanShape(faults=asked, **shape),
                                        declared or _core.Vocabulary())


def _may_suit_protocols(word: str) -> bool:
    """False if a word names faults, but none that a protocol can have."""
    named = _core.select_faults(word)
    return not named or any(_core.suits_protocols(_core.FaultAction(fault=name)) for name in named)


def buggify() -> Nemesis:
    """Named sites in the engine take their rare path, drawn for the seed.

    >>> buggify().faults(nodes=3, until=10)
    []
    """
    return Swarm(("buggify",), False, code_only=True)


def knobs() -> Nemesis:
    """Tuning knobs take odd values, drawn for the seed; what the test fixes stays.

    >>> knobs()
    Swarm(families=('knobs',), beyond_budget=False, code_only=True)
    """
    return Swarm(("knobs",), False, code_only=True)


def swarm(*families: str, beyond_budget: bool = False) -> Nemesis:
    """What the simulator would do of itself: each fault is left out with p = 1/2, what remains
    strikes at odd times and in storms. `families`: only from these families, names or first words
    (`"network"`, `"crash"`, `"partition"`); none: from all. With several groups, slots move in
    every swarm that may have `"slot-move"`; naming it gives the test 2 to 8 groups by default.
    For a test with a `protocol` it leaves out what only makes sense for SynchroDB's engine, and
    aims at the roles, events and message types that the protocol declares. For a test with a
    `system` it draws fewer and longer faults, and only those that can strike real servers.

    >>> swarm("network", "process")
    Swarm(families=('network', 'process'), beyond_budget=False, code_only=False)
    """
    # Only programs have an operator's actions and holds, so the store's shape would refuse these.
    words = _core.fault_words(families)
    _core.PlanShape(faults=[word for word in words
                            if not word.startswith(("operator", "threads", "hold"))])
    return Swarm(words, beyond_budget)


def drawn_from(faults: str | Sequence[str], draw: Callable[..., Nemesis] = swarm) -> Nemesis | None:
    """The nemesis that `--faults`, or a text as a test's `nemesis`, stands for. `draw`: what makes
    it of the words.

    >>> drawn_from("crash,partition") == swarm("crash", "partition"), drawn_from("none")
    (True, None)
    """
    words = _core.fault_words(faults)
    if words == ("none",):
        return None
    return draw(*words)
