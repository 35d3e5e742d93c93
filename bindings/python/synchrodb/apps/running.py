"""Simulated runs of applications."""

from __future__ import annotations

import collections
import itertools
import warnings
import weakref
from collections.abc import Iterable
from typing import Any

from .. import _core
from ..guests import endings
from ..guests.children import zygote_for
from ..histories.history import History
from ..runs.run import Run, recorded_tables
from ..simulation.repeats import SAMPLE, NotRepeatable
from .app import App
from .driver import Driver
from .explanation import AppExplanation
from .fault_words import parameter
from .transcript import Event, history_events

_runs: collections.Counter[int] = collections.Counter()

_REMEDY = ("The simulator decides time, random numbers and the order of threads. It does not "
           "decide what files hold, what C extensions do, id(), or the order of a set of objects "
           "that have no __hash__ of their own")


class AppRun(Run):
    """A simulated run of an `App`. Its history has an operation for each command."""

    #: All commands, messages, output and faults, in order.
    events: list[Event]
    _sources: endings.Sources

    def _explanation(self) -> AppExplanation:
        return AppExplanation(self.violated, self.detail, self.reproduce, self.events,
                              self._sources)

    def _may_shrink_to(self, plan: _core.Plan) -> bool:
        assert self.plan is not None
        return plan.workload == self.plan.workload and plan.time == self.plan.time

    def row(self) -> dict[str, Any]:
        """The run as a row of a campaign, with its `cause`."""
        return {**super().row(), "detail": self.detail, "cause": self.cause}


def workload_plan(app: App) -> _core.WorkloadPlan:
    """A client of the simulated network for each process. The rest means nothing here."""
    return _core.WorkloadPlan(clients=app.clients, rate=1, keys=1)


def check_faults(workload: Any, faults: Iterable[_core.FaultAction]) -> None:
    """Refuses faults of processes that a workload does not have."""
    for action in faults:
        if not action.fault.startswith("app-"):
            continue
        if not isinstance(workload, App):
            raise _core.InvalidInput(f"nemesis: {action.fault} strikes the processes of an App, "
                                     f"but the workload is {workload.name}")
        if parameter(action, "process") >= workload.clients:
            raise _core.InvalidInput(f"nemesis: {action.fault} strikes process "
                                     f"{parameter(action, 'process')}, but the App has processes 0 "
                                     f"to {workload.clients - 1}")


def _play(app: App, plan: _core.Plan, **wishes: Any) -> tuple[Any, Driver]:
    check_faults(app, plan.faults)
    with zygote_for(app, "simulated") as zygote:
        driver = Driver(app, plan, zygote)
        recording = _core.run_application(plan, driver.step, **wishes)
        driver.close()
    return recording, driver


def _run(app: App, plan: _core.Plan, **wishes: Any) -> AppRun:
    recording, driver = _play(app, plan, **wishes)
    result, finding = recording.result, driver.finding
    if result.verdict != "ok" or finding is None:
        finding = endings.unknown("the simulated cluster failed, not the program",
                                  f"{result.violated}: {result.detail}")
    run = AppRun(verdict=finding.verdict, violated=finding.violated, detail=finding.detail,
                 history=History(events=[{"index": index, **event} for index, event
                                         in enumerate(history_events(driver.events))]),
                 plan=plan, result=result, recorded=recorded_tables(recording), script=app.name,
                 replay=lambda **again: _run(app, plan, **again))
    run.cause, run.events, run._sources = finding.cause, driver.events, endings.Sources(app)
    return run


def simulate(app: App, plan: _core.Plan, **wishes: Any) -> AppRun:
    """Runs an application under a plan. Now and then it does so twice, and warns with
    `NotRepeatable` if the runs differ."""
    run = _run(app, plan, **wishes)
    if id(app) not in _runs:
        weakref.finalize(app, _runs.pop, id(app))
    _runs[id(app)] += 1
    if _runs[id(app)] % SAMPLE == 1 and run.verdict != "unknown" and not app.debug:
        if differs := difference(run, _run(app, plan)):
            warnings.warn(f"seed {run.seed} gives different runs: {differs}. {_REMEDY}",
                          NotRepeatable, stacklevel=3)
    return run


def state_at(app: App, plan: _core.Plan, time: float | str) -> list[Any]:
    """Every machine of the cluster at a moment, by replay."""
    return _core.contents(_play(app, plan, stop_at=time)[0].result)


def difference(run: AppRun, other: AppRun) -> str:
    """Where two runs first differ; empty: they are the same."""
    def said(event: Event | None) -> str:
        if event is None:
            return "nothing more"
        return (f"{event.text} by {event.lane} at {endings.place(event.site)} "
                f"({event.time / 1e9:.6f} s)")

    commands = ([event for event in each.events if event.kind == "command"]
                for each in (run, other))
    for one, two in itertools.zip_longest(*commands):
        if said(one) != said(two):
            return f"one sends {said(one)}, the other {said(two)}"
    if (run.verdict, run.cause) != (other.verdict, other.cause):
        return f"one ends with {run.cause or 'success'}, the other with {other.cause or 'success'}"
    return "" if run.digest == other.digest else (
        "they differ in the later part of a long value, or in the order of their connections")
