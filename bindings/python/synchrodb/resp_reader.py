"""The package's one reader of RESP, the protocol of Redis, in versions 2 and 3."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

_SIZED = (b"$", b"=", b"!")
_AGGREGATES = (b"*", b"~", b">", b"%")
_SIMPLE = (b"+", b"-", b":", b",", b"(", b"#", b"_")
#: The mark of a line that is no RESP, such as an inline command.
INLINE = b"i"


class RespReader:
    """Takes a stream in pieces of any size, and reads each byte once.

    `scalar` makes a value of a type's mark and its bytes; every null has the mark `_`. Aggregates
    become lists, and maps flat ones. One that lies deeper than `max_depth` counts as no RESP. With
    `max_kept`, a longer string is cut to so many bytes, and its rest is not buffered.

    >>> reader = RespReader(lambda mark, data: data.decode())
    >>> reader.feed(b"*2\\r\\n$1\\r\\na\\r\\n:")
    >>> reader.take()
    >>> reader.feed(b"7\\r\\n")
    >>> reader.take()
    (b'*', ['a', '7'])
    """

    def __init__(self, scalar: Callable[[bytes, bytes], object], max_depth: int = 64,
                 max_kept: int | None = None) -> None:
        self._scalar, self._max_depth, self._max_kept = scalar, max_depth, max_kept
        #: How many bytes of the string under way were not kept.
        self._dropped = 0
        self._input = bytearray()
        #: No line ends before this position of the input.
        self._searched = 0
        #: The aggregates that are begun, each with its mark, its size and its items so far.
        self._open: list[tuple[bytes, int, list[object]]] = []

    @property
    def unread(self) -> int:
        """How many bytes wait for the rest of their line or string."""
        return len(self._input)

    def feed(self, data: bytes) -> None:
        """Adds what has arrived."""
        self._input += data

    def take(self) -> tuple[bytes, Any] | None:
        """The next complete value with its mark; None: more bytes must come."""
        while (part := self._part()) is not None:
            mark, content = part
            value: object
            if isinstance(content, bytes):
                value = self._scalar(mark, content)
            elif content:
                self._open.append((mark, content, []))
                continue
            else:
                value = []
            while self._open:
                mark, size, items = self._open[-1]
                items.append(value)
                if len(items) < size:
                    break
                value = self._open.pop()[2]
            else:
                return mark, value
        return None

    def _part(self) -> tuple[bytes, bytes | int] | None:
        """Removes a scalar, or the head of an aggregate, whose content is its size."""
        data = self._input
        if (end := data.find(b"\r\n", self._searched)) < 0:
            self._searched = max(len(data) - 1, 0)
            return None
        line, after = bytes(data[:end]), end + 2
        mark, rest = line[:1], line[1:]
        has_size = mark in _SIZED or mark in _AGGREGATES and len(self._open) < self._max_depth
        part: tuple[bytes, bytes | int]
        if not (has_size and rest.removeprefix(b"-").isdigit()):
            part = (mark, rest) if mark in _SIMPLE else (INLINE, line)
        elif (size := int(rest)) < 0:
            part = b"_", b""
        elif mark in _AGGREGATES:
            part = mark, size * 2 if mark == b"%" else size
        elif len(data) < (end := after + size - self._dropped) + 2:
            if self._max_kept is not None:
                before = len(data)
                del data[after + self._max_kept:min(end, before)]
                self._dropped += before - len(data)
            return None
        else:
            kept = size if self._max_kept is None else min(size, self._max_kept)
            part, after = (mark, bytes(data[after:after + kept])), end + 2
        del data[:after]
        self._searched = self._dropped = 0
        return part
