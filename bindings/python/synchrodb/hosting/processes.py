"""A process on a machine of its own, through all its lives."""

from __future__ import annotations

import struct
from typing import Any, NamedTuple, Protocol

from ..guests.programs import Guest

#: The number of a connection, its state and the bytes that have arrived; or a signal's number and
#: the state "signal"; or a port, "datagram" or "unreachable", and what `packed_datagram` gives.
News = tuple[int, str, bytes]
#: What a process has done, when it next wants to run, and how it has ended.
Step = tuple[list[Any], int | None, dict[str, Any] | None]
#: By path within a disk: the contents, which are None for a folder, and the mode.
Files = dict[str, tuple[bytes | None, int]]
_PEER = struct.Struct("!IH")


def packed_datagram(address: int, port: int, data: bytes) -> bytes:
    """A datagram with its sender, as a process's news has it.

    >>> unpacked_datagram(packed_datagram(1, 2, b"three"))
    (1, 2, b'three')
    """
    return _PEER.pack(address, port) + data


def unpacked_datagram(news: bytes) -> tuple[int, int, bytes]:
    """The reverse of `packed_datagram`."""
    address, port = _PEER.unpack_from(news)
    return address, port, news[_PEER.size:]


class Life(Protocol):
    """A running process, on greenlets or under the supervisor."""

    #: Until when it computes, and so takes no news.
    busy_until: int

    @property
    def has_input(self) -> bool:
        """Whether its disk has something to tell it."""

    def step(self, now: int, clock_offset: int, news: list[News]) -> Step:
        """Lets it run until all its threads wait."""

    def send_holds(self, inputs: list[tuple[str, int, int, bytes]]) -> None:
        """Tells it of faults that hold threads. They go with its next step, and cause none."""

    def inspect(self) -> dict[str, Any]:
        """Where its threads are `waiting`. It runs no more after this."""

    def sync(self) -> None:
        """Makes all that it has written to its disk durable."""

    def resets_at_kill(self, now: int) -> list[int]:
        """The connections that a kill does not end in order. Only `end` may follow."""

    def end(self, loses_power: bool = False) -> str:
        """Kills it if it still runs. Returns what a loss of power has taken, in words."""


class Watcher(Protocol):
    """Whoever has started a process, and decides what its failures mean."""

    def on_failure(self, process: Process, failure: dict[str, Any]) -> bool:
        """One of its threads, tasks or children has failed. Returns whether the run goes on."""

    def on_ending(self, process: Process, ending: dict[str, Any] | None) -> None:
        """Its life is over. None: a fault has ended it, and starts it again."""


class DataFolder(NamedTuple):
    """A simulated disk: the path at which programs find it, and the files that it begins with."""

    path: str
    files: Files


class Process:
    """It runs an `entry` of `guest`. `index`: its position among the plan's machines."""

    def __init__(self, name: str, role: str, index: int, entry: Any, guest: Guest,
                 watcher: Watcher) -> None:
        self.name, self.role, self.index = name, role, index
        self.entry, self.guest, self.watcher = entry, guest, watcher
        #: Its place on the network.
        self.client = index
        #: Whether it runs the tester's code. It then dials nodes directly, and is no part of an
        #: application's record.
        self.is_agent = False
        self.data: DataFolder | None = None
        self.life: Life | None = None
        self.lives = 0
        self.done = False
        #: Whether it is a server that has not had a client in its present life.
        self.is_booting = False
        #: Whether it was sent SIGTERM, after which any exit status is right.
        self.is_stopping = False
        #: If a fault has sent that signal: for how many nanoseconds it then stays down.
        self.down_for: int | None = None
        #: Whether a tolerated failure has ended the main thread of its present life.
        self.has_failed = False
        #: When it next runs without news; of one that is down, when it starts.
        self.deadline: int | None = None
        #: When its machine last lost its power.
        self.lost_power_at = -1
        self.news: list[News] = []
        #: Faults under way, by their serial numbers.
        self.pauses: set[int] = set()
        self.clock_offsets: dict[int, int] = {}

    @property
    def is_service(self) -> bool:
        """Whether it runs until it is stopped."""
        return self.is_agent or self.role in ("service", "machine")

    def lane(self, thread: str) -> str:
        """Its name, with that of a thread other than the main one."""
        return self.name if thread in ("", "main") else f"{self.name}/{thread}"

    def next_turn(self, now: int) -> int | None:
        """When it has something to do; None: not before something happens."""
        if self.done or self.pauses:
            return None
        if self.life is None:
            return self.deadline
        is_due = self.news or self.data is not None and self.life.has_input
        turn = now if is_due else self.deadline
        return None if turn is None else max(turn, self.life.busy_until)
