"""A replicated register as a server process, with a flaw. `own_cluster.py` tests it.

Usage: register_server.py HOST:PORT [PEER:PORT]...

Every server reads its own copy. It sends each write to its peers, but acknowledges the write even
if they do not answer. It keeps nothing on disk.
"""

from __future__ import annotations

import contextlib
import socket
import socketserver
import sys
from types import SimpleNamespace
from xmlrpc.client import ServerProxy
from xmlrpc.server import SimpleXMLRPCServer


class _Server(socketserver.ThreadingMixIn, SimpleXMLRPCServer):
    daemon_threads = True


def _serve(address: str, *peers: str) -> None:
    values: dict[str, str] = {}

    def put(key: str, value: str) -> None:
        values[key] = value
        for peer in peers:
            with contextlib.suppress(OSError), ServerProxy(f"http://{peer}") as other:
                other.copy(key, value)

    socket.setdefaulttimeout(0.25)
    host, port = address.split(":")
    server = _Server((host, int(port)), logRequests=False, allow_none=True)
    server.register_instance(SimpleNamespace(get=values.get, put=put, copy=values.__setitem__))
    server.serve_forever()


if __name__ == "__main__":
    _serve(*sys.argv[1:])
