"""Finds the process at the other end of a TCP connection on this machine."""

from __future__ import annotations

import contextlib
import errno
import os
import socket
import struct
from collections.abc import Iterable, Iterator

# See sock_diag(7). Reading /proc/net/tcp instead takes time for every socket of the machine.
_NETLINK_SOCK_DIAG, _SOCK_DIAG_BY_FAMILY, _NLM_F_REQUEST, _NLMSG_ERROR = 4, 20, 1, 2
_NLM_F_DUMP, _NLMSG_DONE = 0x300, 3
_HEADER = struct.Struct("=IHHII")
_ALL_STATES, _NO_COOKIE = 0xFFFF_FFFF, b"\xff" * 8
_ESTABLISHED = 1 << 1
_REMOTE_PORT_OFFSET, _REMOTE_HOST_OFFSET, _INODE_OFFSET = 6, 24, 68  # in struct inet_diag_msg


def socket_inode(local: tuple[str, int], remote: tuple[str, int]) -> int:
    """The inode of the socket with these addresses; 0 if no process has it open.

    >>> with socket.create_server(("127.0.0.1", 0)) as server:
    ...     with socket.create_connection(server.getsockname()) as client:
    ...         inode = socket_inode(client.getsockname(), client.getpeername())
    ...         print(has_socket([os.getpid()], inode), has_socket([], inode))
    True False
    """
    request = (struct.pack("=BBxxI", socket.AF_INET, socket.IPPROTO_TCP, _ALL_STATES)
               + struct.pack("!HH16s16s4x", local[1], remote[1], socket.inet_aton(local[0]),
                             socket.inet_aton(remote[0])) + _NO_COOKIE)
    header = _HEADER.pack(_HEADER.size + len(request), _SOCK_DIAG_BY_FAMILY, _NLM_F_REQUEST, 0, 0)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, _NETLINK_SOCK_DIAG) as kernel:
        kernel.send(header + request)
        reply = kernel.recv(4096)
    if _HEADER.unpack_from(reply)[1] != _NLMSG_ERROR:
        return int(struct.unpack_from("=I", reply, _HEADER.size + _INODE_OFFSET)[0])
    code = -struct.unpack_from("=i", reply, _HEADER.size)[0]
    if code != errno.ENOENT:
        raise OSError(code, os.strerror(code))
    return 0


def connections_to(host: str) -> dict[int, int]:
    """The open sockets that are connected to a host: the remote port of each, by its inode.

    >>> with socket.create_server(("127.0.0.2", 0)) as server:
    ...     with socket.create_connection(server.getsockname()) as client:
    ...         inode = os.fstat(client.fileno()).st_ino
    ...         connections_to("127.0.0.2")[inode] == server.getsockname()[1]
    True
    """
    packed = socket.inet_aton(host)
    # Java reaches IPv4 addresses through sockets of IPv6.
    wanted = {socket.AF_INET: packed + bytes(12), socket.AF_INET6: bytes(10) + b"\xff\xff" + packed}
    return {struct.unpack_from("=I", found, _INODE_OFFSET)[0]:
            struct.unpack_from("!H", found, _REMOTE_PORT_OFFSET)[0]
            for family, address in wanted.items() for found in _established(family)
            if found[_REMOTE_HOST_OFFSET:_REMOTE_HOST_OFFSET + 16] == address}


def _established(family: int) -> Iterator[bytes]:
    """A struct inet_diag_msg for each connection; none if the kernel lacks that family."""
    request = struct.pack("=BBxxI48x", family, socket.IPPROTO_TCP, _ESTABLISHED)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, _NETLINK_SOCK_DIAG) as kernel:
        kernel.send(_HEADER.pack(_HEADER.size + len(request), _SOCK_DIAG_BY_FAMILY,
                                 _NLM_F_REQUEST | _NLM_F_DUMP, 0, 0) + request)
        while replies := kernel.recv(1 << 16):
            while replies:
                length, kind = _HEADER.unpack_from(replies)[:2]
                if kind in (_NLMSG_DONE, _NLMSG_ERROR):
                    return
                yield replies[_HEADER.size:length]
                replies = replies[(length + 3) & ~3:]


def has_socket(pids: Iterable[int], inode: int) -> bool:
    """Whether one of the processes has the socket open. `PermissionError` if one hides that."""
    wanted = f"socket:[{inode}]"
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended
            for descriptor in os.listdir(f"/proc/{pid}/fd"):
                with contextlib.suppress(FileNotFoundError):  # it was closed
                    if os.readlink(f"/proc/{pid}/fd/{descriptor}") == wanted:
                        return True
    return False


def can_find_sockets() -> bool:
    """Whether this kernel answers `socket_inode`."""
    try:
        with socket.create_server(("127.0.0.1", 0)) as server:
            with socket.create_connection(server.getsockname()) as client:
                return socket_inode(client.getsockname(), client.getpeername()) != 0
    except OSError:
        return False
