"""The TCP connections of a run's machines: to its nodes, and to each other.

This module only decides where a connection leads, and records what is said on it. The simulator's
network carries the bytes, with its latency and its faults.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Container
from dataclasses import dataclass
from typing import Any, Protocol

from .. import _core
from ..display.passwords import Passwords
from ..guests.python.frames import Frame
from ..traffic.event import Event
from ..traffic.log import TrafficLog
from ..traffic.resp import ConnectionLog
from .addresses import Address, as_default_user, node_named
from .datagrams import Datagrams
from .directory import Directory
from .processes import Process
from .tape import Tape

#: A connection has no flow control, so what a server sends an agent unasked has a limit.
MAX_UNASKED_BYTES = 64 << 20
_BROKEN = "its connection broke; it may have run"
_ENDS = ("ended", "reset", "refused", "timed-out")
_GAVE_UP = "the program gave up waiting; it may have run"
#: A test that dials a lower port, such as 1, wants to see its client fail.
_FIRST_USER_PORT = 1024
_TLS_HANDSHAKE = b"\x16\x03"

#: Takes a process and the number of its new connection. Returns what takes the bytes sent on it.
LocalService = Callable[[Process, int], Callable[[bytes], None]]


class Nodes(Protocol):
    """Where the addresses lead that belong to the nodes of a run."""

    #: Whether they are real programs, which have their own addresses and ports.
    are_supervised: bool
    #: Whether any address leads to them to which a Redis command is sent.
    speak_redis: bool

    def claims(self, address: Address) -> bool:
        """Whether an address is known to be theirs before anything is sent to it."""

    def route(self, process: str, address: Address) -> tuple[int, int] | None:
        """The node and the port of a new connection; None: it is refused."""

    def is_stale(self, address: Address, node: int) -> bool:
        """Whether the address of an open connection has moved, which resets that connection."""

    def has_stopped_since(self, node: int, time: int) -> bool:
        """Whether a node has lost the connections that it had at a time."""


@dataclass(eq=False)
class _Connection:
    """One end. Until it is known what serves its address, it has no `socket`."""

    process: Process
    number: int
    address: Address
    #: The simulator's number for it.
    socket: int | None = None
    #: What it leads to: a node's id, another machine, or a service of the tester's own.
    node: int = 0
    server: Process | None = None
    local: Callable[[bytes], None] | None = None
    #: What is said on it, if its process has dialled it.
    log: ConnectionLog | TrafficLog | Tape | None = None
    #: When its process last dialled, sent or received.
    active_at: int = 0
    #: Whether its process was told that it is open before a server was dialled.
    is_presumed_open: bool = False
    #: The writes of its process while nothing served its address.
    unsent: tuple[tuple[Any, ...], ...] = ()
    #: Whether only a Redis client's handshake has been sent on it.
    is_new: bool = True
    #: Whether its process sends no more, and waits for the last replies.
    is_ending: bool = False
    #: As `ApplicationHost.set_limits` takes them; empty: those of Linux.
    limits: bytes = b""
    unasked_bytes: int = 0

    @property
    def keeps_alive(self) -> bool:
        """Whether it probes a silent server."""
        return self.limits[:2] not in (b"", b"0 ")

    @property
    def is_waiting(self) -> bool:
        """Whether nothing serves its address yet."""
        return self.is_presumed_open and self.socket is None and self.log is None


def _tell(connection: _Connection, state: str, data: bytes = b"") -> None:
    if state == "refused" and connection.is_presumed_open:
        state = "reset"
    connection.process.news.append((connection.number, state, data))


class Network:
    """`events` gets what is said, without `passwords`. `on_dial` hears of each connection from one
    process to a port of another."""

    def __init__(self, plan: _core.Plan, nodes: Nodes, events: list[Event], passwords: Passwords,
                 on_dial: Callable[[Process, Process, int], None]) -> None:
        self.directory = Directory(plan)
        #: Addresses that the tester itself serves, at once and without faults.
        self.local: dict[Address, LocalService] = {}
        #: Addresses at which nothing has served yet, with the process, the thread and the line
        #: that dialled first.
        self.unserved: dict[Address, tuple[Process, str, Frame | None]] = {}
        #: Addresses that were sent something other than a command, with its beginning.
        self.foreign: dict[Address, bytes] = {}
        #: What the agents have said on each of their connections.
        self.tapes: list[Tape] = []
        #: How often bytes have passed between two machines of which one is no mere server.
        self.exchanges = 0
        #: The node and the port of a server that has exceeded `MAX_UNASKED_BYTES`.
        self.flooder: tuple[int, int] | None = None
        self._nodes, self._events, self._passwords = nodes, events, passwords
        self._on_dial = on_dial
        self._datagrams = Datagrams(self.directory, plan.nodes if nodes.are_supervised else 0)
        self.bind_datagrams, self.send_datagram = self._datagrams.bind, self._datagrams.send
        self._host: Any = None
        self._now = 0
        self._connections: dict[Process, dict[int, _Connection]] = {}
        self._by_socket: dict[int, _Connection] = {}
        self._of_redis: set[Address] = set()
        self._listeners: dict[tuple[int, int], Process] = {}
        self._accepted = itertools.count(2, 2)  # a machine gives its own connections odd numbers

    def step(self, host: _core.ApplicationHost, now: int) -> None:
        """Passes on what has arrived."""
        self._host, self._now, self._datagrams.host = host, now, host
        self._datagrams.deliver()
        for socket, client, port in host.accepted() if self._listeners else ():
            self._accept(socket, self._listeners[client, port], port)
        for socket, state, data in host.socket_changes():
            if (connection := self._by_socket.get(socket)) is None:
                continue
            connection.active_at = now
            _tell(connection, state, data)
            if connection.process.is_agent:
                connection.unasked_bytes += len(data)
                if connection.unasked_bytes > MAX_UNASKED_BYTES:
                    self.flooder = connection.node, connection.address[1]

    def delivered(self, process: Process, number: int, state: str, data: bytes) -> None:
        """News has reached a process."""
        self.exchanges += state == "datagram" and process.role != "machine" and not process.is_agent
        connection = self._connections.get(process, {}).get(number)
        if connection is None or state in ("signal", "accepted", "datagram", "unreachable"):
            return
        if data and connection.socket and not (connection.node or process.is_agent):
            self.exchanges += process.role != "machine"
        if connection.log is not None:
            connection.log.received(self._now, data)
            if state in _ENDS and not isinstance(connection.log, ConnectionLog):
                connection.log.broke(self._now, state, connection.is_ending)
            elif state in _ENDS:
                connection.log.ended(self._now, _BROKEN)
            elif connection.is_ending and isinstance(connection.log, ConnectionLog):
                self.end(process, number)

    # ---- What a process waits for.

    def expects_more(self, process: Process) -> bool:
        """Whether anything may still arrive for a process."""
        return any(each.log is None or each.log.expects_more and not self._is_dead(each)
                   for each in self._connections.get(process, {}).values())

    def lost_command(self, process: Process) -> Event | None:
        """A request that waits on a connection whose other end is gone."""
        for each in self._connections.get(process, {}).values():
            if each.log and each.log.awaited and self._is_dead(each):
                return each.log.awaited
        return None

    def _is_dead(self, connection: _Connection) -> bool:
        if connection.keeps_alive:
            return False
        if connection.server is not None:
            return connection.server.lost_power_at >= connection.active_at
        return self._nodes.has_stopped_since(connection.node, connection.active_at)

    def waiting_since(self) -> int | None:
        """When a process has dialled an address that nothing serves yet."""
        return min((each.active_at for own in self._connections.values() for each in own.values()
                    if each.is_waiting), default=None)

    def unserved_in_words(self, address: Address) -> str:
        """What the simulator lacks for an address."""
        how = "with TLS " * self.foreign.get(address, b"").startswith(_TLS_HANDSHAKE)
        return f"a connection {how}to {address[0]}:{address[1]}"

    # ---- What processes do.

    def resolved(self, process: Process, name: str) -> None:
        """Has looked up a name."""
        self.directory.resolve(name)

    def open(self, process: Process, number: int, host: str, port: int, thread: str = "",
             site: Frame | None = None) -> None:
        """Begins to connect."""
        address = self.directory.address(host, port)
        connection = _Connection(process, number, address, active_at=self._now)
        self._connections.setdefault(process, {})[number] = connection
        if address in self.local:
            connection.local = self.local[address](process, number)
            _tell(connection, "open")
        elif server := self.directory.server_at(address, self._host.draw):
            self._dial_machine(connection, server)
        elif address in self._of_redis or self._nodes.claims(address):
            self._dial_node(connection)
        elif process.role == "machine" and not self.directory.is_of_service(address):
            _tell(connection, "refused")  # servers try their peers and daemons before these run
        else:
            _tell(connection, "open")
            connection.is_presumed_open = True
            if process.role != "machine":
                self.unserved.setdefault(address, (process, thread, site))

    def listen(self, process: Process, port: int, backlog: int) -> None:
        """Takes the connections to a port, also those that have waited for it."""
        self._set_listening(process, port, backlog)
        for address in list(self.unserved):
            if self.directory.server_at(address, int) is process:
                del self.unserved[address]
                self.foreign.pop(address, None)
        for connections in list(self._connections.values()):
            for each in list(connections.values()):
                if each.is_waiting and self.directory.server_at(each.address, int) is process:
                    self._dial_machine(each, process)

    def accepted(self, process: Process, port: int) -> None:
        """Has taken a connection from the backlog of a port."""
        self._host.note_accepted(process.client, port)

    def unlisten(self, process: Process, port: int) -> None:
        """Closes a port."""
        self._set_listening(process, port, 0)

    def write(self, process: Process, number: int, data: bytes, thread: str = "",
              site: Frame | None = None, library: Frame | None = None) -> None:
        """Sends bytes."""
        connection = self._connections.get(process, {}).get(number)
        if connection is None:
            return
        if connection.local is not None:
            connection.local(data)
            return
        if connection.is_waiting and not connection.unsent:
            self._recognize(connection, data)
        if connection.is_waiting:
            connection.unsent += ((data, thread, site, library),)
            return
        if (log := connection.log) is not None:
            log.sent(self._now, data, thread, site, library)
        if isinstance(log, ConnectionLog):
            data = as_default_user(data) if connection.is_new else data
            connection.is_new = log.is_in_handshake
        if connection.socket is not None:
            connection.active_at, connection.unasked_bytes = self._now, 0
            self._host.write(connection.socket, data)

    def end(self, process: Process, number: int) -> None:
        """Sends no more. Redis then closes the connection, once it has replied."""
        connection = self._connections.get(process, {}).get(number)
        if connection is None:
            return
        connection.is_ending = True
        if not isinstance(connection.log, ConnectionLog):
            if connection.socket is not None:
                self._host.end(connection.socket)
        elif not connection.log.owes_replies:
            self.close(process, number)
            _tell(connection, "ended")

    def set_limits(self, process: Process, number: int, limits: bytes) -> None:
        """Says when a connection probes its peer, and when it gives up."""
        connection = self._connections.get(process, {}).get(number)
        if connection is not None:
            connection.limits = limits
            if connection.socket is not None:
                self._host.set_limits(connection.socket, limits)

    def close(self, process: Process, number: int, why: str = _GAVE_UP,
              resets: bool = False) -> None:
        """Closes a connection."""
        connection = self._connections.get(process, {}).get(number)
        if connection is None:
            return
        if connection.is_waiting and connection.unsent and not connection.is_ending:
            connection.is_ending = True  # its bytes wait for the server, as in its backlog
            return
        del self._connections[process][number]
        if connection.log is not None:
            connection.log.ended(self._now, why)
        if connection.socket is not None:
            self._host.close(connection.socket, resets)
            del self._by_socket[connection.socket]

    def reset(self, process: Process, number: int) -> None:
        """Closes a connection, and the other end gets an error."""
        self.close(process, number, resets=True)

    def close_all(self, process: Process, why: str, resets: Container[int] = ()) -> None:
        """A process has ended. `resets`: the connections that do not end in order."""
        for number, connection in list(self._connections.get(process, {}).items()):
            connection.is_ending = True
            self.close(process, number, why, number in resets)
        for port in sorted(self.directory.ports_of(process)):
            self._set_listening(process, port, 0)

    # ---- The other end.

    def _set_listening(self, process: Process, port: int, backlog: int) -> None:
        self.directory.note_listening(process, port, backlog > 0)
        self._listeners[process.client, port] = process
        self._host.listen(process.client, port, backlog)

    def _recognize(self, connection: _Connection, data: bytes) -> None:
        address = connection.address
        is_command = (data.startswith(b"*") and address[1] >= _FIRST_USER_PORT
                      and self._nodes.speak_redis and not self.directory.is_expected(address))
        if is_command or address in self._of_redis:
            self._of_redis.add(address)
            self.unserved.pop(address, None)
            self._dial_node(connection)
        else:
            self.foreign.setdefault(address, data[:8])

    def _dial_node(self, connection: _Connection) -> None:
        process, nodes = connection.process, self._nodes
        named = node_named(connection.address[0])
        route = ((named, connection.address[1]) if process.is_agent and nodes.are_supervised
                 and named else nodes.route(process.name, connection.address))
        connection.node = route[0] if route else 0
        if nodes.speak_redis and not process.is_agent:
            connection.log = log = ConnectionLog(self._events, process.name, self._passwords)
            log.server = connection.node if nodes.are_supervised else 0
        else:
            connection.log = self._log_of(process, f"n{connection.node}")
        if route is None:
            _tell(connection, "refused")
            return
        for other in list(self._by_socket.values()) if not nodes.are_supervised else ():
            if other.node and nodes.is_stale(other.address, other.node):
                self.close(other.process, other.number, _BROKEN)
                _tell(other, "reset")
        self._attach(connection, self._host.dial_node(process.client, *route))

    def _dial_machine(self, connection: _Connection, server: Process) -> None:
        process, port = connection.process, connection.address[1]
        self._on_dial(process, server, port)
        connection.server = server
        if (process.role, server.role) != ("machine", "machine"):
            connection.log = self._log_of(process, server.name)
        self._attach(connection, self._host.dial_machine(process.client, server.client, port))
        for write in connection.unsent:
            self.write(process, connection.number, *write)
        if connection.is_ending:
            self._host.end(connection.socket)

    def _log_of(self, process: Process, peer: str) -> TrafficLog | Tape:
        if not process.is_agent:
            return TrafficLog(self._events, process.name, peer, self._passwords)
        self.tapes.append(Tape(process.name, peer))
        return self.tapes[-1]

    def _attach(self, connection: _Connection, socket: int) -> None:
        connection.socket, connection.active_at = socket, self._now
        self._by_socket[socket] = connection
        if connection.limits:
            self._host.set_limits(socket, connection.limits)

    def _accept(self, socket: int, listener: Process, port: int) -> None:
        connection = _Connection(listener, next(self._accepted), ("", port))
        self._connections.setdefault(listener, {})[connection.number] = connection
        self._attach(connection, socket)
        listener.is_booting = False
        _tell(connection, "accepted", str(port).encode())
