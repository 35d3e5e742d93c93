"""Answers the DNS queries of a supervised process, so that every host name has an address."""

from __future__ import annotations

import socket
import struct

from ..guests.python.names import address_of

#: A machine asks here.
NAME_SERVER = ("127.1.255.254", 53)
_HEADER = 12
_TYPE_A = b"\0\1"
_ANSWER_FLAGS = 0x8580  # an authoritative response, with recursion


class NameServer:
    """Gives names the addresses that they have on greenlets too."""

    def __init__(self) -> None:
        #: By address.
        self.names: dict[str, str] = {}

    def answer(self, query: bytes) -> bytes:
        r"""The datagram that answers another.

        >>> server, question = NameServer(), b"\5cache\0\0\1\0\1"
        >>> list(server.answer(bytes(12) + question)[-4:]), server.names
        ([127, 15, 107, 231], {'127.15.107.231': 'cache'})
        """
        labels, at = [], _HEADER
        while at < len(query) and query[at]:
            labels.append(query[at + 1:at + 1 + query[at]].decode(errors="replace"))
            at += 1 + query[at]
        record = b""
        if query[at + 1:at + 3] == _TYPE_A:
            name = ".".join(labels).lower()
            self.names[address_of(name)] = name
            address = socket.inet_aton(address_of(name))
            # The question's name, by its offset; type A, class IN, the time to live, the size.
            record = struct.pack(">HHHIH", 0xC000 | _HEADER, 1, 1, 60, 4) + address
        header = query[:2] + struct.pack(">5H", _ANSWER_FLAGS, 1, bool(record), 0, 0)
        return header + query[_HEADER:at + 5] + record
