"""Which of a run's machines an address leads to."""

from __future__ import annotations

from collections.abc import Callable

from .. import _core
from ..guests.python.names import address_of
from .addresses import Address, normalized
from .hosts import addresses_of
from .processes import Process


class Directory:
    """A machine's name leads to that machine. Any other name leads to one of those that listen at
    the port, as the name of a load balancer does."""

    def __init__(self, plan: _core.Plan) -> None:
        self._planned = plan.machines
        #: By address, the names that processes have resolved or dialled.
        self._names = {address: name for name, address in addresses_of(plan).items()}
        self._by_name: dict[str, Process] = {}
        #: By port, the processes that have ever listened there, and whether they do now.
        self._listeners: dict[int, dict[Process, bool]] = {}
        self._planned_ports = {port for each in self._planned for port in each.ports}

    def add(self, process: Process) -> None:
        """Makes a process known, which need not run yet."""
        if process.role in ("service", "machine"):
            self._by_name[process.name.lower()] = process

    def resolve(self, host: str) -> str:
        """Notes a name, so that any process may dial its address. Returns the name of an address,
        if it has one."""
        return self._names.setdefault(address_of(host), host)

    def address(self, host: str, port: int) -> Address:
        """One spelling for all names and addresses of a host."""
        return normalized(self.resolve(host), port)

    def note_listening(self, process: Process, port: int, listens: bool) -> None:
        """A process has opened or closed a port."""
        self._listeners.setdefault(port, {})[process] = listens

    def called(self, host: str) -> Process | None:
        """The machine or the service of this name."""
        return self._by_name.get(host)

    def ports_of(self, process: Process) -> set[int]:
        """Those at which it listens now."""
        return {port for port, processes in self._listeners.items() if processes.get(process)}

    def is_expected(self, address: Address) -> bool:
        """Whether a machine or a service is going to listen there."""
        return address[1] in self._planned_ports or address[0] in self._by_name

    def is_of_service(self, address: Address) -> bool:
        """Whether its host is the name of a service."""
        return address[0] in self._by_name and self._by_name[address[0]].role == "service"

    def server_at(self, address: Address, draw: Callable[[], int]) -> Process | None:
        """A process that has listened there, though it may be down now."""
        known = self._listeners.get(address[1], {})
        if (named := self._by_name.get(address[0])) is not None:
            return named if named in known else None
        choice = [each for each, listens in known.items() if listens] or list(known)
        if not choice:
            return None
        return choice[draw() % len(choice)] if len(choice) > 1 else choice[0]
