"""One real server: its program, its options, its process and its folder."""

from __future__ import annotations

import functools
import os
import re
import secrets
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .. import _core
from ..client import tls_options
from ..installation import own_program
from ..nemesis.arguments import hyphenated
from .node import BaseNode
from .ports import quiet_ports
from .processes import Process

#: The key that is written to see whether a node serves.
PROBE = "harness:probe"
#: How far above the port for Redis clients a server puts the other two by default.
_RPC_OFFSET, _HTTP_OFFSET = 10_000, 20_000
#: The `cluster-secret` of the clusters of this process, unless their options name one. It is drawn
#: at its first use, since simulated processes cannot share a module that draws at its import.
_own: dict[str, str] = {}


class ClusterError(_core.Error):
    """A cluster of real servers is not as it should be; with the last lines of the logs.

    >>> issubclass(ClusterError, _core.Error)
    True
    """


def find_server(binary: str | os.PathLike | None = None) -> str:
    """The path of `synchrodb-server`: the given one, or that of the environment variable
    SYNCHRODB_SERVER, or the one that was installed or built with this package, or the one in PATH.

    >>> Path(find_server()).name
    'synchrodb-server'
    """
    wanted = binary or os.environ.get("SYNCHRODB_SERVER")
    if wanted is None:
        wanted = own_program("synchrodb-server") or "synchrodb-server"
    found = shutil.which(os.fspath(wanted))
    if found is None:
        raise _core.NotFound(
            f"binary: {os.fspath(wanted)!r} is not a program; build it (make build), or say where "
            "it is, by this argument or by SYNCHRODB_SERVER")
    return str(Path(found).resolve())


def named(options: Mapping[str, Any]) -> dict[str, Any]:
    """Options under the servers' own names: underscores stand for hyphens.

    >>> named({"pre_vote": False})
    {'pre-vote': False}
    """
    return hyphenated("options", options)


def server_flags(options: Mapping[str, Any]) -> list[str]:
    """Options of the servers by name, as flags.

    >>> server_flags({"election_timeout_ms": 400, "pre_vote": False})
    ['--election-timeout-ms', '400', '--pre-vote', 'no']
    """
    flags = []
    for name, value in named(options).items():
        if isinstance(value, bool):
            value = "yes" if value else "no"
        flags += [f"--{name}", str(value)]
    return flags


# Options of the simulator that are options of the server too, under these names.
_OPTIONS = {
    "heartbeat-ms": "heartbeat-interval-ms", "election-timeout-ms": "election-timeout-ms",
    "pre-vote": "pre-vote", "check-quorum": "check-quorum", "lease": "lease",
    "fast-failover": "fast-failover", "election-quorum-surplus": "election-quorum-surplus",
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


def _ports(port: int | None) -> list[int]:
    """The ports for Redis clients, RPC and HTTP; free ones where `port` does not decide them."""
    wanted = [] if port is None else [port, port + _RPC_OFFSET, port + _HTTP_OFFSET]
    fixed = [each for each in wanted if each <= 65535]
    return fixed + quiet_ports(3 - len(fixed))


class Node(BaseNode):
    """One server process and its folder."""

    def __init__(self, cluster: Any, node_id: int, arguments: list[str] | None,
                 port: int | None = None):
        super().__init__(cluster, node_id)
        self._wanted_port = port
        if arguments is not None:
            self.arguments = arguments
        #: Options of this node alone, instead of the cluster's.
        self.own_options: dict[str, Any] = {}

    # A cluster that only the simulator runs takes no port and no folder, so these come on first use.

    @functools.cached_property
    def _own_ports(self) -> list[int]:
        return _ports(self._wanted_port)

    @functools.cached_property
    def port(self) -> int:
        """For Redis clients."""
        return self._own_ports[0]

    @functools.cached_property
    def rpc_port(self) -> int:
        """For RPC."""
        return self._own_ports[1]

    @functools.cached_property
    def http_port(self) -> int:
        """For HTTP."""
        return self._own_ports[2]

    @functools.cached_property
    def arguments(self) -> list[str]:
        """How it finds its cluster; by default as a founding member."""
        return ["--initial-cluster",
                ",".join(f"{node.id}={node.rpc}" for node in self.cluster.founders)]

    @functools.cached_property
    def process(self) -> Any:
        """A `Process`, or in the simulator a `Machine`."""
        return Process(["true"], self.folder)

    @property
    def address(self) -> str:
        """host:port for Redis clients."""
        return f"{self.host}:{self.port}"

    @property
    def rpc(self) -> str:
        """host:port of the RPC port, for `synchrodb.Client`, operators and other nodes."""
        return f"{self.host}:{self.rpc_port}"

    def command(self) -> list[str]:
        """How it is started, in its folder."""
        return [self.cluster.binary, "--node-id", str(self.id), "--dir", "data",
                "--port", str(self.port), "--rpc-port", str(self.rpc_port),
                "--http-port", str(self.http_port), *self.arguments,
                *(["--bind", self.host] if self.simulated else []), *server_flags(self._options)]

    @property
    def _options(self) -> dict[str, Any]:
        given = {**named(self.cluster.options), **named(self.own_options)}
        # Nodes need a secret before clients can get a password; operators need none until then.
        if "cluster-secret" not in given and "--cluster-secret" not in self.arguments:
            secret = "simulated" if self.simulated else _own.setdefault(
                "secret", secrets.token_hex(16))
            given = {"cluster-secret": secret, "operator-auth": False, **given}
        if not given.get("cluster-secret"):
            given.pop("cluster-secret", None)
        # Two copies never go to one host, so each node poses as a host of its own.
        return {"host": f"node-{self.id}", **given} if "copies" in given else given

    def pose_as_host(self) -> None:
        """Gives it a host name of its own, unless it has the option `host`.

        >>> from synchrodb import LocalCluster
        >>> with LocalCluster(1) as cluster:
        ...     cluster.nodes[1].pose_as_host()
        ...     print(cluster.nodes[1].command()[-2:])
        ['--host', 'node-1']
        """
        from .resp import Connection

        host = self.own_options.setdefault("host", self._options.get("host", f"node-{self.id}"))
        if self.alive:
            password = str(self._options.get("requirepass", ""))
            with Connection(self.address, timeout=5, password=password) as connection:
                connection.call(["CONFIG", "SET", "host", host])

    def call(self, *words: Any, timeout: float = 5) -> Any:
        """One Redis command on a connection of its own; an error is an `ErrorReply`."""
        from .resp import Connection

        with Connection(self.address, timeout=timeout) as connection:
            return connection.call(words, timeout)

    def leader_by_info(self, timeout: float = 5) -> int:
        """Its leader's id, or 0, from the Redis port: the simulator has no typed client.

        >>> from synchrodb import LocalCluster
        >>> with LocalCluster(1) as cluster:
        ...     cluster.nodes[1].leader_by_info()
        1
        """
        from .resp import Connection

        password = str(self._options.get("requirepass", ""))
        with Connection(self.address, timeout=timeout, password=password) as connection:
            found = re.search(r"^synchrodb_leader:(\d+)", connection.call(["INFO"]), re.MULTILINE)
        return int(found[1]) if found else 0

    def acknowledges(self, timeout: float = 5) -> bool:
        """Whether a write through it is acknowledged, or by the node that its -MOVED names."""
        from .resp import Connection, ErrorReply

        def write(address: str) -> Any:
            password = str(self._options.get("requirepass", ""))
            with Connection(address, timeout=timeout, password=password) as connection:
                return connection.call(["SET", PROBE, "1"])

        try:
            reply = write(self.address)
            if isinstance(reply, ErrorReply) and str(reply).startswith("MOVED "):
                reply = write(str(reply).split()[-1])
            return bool(reply == "OK")
        except _core.Error:
            return False

    def administration(self, timeout: float = 5) -> Any:
        """Its operator's side: status(), members(), set_link(…), …"""
        from .. import _net

        options = self._options
        tls = {}
        if options.get("tls-peers") in (True, "yes"):
            # The node runs in its folder, so relative paths begin there.
            files = (self.folder / options.get(f"tls-{name}-file", "")
                     for name in ("ca-cert", "cert", "key"))
            tls = tls_options(True, *files, options.get("tls-peer-name", ""))
        password = options.get("cluster-secret") or options.get("requirepass", "")
        return _net.Administration(self.rpc, str(password), timeout, tls)

    def status(self, timeout: float = 5) -> dict[str, Any]:
        """What it says of itself in group 1: role, term, leader, commit, applied, last_index, keys, …
        `groups` lists these fields for each group that it runs."""
        return self.administration(timeout).status()

    def slots(self, timeout: float = 5) -> list[dict[str, Any]]:
        """The Raft groups with their slots."""
        return self.administration(timeout).shards()["groups"]

    def injector(self, timeout: float = 5) -> Any:
        """What injects its faults: the server itself."""
        return self.administration(timeout)
