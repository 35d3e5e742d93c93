"""Real servers on simulated machines, such as Redis with its Sentinels, under an application."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from .. import _core
from ..apps.servers import POLL_INTERVAL, ServerRecord, Servers
from ..hosting.addresses import LOCAL, Address, node_named
from ..hosting.machines import FaultChange, HostedMachines
from ..hosting.views import MachineView
from ..servers.base import Cluster
from ..traffic.event import Event
from ..verdict import Finding, conclude, unknown
from .programs import simulated_servers

#: Several sentinels on one host usually take the ports from Sentinel's own on.
_SENTINEL_PORTS = range(26_379, 26_400)
#: The master is polled, so the address follows it this much later at most.
_MASTER_LAG = 600_000_000
_MASTER_NOT_FOUND = re.compile(r"No (?:master|slave) found for '([^']*)'")


class SystemServers(Servers):
    """The program's address leads new connections to the present master, as a managed Redis' name
    does. Addresses of sentinels, and all addresses of a Redis Cluster, each get the next node.
    Other systems are reached by the names of their nodes. `checks`: the invariants' functions."""

    are_supervised = True

    def __init__(self, system: Cluster, plan: _core.Plan,
                 checks: Sequence[Callable[[Any], object]] = ()) -> None:
        super().__init__(plan)
        self.speak_redis = system.speaks_redis
        self._servers = simulated_servers(system, plan, checks=checks)
        self._cluster = self._servers.cluster
        self._master = 0
        self._assigned: dict[Address, int] = {}

    def join(self, machines: HostedMachines) -> None:
        self._servers.join(machines)
        self.operator = self._servers.operator

    def views(self) -> list[MachineView]:
        return self._servers.views()

    def completed(self, plan: _core.Plan) -> _core.Plan:
        return self._servers.completed(plan)

    def run(self, step: Any, **record: Any) -> _core.Recording:
        return self._servers.run(step, **record)

    def step(self, host: _core.ApplicationHost, now: int, faults: list[FaultChange]) -> None:
        super().step(host, now, faults)
        self._servers.step(host, now, faults)
        health = self._servers.health
        if failure := health.ending.detail if health.ending else health.problem:
            self.finding = unknown("the servers failed, not the program", failure)
        elif self._cluster.lost:
            self.finding = unknown("the servers failed, not the program", "A node does not run "
                                   f"after a fault of its disk.\n{self._cluster.tails()}")
        if (leader := self._servers.leader) not in (None, self._master):
            if self._master:
                self.events.append(Event("notice", now, f"server n{leader} is the new "
                                         f"{'master' if self.speak_redis else 'leader'}"))
            self._master = leader or 0
        for event in self._servers.take_losses():
            self.events.append(Event("notice", now, f"the loss of power takes from n{event.node}: "
                                                    f"{event.text}"))

    def start(self) -> Iterator[int]:
        while not self._servers.ready:
            yield self._now + POLL_INTERVAL

    def settle(self) -> Iterator[int]:
        self._servers.await_recovery()
        yield from self.start()
        until = self._now + _MASTER_LAG
        while self._now < until:
            yield until

    def claims(self, address: Address) -> bool:
        return (self._servers.claims(address) or self._is_of_sentinel(address)
                or self.speak_redis and address[1] == LOCAL[1])

    def _is_of_sentinel(self, address: Address) -> bool:
        return address[1] in _SENTINEL_PORTS and "sentinel" in self._cluster.ports

    def route(self, process: str, address: Address) -> tuple[int, int] | None:
        nodes = self._cluster.nodes
        port = "sentinel" if self._is_of_sentinel(address) else "client"
        named = node_named(address[0])
        if not self.speak_redis or named in nodes and address[1] in nodes[named].ports.values():
            return self._servers.route(process, address)
        if named in nodes:
            node = named
        elif port == "sentinel" or "bus" in self._cluster.ports:
            node = self._assigned.setdefault(address, len(self._assigned) % len(nodes) + 1)
        else:
            self._one.note(process, address)
            node = self._master or 1
        return node, nodes[node].ports[port]

    def has_stopped_since(self, node: int, time: int) -> bool:
        return self._servers.has_stopped_since(node, time)

    def excuse(self, finding: Finding) -> Finding:
        known = getattr(self._cluster, "service", None)
        # A client that lists the masters names the one that it wants only in its exception.
        has_listed = any(event.text.lower() == "sentinel masters" for event in self.events)
        asked = [*(_MASTER_NOT_FOUND.findall(finding.detail) if has_listed else ()),
                 *(event.words[2] for event in self.events
                   if event.text.lower().startswith("sentinel get-master-addr-by-name "))]
        for name in asked if known is not None else ():
            if name != known and finding.verdict != "ok":
                return unknown(f"the sentinels know the master as {known}; give "
                               f"--master-name={name}", finding.detail)
        weighed = conclude(self._servers.health.weigh([finding], self._plan))
        return self._servers.refusals.weigh(weighed)

    def record(self) -> ServerRecord:
        return ServerRecord(self._servers.logs(), self._servers.events,
                            self._servers.installed_files)
