"""A simulated cluster's Python code in its agents: the operator, and the clients of a workload.

Each agent has a copy of the cluster. The tester's copy starts the servers and knows their state,
and tells the others whenever something has changed.
"""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ..guests import traced
from ..guests.python import frames
from ..hosting import agent_main
from ..hosting.codec import UNPICKLABLE, Codec
from ..hosting.views import Inspector, View
from .base import Cluster
from .errors import no_answer, reason
from .health import Survey, survey
from .keyspace import Keyspace
from .machine import Machine
from .orders import Order, Report, carry_out
from .resp import Connection
from .server import ClusterError

#: These methods of a cluster ask its servers. They may take its timeout and the grace period.
_ASKING_METHODS = ("form", "ready", "settled", "leader_seen_by")
_GRACE_SECONDS, _WATCH_SECONDS, _POLL_SECONDS = 60, 10, 0.001
#: An action may wait several times, each for the cluster's timeout.
_WAITS_OF_ACTION = 10
#: These attributes are a copy's own, or part of the `State`.
_NOT_SHARED = {"nodes", "gone", "lost", "spares", "stopped", "folder", "cluster", "process",
               "paused", "_faults", "_given", "_starting", "tails", *_ASKING_METHODS}
_IMMUTABLE = (type(None), bool, int, float, str, bytes)

#: By a node's id, or 0 for the cluster, and by the attribute's name: its pickled value.
Changes = dict[tuple[int, str], bytes]


def all_nodes(cluster: Cluster) -> dict[int, Any]:
    """Its members, those that have left, and those that stand by."""
    return dict(sorted({**cluster.spares, **cluster.gone, **cluster.nodes}.items()))


class SharedAttributes:
    """Finds what one copy of a cluster has changed in its own and its nodes' attributes, such as an
    id that `form` has noted for `command`. What cannot be pickled stays where it was made."""

    def __init__(self, cluster: Cluster, codec: Callable[[], Codec]) -> None:
        self._owners: dict[int, Any] = {0: cluster, **all_nodes(cluster)}
        self._codec = codec
        #: Of each attribute its last value, and that pickled; None: it cannot be.
        self._known: dict[tuple[int, str], tuple[Any, bytes | None]] = {}
        self.changes()

    def changes(self) -> Changes:
        """Since the last call."""
        changes = {}
        for key, value in self._attributes():
            before, pickled = self._known.get(key, (self, None))
            if value is before and (pickled is None or type(value) in _IMMUTABLE):
                continue
            self._known[key] = value, (now := self._pickled(value))
            if now is not None and now != pickled:
                changes[key] = now
        return changes

    def apply(self, changes: Changes) -> None:
        """Takes those of another copy."""
        for (owner, name), pickled in changes.items():
            vars(self._owners[owner])[name] = value = self._codec().loads(pickled)
            self._known[owner, name] = value, self._pickled(value)

    def _attributes(self) -> Iterator[tuple[tuple[int, str], Any]]:
        for number, owner in self._owners.items():
            yield from (((number, name), value) for name, value in list(vars(owner).items())
                        if name not in _NOT_SHARED)

    def _pickled(self, value: Any) -> bytes | None:
        try:
            return self._codec().dumps(value)
        except UNPICKLABLE:
            return None


class State(NamedTuple):
    """What the tester knows of a cluster. `machines`: by id, whether each runs, whether it is
    paused, its exit code, its lives and its command."""

    machines: dict[int, tuple[bool, bool, int | None, int, list[str]]]
    members: list[int]
    gone: list[int]
    lost: set[int]

    @classmethod
    def of(cls, cluster: Cluster) -> State:
        """Of the tester's copy."""
        machines = {node.id: (node.process.running, node.paused, node.process.exit_code,
                              node.process.lives, node.process.command)
                    for node in all_nodes(cluster).values()}
        return cls(machines, list(cluster.nodes), list(cluster.gone), cluster.lost)


def set_members(cluster: Cluster, members: Sequence[int], gone: Sequence[int]) -> None:
    """Sorts its nodes anew. Clients watch the dictionaries, so these stay the same objects."""
    nodes = all_nodes(cluster)
    spares = [each for each in nodes if each not in members and each not in gone]
    for group, ids in ((cluster.nodes, members), (cluster.gone, gone), (cluster.spares, spares)):
        group.update({each: nodes[each] for each in ids})
        for left in group.keys() - {*ids}:
            del group[left]


class _RemoteMachine(Machine):
    """A machine as an agent sees it. `operate`: has the tester do something to it."""

    def __init__(self, node_id: int, operate: Callable[[int, str], None]) -> None:
        super().__init__(node_id)
        self._operate = functools.partial(operate, node_id)

    def log(self) -> str:
        return str(agent_main.ask("log", self.id))

    def start(self) -> None:  # type: ignore[override]
        lives = self.lives
        self._operate("start")
        _await(lambda: self.lives > lives)

    def send(self, number: int) -> None:  # type: ignore[override]
        if number not in (signal.SIGKILL, signal.SIGTERM):
            self.refuse()
        self._operate("kill" if number == signal.SIGKILL else "terminate")

    def wait(self, seconds: float | None) -> None:  # type: ignore[override]
        _await(lambda: not self.running)  # the tester kills a server that does not stop in time

    def kill(self) -> None:  # type: ignore[override]
        self.send(signal.SIGKILL)
        self.wait(None)

    def wipe(self) -> None:  # type: ignore[override]
        self._operate("wipe")
        time.sleep(_POLL_SECONDS)


def _await(condition: Callable[[], bool]) -> None:
    pause = _POLL_SECONDS
    while not condition():
        time.sleep(pause := min(2 * pause, 0.1))


class _Copy:
    """What the handlers of all agents of a cluster have in common."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def begin(self) -> None:
        """In the agent, before all else."""
        Connection.is_simulated = True
        self.cluster.folder = Path(traced.DISK)
        for node in all_nodes(self.cluster).values():
            node.process = _RemoteMachine(node.id, self._operate)
        self._shared = SharedAttributes(self.cluster, lambda: agent_main.codec)

    def update(self, state: State, changes: Changes) -> None:
        """Takes the tester's news."""
        for node in all_nodes(self.cluster).values():
            machine = node.process
            (machine.running, node.paused, machine.exit_code, machine.lives,
             machine.command) = state.machines[node.id]
        set_members(self.cluster, state.members, state.gone)
        self.cluster.lost = state.lost
        self._shared.apply(changes)

    def _operate(self, node_id: int, operation: str) -> None:
        Machine.refuse()


class Client(_Copy):
    """The handler of a workload's client. `is_restarted`: a fault has ended its last process."""

    def __init__(self, cluster: Cluster, number: int, timeout: float, is_restarted: bool) -> None:
        super().__init__(cluster)
        self._number, self._timeout, self._is_restarted = number, timeout, is_restarted

    @functools.cached_property
    def _session(self) -> Any:
        session = self.cluster.workload_client(self._number, self._timeout)
        if self._is_restarted:
            session.forget_watch()
        return session

    def carry_out(self, order: Order) -> Report | None:
        """Performs a call, or closes the client's connection."""
        return carry_out(order, self._number, self._session)


class Operator(_Copy, Inspector):
    """The handler of the agent that forms a cluster, watches it, and carries out its actions. Each
    method may run in a thread of its own."""

    def __init__(self, cluster: Cluster, checks: Sequence[Callable[[View], object]]) -> None:
        _Copy.__init__(self, cluster)
        Inspector.__init__(self, checks)

    def begin(self) -> None:
        super().begin()
        #: Of each method under way: its thread, its name, how long it may take, and until when.
        self._waits: dict[object, tuple[int, str, float, float]] = {}
        self._acting: set[int] = set()
        for name in _ASKING_METHODS:
            setattr(self.cluster, name, self._bounded(getattr(self.cluster, name), name, 1))
        threading.Thread(target=self._watch_waits, daemon=True).start()

    def bring_up(self, wants_keyspace: bool) -> tuple[Keyspace | None, Changes]:
        """Forms the cluster. The tester adds the logs to a `ClusterError`."""
        cluster = self.cluster
        vars(cluster)["tails"] = lambda lines=0: ""
        cluster.bring_up(new=True)
        del vars(cluster)["tails"]
        return cluster.keyspace_for_run(None) if wants_keyspace else None, self._shared.changes()

    def leader(self) -> int | None:
        """The node that a majority takes for the leader."""
        return self.cluster.leader_or_none()

    def survey(self) -> tuple[Survey, Changes]:
        """Whether the cluster has recovered."""
        return survey(self.cluster), self._shared.changes()

    def act(self, name: str, node_id: int) -> tuple[str, Changes]:
        """Carries out an action. Returns why it has failed, if the servers have not let it end."""
        failure = ""
        self._acting.add(threading.get_ident())
        errors: tuple[type[BaseException], ...] = (*no_answer(self.cluster), ClusterError)
        try:
            self._bounded(getattr(self.cluster, name), name, _WAITS_OF_ACTION)(
                self.cluster.nodes[node_id])
        except errors as error:
            failure = reason(error).partition("\n")[0]
        self._acting.clear()
        self._tell_members()
        return failure, self._shared.changes()

    def is_no_answer(self, error: Exception) -> bool:
        return isinstance(error, no_answer(self.cluster)) or super().is_no_answer(error)

    def _tell_members(self) -> None:
        agent_main.ask("set_members", list(self.cluster.nodes), list(self.cluster.gone))

    def _operate(self, node_id: int, operation: str) -> None:
        if threading.get_ident() not in self._acting:
            Machine.refuse()
        self._tell_members()
        agent_main.ask("operate", node_id, operation, self._shared.changes())

    def _bounded(self, method: Callable[..., Any], name: str, waits: int) -> Callable[..., Any]:
        seconds = waits * self.cluster.timeout + _GRACE_SECONDS

        def call(*arguments: Any, **named: Any) -> Any:
            with contextlib.ExitStack() as token:
                self._waits[token] = (threading.get_ident(), name, seconds,
                                      time.monotonic() + seconds)
                token.callback(self._waits.pop, token)
                return method(*arguments, **named)

        return call

    def _watch_waits(self) -> None:
        while True:
            time.sleep(_WATCH_SECONDS)
            for thread, name, seconds, deadline in reversed(list(self._waits.values())):
                if time.monotonic() > deadline:
                    agent_main.ask("fail", (
                        f"{type(self.cluster).__name__}.{name} did not return within {seconds:g} "
                        f"s. It waits in {_place_of(thread)}; give that a timeout"))


def _place_of(thread: int) -> str:
    """The innermost frame of a thread that is the user's."""
    from ..guests.python.scheduler import scheduler

    strand = scheduler.strands.get(thread)
    stack = traceback.extract_stack(strand.gr_frame if strand else sys._current_frames()[thread])
    ours = os.path.dirname(os.path.dirname(__file__)) + os.sep
    own = [each for each in stack
           if frames.is_own(each.filename) and not each.filename.startswith(ours)]
    frame = (own or stack)[-1]
    return f"{frame.name} ({os.path.basename(frame.filename)}:{frame.lineno})"
