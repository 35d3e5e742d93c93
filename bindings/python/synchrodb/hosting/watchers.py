"""Invariants and live nemeses of a run of programs.

Programs show their state only to those who ask, so an invariant runs on the operator's machine. A
live nemesis runs in the tester and asks nobody, so the plan with its faults gives the same run.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from .. import _core
from ..verdict import Finding, unknown
from .machines import SECOND, HostedMachines
from .views import MachineView, View

if TYPE_CHECKING:  # agents need cloudpickle, which most tests do without
    from .agents import Agent

#: An invariant that has waited so long is called again, since its connection may be dead.
_PATIENCE = 5 * SECOND


class Watcher(Protocol):
    """An invariant or a live nemesis: a function that is called at intervals, or at set times."""

    @property
    def every(self) -> float | str | None:
        """The interval."""

    @property
    def at(self) -> Iterable[float | str]:
        """The set times."""


class InvariantSpec(Watcher, Protocol):
    """An `Invariant`, as backends see it."""

    @property
    def name(self) -> str:
        """The property that it watches."""

    @property
    def check(self) -> Callable[[Any], object]:
        """Says what is wrong, if anything is."""


class LiveNemesisSpec(Watcher, Protocol):
    """A `LiveNemesis`, as backends see it."""

    @property
    def strike(self) -> Callable[[Any], object]:
        """Gives the faults that begin now."""


class Watching(NamedTuple):
    """What a test has of both."""

    invariants: Sequence[InvariantSpec] = ()
    nemeses: Sequence[LiveNemesisSpec] = ()

    @property
    def checks(self) -> list[Callable[[Any], object]]:
        """The functions of the invariants."""
        return [each.check for each in self.invariants]


@dataclass
class _Asked:
    #: When it was called, unless that call has ended.
    open_since: int | None = None
    has_answered: bool = False
    last_error: str = ""


class Watchers:
    """Calls them in one run. `nodes` gives the views of its nodes. `operator`: the agent whose
    handler is an `Inspector` of the invariants' functions."""

    def __init__(self, watching: Watching, machines: HostedMachines, operator: Agent | None,
                 nodes: Callable[[], list[MachineView]],
                 check_faults: Callable[[list[_core.FaultAction]], object]) -> None:
        #: The plan, with the faults that live nemeses have begun.
        self.plan = machines.plan
        #: The violation that must end the run, and those that the plan tolerates.
        self.violation: Finding | None = None
        self.tolerated: list[Finding] = []
        self._watching, self._machines, self._operator = watching, machines, operator
        self._nodes, self._check_faults = nodes, check_faults
        self._asked = [_Asked() for _ in watching.invariants]
        self._origin = 0
        self._faults_are_over = False

    def begin(self) -> None:
        """Their times count from now, as those of the plan's faults do."""
        self._origin = self._machines.now
        for position, invariant in enumerate(self._watching.invariants):
            self._schedule(invariant, "invariant", functools.partial(self._check, position))
        for nemesis in self._watching.nemeses:
            self._schedule(nemesis, "nemesis", functools.partial(self._strike, nemesis))

    def end_faults(self) -> None:
        """From now on no live nemesis is called."""
        self._faults_are_over = True

    def doubts(self) -> list[Finding]:
        """An invariant whose servers have never answered has checked nothing."""
        return [unknown(f"the invariant {invariant.name} never got an answer",
                        asked.last_error or "It still waits; give its calls a timeout.")
                for invariant, asked in zip(self._watching.invariants, self._asked)
                if (asked.last_error or asked.open_since is not None) and not asked.has_answered]

    def _schedule(self, watcher: Watcher, what: str, look: Callable[[], None]) -> None:
        times = [round(_core.seconds(each) * SECOND) for each in watcher.at]
        every = 0 if watcher.every is None else round(_core.seconds(watcher.every) * SECOND)
        if watcher.every is not None and not every:
            raise _core.InvalidInput(f"{what}.every: must be more than 0")
        if not (every or times):
            raise _core.InvalidInput(f"{what}: give every= or at=: when it is to be called")

        def repeat() -> None:
            look()
            self._machines.after(every, repeat)

        for time in times:
            self._machines.after(time, look)
        if every:
            self._machines.after(every, repeat)

    def _view(self) -> View:
        machines = {each.name: MachineView(name=each.name, role=each.role, paused=bool(each.pauses),
                                           running=each.life is not None)
                    for each in self._machines.processes.values() if each.role != "operator"}
        return View((self._machines.now - self._origin) / SECOND, self._nodes(), machines)

    def _check(self, position: int) -> None:
        assert self._operator is not None
        asked, now = self._asked[position], self._machines.now
        if asked.open_since is None or now - asked.open_since > _PATIENCE:
            asked.open_since = now
            self._operator.call("inspect", position, self._view(), concurrent=True,
                                then=functools.partial(self._judge, position))

    def _judge(self, position: int, result: tuple[object, str]) -> None:
        (said, error), asked = result, self._asked[position]
        asked.open_since, asked.last_error = None, error
        asked.has_answered |= not error
        if said is None:
            return
        name, words = said if isinstance(said, tuple) else (
            self._watching.invariants[position].name, said)
        if not isinstance(words, str):
            raise TypeError("what an invariant returns: must be None, a text, or a pair of a "
                            f"property and a text, not {type(words).__name__}")
        finding = Finding("violation", name, name, f"{name}: {words}")
        self._machines.note(f"the invariant {name} fails: {words}")
        if name in self.plan.tolerated:
            self.tolerated.append(finding)
        else:
            self.violation = self.violation or finding

    def _strike(self, nemesis: LiveNemesisSpec) -> None:
        view = self._view()
        if self._faults_are_over or view.time >= self.plan.faulty_time:
            return
        said: Any = nemesis.strike(view)
        actions = [said] if isinstance(said, _core.FaultAction) else list(said or ())
        for action in actions:
            if not isinstance(action, _core.FaultAction):
                raise TypeError("what a nemesis returns: must be a FaultAction or a list of them, "
                                f"not {type(action).__name__}")
            action = action.replace(at=view.time)
            self._check_faults([action])
            self.plan = self.plan.replace(faults=[*self.plan.faults, action])
            self._machines.host.strike(action)
