"""A workload on the servers of a `Cluster`, which run on simulated machines in virtual time.

The cluster forms; then the plan's time begins, with the phases of `phases.py`.
"""

from __future__ import annotations

import functools
import random
import weakref
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from .. import _core
from ..checkers.base import Checker
from ..display.passwords import Passwords
from ..guests import endings, traced
from ..guests.system_calls import CallLog
from ..histories.history import History
from ..hosting.arranging import PlayAgain, remarks_on_prepared, with_machines
from ..hosting.machines import SECOND, HostedMachines
from ..hosting.tape import decoded
from ..hosting.watchers import Watchers, Watching
from ..nemesis.applications import STRIKES_OF_PROGRAMS
from ..nemesis.base import Injection, Layout, Setting, Strikes
from ..nemesis.descriptions import describe_fault
from ..nemesis.programs import swarm_for_programs
from ..nemesis.swarms import Swarm
from ..servers.base import Cluster
from ..servers.keyspace import Keyspace
from ..servers.knobs import choices_of
from ..servers.machine import MachineEvent
from ..servers.orders import Order, Report
from ..verdict import conclude, remark, unknown
from ..workloads.base import Outcome, Workload
from .availability import AVAILABILITY
from .base import (NOT_REPEATED, SAMPLE_EVERY, Backend, Execution, State, TestSpec,
                   settings_caveat)
from .cluster_workload import CALL_TIMEOUT
from .details import evidence
from .file_systems import weighed_for_ext4
from .needs import need, of_watchers
from .phases import LATER, Phases
from .scripted import RunRandom, Scripted

if TYPE_CHECKING:
    from ..servers.simulated import ClusterAgent, SimulatedServers

#: A call takes at least so many nanoseconds, or a workload that retries at once would hold up time.
_SHORTEST_CALL = 100_000
_PROBE_SECONDS = 5
#: By the class of a system and by its test's code: the machines, as a probe has found them.
_probed: weakref.WeakKeyDictionary[type, dict[object, tuple[_core.PlannedMachine, ...]]] = (
    weakref.WeakKeyDictionary())


class _Probed(Exception):
    """Ends a probe."""


def check_faults(system: Cluster, faults: Iterable[_core.FaultAction]) -> None:
    """Refuses, by name, a fault that cannot strike this system's servers."""
    for action in faults:
        by_role = (action.fault == "partition-isolate-leader"
                   or action.target in ("leader", "follower", "followers"))
        if action.fault.startswith("app-"):
            continue
        if not _core.suits_programs(action):
            only_aim = _core.suits_programs(_core.FaultAction(fault=action.fault))
            aim = f" aimed at {action.on or action.message or action.target}" if only_aim else ""
            raise _core.Unsupported(f"nemesis: {action.fault}{aim} cannot strike the servers of "
                                    f"{type(system).__name__}; it needs the simulator's own nodes")
        if by_role and not system.reports_leader:
            raise _core.Unsupported(f"nemesis: {action.fault} aims by role, and "
                                    f"{type(system).__name__} does not define leader_seen_by")


@dataclass(frozen=True)
class OnSystem(Backend):
    """What the servers of a `system` bring to a test, whoever their clients are."""

    plan_system = "programs"
    system: Cluster
    slow = True
    always_writes = False
    has_servers = has_sockets = True

    @property
    def has_leader(self) -> bool:
        return self.system.reports_leader

    @property
    def action_names(self) -> tuple[str, ...]:
        return self.system.action_names()

    @property
    def app_strikes(self) -> Strikes:
        return STRIKES_OF_PROGRAMS

    def draw_swarm(self, swarm: Swarm, setting: Setting, rng: random.Random) -> Injection:
        return swarm_for_programs(swarm.families, swarm.beyond_budget, setting, rng)

    def default_options(self, test: TestSpec | None = None,
                        faults: Iterable[_core.FaultAction] = ()) -> dict[str, int]:
        return {}

    @property
    def _expression(self) -> str:
        return Cluster.as_expression(self.system, len(self.system.nodes))

    def call_arguments(self) -> str:
        return f", system={self._expression}"

    def check_host(self) -> None:
        traced.require()

    def needs(self) -> list[str]:
        return [need("system", self._expression)]

    def caveats(self) -> dict[str, str]:
        simulated = self.system.unstarted_copy(len(self.system.nodes), simulated=True)
        return settings_caveat(simulated.changed_settings())

    def suits(self, fault: str) -> bool:
        return _core.suits_programs(_core.FaultAction(fault=fault))


class _VirtualStage:
    """One run: the phases in the simulator's steps, and each client in a process of its own."""

    def __init__(self, servers: SimulatedServers, machines: HostedMachines,
                 backend: Programs) -> None:
        self._servers, self._machines, self._backend = servers, machines, backend
        self.cluster, self.health = servers.cluster, servers.health
        self.keyspace: Keyspace | None = None
        self.reports: deque[Report] = deque()
        #: When the plan's time began.
        self.origin = 0
        #: None until the cluster has formed.
        self.phases: Phases | None = None
        self.watchers = Watchers(backend.watching, machines, servers.operator, servers.views,
                                 lambda faults: backend.check_faults(faults, backend.workload.name))
        self._script = self._play()
        self._clients = [self._client(number) for number in range(backend.workload.clients)]

    def step(self, host: _core.ApplicationHost, now: int) -> int | None:
        """Runs all that can run now. Returns when to be called again; None: the run is over."""
        machines, health, faults = self._machines, self.health, host.fault_changes()
        machines.take_news(host, now)
        self._servers.step(host, now, faults)
        for serial, action, begins, victims in faults:
            is_aimed = victims and not action.nodes
            if is_aimed and not machines.strike(serial, action, begins, victims):
                name = machines.plan.machines[victims[0]].name
                self._servers.note("fault", describe_fault(action, begins, process=name))
        while health.ending is None:
            machines.run()
            self._check_addresses()
            health.ending = health.ending or self.watchers.violation
            if health.ending is not None or (wake := next(self._script, None)) is None:
                break
            if wake > self.now:
                return machines.next_turn(min(wake + self.origin, now + 60 * SECOND))
        return None

    def _check_addresses(self) -> None:
        for address, (process, thread, site) in self._machines.network.unserved.items():
            where = f" at {endings.Sources(process.guest).cited(site)}" * (site is not None)
            raise _core.Unsupported(
                f"system: a connection to {address[0]}:{address[1]} is not available in the "
                f"simulator, where a cluster's code reaches only its nodes\n"
                f"  {process.name}{where}")

    def _play(self) -> Iterator[int]:
        servers, machines, backend = self._servers, self._machines, self._backend
        while not servers.ready:
            yield LATER
        self.origin, self.keyspace = machines.now, servers.keyspace
        self.phases = Phases(self, machines.plan, backend.workload, backend.generator,
                             RunRandom(machines.host.draw), CALL_TIMEOUT)
        self.announce("the cluster has formed, and the clients begin")
        machines.begin_faults()
        self.watchers.begin()
        yield from self.phases.play()

    def _client(self, number: int) -> ClusterAgent:
        from ..servers.remote import Client
        from ..servers.simulated import ClusterAgent

        agent: ClusterAgent = ClusterAgent(
            self._servers, self._machines, number,
            lambda: Client(self.cluster, number, CALL_TIMEOUT, agent.process.lives > 0))
        return agent

    def _take_report(self, given_at: int, report: Report | None) -> None:
        if report is not None:
            if self._backend.is_probe:
                raise _Probed
            early = given_at + _SHORTEST_CALL - self._machines.now
            take = functools.partial(self.reports.append, report)
            self._machines.after(early, take) if early > 0 else take()

    # ---- A `Stage`.

    @property
    def now(self) -> int:
        return self._machines.now - self.origin

    @property
    def recovering(self) -> bool:
        return not self._servers.ready

    def give(self, client: int, order: Order) -> None:
        agent = self._clients[client]
        take = functools.partial(self._take_report, self._machines.now)
        if order.call is None and not agent.has_begun:
            return
        node = order.node.id if order.node else min(self.cluster.nodes)
        lost = order.call and Report(client, Outcome("unknown", why="its client was killed"), node)
        agent.call("carry_out", order, then=take, lost=functools.partial(take, lost))

    def end_faults(self) -> None:
        self.watchers.end_faults()
        self._machines.end_faults()
        self.announce("all faults end")

    def begin_recovery(self) -> None:
        self._servers.await_recovery()

    def announce(self, text: str) -> None:
        self._servers.note("phase", text)


@dataclass(frozen=True)
class Programs(OnSystem):
    """Runs a copy of `system` for each plan. `generator` and `checker` replace the workload's.
    `options` are the test's, which only a `LocalCluster` takes."""

    workload: Workload
    generator: object = None
    checker: Checker | None = None
    options: Mapping[str, int] = field(default_factory=dict)
    #: Whether a violation counts only if a second run gives it too.
    confirms: bool = True
    watching: Watching = Watching()
    is_probe: bool = False
    serves_within: float | None = None
    rules_of_repeating = (
        "The simulator decides time, random numbers and the order of threads. It does not decide "
        "what installed files hold, what the processor's RDRAND returns, or what the cluster's "
        "Python code keeps outside the cluster object")

    def needs(self) -> list[str]:
        clients = Scripted(self.workload, self.generator, self.checker)
        within = [need(AVAILABILITY, f"within {self.serves_within} s")] * bool(self.serves_within)
        return [*super().needs(), *clients.needs(), *of_watchers(*self.watching), *within]

    def properties(self) -> list[str]:
        return [*(each.name for each in self.watching.invariants),
                *[AVAILABILITY] * bool(self.serves_within)]

    def _machines(self) -> tuple[_core.PlannedMachine, ...]:
        return (*(_core.PlannedMachine(name=f"client-{number}", role="client")
                  for number in range(self.workload.clients)),
                _core.PlannedMachine(name="operator", role="operator"))

    def layout(self, test: TestSpec, may_run: bool) -> Layout:
        kinds = type(self.system), self.system.client_type
        # Without a library, the package's clients run on greenlets, so a probe would cost a boot.
        is_ours = all(each.__module__.startswith("synchrodb.") for each in kinds if each)
        if is_ours and not self.system.client_library or not may_run or traced.unavailable():
            return self._layout(self._machines())
        probed, key = _probed.setdefault(kinds[0], {}), (kinds[1], *self.needs())
        if key not in probed:
            probed[key] = self._probe()
        return self._layout(probed[key])

    def _layout(self, machines: tuple[_core.PlannedMachine, ...]) -> Layout:
        return Layout(machines, actions=self.action_names,
                      knobs=choices_of(self.system.knobs(), self.system.options),
                      survives_failed_syncs=self.system.survives_failed_syncs)

    def _probe(self) -> tuple[_core.PlannedMachine, ...]:
        """Runs it without faults until a call has ended, to see who needs the supervisor. A run
        finds that out by itself too, but must then boot the servers again."""
        plan = _core.Plan(system=self.plan_system, nodes=len(self.system.nodes),
                          time=_PROBE_SECONDS, workload=self.workload_plan(),
                          machines=self._machines(), options=self.options)
        probing = replace(self, watching=Watching(), is_probe=True)
        while True:
            try:
                probing._play(plan)
            except PlayAgain as again:
                plan = again.plan
                continue
            except Exception:  # noqa: BLE001 (it has ended, or each run raises this again)
                pass
            return tuple(plan.machines)

    def workload_plan(self) -> _core.WorkloadPlan:
        return _core.WorkloadPlan(clients=self.workload.clients, rate=self.workload.rate)

    def check_faults(self, faults: Iterable[_core.FaultAction], workload: str) -> None:
        faults = list(faults)
        super().check_faults(faults, workload)
        check_faults(self.system, faults)
        for action in faults:
            if action.action and action.target.startswith(("client", "operator")):
                raise _core.InvalidInput(f"nemesis: the action {action.action} is for nodes, not "
                                         f"for {action.target}")

    def execute(self, plan: _core.Plan, **record: Any) -> Execution:
        if plan.nodes != len(self.system.nodes):
            raise _core.InvalidInput(f"nodes: the plan has {plan.nodes}, the system "
                                     f"{len(self.system.nodes)}")
        self.check_faults(plan.faults, self.workload.name)
        saved, plan = plan, with_machines(plan, self._machines())
        plan, done = self._until_settled(plan, record)
        done.findings += remarks_on_prepared(saved, done.plan)
        found = conclude(done.findings, plan.tolerated)
        if self.confirms and found.verdict == "violation":
            if difference := _difference(done, other := self._play(plan)):
                done.findings = [unknown(NOT_REPEATED, (
                    f"The first of two runs violated {found.violated}, and {difference}."
                    f"{evidence(done.details, other.details, lambda: self._play(plan).details)}\n"
                    f"{self.rules_of_repeating}."))]
            else:
                self._weigh_for_ext4(done, plan, found.violated)
        return done

    def _weigh_for_ext4(self, done: Execution, plan: _core.Plan, violated: str) -> None:
        losses = [each.text for each in done.details.machine_events if each.kind == "power-lost"]

        def violated_by(other: _core.Plan) -> str:
            return conclude(self._until_settled(other, {})[1].findings, plan.tolerated).violated

        for index, each in enumerate(done.findings):
            if each is not None and each.violated == violated:
                done.findings[index] = weighed_for_ext4(each, losses, plan, violated_by)
                return

    def _until_settled(self, plan: _core.Plan,
                       record: dict[str, Any]) -> tuple[_core.Plan, Execution]:
        """Returns the plan that has been played to its end."""
        while True:
            try:
                return plan, self._play(plan, **record)
            except PlayAgain as again:
                plan = again.plan

    def _play(self, plan: _core.Plan, **record: Any) -> Execution:
        servers = simulated_servers(self.system, plan, keyspace=True, checks=self.watching.checks)
        servers.cluster.accept_test(self, plan)
        # These tables are small, and another run to get them would take seconds.
        record |= {"trace": True, "sample_every": record.get("sample_every") or SAMPLE_EVERY}
        machines = HostedMachines(plan, servers, self._expression, [], Passwords())
        servers.join(machines)
        stage = _VirtualStage(servers, machines, self)
        try:
            with machines, CallLog() as call_log:
                recording = servers.run(stage.step, **record)
        except BaseException as error:
            vars(error).update(history=stage.phases.history() if stage.phases else [])
            raise
        done = self._judged(plan, stage, recording.result)
        done.plan = servers.completed(stage.watchers.plan)
        done.findings = [servers.refusals.weigh(each) for each in done.findings if each]
        verdict = conclude(done.findings, plan.tolerated).verdict
        if verdict == "ok":
            done.findings.append(remark(str(servers.refusals)))
        done.recording, done.script = recording, self.workload.name
        done.logs, done.passwords = servers.logs(), machines.passwords
        events = [*servers.events, *_of_clients(machines, with_words=verdict == "violation")]
        if verdict == "violation" and stage.phases is not None:
            events += [MachineEvent(time + stage.origin, node, "asked", str(process))
                       for (process, time), node in stage.phases.interpreter.asked_nodes.items()]
        done.details = replace(done.details, call_log=call_log, holds=machines.holds.listed(),
                               machine_events=sorted(events, key=lambda event: event.time),
                               installed_files=servers.installed_files)
        return done

    def _judged(self, plan: _core.Plan, stage: _VirtualStage, result: _core.RunResult) -> Execution:
        if stage.health.ending is None and not (stage.phases and stage.phases.complete):
            stage.health.ending = unknown("the simulator ended the run early", result.detail)
        if stage.phases is None:
            return Execution(plan, [stage.health.ending], History.from_events([]))
        done = stage.phases.judge(self.checker, self.serves_within)
        done.findings += [*stage.watchers.tolerated, *stage.watchers.doubts()]
        return done

    def replaying(self) -> Programs:
        return replace(self, confirms=False, watching=self.watching._replace(nemeses=()))

    def state_at(self, plan: _core.Plan, time: float | str) -> State:
        raise _core.Unsupported(f"at: the simulator cannot see into the servers of "
                                f"{type(self.system).__name__}; see run.logs and run.samples")

    def may_shrink_to(self, plan: _core.Plan, smaller: _core.Plan) -> bool:
        """The cluster and the workload are given. Other noise is not worth runs of seconds."""
        return all(getattr(smaller, name) == getattr(plan, name)
                   for name in ("nodes", "workload", "noise_key"))


def simulated_servers(system: Cluster, plan: _core.Plan, **how: Any) -> SimulatedServers:
    """`SimulatedServers`, or an error that names the optional package that they need."""
    try:
        from ..servers.simulated import SimulatedServers
    except ModuleNotFoundError as error:
        if error.name not in ("cloudpickle", "greenlet"):
            raise
        raise _core.Unsupported(f"system: needs the package {error.name} (Debian: "
                                f"python3-{error.name})") from None
    return SimulatedServers(system, plan, **how)


def _of_clients(machines: HostedMachines, with_words: bool) -> list[MachineEvent]:
    """The faults that have struck them; and `with_words`, what they have said to the nodes."""
    events = [MachineEvent(each.time, 0, "fault", each.text) for each in machines.events]
    tapes = [each for each in machines.network.tapes if with_words and each.process != "operator"]
    for each in decoded(tapes, machines.passwords):
        if each.kind == "command" and not each.is_handshake:
            answer = f"-> {each.reply}" if each.reply else each.note and f"-> {each.note}"
            events.append(MachineEvent(each.end or each.time, int(each.peer[1:]), "said",
                                       f"{each.process}: {each.text} {answer}".rstrip()))
    return events


def _difference(one: Execution, other: Execution) -> str:
    """How two executions of one plan differ, in words; empty if they do not."""
    assert one.recording is not None and other.recording is not None
    for first, second in zip(*([event for event in each.details.machine_events
                                if event.kind not in ("said", "asked")] for each in (one, other))):
        if first != second:
            return (f"they part at {first.time / 1e9:.6f} s, where n{first.node} has "
                    f"{first.text[:200]!r}, and then {second.text[:200]!r}")
    if one.history != other.history:
        return "the second has another history"
    if one.recording.result.digest != other.recording.result.digest:
        return "the second has another digest"
    if conclude(one.findings)[:2] != conclude(other.findings)[:2]:
        return "the checker judges the same history differently the second time"
    return ""
