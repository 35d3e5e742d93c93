"""Plays an application in a simulated world: its phases, its processes and their faults.

The world runs in the tester's process. Each process of the application is a real one that runs only
when it is sent a step, one at a time, so the order of everything comes from the plan.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from .. import _core
from ..guests import endings
from ..guests.children import Child, Zygote
from ..guests.programs import name_of
from ..verdict import Finding, unknown
from .app import App
from .fault_words import fault_words, parameter
from .transcript import Conversation, Event

_URL = "redis://localhost:6379"
_NODE_PORT = 7379
_SECOND = 10**9
_BETWEEN_LOOKS = _SECOND // 20
#: After faults of the cluster, nodes may name a leader that is gone for so many election timeouts.
_TIMEOUTS_TO_SETTLE = 4
#: Seconds of real time. A process that neither answers nor uses the CPU waits outside the run.
_MAX_SILENCE = 120.0
NOTHING_TESTED = unknown(
    "nothing was tested: the program had no command answered",
    "Does it only define a function that nothing calls, or talk to another server?")


def process_names(app: App) -> list[str]:
    """A name for each of the processes: numbered from 0 where several run the same."""
    names = [name_of(entry) for entry in app.processes]
    return [name if names.count(name) == 1 else f"{name}-{position}"
            for position, name in enumerate(names)]


class _Process:
    """A process of the application through all its lives."""

    def __init__(self, name: str, entry: Any, client: int) -> None:
        self.name, self.entry, self.client = name, entry, client
        self.child: Child | None = None
        self.done = False
        #: When it next runs without news; of one that is down, when it starts.
        self.deadline: int | None = 1
        self.news: list[tuple[int, str, bytes]] = []
        #: By the process's own numbers: the world's number, and what was said.
        self.connections: dict[int, tuple[int, Conversation]] = {}
        #: Faults under way, by their serial numbers.
        self.pauses: set[int] = set()
        self.clock_offsets: dict[int, int] = {}


class Driver:
    """One run. The world calls `step`; then `finding` and `events` tell what came of it."""

    def __init__(self, app: App, plan: _core.Plan, zygote: Zygote) -> None:
        self.finding: Finding | None = None
        self.events: list[Event] = []
        self._app, self._plan, self._zygote = app, plan, zygote
        self._host: Any = None
        self._now = 0
        self._script = self._phases()
        self._workers = [
            _Process(name, app.processes[position], position % plan.workload.clients)
            for position, name in enumerate(process_names(app))]
        self._processes: list[_Process] = []  # of the phase under way
        self._owners: dict[int, tuple[_Process, int]] = {}
        self._nodes: set[int] = set()
        self._started = 0
        self._cluster_struck = False

    def step(self, host: _core.ApplicationHost, now: int) -> int | None:
        """Runs all that can run now. Returns when to be called again; None: the run is over."""
        self._host, self._now = host, now
        for connection, state, data in host.socket_changes():
            process, number = self._owners[connection]
            process.news.append((number, state, data))
        for serial, action, begins in host.fault_changes():
            self._fault(serial, action, begins)
        return next(self._script, None)

    def close(self) -> None:
        """Ends the processes that still run."""
        for process in self._processes:
            if process.child is not None:
                process.child.end()

    # ---- Phases. Each yields the time at which it wants to go on at the latest.

    def _phases(self) -> Iterator[int]:
        app = self._app
        yield from self._await_cluster(self._plan.nodes)
        if app.setup is not None:
            yield from self._run([_Process("setup", app.setup, 0)])
        of_setup = len(self.events)
        if self.finding is None:
            self._host.begin_faults()
            yield from self._sleep(1)  # faults at time 0 come first
            yield from self._run(self._workers)
        if app.check is not None and self.finding is None:
            self._host.end_faults()
            election = self._plan.options.get("election-timeout-ms", 800) * _SECOND // 1_000
            yield from self._sleep(election * _TIMEOUTS_TO_SETTLE if self._cluster_struck else 1)
            yield from self._await_cluster(1)
            yield from self._run([_Process("check", app.check, 0)])
        answered = any(event.reply is not None and not event.is_handshake
                       for event in self.events[of_setup:])
        self.finding = self.finding or (Finding("ok") if answered else NOTHING_TESTED)

    def _sleep(self, nanoseconds: int) -> Iterator[int]:
        until = self._now + nanoseconds
        while self._now < until:
            yield until

    def _await_cluster(self, nodes: int) -> Iterator[int]:
        limit = self._now + max(round(self._plan.time * _SECOND), 15 * _SECOND)
        while len(ready := self._host.ready_nodes()) < nodes:
            if self._now >= limit:
                self.finding = unknown("the cluster did not become ready")
                return
            yield self._now + _BETWEEN_LOOKS
        self._nodes.update(ready)

    def _run(self, processes: list[_Process]) -> Iterator[int]:
        self._processes = processes
        limit = self._now + round(self._plan.time * _SECOND)
        while self.finding is None:
            for process in self._processes:
                if self.finding is None and self._is_due(process):
                    self._advance(process)
            living = [process for process in self._processes if not process.done]
            if self.finding is not None or not living:
                return
            if self._now >= limit:
                self.finding = self._out_of_time(living)
                return
            yield min([limit, *(self._now if each.news else each.deadline or limit
                                for each in living if not each.pauses)])

    def _out_of_time(self, living: list[_Process]) -> Finding:
        stuck = all(each.deadline is None and not each.pauses
                    and not any(talk.expects_more for _, talk in each.connections.values())
                    for each in living)
        stopped: dict[str, dict[str, Any]] = {}
        for process in living:
            if process.child is not None:
                process.child.send(None)
                answer = process.child.receive(_MAX_SILENCE)
                stopped[process.name] = {"waiting": [], **(answer[2] if answer else {})}
        sources = endings.Sources(self._app)
        if stuck:
            return endings.deadlock(sources, stopped)
        return unknown(
            f"the program did not end within the time limit of {self._plan.time:g} s",
            "\n".join(endings.waiting_lines(sources, *each) for each in stopped.items()))

    # ---- Processes.

    def _is_due(self, process: _Process) -> bool:
        timer = process.deadline is not None and process.deadline <= self._now
        return not process.done and not process.pauses and (timer or bool(process.news))

    def _advance(self, process: _Process) -> None:
        if process.child is None:
            self._started += 1
            process.child = Child(self._zygote, self._app, process.entry, url=_URL,
                                  seed=self._host.draw(), number=self._started,
                                  hostname=f"app{process.client}")
        news, process.news = process.news, []
        for number, state, data in news:
            self._note_news(process, number, state, data)
        process.child.send((self._now, sum(process.clock_offsets.values()), news))
        answer = process.child.receive(None if self._app.debug else _MAX_SILENCE)
        if answer is None:
            self.finding = unknown(
                "the program waits for something outside the simulator",
                f"{process.name} was silent for {_MAX_SILENCE:g} s of real time")
            return
        actions, process.deadline, ending = answer
        for kind, *facts in actions:
            getattr(self, f"_on_{kind}")(process, *facts)
        if ending is not None:
            process.done = True
            self._stop(process, "its process ended before the reply came")
            self.finding = endings.finding_of(self._app, process.name, ending)

    def _note_news(self, process: _Process, number: int, state: str, data: bytes) -> None:
        if number in process.connections:
            conversation = process.connections[number][1]
            conversation.received(self._now, data)
            if state in ("ended", "reset"):
                conversation.ended(self._now, "its connection broke; it may have run")

    def _stop(self, process: _Process, why: str) -> None:
        if process.child is not None:
            process.child.end()
        for number in list(process.connections):
            self._on_close(process, number, why)
        process.child, process.news = None, []

    def _on_open(self, process: _Process, number: int, node: int, port: int) -> None:
        ready = self._host.ready_nodes()
        self._nodes.update(ready)
        if node == 0:  # as a load balancer does
            choice = ready or sorted(self._nodes)
            node, port = choice[self._host.draw() % len(choice)], _NODE_PORT
        if node not in self._nodes:
            process.news.append((number, "refused", b""))
            return
        connection = self._host.open(process.client, node, port)
        self._owners[connection] = (process, number)
        process.connections[number] = (connection, Conversation(self.events, process.name))

    def _on_write(self, process: _Process, number: int, data: bytes, *where: Any) -> None:
        connection, conversation = process.connections[number]
        conversation.sent(self._now, data, *where)
        self._host.write(connection, data)

    def _on_close(self, process: _Process, number: int,
                  why: str = "the program gave up waiting; it may have run") -> None:
        if number in process.connections:
            connection, conversation = process.connections.pop(number)
            conversation.ended(self._now, why)
            self._host.close(connection)
            del self._owners[connection]

    def _on_print(self, process: _Process, text: str, *where: Any) -> None:
        self.events.append(Event("output", self._now, text, process.name, *where))

    # ---- Faults.

    def _fault(self, serial: int, action: _core.FaultAction, begins: bool) -> None:
        if not action.fault.startswith("app-"):
            self._cluster_struck |= not action.fault.startswith("connection-")
            if begins:
                self.events.append(Event("fault", self._now, fault_words(action)))
            return
        process = self._workers[parameter(action, "process")]
        if not process.done:
            self._strike(process, serial, action, begins)

    def _strike(self, process: _Process, serial: int, action: _core.FaultAction,
                begins: bool) -> None:
        words = fault_words(action, process.name)
        if not begins:
            process.clock_offsets.pop(serial, None)
            if serial not in process.pauses:
                return
            process.pauses.remove(serial)
            words = f"the pause of {process.name} ends"
        elif action.fault == "app-pause":
            process.pauses.add(serial)
        elif action.fault == "app-clock":
            process.clock_offsets[serial] = parameter(action, "offset-ms") * 10**6
        else:
            self._stop(process, "its process was killed; it may have run")
            process.deadline = self._now + parameter(action, "down-ms") * 10**6
            words += f", and starts again after {parameter(action, 'down-ms') / 1e3:g} s"
        self.events.append(Event("fault", self._now, words, process.name))
