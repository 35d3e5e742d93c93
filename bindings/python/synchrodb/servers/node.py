"""The nodes of a `Cluster`: what all have in common, and those behind the proxy."""

from __future__ import annotations

import functools
import socket
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from .. import _core
from ..guests.supervisor import LOG, OLDER_LOG, Supervised
from . import clock_shift
from .errors import unknown_errors
from .machine import Machine
from .ports import quiet_ports
from .proxy import ADVERTISED_HOST, LISTEN_HOST
from .real_faults import Link

_MAX_OFFSET_YEARS = 100


class BaseNode:
    """One machine of a cluster: its processes and its folder."""

    #: Whether the faults of its links and its clock are kept outside its processes.
    keeps_faults = False
    #: The address at which it listens, and the one that other nodes dial.
    host = advertised_host = "127.0.0.1"
    #: Whether it runs on a simulated machine.
    simulated = False

    def __init__(self, cluster: Any, node_id: int) -> None:
        self.cluster = cluster
        #: From 1.
        self.id = node_id
        self.paused = False

    @functools.cached_property
    def process(self) -> Any:
        """A `Supervised`, or in the simulator a `Machine`."""
        return Supervised([], self.folder)

    def move_to(self, machine: Machine) -> None:
        """Makes it a node of the simulator, whose network needs no proxy."""
        self.process, self.simulated = machine, True
        self.host = self.advertised_host = machine.host

    @property
    def address(self) -> str:
        """host:port for clients."""
        raise NotImplementedError

    @property
    def index(self) -> int:
        """As plans and traces count: from 0."""
        return self.id - 1

    @property
    def folder(self) -> Path:
        """Its working directory, with `data/` and `log.txt`."""
        return Path(self.cluster.folder, f"node-{self.id}")

    @property
    def data(self) -> Path:
        """The server's data folder."""
        return self.folder / "data"

    @property
    def alive(self) -> bool:
        """Started, and not ended."""
        return bool(self.process.running)

    @property
    def running(self) -> bool:
        """Started, not ended, not stopped."""
        return self.alive and not self.paused

    @property
    def exit_code(self) -> int | None:
        """None while it runs; -9 after kill -9."""
        return self.process.exit_code

    def log(self) -> str:
        """What it wrote."""
        if self.simulated:
            return str(self.process.log())
        return _text(self.folder / OLDER_LOG) + _text(self.folder / LOG)

    def __repr__(self) -> str:
        how = "paused" if self.paused and self.alive else "running" if self.alive else "down"
        return f"<node n{self.id} at {self.address}: {how}>"


def _text(path: Path) -> str:
    try:
        return path.read_text(errors="replace")
    except FileNotFoundError:
        return ""


class ProxiedNode(BaseNode):
    """A node of another system. It listens at `host`, and its peers dial `advertised_host`."""

    keeps_faults = True
    host, advertised_host = LISTEN_HOST, ADVERTISED_HOST

    def __init__(self, cluster: Any, node_id: int, ports: dict[str, int] | None = None) -> None:
        super().__init__(cluster, node_id)
        if ports is not None:
            self.ports = ports

    @functools.cached_property
    def ports(self) -> dict[str, int]:
        """By the names in the cluster's `ports`. Unless they were given, free ones are reserved
        when they are first needed."""
        return dict(zip(self.cluster.ports, quiet_ports(len(self.cluster.ports))))

    @functools.cached_property
    def port(self) -> int:
        """The first of them, which is for clients."""
        return next(iter(self.ports.values()))

    @property
    def address(self) -> str:
        """host:port for clients; it bypasses the proxy."""
        return f"{self.host}:{self.port}"

    def listening(self, name: str) -> str:
        """host:port at which the server must listen."""
        return f"{self.host}:{self.ports[name]}"

    def advertised(self, name: str) -> str:
        """host:port at which other nodes must reach it."""
        return f"{self.advertised_host}:{self.ports[name]}"

    def accepts(self, names: Iterable[str] | None = None) -> bool:
        """Whether these of its ports accept connections; by default, all."""
        try:
            for name in self.ports if names is None else names:
                socket.create_connection((self.host, self.ports[name]), timeout=1).close()
        except OSError:
            return False
        return True

    def call(self, *words: Any, timeout: float = 5) -> Any:
        """One Redis command on a connection of its own; an error is an `ErrorReply`."""
        from .resp import Connection

        with Connection(self.address, timeout=timeout) as connection:
            return connection.call(words)

    def status(self, timeout: float = 5) -> dict[str, Any]:
        """Its role and its leader, in the fields of SynchroDB's status. The cluster's
        `leader_seen_by` has a timeout of its own."""
        try:
            leader = self.cluster.leader_seen_by(self) or 0
        except unknown_errors(self.cluster, self.cluster.client_type) as error:
            raise _core.Unavailable(f"n{self.id}: {error}") from error
        role = "leader" if leader == self.id else "follower" if leader else "running"
        said = {"role": role, "leader": leader, "term": 0}
        return {**said, "groups": [{**said, "group": 1, "keys": 0}]}

    def slots(self, timeout: float = 5) -> list[dict[str, Any]]:
        """Only SynchroDB's Raft groups are recorded with their slots."""
        return []

    # ---- Faults, with the methods of a SynchroDB node's `administration`.

    def injector(self, timeout: float = 5) -> ProxiedNode:
        """What injects its faults."""
        return self

    def set_link(self, target: int, drop: bool, delay_ms: int, loss_ppm: int) -> None:
        """Sets what its messages to `target` suffer; 0: to every node."""
        if 0 < loss_ppm < 1_000_000:
            self.cluster.require_fault("loss")
        if delay_ms < 0:
            raise _core.InvalidInput(f"delay_ms: {delay_ms} is negative")
        link = Link(drop or loss_ppm > 0, delay_ms)
        if link != Link():
            self.cluster.require_fault("partition-halves" if link.drop else "delay")
        for other in [target] if target else self.cluster.nodes:
            if other != self.id:
                self.cluster.set_proxy_link(self.id, other, link)

    def set_clock_offset(self, nanoseconds: int) -> None:
        """Shifts its wall clock from the true time."""
        self.cluster.require_fault("clock-offset")
        if abs(nanoseconds) > _MAX_OFFSET_YEARS * 365 * 86_400 * 10**9:
            raise _core.InvalidInput(f"offset: more than {_MAX_OFFSET_YEARS} years")
        clock_shift.set_offset(self.folder, nanoseconds)
