"""Where the addresses that an application dials lead, and how it logs in there."""

from __future__ import annotations

import ipaddress
import re

from .. import _core

LOCAL = ("localhost", 6379)
URL = f"redis://{LOCAL[0]}:{LOCAL[1]}"
#: A machine's address is this plus its number.
FIRST_ADDRESS = ipaddress.IPv4Address("127.1.0.0")
_LOCAL_HOSTS = ("localhost", "127.0.0.1", "::1")
_NODE = re.compile(r"(?:n|node-|127\.1\.0\.)([1-9]\d{0,8})")
_LOGIN = re.compile(rb"(?i)\A(?:\*2\r\n\$4\r\nAUTH\r\n|\*3\r\n\$4\r\nAUTH\r\n\$\d+\r\n.*\r\n"
                    rb"|(\*\d\r\n\$5\r\nHELLO\r\n\$1\r\n\d\r\n\$4\r\nAUTH\r\n)\$\d+\r\n.*\r\n)")

Address = tuple[str, int]


def normalized(host: str, port: int) -> Address:
    """One spelling for the names of the local machine."""
    return "localhost" if host in _LOCAL_HOSTS else host.lower(), port


def machine_number(index: int) -> int:
    """The number that gives one of the plan's machines its address. Those of nodes are lower."""
    return 257 + index


def node_named(host: str) -> int | None:
    """The id of the node that has this name or address, as servers give them to clients."""
    named = _NODE.fullmatch(host)
    return int(named[1]) if named else None


def as_default_user(data: bytes) -> bytes:
    """A login at the start of a connection, changed to one of the default user. A server without
    passwords takes any password for that user.

    >>> as_default_user(b"*2\\r\\n$4\\r\\nauth\\r\\n$2\\r\\npw\\r\\n").split()
    [b'*3', b'$4', b'AUTH', b'$7', b'default', b'$2', b'pw']
    """
    return _LOGIN.sub(lambda login: (login[1] or b"*3\r\n$4\r\nAUTH\r\n") + b"$7\r\ndefault\r\n",
                      data)


class OneServer:
    """Refuses an application whose addresses would be several servers where it is deployed. Here
    they would share their keys. Besides its own address it may use REDIS_URL in other processes."""

    def __init__(self) -> None:
        self._by_process: dict[str, Address] = {}

    def note(self, process: str, address: Address) -> None:
        """A process talks to Redis at an address."""
        own = self._by_process.setdefault(process, address)
        others = [own] if address == LOCAL else [own, *filter(LOCAL.__ne__,
                                                              self._by_process.values())]
        for other in others:
            if other != address:
                raise _core.Unsupported(
                    f"a second Redis is not available in the simulator: {process} uses "
                    f"{address[0]}:{address[1]}, and {other[0]}:{other[1]} is in use")
