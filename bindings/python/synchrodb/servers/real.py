"""Runs a test on real servers, in real time: `test.on(synchrodb.LocalCluster(5))`.

The same objects as in the simulator: the workload's generator and `invoke`, the nemesis' plan of
faults, the checker. Each client is a thread with a connection of its own; what it does not know
("unknown") makes it a new process, as in Jepsen. The faults strike in the first two thirds of the
time, then all heals; clients go on until the last tenth; the final reads come once the cluster
has settled.
"""

from __future__ import annotations

import contextlib
import queue
import random as _random
import sys
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from .. import _core
from ..apps.app import App
from ..checkers.base import Verdict, verdict_of
from ..checkers.stats import stats
from ..histories.history import History
from ..runs.run import Run, made
from ..workloads.base import Call
from ..workloads.interpreter import WAIT, Interpreter
from .keyspace import Keyspace
from .real_app import run_app
from .real_faults import check_supported, unsupported
from .real_nemesis import RealNemesis
from .real_recording import Recorder, Sampler
from .resp import Session as Session
from .roaming import NodeClient
from .server import ClusterError
from .server import named as named

if TYPE_CHECKING:
    from .base import Cluster

_FINAL_PATIENCE = 60.0
_LOOK = 0.2

# Options of the simulator that are options of the server too, under these names.
_OPTIONS = {
    "heartbeat-ms": "heartbeat-interval-ms", "election-timeout-ms": "election-timeout-ms",
    "pre-vote": "pre-vote", "check-quorum": "check-quorum", "lease": "lease",
    "fast-failover": "fast-failover",
    "lease-duration-ms": "lease-duration-ms", "clock-drift-bound-ppm": "clock-drift-bound-ppm",
    "max-entries-per-message": "max-entries-per-message",
    "max-bytes-per-message": "max-bytes-per-message",
    "max-inflight-messages": "max-inflight-messages", "max-inflight-bytes": "max-inflight-bytes",
    "append-linger-us": "append-linger-us", "thrifty-reads": "thrifty-reads",
    "read-linger-us": "read-linger-us", "read-round-interval-us": "read-round-interval-us",
    "max-uncommitted-bytes": "max-uncommitted-bytes", "compaction-tail": "compaction-tail",
    "confirm-after-ms": "wal-confirm-after-ms", "max-pending-requests": "max-pending-requests",
    "groups": "groups", "copies": "copies", "repair-after-ms": "repair-after-ms",
}
_SWITCHES = {"pre-vote", "fast-failover", "check-quorum", "thrifty-reads"}
_LEASES = ("none", "log", "classical")


def server_options(options: dict[str, int]) -> dict[str, Any]:
    """A test's options as those of servers; `Unsupported` names those that only the simulator has.

    >>> server_options({"pre-vote": 0, "lease": 2})
    {'pre-vote': False, 'lease': 'classical'}
    """
    made: dict[str, Any] = {}
    for name, value in options.items():
        if name not in _OPTIONS:
            raise _core.Unsupported(f"options: servers have no {name}, which only the simulator "
                                    f"has; they have {', '.join(_OPTIONS)}")
        made[_OPTIONS[name]] = (bool(value) if name in _SWITCHES
                                else _LEASES[value] if name == "lease" else value)
    if not made.get("copies"):
        made.pop("copies", None)
    elif "groups" in made:
        made["groups"] -= 1  # servers count the groups that have slots, and group 1 has none
    return made


class _Client(threading.Thread):
    """A client of the workload: performs the calls that it is given, one at a time."""

    def __init__(self, number: int, session: NodeClient, results: queue.SimpleQueue):
        super().__init__(name=f"client {number}", daemon=True)
        self._number = number
        self._session = session
        self._results = results
        self.calls: queue.SimpleQueue = queue.SimpleQueue()

    def run(self):
        while (call := self.calls.get()) is not None:
            try:
                told: Any = self._session.outcome(call)
            except BaseException as error:  # noqa: BLE001 (raised where the run is)
                told = error
            self._results.put((self._number, told))
        self._session.close()


class _Driver:
    """One run: the interpreter here, its clients in threads, and who strikes and watches."""

    def __init__(self, cluster: Cluster, test: Any, plan: _core.Plan, *, timeout: float,
                 sample_every: float, progress: Callable[[float, str], None] | None,
                 stays: bool, keyspace: Keyspace | None):
        self._stays = stays  # whether the cluster goes on after the run
        self._keyspace = keyspace
        self.cluster, self.test, self.plan = cluster, test, plan
        self.recorder = Recorder()
        self.nemesis = RealNemesis(cluster, plan, self.recorder.note)
        self.sampler = Sampler(cluster, self.nemesis, self.recorder, sample_every)
        draw = _random.Random(f"{plan.seed}/workload")
        workload = test.workload
        self.interpreter = Interpreter(workload, workload.clients, draw, test.generator)
        self.results: queue.SimpleQueue = queue.SimpleQueue()
        self.clients = [
            _Client(number, cluster._session(number, timeout), self.results)
            for number in range(workload.clients)]
        self.open = 0
        self._progress = progress
        self._next_look = 0.0

    # ---- The phases.

    def run(self) -> None:
        """All of it; what the workload raises comes out of here."""
        time_limit, until = self.plan.time, self.plan.faulty_time
        for node in self.cluster.nodes.values():
            self.recorder.note("started", "", node.index)
        for thread in (*self.clients, self.sampler):
            thread.start()
        try:
            self.nemesis.start(self.recorder.start)
            self._drive(until)
            self._heal()
            self._drive(time_limit * 0.9)
            self._finish()
            self.cluster.wait_until_serving()
            self.cluster.wait_until_settled()
            self.interpreter.final_phase(self.recorder.now())
            self._drive(self._seconds() + _FINAL_PATIENCE, quiet_end=True)
            self._finish()
        finally:
            self.interpreter.give_up(self.recorder.now())
            if self._stays:
                with contextlib.suppress(Exception):  # another one may be under way
                    self.nemesis.heal()
            self.nemesis.close()
            self.sampler.stopping.set()
            for client in self.clients:
                client.calls.put(None)
            for thread in (*self.clients, self.sampler):
                thread.join(10)

    def _seconds(self) -> float:
        return time.monotonic() - self.recorder.start

    def _heal(self) -> None:
        healing = threading.Thread(target=self._heal_beside, name="healing", daemon=True)
        self._healing_failed: BaseException | None = None
        healing.start()
        while healing.is_alive():  # the clients go on
            self._drive(self._seconds() + 0.1)
        if self._healing_failed is not None:
            raise self._healing_failed
        self.recorder.note("faulty-phase-ends")

    def _heal_beside(self) -> None:
        try:
            self.nemesis.heal()
        except BaseException as error:  # noqa: BLE001 (raised where the run is)
            self._healing_failed = error

    def _drive(self, until: float, quiet_end: bool = False) -> None:
        """Has the clients work until then, or until there is no more to do."""
        while (left := until - self._seconds()) > 0:
            self._look()
            wait = min(left, _LOOK)
            asked = self.interpreter.next(self.recorder.now())
            if asked is None:
                if quiet_end and self.open == 0:
                    return
            elif asked == WAIT:
                pass
            elif isinstance(asked, tuple):
                client, call = asked
                self._give(client, call)
                self._take(0)
                continue
            else:
                wait = min(wait, max((asked - self.recorder.now()) / 1e9, 0))
            self._take(wait)

    def _finish(self) -> None:
        """Waits for what is open; nothing new begins."""
        while self.open:
            self._look()
            self._take(_LOOK)

    def _give(self, client: int, call: Any) -> None:
        if not isinstance(call, Call):
            raise TypeError("workload: its invoke yielded "
                            f"{call!r}; it must yield a Call, such as write(\"SET\", …)")
        self.open += 1
        self.clients[client].calls.put(
            call if self._keyspace is None else self._keyspace.call(call))

    def _take(self, seconds: float) -> None:
        """Takes what has come, and waits so long for the first of it."""
        try:
            client, told = self.results.get(timeout=seconds) if seconds > 0 else \
                self.results.get_nowait()
            while True:
                self._completed(client, told)
                client, told = self.results.get_nowait()
        except queue.Empty:
            return

    def _completed(self, client: int, told: Any) -> None:
        self.open -= 1
        if isinstance(told, BaseException):
            raise told
        following = self.interpreter.completed(client, told, self.recorder.now())
        if following is not None:
            self._give(client, following)

    def _look(self) -> None:
        """Notices servers that ended of themselves."""
        now = time.monotonic()
        if now < self._next_look:
            return
        self._next_look = now + _LOOK
        if self.nemesis.failure is not None:
            raise self.nemesis.failure
        for node in self.nemesis.ended_by_themselves():
            raise ClusterError(
                f"node {node.id} ended with {node.exit_code}, and nobody asked it to; its last "
                f"words:\n{node.log()[-2000:]}")
        if self._progress is not None:
            events = self.interpreter.history
            self._progress(min(self._seconds() / self.plan.time, 1.0),
                           f"{len(events):,} events")


def run_on(cluster: Cluster, test: Any, seed: int = 0, *, timeout: float | str = 5.0,
           sample_every: float | str = 0.25, unsupported: str = "refuse",
           progress: Callable[[float, str], None] | None = None,
           own_keys: bool | None = None) -> Run:
    """Runs a `Test` on a cluster; see the module's head.

    The seed fixes the plan of faults, their victims as far as they are drawn, and what clients ask
    for; not the timing. `timeout`: seconds for each command. `sample_every`: how often nodes are
    asked how they are. `unsupported`: `"refuse"` a nemesis that real servers cannot do in part, or
    `"skip"` that part. `progress(share, words)` is called now and then. A cluster that was not
    started is started, and ended afterwards; its folder is kept where the verdict is not ok, and
    whenever something is raised: that exception's attribute `history` has what was recorded.
    """
    from ..client import seconds

    patience = seconds(timeout, "timeout")
    interval = seconds(sample_every, "sample_every")
    plan = _checked(cluster, test, seed, unsupported)
    ours = not cluster.started
    if ours:
        cluster.start()
    run = None
    driver = None
    try:
        if unsupported == "refuse":
            check_supported(plan, cluster)  # only running servers show if clocks can be shifted
        keyspace = cluster._keyspace(own_keys)
        if isinstance(test.workload, App):
            if keyspace is not None:
                raise _core.Unsupported("own_keys: an App's keys get no prefix, so it needs an empty "
                                        "cluster; own_keys=False lets it use the data that is there")
            run = run_app(cluster, test, plan, interval, progress)
            return made(run)
        driver = _Driver(cluster, test, plan, timeout=patience, sample_every=interval,
                         progress=progress, stays=not ours, keyspace=keyspace)
        driver.run()
        run = _run_of(driver, test, cluster, seed)
        run.key_prefix = "" if keyspace is None else keyspace.prefix
        return made(run)
    except BaseException as error:
        error.history = [] if driver is None else driver.interpreter.history
        _keep_history(cluster, error.history)
        raise
    finally:
        if ours:
            cluster.close(keep=run is None or run.verdict != "ok")


def _checked(cluster: Cluster, test: Any, seed: int, what_of_others: str) -> _core.Plan:
    """The plan, unless this test cannot run on this cluster."""
    from ..workloads.base import Workload

    if what_of_others not in ("refuse", "skip"):
        raise _core.InvalidInput(f"unsupported: {what_of_others!r} is neither 'refuse' nor 'skip'")
    if test.protocol is not None:
        raise _core.Unsupported("protocol: real servers speak SynchroDB's own; a Protocol runs in "
                                "the simulator")
    for name in ("invariants", "live_nemeses"):
        if getattr(test, name):
            raise _core.Unsupported(f"{name}: see the inside of all nodes at once, which needs the "
                                    "simulator")
    if type(test.workload).invoke is Workload.invoke and not isinstance(test.workload, App):
        raise _core.Unsupported(f"workload: {test.workload.name!r} is the simulator's own; use one "
                                "of synchrodb.workloads that has Python code (register, …)")
    cluster.adapt_to(test.nodes)
    if test.nodes != len(cluster.nodes):
        raise _core.InvalidInput(f"nodes: the test has {test.nodes}, the cluster "
                                 f"{len(cluster.nodes)}")
    plan = test.plan(seed)
    if what_of_others == "refuse":
        check_supported(plan, cluster)
    cluster._accept(test, plan)
    return plan


def _run_of(driver: _Driver, test: Any, cluster: Cluster, seed: int) -> Run:
    history = History.from_events(driver.interpreter.history, order="lines")
    checker = test.workload.checker() if test.checker is None else test.checker
    told: Verdict | None = None if checker is None else verdict_of(checker, history)
    verdict, violated, detail = "ok", "", ""
    if told is not None and told.valid is False:
        verdict, violated, detail = "violation", told.checker, told.detail
    elif told is not None and told.valid is None:
        verdict, detail = "unknown", told.detail
    logs = {**{f"node-{node.id}": node.log() for node in cluster.gone.values()}, **cluster.logs()}
    answers = stats().check(history)  # here every workload is one in Python
    if verdict != "violation" and answers.valid is None and answers.detail != detail:
        verdict, detail = "unknown", "\n".join(filter(None, [detail, answers.detail]))
    doubt = cluster._doubt(driver.nemesis.counts)
    if verdict != "violation" and doubt:
        verdict, detail = "unknown", "\n".join(filter(None, [detail, doubt]))
    left_out = unsupported(driver.plan, cluster)
    if left_out:
        detail = "\n".join(filter(None, [detail, f"left out: {', '.join(left_out)}"]))
    how = ', unsupported="skip"' if left_out else ""
    return Run(verdict=verdict, violated=violated, detail=detail, history=history,
               plan=driver.plan, test=test, checked=told, world="real", logs=logs,
               faults=driver.nemesis.counts, script=test.workload.name if test.scripted else "",
               recorded={"trace": driver.recorder.trace(), "samples": driver.recorder.sampled()},
               reproduce=f"test.on({cluster._expression(test.nodes)}, seed={seed}{how})")


def _keep_history(cluster: Cluster, events: list[dict]) -> None:
    """Beside the data and the logs."""
    import json

    from ..histories.history import plain_event

    whole = History.from_events(events, order="lines")
    try:
        with open(cluster.folder / "history.jsonl", "w", encoding="utf-8") as file:
            for event in whole:
                file.write(json.dumps(plain_event(event), default=repr) + "\n")
    except OSError as error:
        print(f"the history could not be kept: {error}", file=sys.stderr)
