"""The servers of a `Cluster` on simulated machines, for one run."""

from __future__ import annotations

import contextlib
import functools
import itertools
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from .. import _core
from ..display.passwords import command_line, without_passwords
from ..guests import traced
from ..guests.refusals import Refusals
from ..hosting import network
from ..hosting.addresses import Address, node_named
from ..hosting.agents import Agent, AgentCode, AgentFailed
from ..hosting.arranging import amended
from ..hosting.machines import SECOND, FaultChange, HostedMachines
from ..hosting.prepared import PrepareFailed
from ..hosting.tape import decoded
from ..hosting.views import MachineView
from ..nemesis.descriptions import describe_fault
from ..nemesis.programs import DAMAGING
from ..nemesis.threads import AT
from ..verdict import Finding, unknown
from .base import Cluster
from .errors import last_words, whole_logs
from .health import POLL_SECONDS, Health, Survey
from .keyspace import Keyspace
from .launching import Launcher
from .machine import Machine, MachineEvent
from .real_faults import is_nature
from .remote import Changes, Operator, SharedAttributes, State, all_nodes, set_members
from .server import ClusterError
from .staging import Staging

_LEADER_POLL, _STOP_POLL = SECOND // 2, SECOND // 10
_ENDINGS = ("stopped", "exited", "gave-up")


class ClusterAgent(Agent):
    """An agent with a copy of the cluster, which gets the tester's news before each call."""

    shared: SharedAttributes

    def __init__(self, servers: SimulatedServers, machines: HostedMachines, index: int,
                 handler: Callable[[], object]) -> None:
        cluster = self._cluster = servers.cluster
        super().__init__(machines, index, servers.code,
                         lambda: (handler(), [cluster, *all_nodes(cluster).values()]), servers)
        self._servers = servers
        self._version = -1

    def update(self) -> None:
        """Tells its copy what has changed."""
        is_new = not self.has_begun
        if is_new or self._version != self._servers.version:
            self._version = self._servers.version
            self.tell("update", State.of(self._cluster), {} if is_new else self.shared.changes())
        if is_new:
            self.shared = SharedAttributes(self._cluster, lambda: self.codec)

    def call(self, method: str, *arguments: Any, **how: Any) -> None:
        self.update()
        super().call(method, *arguments, **how)


class SimulatedServers:
    """Starts a copy of `system`, and has the operator form it and watch its servers and its leader.

    Call `join`, and then `run` with a step that calls `step`. `keyspace`: whether to ask the
    cluster for the keys of a workload. `checks`: the functions of invariants. `code`: more classes
    that its agents use.
    """

    are_supervised = True
    speak_redis = False

    def __init__(self, system: Cluster, plan: _core.Plan, *, keyspace: bool = False,
                 checks: Sequence[Callable[[Any], object]] = (), code: Iterable[Any] = ()) -> None:
        traced.require()
        #: The copy that starts the servers.
        self.cluster = system.unstarted_copy(plan.nodes, simulated=True)
        self.code = AgentCode([Operator, type(system), system.client_type, *checks, *code],
                              max(system.cpu_limit, Cluster.cpu_limit))
        #: Whether the cluster has formed and settled; see also `await_recovery`.
        self.ready = False
        self.health = Health(self.cluster, plan.tolerated)
        #: The id of the node that a majority last took for the leader.
        self.leader: int | None = None
        self.keyspace: Keyspace | None = None
        #: Each installed file that a server opened, with its fingerprint, once the run has ended.
        self.installed_files: dict[str, str] = {}
        self.refusals = Refusals()
        #: Grows whenever the agents' copies of the cluster need news.
        self.version = 0
        self._plan, self._wants_keyspace, self._checks = plan, keyspace, checks
        self._nodes = all_nodes(self.cluster)
        self._machines = {node_id: Machine(node_id) for node_id in self._nodes}
        self._now = 0
        self._host: Any = None
        self._is_forming = self._formed = False
        self._events: list[MachineEvent] = []
        self._losses: list[MachineEvent] = []
        #: When each node that is still stopping got SIGTERM.
        self._stopping: dict[int, int] = {}
        #: The names and the nodes of the actions that are due. The first is under way.
        self._actions: deque[tuple[str, int]] = deque()
        #: The faults under way, by their serial numbers, with the ids of their victims.
        self._active: dict[int, tuple[str, list[int]]] = {}

    def join(self, machines: HostedMachines) -> None:
        """Meets the run's other machines, of which the last is the operator's."""
        self._hosted = machines
        for action in filter(is_nature, self._plan.faults):
            self.note("fault", f"throughout: {describe_fault(action)}")
        self.operator = ClusterAgent(self, machines, len(self._plan.machines) - 1,
                                     lambda: Operator(self.cluster, self._checks))

    def run(self, step: Callable[[Any, int], int | None], **record: Any) -> _core.Recording:
        """Runs the world, as `_core.run_application` does."""
        def step_and_finish(host: _core.ApplicationHost, now: int) -> int | None:
            if (wanted := step(host, now)) is None:
                self.installed_files = host.installed_files() | self._hosted.hosts.installed_files
            return wanted

        with contextlib.closing(Staging(traced.DISK)) as staging:
            self.cluster.move_to_machines(staging.folder, self._machines)
            self._launcher = Launcher(self.cluster, staging, self._plan.options.get("cores", 1))
            try:
                return _core.run_application(self._plan, step_and_finish, programs=self._launch,
                                             spares=len(self.cluster.spares), **record)
            except (ClusterError, AgentFailed, PrepareFailed) as error:
                raise self._explained(error) from None

    def completed(self, plan: _core.Plan) -> _core.Plan:
        """The plan with the digest of the nodes' prepared files, as the operator's."""
        return amended(plan, [-1], prepared=self._launcher.prepared)

    def _launch(self, index: int) -> _core.Launch:
        self.version += 1
        if inputs := self._hosted.holds.at_start(index):
            self._host.send_holds(index, inputs)
        return self._launcher.launch(self._nodes[index + 1], self._host)

    def _explained(self, error: _core.Error) -> ClusterError:
        """The error of a cluster that has not formed gets all that helps to mend it."""
        parts = [str(error).rstrip()]
        logs = {f"n{node_id}": machine.log() for node_id, machine in self._machines.items()
                if machine.lives}
        if not self._formed and logs:
            parts += [self._last_reply(), whole_logs(logs), self.refusals.in_full()]
        passwords = self._hosted.passwords
        explained = ClusterError(passwords.mask(without_passwords("\n".join(filter(None, parts)))))
        vars(explained).update(logs={name: passwords.mask(log) for name, log in logs.items()})
        return explained

    def _last_reply(self) -> str:
        tapes = [each for each in self._hosted.network.tapes if len(each.calls) > 1]
        answered = [each for each in decoded(tapes[-3:], self._hosted.passwords) if each.reply]
        return "".join(f"the last reply, of {each.peer} to {each.text}: {each.reply}"
                       for each in answered[-1:])

    def step(self, host: _core.ApplicationHost, now: int, faults: Iterable[FaultChange]) -> None:
        """Takes the host's news of the nodes."""
        if self._host is None:
            host.watch_holds(self._send_holds)
        self._host, self._now, version = host, now, self.version
        faults = list(faults)
        for serial, action, begins, victims in faults:
            self._active[serial] = action.fault, [index + 1 for index in action.nodes]
            if not begins or action.on == "faulty-phase-ends":
                del self._active[serial]
            self._on_fault(action, begins, victims)
        for when, index, kind, text in host.program_events():
            self._on_program_event(MachineEvent(when, index + 1, kind, text))
        if faults or self.version != version:
            self._note_majority()
        if (flooder := self._hosted.network.flooder) is not None:
            self._end_with(unknown(
                f"n{flooder[0]} floods a client", f"It sent more than "
                f"{network.MAX_UNASKED_BYTES >> 20} MiB from port {flooder[1]} after the client's "
                "last request."))
        if not self._is_forming and all(node.alive for node in self.cluster.nodes.values()):
            self._is_forming = True
            self._ask("bring_up", self._wants_keyspace, then=self._on_formed)
        elif self._is_forming and self.version != version:
            self.operator.update()

    # ---- Where their addresses lead, as `hosting.network.Nodes`.

    def claims(self, address: Address) -> bool:
        """Whether it is one of a node."""
        return node_named(address[0]) in self._nodes

    def route(self, process: str, address: Address) -> tuple[int, int] | None:
        """The node and its port."""
        return node_named(address[0]) or 0, address[1]

    def is_stale(self, address: Address, node: int) -> bool:
        """No address moves."""
        return False

    def has_stopped_since(self, node: int, time: int) -> bool:
        """Whether a node has lost the connections that it had at a time."""
        return any((event.node, event.kind) == (node, "stopped") and event.time >= time
                   for event in self._events)

    # ---- What a backend calls.

    def await_recovery(self) -> None:
        """Call it after the faults have ended. `ready` is false until the cluster has recovered,
        or `health` has given up on that."""
        self.ready = False
        if self._stopping or self._actions:
            self._hosted.after(_STOP_POLL, self.await_recovery)
            return
        for node in self.cluster.nodes.values():
            if node.id in self.cluster.stopped or not node.process.lives:
                self.operate(node.id, "start", {})
        # A node that a partition has cut off hears nothing new until its peers retransmit.
        if (silence := self._host.last_retransmission() - self._now) > 0:
            self._hosted.after(silence, self.await_recovery)
            return
        self.health.begin_recovery()
        self._survey(self._now + round(self.cluster.timeout * SECOND))

    def note(self, kind: str, text: str, node: int = 0) -> None:
        """Adds an event at the present moment."""
        self._events.append(MachineEvent(self._now, node, kind, text))

    def logs(self) -> dict[str, str]:
        """What each node that has run has written."""
        return {f"node-{each.id}": each.log() for each in self._machines.values() if each.lives}

    def take_losses(self) -> list[MachineEvent]:
        """What losses of power have taken since the last call."""
        losses, self._losses = self._losses, []
        return losses

    def views(self) -> list[MachineView]:
        """What invariants see of the members."""
        def role(node_id: int) -> str:
            return ("running" if not self.cluster.reports_leader else
                    "leader" if node_id == self.leader else "follower")

        return [MachineView(f"n{node.id}", role(node.id), node.alive, node.paused, node.id)
                for node in self.cluster.nodes.values()]

    @property
    def events(self) -> list[MachineEvent]:
        """All that has happened, with the lines of the logs, by time."""
        lines = [line for machine in self._machines.values() for line in machine.output]
        # A program's last lines have the time at which it ends.
        return sorted([*self._events, *lines], key=lambda event: (
            event.time, event.kind.startswith((*_ENDINGS, "power-lost"))))

    # ---- What agents ask.

    def log(self, node_id: int) -> str:
        """What a node's programs have written."""
        return self._machines[node_id].log()

    def fail(self, why: str) -> None:
        """Ends the test."""
        raise ClusterError(why)

    def set_members(self, members: list[int], gone: list[int]) -> None:
        """An action may have added or removed nodes."""
        set_members(self.cluster, members, gone)
        self.version += 1

    def operate(self, node_id: int, operation: str, changes: Changes) -> None:
        """An action stops, wipes or starts a node. `command` sees what it has changed so far."""
        self._take(changes)
        stopped = self.cluster.stopped
        stopped.discard(node_id) if operation == "start" else stopped.add(node_id)
        if operation == "wipe":
            self._launcher.forget_disk(self._nodes[node_id])
            self.note("fault", "loses all that is on its disk", node_id)
        self._host.operate(node_id - 1, operation)

    # ---- The operator's work.

    def _ask(self, method: str, *arguments: Any, then: Callable[[Any], object]) -> None:
        def take(result: tuple[Any, Changes]) -> None:
            self._take(result[1])
            then(result[0])

        self.operator.call(method, *arguments, then=take, concurrent=True)

    def _take(self, changes: Changes) -> None:
        self.operator.shared.apply(changes)
        self.version += bool(changes)

    def _on_formed(self, keyspace: Keyspace | None) -> None:
        self.keyspace = keyspace
        self._poll_leader() if self.cluster.reports_leader else self._begin_to_serve()

    def _begin_to_serve(self) -> None:
        self.refusals.note_serving()
        self.ready = self._formed = True

    def _poll_leader(self) -> None:
        self.operator.call("leader", then=self._on_leader, concurrent=True)

    def _on_leader(self, leader: int | None) -> None:
        if leader != self.leader:
            self.note("leader", "is the leader" if leader else "no leader has a majority",
                      leader or 0)
        self.leader = leader
        self._note_majority()  # a partition may follow the leader
        # This is needed also without a change: the simulator forgets a leader that stops.
        self._host.set_leader(None if leader is None else leader - 1)
        self._hosted.after(_LEADER_POLL, self._poll_leader)
        if not self._formed:
            self._begin_to_serve()

    def _survey(self, deadline: int) -> None:
        def judge(found: Survey) -> None:
            self.ready = self.health.is_decided(found, self._now >= deadline)
            self.version += bool(self.cluster.lost)
            if not self.ready:
                # Each survey costs CPU time, so a long wait has fewer.
                waited = self._now - deadline + round(self.cluster.timeout * SECOND)
                self._hosted.after(max(round(POLL_SECONDS * SECOND), waited // 10),
                                   functools.partial(self._survey, deadline))

        self._ask("survey", then=judge)

    def _act(self) -> None:
        """The operator does one thing at a time."""
        while self._actions and self._actions[0][1] not in self.cluster.nodes:
            self._actions.popleft()
        if self._actions:
            name, node_id = self._actions[0]
            self.note("fault", f"the operator begins {name}", node_id)
            self._ask("act", name, node_id, then=self._on_acted)

    def _on_acted(self, failure: str) -> None:
        name, node_id = self._actions.popleft()
        self.note("fault", f"{name} has failed: {failure}" if failure else f"{name} is done",
                  node_id)
        self.health.disturbed.update(dict.fromkeys(self.cluster.nodes, self._now))
        if not failure:
            self._host.count_hit("operator-action")
        self._act()
        self._note_majority()

    def _kill_if_late(self, node_id: int, since: int) -> None:
        if self._stopping.get(node_id) == since:
            self.note("fault", "is killed, since it has not stopped in time", node_id)
            self.health.on_killed(node_id)
            self._host.operate(node_id - 1, "kill-if-stopping")

    # ---- News of the machines.

    def _on_fault(self, action: _core.FaultAction, begins: bool, others: list[int]) -> None:
        victims = [index + 1 for index in action.nodes]
        if action.action in self.cluster.action_names() and begins:
            is_idle = not self._actions
            self._actions += [(action.action, node_id) for node_id in victims]
            if is_idle:
                self._act()
        if action.action or action.fault.startswith("app-") or others and not victims:
            return
        if words := describe_fault(action, begins, self.leader):
            cuts = begins and action.fault.startswith("partition-")
            self.note("fault", words + (self._cut_links() if cuts else ""))
        self.health.disturbed.update(dict.fromkeys(victims or self.cluster.nodes, self._now))
        if action.fault in DAMAGING:
            self.health.damaged.update(victims)
        if action.fault.startswith("pause-"):
            self.version += 1
            for node_id in victims:
                self._nodes[node_id].paused = begins

    def _cut(self) -> list[tuple[int, int]]:
        return [(one, other) for one, other in itertools.permutations(self.cluster.nodes, 2)
                if self._host.is_cut(one, other)]

    def _note_majority(self) -> None:
        self.health.majorities.note(self._now, self._active.values(), self._cut(),
                                    self.health.damaged.union(self._stopping), bool(self._actions))

    def _cut_links(self) -> str:
        """Such as "; cut: 1-2, 1-3, 2>3", where > is one direction only."""
        cut = self._cut()
        links = [f"{one}-{other}" if (other, one) in cut else f"{one}>{other}"
                 for one, other in cut if one < other or (other, one) not in cut]
        return f"; cut: {', '.join(links)}" if links else ""

    def _on_program_event(self, event: MachineEvent) -> None:
        if event.kind == "output":
            self._machines[event.node].add_output(event)
        elif event.kind == "held":
            self._on_held(event)
        elif event.kind == "refused":
            if what := self.refusals.add_report(event.text, event.node):
                self._events.append(event._replace(text=what))
        elif event.kind == "power-lost":
            if event.text:
                self._events.append(event)
                self._losses.append(event)
        else:
            self._on_change_of_life(event)

    def _send_holds(self, serial: int, action: _core.FaultAction, begins: bool) -> None:
        for index in action.nodes:
            self._host.send_holds(index, self._hosted.holds.change(index, serial, action, begins))

    def _on_held(self, event: MachineEvent) -> None:
        serial, _, site = event.text.partition(" ")
        holds = self._hosted.holds
        hold = holds.note(event.time, event.node - 1, int(serial), site)
        self._host.count_hit(hold.fault.fault)
        if hold.fault.fault == AT:
            self._active.pop(int(serial), None)
            self._events.append(event._replace(kind="fault", text=holds.words(hold)))

    def _on_change_of_life(self, event: MachineEvent) -> None:
        if event.kind == "started":
            self.refusals.note_start(event.node)
        elif event.kind == "exited":
            self.refusals.note_failure(event.node)
        self._events.append(event)
        self.health.disturbed[event.node] = event.time
        if event.kind == "stopping":
            self._stopping[event.node] = event.time
            self._note_majority()
            self._hosted.after(round(self.cluster.timeout * SECOND),
                               functools.partial(self._kill_if_late, event.node, event.time))
            return
        self._stopping.pop(event.node, None)
        self._machines[event.node].note_change(event)
        self._nodes[event.node].paused = False
        self.version += 1
        if event.kind == "gave-up":
            self._end_with(unknown(f"the simulator gave up on n{event.node}: {event.text}",
                                   self.health.tail(event.node)))
        elif event.kind.startswith("exited"):
            self._on_exit(event)

    def _on_exit(self, event: MachineEvent) -> None:
        machine = self._machines[event.node]
        if not self._formed:
            advice = last_words("", machine.exit_code).splitlines()[bool(machine.output):]
            raise ClusterError("\n".join([f"n{event.node} cannot start: {event.text}",
                                          command_line(machine.command), *advice]))
        if event.kind == "exited-on-disk-fault":
            self.health.damaged.add(event.node)
        self.health.on_exit(event.node, event.text)

    def _end_with(self, finding: Finding) -> None:
        self.health.ending = self.health.ending or finding
