"""What `resp.Connection` stands on in place of the C++ client: on a simulated machine, whose
sockets may be Python's own, and in a build without the store."""

from __future__ import annotations

import contextlib
import socket
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from .. import _core
from ..resp_reader import RespReader

_MAX_BYTES = 512 << 20
_CHUNK = 1 << 16


class SocketResp:
    """As `_net.Resp`, over a blocking Python socket: the same values, and the same errors."""

    def __init__(self, node: str, error_class: Callable[[str], Any], patience: float,
                 tls: Mapping[str, str] | None = None) -> None:
        if tls:
            raise _core.Unsupported("tls: the simulator's Redis connections have none")
        self._node, self._error_class = node, error_class
        self._reader = RespReader(self._scalar)
        self._deadline = 0.0
        host, _, port = node.rpartition(":")
        with self._translating_errors():
            self._socket = socket.create_connection((host, int(port)), patience)

    def call(self, argv: Sequence[bytes], seconds: float) -> Any:
        """The reply to a command."""
        self._deadline = time.monotonic() + seconds
        with self._translating_errors():
            self._socket.sendall(b"*%d\r\n" % len(argv) + b"".join(
                b"$%d\r\n%b\r\n" % (len(word), word) for word in argv))
            while (reply := self._reader.take()) is None:
                self._receive()
            return reply[1]

    def close(self) -> None:
        """Ends the connection."""
        self._socket.close()

    @contextlib.contextmanager
    def _translating_errors(self) -> Iterator[None]:
        try:
            yield
        except (TimeoutError, BlockingIOError):
            raise _core.Timeout(f"{self._node}: no answer in time") from None
        except OSError as error:
            raise _core.Unavailable(f"{self._node}: {error.strerror or error}") from None
        except ValueError as error:
            raise _core.InvalidInput(f"{self._node} answers without RESP: {error}") from None

    def _scalar(self, mark: bytes, data: bytes) -> object:
        if mark in (b"-", b"!"):
            return self._error_class(_text(data))
        if mark not in _SCALARS:
            raise ValueError(repr(data[:100]))
        return _SCALARS[mark](data)

    def _receive(self) -> None:
        if self._reader.unread > _MAX_BYTES:
            raise ValueError(f"a value is longer than {_MAX_BYTES:,} bytes")
        self._socket.settimeout(max(self._deadline - time.monotonic(), 0))
        if not (chunk := self._socket.recv(_CHUNK)):
            raise OSError("the server has closed the connection")
        self._reader.feed(chunk)


def _text(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


_SCALARS: dict[bytes, Callable[[bytes], object]] = {
    b"+": _text, b":": int, b",": float, b"(": _text, b"_": lambda _: None,
    b"#": lambda word: word == b"t", b"$": _text, b"=": lambda data: _text(data[4:])}
