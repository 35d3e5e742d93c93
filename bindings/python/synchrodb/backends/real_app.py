"""Runs an application beside real servers, in real time. Its commands are not recorded."""

from __future__ import annotations

import contextlib
import signal
import socket
import time
from collections.abc import Callable, Iterator
from typing import Any

from .. import _core
from ..apps import failures
from ..apps.app import App
from ..apps.driver import NOTHING_TESTED
from ..guests import endings
from ..guests.children import Child, Zygote, zygote_for
from ..guests.programs import is_command
from ..guests.python.native.watch import report_in
from ..guests.run_folder import RunFolder, run_folder
from ..histories.history import History
from ..nemesis.descriptions import parameter
from ..servers.base import Cluster
from ..servers.health import Health
from ..servers.keyspace import Keyspace
from ..servers.real_faults import OF_APPLICATIONS
from ..servers.real_nemesis import RealNemesis
from ..servers.real_recording import Recorder, Sampler
from ..servers.server import ClusterError
from ..verdict import Finding, conclude, remark
from .base import Execution
from .real import RealServers

_POLL_INTERVAL = 0.01
#: Services run for the whole time limit, and may then take as long to stop, or so many seconds.
_STOP_TIMEOUT = 10
#: How many seconds services go on at least, after the processes have ended.
_DRAIN = 5


class _Inbox:
    """Where the children of a process report their failures."""

    def __init__(self) -> None:
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._listener.setblocking(False)
        self.address = self._listener.getsockname()
        self._received: dict[socket.socket, bytes] = {}

    def take(self) -> Iterator[dict[str, Any]]:
        """The reports that are complete. Does not wait."""
        with contextlib.suppress(BlockingIOError):
            while True:
                self._received[self._listener.accept()[0]] = b""
        for connection in list(self._received):
            with contextlib.suppress(BlockingIOError, ConnectionError):
                while data := connection.recv(1 << 16, socket.MSG_DONTWAIT):
                    self._received[connection] += data
                connection.close()
                if (failure := report_in(self._received.pop(connection))) is not None:
                    yield failure

    def close(self) -> None:
        """Drops what has not been taken."""
        for each in (self._listener, *self._received):
            each.close()


class _Process:
    """A process through all its lives, and the pauses and kills that are planned for it."""

    def __init__(self, name: str, entry: Any, faults: list[_core.FaultAction],
                 is_service: bool = False) -> None:
        self.name, self.entry, self.faults, self.is_service = name, entry, faults, is_service
        self.is_stopping = self.has_failed = False
        self.inbox = _Inbox()
        self.child: Child | None = None
        self.starts_at = 0.0
        self.paused_until: float | None = None
        self.done = False


def _terminate(service: _Process) -> None:
    service.is_stopping = True
    if service.child is None:
        service.done = True
    else:
        service.child.signal(signal.SIGTERM)


def _kill(process: _Process) -> None:
    if process.child is not None:
        process.child.end()
    process.child = None


class _Driver:
    """One run."""

    def __init__(self, cluster: Cluster, app: App, plan: _core.Plan, zygote: Zygote,
                 folder: RunFolder, progress: Callable[[float, str], None] | None) -> None:
        self._cluster, self._app, self._plan, self._zygote = cluster, app, plan, zygote
        self._folder, self._progress = folder, progress
        self._url = cluster.redis_url()
        self.recorder = Recorder()
        self.output: dict[str, str] = {}
        self.unreached: list[_core.FaultAction] = []
        self.tolerance = failures.Tolerance(plan.tolerated)
        self._phase, self._began, self._is_faulty = "setup", 0.0, True
        self._connected = False  # whether a process has, after the setup
        of_servers = [each for each in plan.faults if not each.fault.startswith("app-")]
        self.health = Health(cluster)
        self.nemesis = RealNemesis(cluster, plan.replace(faults=of_servers), self.recorder.note,
                                   self.health)

    def run(self) -> Finding:
        app = self._app
        self._zygote.await_imports()  # else the first faults would pass before any process runs
        finding = self._alone("setup", app.setup)
        if finding is not None:
            return finding
        self._connected, self._phase = False, "processes"
        workers = [_Process(name, [*app.processes, *app.services][position],
                            [each for each in self._plan.faults if each.fault in OF_APPLICATIONS
                             and parameter(each, "process") == position],
                            is_service=position >= len(app.processes))
                   for position, name in enumerate(each.name for each in app.members[:app.clients])]
        self.nemesis.start(began := time.monotonic())
        try:
            finding = self._run(workers)
            self.unreached = [each for each in self._plan.faults
                              if each.at > time.monotonic() - began
                              or any(each in worker.faults for worker in workers)]
        finally:
            self.nemesis.heal()
        if finding is None and app.check is not None:
            self._await_servers()
            self._url, self._phase = self._cluster.redis_url(), "check"
            finding = self._alone("check", app.check)
        return finding or (Finding("ok") if self._connected else NOTHING_TESTED)

    def _await_servers(self) -> None:
        self._cluster.wait_until_serving()
        self._cluster.wait_until_settled()

    def _alone(self, name: str, entry: Any) -> Finding | None:
        return None if entry is None else self._run([_Process(name, entry, [])])

    def _run(self, processes: list[_Process]) -> Finding | None:
        self._began = time.monotonic()
        try:
            return self._await(processes) or self._stop_services(processes)
        finally:
            for process in processes:
                _kill(process)
                process.inbox.close()

    def _await(self, processes: list[_Process]) -> Finding | None:
        """Waits for those that are no services."""
        awaited, limit = [each for each in processes if not each.is_service], self._plan.time
        finding = self._watch(processes, awaited, limit)
        has_struck = any(each["applied"] for each in self.nemesis.counts.values())
        if finding is None and has_struck and not all(each.done for each in awaited):
            self.nemesis.heal()  # the faults may only have delayed them
            self._await_servers()
            finding = self._watch(processes, awaited, self._now() + limit)
        if finding is not None or not (living := [each for each in awaited if not each.done]):
            return finding
        for process in living:
            process.done = True
            _kill(process)
        waiting = f"still running: {', '.join(each.name for each in living)}"
        if has_struck:
            return self.tolerance.weigh(failures.stall(limit, waiting, self._phase), self._phase)
        return failures.out_of_time(limit, waiting)

    def _stop_services(self, processes: list[_Process]) -> Finding | None:
        limit = self._plan.time
        if finding := self._watch(processes, processes,
                                  max(limit, self._now() + min(_DRAIN, limit))):
            return finding
        for service in processes:
            _terminate(service)
        return self._watch(processes, processes, self._now() + max(_STOP_TIMEOUT, limit))

    def _now(self) -> float:
        """Seconds since the present phase began."""
        return time.monotonic() - self._began

    def _watch(self, processes: list[_Process], awaited: list[_Process],
               until: float) -> Finding | None:
        """Runs the processes until the `awaited` ones have ended, one fails, or the time is up."""
        while not all(each.done for each in awaited) and (now := self._now()) <= until:
            if self._phase == "processes" and self._is_faulty and now > self._plan.faulty_time:
                self._is_faulty = False
                self.nemesis.heal()
            living = [each for each in processes if not each.done]
            for process in living:
                self._strike(process, now)
                if (finding := self._poll(process, now)) is not None:
                    return finding
            self._poll_servers(now, len(living))
            time.sleep(_POLL_INTERVAL)
        return None

    def _poll_servers(self, now: float, running: int) -> None:
        if self.nemesis.failure is not None:
            raise self.nemesis.failure
        for node in self.nemesis.ended_by_themselves():
            raise ClusterError(f"n{node.id} ended by itself with {node.exit_code}:\n"
                               f"{node.log()[-2000:]}")
        if self._progress is not None:
            self._progress(min(now / self._plan.time, 1.0), f"{running} processes")

    def _strike(self, process: _Process, now: float) -> None:
        if process.child is None:
            return
        if process.paused_until is not None and now >= process.paused_until:
            process.paused_until = None
            process.child.signal(signal.SIGCONT, with_children=True)
            self.recorder.note("fault-ends", "app-pause")
        if not process.faults or process.faults[0].at > now:
            return
        action = process.faults.pop(0)
        self.recorder.note("fault-begins", action.fault)
        counts = self.nemesis.counts.setdefault(action.fault,
                                                {"offered": 0, "applied": 0, "effective": 0})
        counts["offered"] += 1
        counts["applied"] += 1
        if action.fault == "app-pause":
            until = now + action.lasting if action.lasting else self._plan.faulty_time
            process.paused_until = max(process.paused_until or 0, until)
            process.child.signal(signal.SIGSTOP, with_children=True)
        else:
            _kill(process)
            process.starts_at = now + parameter(action, "down-ms") / 1e3

    def _poll(self, process: _Process, now: float) -> Finding | None:
        if process.child is None and now >= process.starts_at:
            process.has_failed = False
            process.child = Child(self._zygote, self._app, process.entry, url=self._url,
                                  run_folder=self._folder._asdict(), inbox=process.inbox.address)
        answer = None if process.child is None else process.child.receive(0)
        actions, _, ending = answer or ([], None, None)
        log = f"app-{process.name}"
        self.output[log] = self.output.get(log, "") + "".join(
            f"{action[1]}\n" for action in actions if action[0] == "print")
        self._connected |= ("connect",) in actions
        for failure in (*process.inbox.take(), *(each[1] for each in actions
                                                 if each[0] == "failure")):
            if (finding := self._judge(process, failure)) is not None:
                return finding
        if ending is None:
            return None
        _kill(process)
        finding = self._judge(process, ending)
        process.done = not (process.has_failed and process.is_service and not process.is_stopping)
        process.starts_at = now + failures.RESTART_DELAY
        return finding

    def _judge(self, process: _Process, ending: dict[str, Any]) -> Finding | None:
        """Of a process, or of one of its threads, tasks or children."""
        if process.is_stopping and ending["kind"] in ("exit", "crash"):
            return None
        finding = endings.finding_of(self._app, process.name, ending)
        process.has_failed |= finding is not None and ending.get("is_fatal", True)
        return self.tolerance.weigh(finding, self._phase)


class RealApplication(RealServers):
    """A `Test` of an `App` on a cluster."""

    @property
    def _app(self) -> App:
        assert isinstance(self._test.workload, App)
        return self._test.workload

    def execute(self, plan: _core.Plan, **record: Any) -> Execution:
        done = super().execute(plan, **record)
        findings = [each for each in done.findings if each is not None]
        if (stalled := failures.stalled_part(self._app, findings)) is not None:
            try:
                stands = self._ends_without_faults(stalled, plan)
            except (_core.Unsupported, ClusterError) as error:
                stands = False
                findings.append(remark(f"it could not be run again without faults: {error}"))
            done.findings = [*(findings if stands else
                               failures.without_stalls(findings, plan.time))]
        return done

    def _ends_without_faults(self, app: App, plan: _core.Plan) -> bool:
        """Tries that on new servers, since these hold the run's data."""
        used, new = self._cluster, self._cluster.unstarted_copy(plan.nodes)
        if used.started and {each.address for each in used.nodes.values()} & {
                each.address for each in new.nodes.values()}:
            raise _core.Unsupported("new servers would need the ports of those that still run")
        with new:
            control = RealApplication(new, self._test.replace(workload=app), unsupported="skip")
            findings = control.execute(plan.replace(faults=())).findings
        return conclude(findings, plan.tolerated).verdict == "ok"

    def _drive(self, plan: _core.Plan, keyspace: Keyspace | None, stays: bool,
               events: list[dict]) -> Execution:
        if keyspace is not None:
            raise _core.Unsupported("own_keys: an App's keys get no prefix, so it needs an empty "
                                    "cluster; own_keys=False lets it use the data that is there")
        app = self._app
        if app.machines or any(map(is_command, app.entries)):
            # Nothing would lead such a program away from the user's own Redis.
            raise _core.Unsupported("machines, and programs other than Python files, need the "
                                    "simulator")
        with zygote_for(app, "real") as zygote, run_folder(f"{app} {plan.seed}") as folder:
            driver = _Driver(self._cluster, app, plan, zygote, folder, self._progress)
            sampler = Sampler(self._cluster, driver.nemesis, driver.recorder, self._sample_every)
            sampler.start()
            try:
                finding = driver.run()
            finally:
                driver.nemesis.close()
                sampler.stopping.set()
                sampler.join(10)
        findings: list[Finding | None] = [*driver.health.weigh([finding], plan),
                                          *driver.tolerance.findings]
        return Execution(plan, findings, History.from_events([]), script=app.name,
                         logs=driver.output, recorded=driver.recorder.tables(),
                         faults=driver.nemesis.counts, unreached=driver.unreached)
