"""A Python process whose threads are greenlets."""

from __future__ import annotations

from typing import Any

from ..guests.children import Child
from .processes import News, Step

#: Seconds of real time. A process that neither answers nor uses the CPU waits outside the run.
_MAX_SILENCE = 120.0


class GreenletLife:
    """A `Life` of a child of the zygote. Its computing takes no virtual time."""

    busy_until = 0
    has_input = False

    def __init__(self, child: Child, debug: bool) -> None:
        self._child, self._patience = child, None if debug else _MAX_SILENCE

    def step(self, now: int, clock_offset: int, news: list[News]) -> Step:
        """Lets it run until all its threads wait."""
        self._child.send((now, clock_offset, news))
        return self._child.receive(self._patience) or (
            [], None, {"kind": "silent", "seconds": _MAX_SILENCE})

    def send_holds(self, inputs: list[tuple[str, int, int, bytes]]) -> None:
        """Only the supervisor can hold a thread."""

    def inspect(self) -> dict[str, Any]:
        """Where its threads are `waiting`. It runs no more after this."""
        self._child.send(None)
        answer = self._child.receive(_MAX_SILENCE)
        return {"waiting": [], **(answer[2] if answer else {})}

    def sync(self) -> None:
        """It has no disk."""

    def resets_at_kill(self, now: int) -> list[int]:
        """Its connections have no buffers in which input could lie unread."""
        return []

    def end(self, loses_power: bool = False) -> str:
        """Kills it if it still runs."""
        self._child.end()
        return ""
