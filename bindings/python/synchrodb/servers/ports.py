"""Free ports of the loopback, reserved among the programs of one user."""

# Scripts load this file without a build, so it imports nothing of the package.
import errno
import fcntl
import functools
import os
import random
import socket
import tempfile
from pathlib import Path

_given: set[int] = set()


@functools.cache
def _port_locks() -> int | None:
    """The descriptor of an empty file that all programs of this user share, if there is one."""
    path = Path(tempfile.gettempdir()) / f"synchrodb-ports-{os.getuid()}.lock"
    try:
        return os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
    except OSError:
        return None


def _reserve(port: int) -> bool:
    """Locks the byte of that number until this process ends. False: another process has it."""
    locks = _port_locks()
    try:
        if locks is not None:
            fcntl.lockf(locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
    except OSError as error:
        return error.errno not in (errno.EACCES, errno.EAGAIN)
    return True


def quiet_ports(count: int) -> list[int]:
    """Free ports of the loopback, none twice in a process and none that another process got here:
    a server does not hold its own before it starts, or while it is killed.

    They lie outside the range from which the kernel takes those of outgoing connections. Inside it,
    the port of a dead server may be taken before the server comes back; or one that tries to reach
    it may connect to itself.

    >>> len(set(quiet_ports(3)))
    3
    """
    lowest = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    draw = random.SystemRandom()
    held: dict[int, socket.socket] = {}
    try:
        while len(held) < count:
            port = draw.randrange(max(1024, lowest - 20_000), lowest)
            if port in held or port in _given or not _reserve(port):
                continue
            candidate = socket.socket()
            try:
                candidate.bind(("127.0.0.1", port))
                held[port] = candidate
            except OSError:
                candidate.close()
        _given.update(held)
        return list(held)
    finally:
        for candidate in held.values():
            candidate.close()


def quiet_cluster_port(nodes: int) -> int:
    """The first port of a cluster in the layout of `make cluster`: those of its nodes and of gRPC
    are free and reserved, as by `quiet_ports`.

    >>> quiet_cluster_port(3) != quiet_cluster_port(3)
    True
    """
    offsets = [above + node for above in (0, 10_000, 20_000) for node in range(nodes)]
    offsets += [99, 20_099]
    while True:
        first = random.SystemRandom().randrange(2_000, 12_000)  # all are below Linux's 32,768
        ports = [first + offset for offset in offsets]
        if all(port not in _given and _reserve(port) and not is_taken(port) for port in ports):
            _given.update(ports)
            return first


def is_taken(port: int, host: str = "127.0.0.1") -> bool:
    """Whether some program listens at this port of the loopback.

    >>> with socket.socket() as other:
    ...     other.bind(("127.0.0.1", 0))
    ...     other.listen()
    ...     is_taken(other.getsockname()[1])
    True
    """
    with socket.socket() as candidate:
        # As servers do: connections that a process before left behind do not count.
        candidate.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            candidate.bind((host, port))
        except OSError as error:
            return error.errno == errno.EADDRINUSE
    return False
