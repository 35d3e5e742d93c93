"""The bytes of an agent's connection. They are decoded only if a run must be explained."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ..display.passwords import Passwords
from ..traffic.event import Event
from ..traffic.log import TrafficLog

#: A connection that carries more keeps its beginning.
_MAX_BYTES = 4 << 20


class Tape:
    """It stands in for a `TrafficLog`, and keeps the calls of one."""

    awaited = None
    owes_replies = False
    expects_more = True

    def __init__(self, process: str, peer: str) -> None:
        self.process, self.peer = process, peer
        self.calls: list[tuple[Any, ...]] = []
        self._room = _MAX_BYTES

    def sent(self, now: int, data: bytes, thread: str = "", *_: object) -> None:
        """The agent has written bytes."""
        self._keep(len(data), "sent", now, data, thread)

    def received(self, now: int, data: bytes) -> None:
        """Bytes have reached it."""
        if data:
            self._keep(len(data), "received", now, data)

    def ended(self, now: int, why: str) -> None:
        """No more replies come."""
        self._keep(0, "ended", now, why)

    def broke(self, now: int, how: str, is_expected: bool) -> None:
        """The other end has ended the connection."""
        self._keep(0, "broke", now, how, is_expected)

    def _keep(self, size: int, *call: Any) -> None:
        self._room -= size
        if self._room >= 0:
            self.calls.append(call)


def decoded(tapes: Iterable[Tape], passwords: Passwords) -> list[Event]:
    r"""What was said, by time.

    >>> tape = Tape("client-0", "n1")
    >>> tape.sent(1, b"ruok\n"), tape.received(2, b"imok\n")
    (None, None)
    >>> [(event.text, event.reply, event.peer) for event in decoded([tape], Passwords())]
    [('ruok', 'imok', 'n1')]
    """
    events: list[Event] = []
    for tape in tapes:
        log = TrafficLog(events, tape.process, tape.peer, passwords)
        for method, *arguments in tape.calls:
            getattr(log, method)(*arguments)
    return sorted(events, key=lambda event: event.time)
