"""The UDP of a run's machines: where a datagram leads. The simulator's network carries it."""

from __future__ import annotations

from typing import Any

from .addresses import FIRST_ADDRESS, LOCAL, machine_number, node_named
from .directory import Directory
from .processes import Process, packed_datagram


class Datagrams:
    """A machine's name or address leads to that machine, and any other to the first machine that
    has bound the port. `nodes`: how many nodes run programs."""

    def __init__(self, directory: Directory, nodes: int) -> None:
        self._directory, self._nodes = directory, nodes
        #: The simulator's `ApplicationHost`.
        self.host: Any = None
        self._binders: dict[int, Process] = {}
        self._by_endpoint: dict[int, Process] = {}
        #: By a process, an endpoint and its port: the address under which it knows that peer.
        self._spellings: dict[tuple[Process, int, int], int] = {}

    def deliver(self) -> None:
        """Passes on what has arrived."""
        arrived = self.host.datagrams() if self._by_endpoint else ()
        for client, port, sender, its_port, data in arrived:
            process = self._by_endpoint[self.host.endpoint_of(client)]
            peer = self._by_endpoint.get(sender)
            usual = int(FIRST_ADDRESS) + (machine_number(peer.index) if peer else sender)
            address = self._spellings.get((process, sender, its_port), usual)
            if process.life is not None:
                process.news.append((port, "unreachable" if data is None else "datagram",
                                     packed_datagram(address, its_port, data or b"")))

    def bind(self, process: Process, port: int) -> None:
        """A process has bound a port."""
        self._join(process)
        self._binders.setdefault(port, process)

    def send(self, process: Process, port: int, host: str, address: int, to_port: int,
             data: bytes | None) -> None:
        """`host`: the name of `address`, if it has one. Without data it says that nothing is bound
        to `port`."""
        self._join(process)
        name = self._directory.address(host, to_port)[0]
        if (endpoint := self._endpoint_at(name, address, to_port)) is not None:
            self._spellings[process, endpoint, to_port] = address
            self.host.send_datagram(process.client, port, endpoint, to_port, data)
        elif data is not None:
            is_known = name == LOCAL[0] or self._directory.called(name)
            lacking = b"" if is_known else f"{host}:{to_port}".encode()
            process.news.append((port, "unreachable",
                                 packed_datagram(address, to_port, lacking)))

    def _join(self, process: Process) -> None:
        self._by_endpoint[self.host.endpoint_of(process.client)] = process
        self.host.accept_datagrams(process.client)

    def _endpoint_at(self, name: str, address: int, port: int) -> int | None:
        number = address - int(FIRST_ADDRESS)
        if 0 < (node := node_named(name) or 0) <= self._nodes:
            return node
        named = self._directory.called(name)
        for endpoint, process in self._by_endpoint.items():
            if process is named or machine_number(process.index) == number:
                return endpoint
        binder = None if named else self._binders.get(port)
        return None if binder is None else int(self.host.endpoint_of(binder.client))
