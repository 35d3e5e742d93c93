"""A system of one's own under `Test.on`: how to start its servers, and how to call them.

The servers are those of `register_server.py`, and speak XML-RPC.
"""

from __future__ import annotations

import http.client
import sys
import xmlrpc.client
from typing import Any

from .._core import Unsupported
from ..servers.base import Cluster
from ..workloads import Call, Outcome
from . import register_server


class Registers(Cluster):
    """Each node has one port, for clients and peers alike."""

    def command(self, node: Any) -> list[str]:
        """Peers are dialled at their advertised addresses, where partitions and delays act."""
        peers = [other.advertised("client") for other in self.nodes.values() if other is not node]
        return [sys.executable, "-I", register_server.__file__, node.listening("client"), *peers]

    def client(self, node: Any, timeout: float) -> RegisterClient:
        """A client of this node."""
        return RegisterClient(node.address, timeout)


class RegisterClient:
    """Translates the two commands of `workloads.register`."""

    def __init__(self, address: str, timeout: float) -> None:
        self._connection = http.client.HTTPConnection(address, timeout=timeout)

    def outcome(self, call: Call) -> Outcome:
        """The test takes an `OSError`, such as a timeout, as an unknown outcome."""
        name, *arguments = call.commands[0]
        try:
            if (call.kind, name, len(arguments)) == ("read", "GET", 1):
                return Outcome("ok", self._call("get", *arguments))
            if (call.kind, name, len(arguments)) == ("write", "SET", 2):
                self._call("put", *arguments)
                return Outcome("ok", "OK")
        except ConnectionRefusedError as error:  # nothing was sent
            return Outcome("failed", why=str(error))
        except http.client.HTTPException as error:  # the server died while it answered
            return Outcome("unknown", why=str(error))
        raise Unsupported(f"workload: the registers have only GET and SET, not {call.commands}")

    def _call(self, method: str, *arguments: str) -> Any:
        self._connection.request("POST", "/", xmlrpc.client.dumps(arguments, method).encode())
        return xmlrpc.client.loads(self._connection.getresponse().read().decode())[0][0]

    def close(self) -> None:
        """Ends the connection."""
        self._connection.close()
