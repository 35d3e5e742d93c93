"""An application in the simulator: against the store, a system, or only its own machines."""

from __future__ import annotations

import functools
import itertools
import random
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from .. import _core
from ..apps import failures
from ..apps.app import App
from ..apps.driver import NOTHING_TESTED
from ..apps.explanation import AppExplanation
from ..apps.machine import Machine
from ..apps.play import Outcome, Play
from ..apps.servers import NoServers, Servers, Store
from ..apps.transcript import history_events
from ..guests import endings
from ..guests.programs import Program, is_command, name_of
from ..histories.history import History
from ..hosting.arranging import amended, with_machines
from ..hosting.watchers import Watching
from ..nemesis.applications import APP_SWARM_FAULTS, swarm_of_machines
from ..nemesis.base import Injection, Layout, Setting
from ..nemesis.descriptions import parameter
from ..nemesis.swarms import Swarm
from ..servers.real_faults import is_nature
from ..traffic.event import Event
from ..verdict import excused
from . import programs
from .app_servers import SystemServers
from .base import NOT_REPEATED, Backend, Compared, Execution, State, TestSpec
from .details import Details, evidence
from .file_systems import weighed_for_ext4
from .needs import need, of_watchers, with_arguments

_FAULTS_OF_REDIS = ("those of Redis itself, such as a restart that forgets scripts and a failover "
                    "that loses writes (--server sentinel)")
#: The nodes of a store that a run turns out to need, though the test's probe did without.
_LATE_NODES = 3


@dataclass(frozen=True)
class Application(Backend):
    """The history of its runs has an operation for each command."""

    app: App
    #: Whether a violation under the supervisor counts only if a second run gives it too.
    confirms: bool = True
    watching: Watching = Watching()
    isolated = True
    has_sockets = True
    rules_of_repeating = (
        "The simulator decides time, random numbers and the order of threads. It does not decide "
        "what files hold, what C extensions do, addresses in a repr, or the order of a set of "
        "functions or classes")

    @property
    def slow(self) -> bool:  # type: ignore[override]
        """Whether commands take part."""
        return any(map(is_command, self.app.entries))

    def needs(self) -> list[str]:
        phases = {"setup": self.app.setup, "check": self.app.check}
        lists = {"application": self.app.processes, "services": self.app.services,
                 "machines": self.app.machines, "actions": self.app.actions}
        return [*(need(what, ", ".join(map(_called, entries)))
                  for what, entries in lists.items() if entries),
                *(need(phase, _called(entry)) for phase, entry in phases.items() if entry),
                *of_watchers(*self.watching)]

    def properties(self) -> list[str]:
        return [each.name for each in self.watching.invariants]

    @property
    def action_names(self) -> tuple[str, ...]:
        return self.app.action_names

    def check_host(self) -> None:
        """Only a run shows whether it needs the store."""

    # ---- Its machines.

    @property
    def _needs_operator(self) -> bool:
        return bool(self.watching.invariants)

    def _machines(self) -> list[_core.PlannedMachine]:
        named = [(each.name, each.role) for each in self.app.members]
        return [_core.PlannedMachine(name=name, role=role)
                for name, role in named + [("operator", "operator")] * self._needs_operator]

    def layout(self, test: TestSpec, may_run: bool) -> Layout:
        known = Layout(tuple(self._machines()), actions=self.action_names, with_data=tuple(
            each.name for each in self.app.members if each.machine and each.machine.data))
        is_alone = self.app.clients == 1 and not (self.app.services or self.app.machines)
        if is_alone or not may_run:
            return known
        # The application keeps what its probe has shown, also on its way to a campaign's workers.
        probed = vars(self.app).setdefault("_layouts", {})
        key = test.time_limit, test.nodes, self._needs_operator, self.call_arguments()
        if key not in probed:
            probed[key] = self._probe(test, known)
        return probed[key]

    def _probe(self, test: TestSpec, known: Layout) -> Layout:
        """Runs it without faults, to see who serves, who needs the supervisor, and for how long."""
        app = replace(self.app, debug=False)
        has_servers = bool(app.services or app.machines)
        plan = _core.Plan(system="programs", nodes=self._nodes_of_probe(test), time=test.time_limit,
                          workload=self.workload_plan(), machines=known.machines)

        def with_redis(plan: _core.Plan) -> _core.Plan:
            if not has_servers:
                raise _OnlyRedis
            return self._with_store(plan, test.nodes)

        play = Play(app, plan, functools.partial(self._servers, with_redis=with_redis))
        try:
            play.until_settled({})
        except _OnlyRedis:
            return known
        except _core.Error:
            pass  # each run raises it again
        plan, reached = play.plan, play.driver.reached if play.driver else {}
        for index, ports in reached.items():
            plan = amended(plan, [index], ports=sorted(ports))
        return known._replace(
            machines=plan.machines, has_nodes=bool(plan.nodes) or not (reached or app.machines),
            seconds=play.driver.duration / 1e9 if play.driver and app.processes else 0)

    def _nodes_of_probe(self, test: TestSpec) -> int:
        return 0

    def _with_store(self, plan: _core.Plan, nodes: int = _LATE_NODES) -> _core.Plan:
        super().check_host()
        return plan.replace(system=self.plan_system, nodes=nodes,
                            options={**self.default_options(), **plan.options})

    def _servers(self, plan: _core.Plan, with_redis: Any = None) -> Servers:
        return Store(plan) if plan.nodes else NoServers(plan, with_redis or self._with_store)

    # ---- Its faults.

    def draw_swarm(self, swarm: Swarm, setting: Setting, rng: random.Random) -> Injection:
        if setting.layout.has_nodes:
            return super().draw_swarm(swarm, setting, rng)
        return swarm_of_machines(swarm.families, setting, rng)

    def workload_plan(self) -> _core.WorkloadPlan:
        """A client of the simulated network for each process."""
        return _core.WorkloadPlan(clients=self.app.clients, rate=1, keys=1)

    def fault_kinds(self, plan: _core.Plan | None = None) -> dict[str, str]:
        """By the names that `--faults` takes."""
        has_nodes = plan is None or plan.nodes
        has_data = any(each.machine and each.machine.data for each in self.app.members)
        names = [name for name in APP_SWARM_FAULTS if self._has_node_fault(name) and has_nodes
                 or name.startswith(("app-", "connection-"))
                 or name == "pause-clock-running" and self.app.machines
                 or name in ("crash", "restart") and has_data]
        names += [_FAULTS_OF_REDIS] * bool(has_nodes and self.plan_system == "synchrodb")
        return {name: name for name in names + ["operator-action"] * bool(self.action_names)}

    def _has_node_fault(self, name: str) -> bool:
        return True

    def check_faults(self, faults: Iterable[_core.FaultAction], workload: str) -> None:
        self.check_actions(faults := list(faults))
        for action in faults:
            if action.fault.startswith("app-") and parameter(action, "process") >= self.app.clients:
                raise _core.InvalidInput(f"nemesis: {action.fault} strikes process "
                                         f"{parameter(action, 'process')}, but the App has "
                                         f"processes 0 to {self.app.clients - 1}")

    def execute(self, plan: _core.Plan, **record: Any) -> Execution:
        self.check_faults(plan.faults, self.app.name)
        play = self._play(self.app, plan)
        outcome = play.until_settled(record)
        finding, events, plan = outcome.finding, outcome.events, outcome.plan
        if self.confirms and finding.violated and outcome.is_supervised:
            finding = excused(finding, _how_another_differs(outcome, play)) or finding
            finding = weighed_for_ext4(
                finding, (each.text for each in events if each.kind == "notice"), plan,
                lambda other: self._play(self.app, other).until_settled({}).finding.violated)
        findings = [finding, *play.remarks]
        stalled = failures.stalled_part(self.app, findings)
        if stalled is not None and not self._ends_without_faults(stalled, plan):
            findings = failures.without_stalls(findings, plan.time)
        history = History(events=[{"index": index, **event}
                                  for index, event in enumerate(history_events(events))])
        explainer = functools.partial(AppExplanation, events=events,
                                      sources=endings.Sources(self.app, outcome.passwords))
        begun = {event.planned for event in events}
        unreached = [each for each in plan.faults
                     if not each.on and not is_nature(each) and (each.fault, each.at) not in begun]
        return Execution(plan, [*findings], history, outcome.recording, script=self.app.name,
                         logs=outcome.left.logs, passwords=outcome.passwords, unreached=unreached,
                         details=replace(_details(outcome), explainer=explainer))

    def _play(self, app: App, plan: _core.Plan) -> Play:
        return Play(app, with_machines(plan, replace(self, app=app)._machines()), self._servers,
                    self.watching, lambda faults: self.check_faults(faults, app.name))

    def _ends_without_faults(self, app: App, plan: _core.Plan) -> bool:
        finding = self.replaying()._play(app, plan.replace(faults=())).until_settled({}).finding
        return finding.verdict == "ok" or finding == NOTHING_TESTED

    def replaying(self) -> Application:
        return replace(self, confirms=False, watching=self.watching._replace(nemeses=()))

    def state_at(self, plan: _core.Plan, time: float | str) -> State:
        play = self._play(self.app, plan)
        play.until_settled({})
        return _core.contents(play.once({"stop_at": time}).recording.result)

    def may_shrink_to(self, plan: _core.Plan, smaller: _core.Plan) -> bool:
        return (smaller.workload, smaller.time) == (plan.workload, plan.time)

    def own_code(self, verdict: str) -> list[object]:
        # An unknown run may have waited for minutes, and one in the debugger waits for a person.
        return [] if verdict == "unknown" or self.app.debug else [self.app]

    def difference(self, run: Compared, other: Compared) -> str:
        return difference(run, other)


@dataclass(frozen=True)
class ApplicationOnSystem(Application, programs.OnSystem):
    """An application against the real servers of a `system`, in the place of the store."""

    slow = True

    def needs(self) -> list[str]:
        return [*programs.OnSystem.needs(self), *super().needs()]

    @property
    def action_names(self) -> tuple[str, ...]:
        return (*self.app.action_names, *self.system.action_names())

    def check_host(self) -> None:
        programs.OnSystem.check_host(self)

    @property
    def _needs_operator(self) -> bool:
        return True

    def layout(self, test: TestSpec, may_run: bool) -> Layout:
        return super().layout(test, may_run and bool(self.app.services or self.app.machines))

    def _nodes_of_probe(self, test: TestSpec) -> int:
        return test.nodes

    def _has_node_fault(self, name: str) -> bool:
        return self.suits(name)

    def check_faults(self, faults: Iterable[_core.FaultAction], workload: str) -> None:
        faults = list(faults)
        programs.check_faults(self.system, faults)
        super().check_faults(faults, workload)

    def _servers(self, plan: _core.Plan, with_redis: Any = None) -> Servers:
        return SystemServers(self.system, plan, self.watching.checks)

    def state_at(self, plan: _core.Plan, time: float | str) -> State:
        raise _core.Unsupported("at: the simulator cannot see into the servers of "
                                f"{type(self.system).__name__}; see run.logs")

    def may_shrink_to(self, plan: _core.Plan, smaller: _core.Plan) -> bool:
        return (super().may_shrink_to(plan, smaller)
                and (smaller.nodes, smaller.noise_key) == (plan.nodes, plan.noise_key))


class _OnlyRedis(Exception):
    """Ends the probe of an application that has no servers of its own."""


def _details(outcome: Outcome) -> Details:
    return Details(events=outcome.events, machine_events=outcome.left.machine_events,
                   installed_files=outcome.left.installed_files, call_log=outcome.call_log,
                   holds=outcome.holds)


def _called(entry: Any) -> str:
    if isinstance(entry, Machine):
        return _called(entry.program)
    if isinstance(entry, functools.partial):
        return with_arguments(name_of(entry), *entry.args, **entry.keywords)
    return with_arguments(name_of(entry), *entry.arguments if isinstance(entry, Program) else ())


def _how_another_differs(one: Outcome, play: Play) -> str:
    other = play.once({})
    words = _first_difference(one.events, other.events)
    if not words and one.finding[:3] != other.finding[:3]:
        words = f"the second ends with {other.finding.cause or 'success'}"
    return words and f"{NOT_REPEATED}: {words}" + evidence(
        _details(one), _details(other), lambda: _details(play.once({})))


def _first_difference(first: Sequence[Event], second: Sequence[Event]) -> str:
    def said(event: Event | None) -> str:
        if event is None:
            return "nothing more"
        return (f"{event.text} by {event.lane} at {endings.place(event.site)} "
                f"({event.time / 1e9:.6f} s)")

    def facts(event: Event | None) -> object:
        """Without the name of the thread, which libraries make of an object's address."""
        return event and (event.text, event.process, endings.place(event.site), event.time)

    commands = ([event for event in each if event.kind == "command"] for each in (first, second))
    for one, two in itertools.zip_longest(*commands):
        if facts(one) != facts(two):
            return f"one sends {said(one)}, the other {said(two)}"
    return ""


def difference(run: Compared, other: Compared) -> str:
    """Where two `Run`s of an application first differ; empty: they are the same."""
    if words := _first_difference(run.details.events or (), other.details.events or ()):
        return words
    if (run.verdict, run.cause) != (other.verdict, other.cause):
        return f"one ends with {run.cause or 'success'}, the other with {other.cause or 'success'}"
    return "" if run.digest == other.digest else (
        "they differ in the later part of a long value, or in the order of their connections")
