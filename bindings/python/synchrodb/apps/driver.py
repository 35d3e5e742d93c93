"""Plays an application in a simulated world: its phases, and what each process's end means."""

from __future__ import annotations

import signal
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from .. import _core
from ..display.text import whole_log
from ..guests import endings
from ..guests.last_words import uncaught_in
from ..guests.programs import is_command
from ..hosting.arranging import PlayAgain, amended
from ..hosting.machines import SECOND, HostedMachines
from ..hosting.processes import DataFolder, Process
from ..hosting.watchers import Watchers
from ..nemesis.descriptions import describe_fault, parameter
from ..nemesis.operators import ACTION
from ..traffic.event import Event
from ..verdict import Finding, unknown
from . import failures
from .app import App
from .servers import Servers

#: The servers may take this long to start or to recover, or the time limit if that is longer.
_MAX_RECOVERY = 40 * SECOND
#: How long services go on after the faults, at first; and how long they may take to stop, or the
#: time limit if that is longer.
_DRAIN, _STOP_TIMEOUT = 5 * SECOND, 10 * SECOND
#: A server such as PostgreSQL listens a little before it serves.
_WARM_UP = SECOND
#: If the setup has waited so long for an address that nothing serves, the services start early.
_SETUP_PATIENCE = SECOND // 100
#: A machine that exits so often after a fault has restarted it does not recover.
_MAX_EXITS = 3
#: The beginnings of replies by which servers say that they are stopping, starting or cut off.
_UNAVAILABLE = ("57P", "08", "502", "503", "504")
NOTHING_TESTED = unknown(
    "nothing was tested: the program had no command answered",
    "Does it only define a function that nothing calls?")


class Driver:
    """One run. The world calls `step`; then `finding` and `events` tell what came of it.

    `data`: the disks of machines, by their positions. `long_drain`: services and restarted machines
    get the whole time limit to finish their work after the faults.
    """

    def __init__(self, app: App, machines: HostedMachines, servers: Servers, watchers: Watchers,
                 data: Mapping[int, DataFolder | None], long_drain: bool = False) -> None:
        self.finding: Finding | None = None
        self.events = machines.events
        #: The name of the process whose end is the finding, and its ending.
        self.failure: tuple[str, dict[str, Any]] = "", {}
        self.has_checked = self.has_blamed_machine = False
        #: By the position of a machine, the ports at which others have reached it.
        self.reached: dict[int, set[int]] = {}
        #: For how many nanoseconds the processes have run.
        self.duration = 0
        self._plan = plan = machines.plan
        self.tolerance = failures.Tolerance(plan.tolerated)
        self._app, self._machines, self._servers, self._watchers = app, machines, servers, watchers
        self._network = machines.network
        self._limit = round(plan.time * SECOND)
        self._drain = self._limit if long_drain else min(_DRAIN, self._limit)
        self._recovery = self._limit if long_drain else _WARM_UP
        self._phase = "start"
        self._script = self._phases()
        self._by_name = {
            member.name: machines.add(Process(member.name, member.role, index, member.entry, app,
                                              self)) for index, member in enumerate(app.members)}
        for process in self._by_name.values():
            process.data = data.get(process.index)
        self._workers = self._with_role("process", "service")
        #: Of each machine that a fault has restarted, how often it has exited since.
        self._exits: Counter[Process] = Counter()
        #: Of each action that has begun, the position of its first event.
        self._acting: dict[Process, int] = {}
        self._has_struck = self._cluster_struck = self._is_examining = False
        machines.on_dial = self._on_dial

    def step(self, host: _core.ApplicationHost, now: int) -> int | None:
        """Runs all that can run now. Returns when to be called again; None: the run is over."""
        machines, faults = self._machines, host.fault_changes()
        machines.take_news(host, now)
        self._servers.step(host, now, faults)
        self.finding = self._servers.finding
        for change in faults:
            self._fault(*change)
        if self.finding is None:
            machines.run()
        if self._network.foreign and not (self._app.services or self._app.machines):
            raise _core.Unsupported(self.unserved())  # nobody is going to listen there
        if not self._is_examining:
            self.finding = self.finding or self._watchers.violation
            if self._exits and self.finding is not None and self.finding.violated:
                self._script, self.finding = self._examine_machines(self.finding), None
        wanted = next(self._script, None) if self.finding is None else None
        return None if wanted is None or self.finding is not None else machines.next_turn(wanted)

    @property
    def was_hurried(self) -> bool:
        """Whether the check may have come before the services or machines had done their work."""
        return self.has_checked and bool(self._app.services or self._exits)

    def unserved(self) -> str:
        """The first address that was dialled but is neither Redis nor a process's; or empty."""
        for address, (process, thread, site) in self._network.unserved.items():
            return (f"{self._network.unserved_in_words(address)} is not available in the "
                    "simulator, where a program reaches only Redis and the App's other processes"
                    f"\n  {process.lane(thread)} at {endings.Sources(self._app).cited(site)}")
        return ""

    def silent_server(self) -> Finding | None:
        """About a server that was dialled by its name, at a port that it never opened."""
        for host, port in self._network.unserved:
            if (server := self._network.directory.called(host)) is not None:
                return unknown(f"{server.name} did not listen at port {port}",
                               whole_log(self._log_of(server)))
        return None

    def logs(self) -> dict[str, str]:
        """What each of the application's `machines` has printed."""
        return {each.name: self._log_of(each) for each in self._with_role("machine")}

    def _log_of(self, process: Process) -> str:
        return "".join(f"{event.text}\n" for event in self.events
                       if (event.kind, event.process) == ("output", process.name))

    def _with_role(self, *roles: str) -> list[Process]:
        return [each for each in self._by_name.values() if each.role in roles]

    @property
    def _now(self) -> int:
        return self._machines.now

    # ---- Phases. Each yields the time at which it wants to go on at the latest.

    def _phases(self) -> Iterator[int]:
        app = self._app
        yield from self._await_servers(self._servers.start())
        yield from self._start_machines()
        if app.setup is not None:
            yield from self._run_alone("setup")
        of_setup, exchanges, began = len(self.events), self._network.exchanges, self._now
        self._phase = "processes"
        self._machines.begin_faults()
        self._watchers.begin()
        yield from self._sleep(1)  # faults at time 0 come first
        yield from self._run(self._workers)
        self.duration = self._now - began
        if app.services:
            yield from self._sleep(began + _last_fault_end(self._watchers.plan) - self._now)
        if app.services or app.check is not None or self._acting:
            yield from self._heal()
        services = self._with_role("service")
        yield from self._wait(lambda: all(each.done for each in services), self._drain)
        yield from self._stop([each for each in services
                               if not self._plan.machines[each.index].serves_check])
        if app.check is not None:
            self.has_checked = True
            yield from self._run_alone("check")
            self._phase = "processes"
            yield from self._stop(services)
        answered = self._network.exchanges > exchanges or any(
            event.reply is not None and not event.is_handshake for event in self.events[of_setup:])
        self.finding = Finding("ok") if answered else NOTHING_TESTED

    def _wait(self, is_over: Callable[[], bool], nanoseconds: int) -> Iterator[int]:
        until = self._now + nanoseconds
        while self._now < until and not is_over():
            yield until

    def _sleep(self, nanoseconds: int) -> Iterator[int]:
        return self._wait(bool, nanoseconds)

    def _give_up(self, finding: Finding) -> Iterator[int]:
        self.finding = finding
        yield self._now

    def _await_servers(self, waiting: Iterator[int]) -> Iterator[int]:
        limit = self._now + max(self._limit, _MAX_RECOVERY)
        for wanted in waiting:
            if self._now >= limit:
                yield from self._give_up(unknown("the cluster did not become ready"))
            yield wanted

    def _start_machines(self) -> Iterator[int]:
        for machine in self._with_role("machine"):
            self._machines.start(machine)
            yield from self._await_ports(machine, "did not listen")
        yield from self._sleep(_WARM_UP * bool(self._app.machines))

    def _await_ports(self, machine: Process, failure: str) -> Iterator[int]:
        wanted = {*self._plan.machines[machine.index].ports}

        def listens() -> bool:
            ports = self._network.directory.ports_of(machine)
            return bool(ports) and wanted <= ports

        yield from self._wait(listens, max(self._limit, _MAX_RECOVERY))
        if not listens():
            where = ", ".join(map(str, sorted(wanted - self._network.directory.ports_of(machine))))
            yield from self._give_up(unknown(
                f"{machine.name} {failure} at {f'port {where}' if where else 'any port'}",
                whole_log(self._log_of(machine))))

    def _run_alone(self, phase: str) -> Iterator[int]:
        self._phase, process = phase, self._by_name[phase]
        # No fault strikes meanwhile, so it needs no place of its own on the network.
        process.client = 0
        for wanted in self._run([process]):
            since = self._network.waiting_since() if phase == "setup" else None
            if since is not None and self._now >= since + _SETUP_PATIENCE:
                for service in self._with_role("service"):
                    self._machines.start(service)
            elif since is not None:
                wanted = min(wanted, since + _SETUP_PATIENCE)
            yield wanted

    def _run(self, processes: list[Process]) -> Iterator[int]:
        """Starts processes, and waits for those that are no services."""
        for process in processes:
            if not process.done:
                self._machines.start(process)
        awaited = [each for each in processes if not each.is_service]

        def have_ended() -> bool:
            return all(each.done for each in awaited)

        yield from self._wait(have_ended, self._limit)
        if self._has_struck and not have_ended():  # the faults may only have delayed them
            yield from self._heal()
            yield from self._wait(have_ended, self._limit)
        if living := [each for each in awaited if not each.done]:
            if finding := self.tolerance.weigh(self._out_of_time(living), self._phase):
                yield from self._give_up(finding) if not (
                    self._exits and finding.violated) else self._examine_machines(finding)
            for process in living:
                self._machines.stop(process)

    def _end_faults(self) -> Iterator[int]:
        self._watchers.end_faults()
        self._machines.end_faults()
        yield from self._sleep(1)
        yield from self._sleep(self._machines.host.last_retransmission() - self._now)

    def _heal(self) -> Iterator[int]:
        yield from self._end_faults()
        if self._cluster_struck:
            yield from self._await_servers(self._servers.settle())
        yield from self._await_recovery()
        yield from self._wait(lambda: not self._acting, self._limit)
        for action in self._acting:
            yield from self._give_up(unknown(f"the action {action.name} did not end within the "
                                             f"time limit of {self._plan.time:g} s"))

    def _await_recovery(self) -> Iterator[int]:
        """A machine has recovered if it has listened at its ports for a while."""
        limit = max(self._limit, _MAX_RECOVERY)
        lives: list[int] = []
        while lives != (lives := [each.lives + each.is_stopping for each in self._exits]):
            for machine in list(self._exits):
                yield from self._wait(lambda: not machine.is_stopping, limit)  # noqa: B023
                yield from self._await_ports(machine, "did not recover: it does not listen")
            yield from self._sleep(self._recovery)

    def _examine_machines(self, violation: Finding) -> Iterator[int]:
        """An application is not to blame if a machine that it needs never comes back."""
        self._is_examining, self._machines.is_over = True, False
        self._acting.clear()
        for process in self._with_role("process", "service", "operator"):
            self._machines.stop(process, "its process ended before the reply came")
        told = len(self.events)
        yield from self._end_faults()
        yield from self._await_recovery()
        del self.events[told:]
        yield from self._give_up(violation)

    def _stop(self, services: list[Process]) -> Iterator[int]:
        for service in services:
            if service.life is None:
                service.done = True
            else:
                service.down_for = None
                self._machines.terminate(service)
                self._machines.note("is sent SIGTERM", service.name)
        yield from self._wait(lambda: all(each.done for each in services),
                              max(_STOP_TIMEOUT, self._limit))
        for service in services:
            self._machines.stop(service)

    def _out_of_time(self, living: list[Process]) -> Finding:
        stuck = [each for each in living if each.life is not None and each.deadline is None
                 and not each.pauses and not self._network.expects_more(each)]
        stopped = {each.name: each.life.inspect() for each in living if each.life is not None}
        sources = endings.Sources(self._app)
        for process in stuck:
            if command := self._network.lost_command(process):
                return endings.hang(sources, command.lane, command.words[0], command.site)
        if stuck == living and not any(each.get("awaits_signal") for each in stopped.values()):
            return endings.deadlock(sources, stopped)
        waiting = "\n".join(endings.waiting_lines(sources, name, ending) or f"  {name} still runs"
                            for name, ending in stopped.items())
        if self._has_struck:
            return failures.stall(self._plan.time, waiting, self._phase)
        return failures.out_of_time(self._plan.time, waiting)

    # ---- The `Watcher` of its processes.

    def on_failure(self, process: Process, failure: dict[str, Any]) -> bool:
        """Judges the end of one of a process's threads, tasks or children."""
        self._judge(process, failure)
        return self.finding is None

    def on_ending(self, process: Process, ending: dict[str, Any] | None) -> None:
        """Judges the end of a process, and decides whether it starts again."""
        if process.role == "machine":
            self._on_machine_ending(process, ending)
        elif ending is not None:
            if not (process.has_failed and failures.follows_from_failure(ending)):
                self._judge(process, ending)
            if process.has_failed and process.is_service and not process.is_stopping:
                process.deadline = self._now + failures.RESTART_DELAY * SECOND
            else:
                process.done = True
                if self._acting.pop(process, None) is not None and not process.has_failed:
                    self._machines.host.count_hit(ACTION)
                if process.is_service and not process.is_stopping and self.finding is None:
                    self._machines.note("has ended by itself", process.name)
        self._machines.is_over = self.finding is not None

    def _on_machine_ending(self, machine: Process, ending: dict[str, Any] | None) -> None:
        if ending is None:
            self._exits[machine] = 0
            return
        if machine in self._exits and self._exits[machine] + 1 < _MAX_EXITS:
            self._exits[machine] += 1  # a service manager would try again too
            machine.deadline = self._now + failures.RESTART_DELAY * SECOND
            return
        how = endings.finding_of(self._app, machine.name, {**ending, "last_words": []})
        self._blame_machine(machine, how.detail.partition("\nIn ")[0] if how else
                            "it has ended; a server must stay in the foreground")

    def _blame_machine(self, machine: Process, how: str) -> None:
        cause = (f"{machine.name} did not recover from a fault" if machine in self._exits else
                 f"{machine.name} did not start" if self._phase == "start" else
                 f"the machine of {machine.name} failed")
        self.has_blamed_machine = True
        self.finding = unknown(cause, "\n".join(filter(None, [
            how, whole_log(self._log_of(machine)), self._machines.hosts.refusals.in_full()])))

    def _judge(self, process: Process, ending: dict[str, Any]) -> None:
        if process.is_stopping and _is_shutdown(process, ending):
            return
        if (finding := endings.finding_of(self._app, process.name, ending)) is None:
            return
        if process.role == "machine":
            # A server's thread may die of a broken connection, while the server goes on.
            if finding.violated != "app-connection-error" or ending.get("is_fatal"):
                self._blame_machine(process, finding.detail)
            return
        if process in self._acting and self._is_outage(process, finding):
            self._machines.note(f"fails: {finding.cause}", process.name)
            process.has_failed = True
            return
        self.finding = self.tolerance.weigh(finding, self._phase)
        if self.finding is None:
            process.has_failed |= ending.get("is_fatal", True)
            self._machines.note(f"fails, which is tolerated: {finding.cause}", process.name)
        else:
            self.failure = process.name, ending

    def _is_outage(self, action: Process, finding: Finding) -> bool:
        """Whether an action has failed for want of a server. A command tells only its status."""
        return finding.violated == "app-connection-error" or finding.violated == "app-exit" and any(
            event.process == action.name and (
                event.kind in ("connection", "notice") or event.error and event.is_handshake
                or event.kind == "command" and (event.reply is None or event.error and event.reply
                                                .startswith(_UNAVAILABLE)))
            for event in self.events[self._acting[action]:])

    def _on_dial(self, process: Process, server: Process, port: int) -> None:
        self.reached.setdefault(server.index, set()).add(port)
        was_stopped = server.role == "service" and server.is_stopping
        if was_stopped and self._phase == "check":
            raise PlayAgain(amended(self._plan, [server.index], serves_check=True))

    # ---- Faults.

    def _fault(self, serial: int, action: _core.FaultAction, begins: bool,
               victims: list[int]) -> None:
        self._has_struck = True
        if self._machines.strike(serial, action, begins, victims):
            return
        if action.action in self._app.action_names:
            self._act(self._by_name[action.action], action, begins)
            return
        is_aimed = not action.nodes and len(victims) == 1
        self._cluster_struck |= not (action.fault.startswith("connection-") or is_aimed)
        if begins and (action.nodes or action.fault != "power-outage"):
            name = self._plan.machines[victims[0]].name if is_aimed else ""
            self.events.append(Event("fault", self._now,
                                     describe_fault(action, plain=True, process=name),
                                     planned=(action.fault, action.at)))

    def _act(self, process: Process, action: _core.FaultAction, begins: bool) -> None:
        if begins and process not in self._acting:
            self._machines.start(process)
            self._acting[process] = len(self.events)
            self.events.append(Event("fault", self._now, f"the operator runs {process.name}",
                                     planned=(action.fault, action.at)))


def _is_shutdown(service: Process, ending: dict[str, Any]) -> bool:
    """Whether a service has ended as it may after SIGTERM: with any status, but not by an uncaught
    exception. Python reports those itself; of a command, only the status and the output tell."""
    if ending["kind"] != "exit":
        return False
    if not is_command(service.entry):
        return True
    by_signal = int(ending["status"].split()[0]) - 128
    return by_signal == signal.SIGTERM or (
        by_signal != signal.SIGABRT and uncaught_in(ending["last_words"]) is None)


def _last_fault_end(plan: _core.Plan) -> int:
    """Nanoseconds from the beginning of the faults until the last one is over."""
    hosted = {word for each in plan.machines for word in (each.name, each.role)}

    def end(action: _core.FaultAction) -> float:
        ends_process = action.fault == "app-kill" or action.fault in ("crash", "restart") and (
            action.target in hosted or not plan.nodes)
        down = parameter(action, "down-ms") / 1e3 if ends_process else 0
        return float(action.at + action.lasting + down + 0.001)

    return round(min(max(map(end, plan.faults), default=0), plan.faulty_time) * SECOND)
