"""The servers of a run, as an application's driver sees them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from .. import _core
from ..display.passwords import Passwords
from ..hosting.addresses import LOCAL, Address, OneServer, node_named
from ..hosting.arranging import PlayAgain
from ..hosting.machines import SECOND, FaultChange, HostedMachines
from ..hosting.views import MachineView
from ..traffic.event import Event
from ..verdict import Finding

POLL_INTERVAL = SECOND // 20
_STORE_PORTS = (7379, 7380)
#: After faults of the cluster, nodes may name a leader that is gone for so many election timeouts.
_TIMEOUTS_TO_SETTLE = 4


class ServerRecord(NamedTuple):
    """What the servers leave of a run. `machine_events`: the `MachineEvent`s of a system."""

    logs: dict[str, str]
    machine_events: Sequence[Any]
    installed_files: dict[str, str]


class Servers:
    """The nodes of one run, as `hosting.network.Nodes`. `start` and `settle` yield when to go on at
    the latest."""

    are_supervised = False
    speak_redis = True
    #: The agent that watches them, if they need one.
    operator: Any = None

    def __init__(self, plan: _core.Plan) -> None:
        #: If it is not None, the servers have failed, and the run ends with it.
        self.finding: Finding | None = None
        #: What happens in the run; the servers may add to it.
        self.events: list[Event] = []
        #: Those that the run's commands have carried.
        self.passwords = Passwords()
        self._plan = plan
        self._host: Any = None
        self._now = 0
        self._one = OneServer()

    def run(self, step: Any, **record: Any) -> _core.Recording:
        """Runs the world, as `_core.run_application` does."""
        return _core.run_application(self._plan, step, **record)

    def join(self, machines: HostedMachines) -> None:
        """Before the run: meets the other machines."""

    def step(self, host: _core.ApplicationHost, now: int, faults: list[FaultChange]) -> None:
        """Takes the world's news."""
        self._host, self._now = host, now

    def views(self) -> list[MachineView]:
        """What invariants see of them."""
        return []

    def start(self) -> Iterator[int]:
        """Ends when all serve."""
        raise NotImplementedError

    def settle(self) -> Iterator[int]:
        """Ends when the servers have recovered from their faults."""
        raise NotImplementedError

    def claims(self, address: Address) -> bool:
        """Whether an address is known to be theirs before anything is sent to it."""
        raise NotImplementedError

    def route(self, process: str, address: Address) -> tuple[int, int] | None:
        """The node and the port of a new connection; None: it is refused."""
        raise NotImplementedError

    def is_stale(self, address: Address, node: int) -> bool:
        """Whether the address of an open connection has moved, which resets that connection."""
        return False

    def has_stopped_since(self, node: int, time: int) -> bool:
        """Whether a node has lost the connections that it had at a time."""
        return False

    def excuse(self, finding: Finding) -> Finding:
        """A violation as unknown, if these servers differ from the program's own."""
        return finding

    def completed(self, plan: _core.Plan) -> _core.Plan:
        """The plan with the name of the files that they have begun with."""
        return plan

    def record(self) -> ServerRecord:
        """What they leave of the run."""
        return ServerRecord({}, (), {})


class NoServers(Servers):
    """Of an application that is not known to use Redis. If it does, the run begins again with the
    plan that `with_redis` makes."""

    def __init__(self, plan: _core.Plan, with_redis: Callable[[_core.Plan], _core.Plan]) -> None:
        super().__init__(plan)
        self._with_redis = with_redis

    def run(self, step: Any, **record: Any) -> _core.Recording:
        # A world of programs needs no store in the build, and without nodes it launches none.
        return _core.run_application(self._plan, step, programs=[].__getitem__, **record)

    def start(self) -> Iterator[int]:
        return iter(())

    settle = start

    def claims(self, address: Address) -> bool:
        return address[1] == LOCAL[1] or _is_of_store_node(address)

    def route(self, process: str, address: Address) -> tuple[int, int] | None:
        raise PlayAgain(self._with_redis(self._plan))


def _is_of_store_node(address: Address) -> bool:
    return address[1] in _STORE_PORTS and node_named(address[0]) is not None


class Store(Servers):
    """SynchroDB's nodes. An address leads to one of them for as long as that one is ready, as a
    virtual address does, since a node has its own settings, clients and subscribers."""

    def __init__(self, plan: _core.Plan) -> None:
        super().__init__(plan)
        self._nodes: set[int] = set()
        self._serving = 0

    def start(self) -> Iterator[int]:
        return self._await_nodes(self._plan.nodes)

    def settle(self) -> Iterator[int]:
        election = self._plan.options.get("election-timeout-ms", 800) * SECOND // 1_000
        until = self._now + election * _TIMEOUTS_TO_SETTLE
        while self._now < until:
            yield until
        yield from self._await_nodes(1)

    def _await_nodes(self, count: int) -> Iterator[int]:
        while len(ready := self._host.ready_nodes()) < count:
            yield self._now + POLL_INTERVAL
        self._nodes.update(ready)

    def claims(self, address: Address) -> bool:
        return address[1] == LOCAL[1] or _is_of_store_node(address)

    def views(self) -> list[MachineView]:
        ready = self._host.ready_nodes()
        return [MachineView(f"n{node}", "running", node in ready, False, node)
                for node in sorted({*self._nodes, *ready})]

    def route(self, process: str, address: Address) -> tuple[int, int] | None:
        ready = self._host.ready_nodes()
        self._nodes.update(ready)
        if _is_of_store_node(address):
            node = node_named(address[0])
            return (node, address[1]) if node in self._nodes else None
        self._one.note(process, address)
        if ready and self._serving not in ready or not self._serving:
            choice = ready or sorted(self._nodes)
            self._serving = choice[self._host.draw() % len(choice)]
        return self._serving, _STORE_PORTS[0]

    def is_stale(self, address: Address, node: int) -> bool:
        return node != self._serving and not _is_of_store_node(address)
