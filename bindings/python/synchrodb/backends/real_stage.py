"""The phases of a run in real time: a thread for each client, the nemesis and the sampler."""

from __future__ import annotations

import contextlib
import queue
import signal
import threading
from collections import deque
from collections.abc import Callable
from typing import Any

from .. import _core
from ..servers.base import Cluster
from ..servers.health import Health
from ..servers.keyspace import Keyspace
from ..servers.orders import Order, Report, carry_out
from ..servers.real_nemesis import RealNemesis
from ..servers.real_recording import Recorder, Sampler
from ..verdict import unknown
from .phases import Phases

#: Nanoseconds between two looks at the servers' processes.
_POLL_INTERVAL = 200_000_000
_JOIN_SECONDS = 10


class RealStage:
    """A `Stage`. `timeout`: seconds for each command of a client."""

    def __init__(self, cluster: Cluster, plan: _core.Plan, clients: int, keyspace: Keyspace | None,
                 *, timeout: float, sample_every: float) -> None:
        self.cluster, self.keyspace = cluster, keyspace
        self.health = Health(cluster, plan.tolerated)
        self.reports: deque[Report] = deque()
        self.origin = 0
        self.recorder = Recorder()
        self.nemesis = RealNemesis(cluster, plan, self._note, self.health)
        self._plan, self._timeout = plan, timeout
        self._sampler = Sampler(cluster, self.nemesis, self.recorder, sample_every)
        self._orders: list[queue.SimpleQueue[Order | None]] = [
            queue.SimpleQueue() for _ in range(clients)]
        self._threads: list[threading.Thread] = []
        self._news = threading.Event()
        self._healed = threading.Event()
        self._failure: BaseException | None = None
        self.recovering = False

    def run(self, phases: Phases, heals: bool,
            progress: Callable[[float, str], None] | None) -> None:
        """Raises what the workload or a thread raises. `heals`: whether the cluster is used
        afterwards."""
        for node in self.cluster.nodes.values():
            self.recorder.note("started", "", node.index)
        self._sampler.start()
        next_poll = 0
        try:
            for number in range(len(self._orders)):
                self._beside(self._client, number)
            self.nemesis.start(self.recorder.start)
            for wake in phases.play():
                if wake > self.now:
                    self._news.wait(min(wake - self.now, _POLL_INTERVAL) / 1e9)
                    self._news.clear()
                if failure := self._failure or self.nemesis.failure:
                    raise failure
                if self.now >= next_poll:
                    next_poll = self.now + _POLL_INTERVAL
                    self._notice_exits()
                    if progress is not None:
                        progress(min(self.now / 1e9 / self._plan.time, 1.0),
                                 f"{len(phases.interpreter.history):,} events")
                if self.health.ending is not None:
                    break
            self._notice_exits()
        finally:
            self._close(heals)

    def _close(self, heals: bool) -> None:
        self.health.stop_waiting()
        for orders in self._orders:
            orders.put(None)
        if heals:
            with contextlib.suppress(Exception):  # another one may be under way
                self.nemesis.heal()
        self.nemesis.close()
        self._sampler.stopping.set()
        for thread in (*self._threads, self._sampler):
            thread.join(_JOIN_SECONDS)

    def _notice_exits(self) -> None:
        for node in self.nemesis.ended_by_themselves():
            code = node.exit_code
            if code == -signal.SIGKILL:
                self.health.ending = self.health.ending or unknown(
                    f"n{node.id} was killed from outside the test", "Is memory short?")
            else:
                self.health.on_exit(node.id, f"it exited with status {code}" if code >= 0
                                    else f"it was ended by signal {-code}")
            if self.health.ending is None:
                self.nemesis.start_again(node.id)

    def _note(self, event: str, subject: str = "", node: int = -1) -> None:
        self.recorder.note(event, subject, node)
        touched = list(self.cluster.nodes) if node < 0 else [node + 1]
        self.health.disturbed.update(dict.fromkeys(touched, self.now))

    def _beside(self, work: Callable[..., None], *arguments: Any) -> None:
        def run() -> None:
            try:
                work(*arguments)
            except BaseException as error:  # noqa: BLE001 (raised where the run is)
                self._failure = self._failure or error
            self._news.set()

        self._threads.append(threading.Thread(target=run, name=work.__name__, daemon=True))
        self._threads[-1].start()

    def _client(self, number: int) -> None:
        session = self.cluster.workload_client(number, self._timeout)
        with contextlib.closing(session):
            while (order := self._orders[number].get()) is not None:
                if (report := carry_out(order, number, session)) is not None:
                    self.reports.append(report)
                    self._news.set()

    def _heal(self) -> None:
        try:
            self.nemesis.heal()
            self.recorder.note("faulty-phase-ends")
        finally:
            self._healed.set()

    def _recover(self) -> None:
        self._healed.wait()
        self.health.await_recovery(self.nemesis.absent)
        self.recovering = False

    # ---- A `Stage`.

    @property
    def now(self) -> int:
        """Nanoseconds since the run began."""
        return self.recorder.now()

    def give(self, client: int, order: Order) -> None:
        """Hands an order to a client's thread."""
        self._orders[client].put(order)

    def end_faults(self) -> None:
        """Heals while the clients go on."""
        self._beside(self._heal)

    def begin_recovery(self) -> None:
        """Waits in another thread, so that this one notices nodes that exit."""
        self.recovering = True
        self._beside(self._recover)

    def announce(self, text: str) -> None:
        """Adds a phase to the trace."""
        self.recorder.note("phase", text)
