"""A machine under the supervisor, for an application's process or for a Maelstrom node."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator

from .. import _core
from . import system_calls
from .refusals import Refusals

#: What goes into a machine or comes out of it: its kind, its subject, a number, and bytes.
Message = tuple[str, int, int, bytes]


class SupervisedMachine:
    """Keeps the books that are the same for every program. `refusals` gets what it has asked for in
    vain, and `installed_files` the fingerprint of each file that it has opened. A trace of system
    calls shows its `name`."""

    def __init__(self, launch: _core.Launch, seed: int, number: int, name: str, refusals: Refusals,
                 installed_files: dict[str, str], disk: _core.Disk | None = None,
                 boot: _core.Boot | None = None) -> None:
        system_calls.name_machine(number, name)
        self._machine = _core.Machine(launch, seed, number, disk, boot)
        self._number, self._refusals, self._installed_files = number, refusals, installed_files
        refusals.note_start(number)
        #: What its next turn takes.
        self.inputs: list[Message] = []
        #: Until when its last turn has computed.
        self.time = 0

    def run(self, now: int, wall: int) -> tuple[Iterator[Message], int | None]:
        """Gives it a turn. Returns its outputs, and when it next wants to run. The books stop where
        the caller stops reading, such as at the program's exit."""
        inputs, self.inputs = self.inputs, []
        outputs, self.time, deadline = self._machine.run(now, wall, inputs)
        return self._unbooked(outputs), deadline

    def _unbooked(self, outputs: Iterable[Message]) -> Iterator[Message]:
        for kind, subject, number, data in outputs:
            if kind == "installed":
                self._installed_files[os.fsdecode(data)] = f"{subject} {number}"
            elif kind == "refused-call":
                self._refusals.add_report(data.decode(errors="replace"), self._number)
            else:
                yield kind, subject, number, data

    def note_serving(self) -> None:
        """Its program has begun to serve, so it can do without what it was refused so far."""
        self._refusals.note_serving(self._number)

    def has_input(self) -> bool:
        """Whether its disk has answered a request."""
        return self._machine.has_input()

    def write_back(self) -> None:
        """Makes all that is on its disk durable."""
        self._machine.write_back()

    def files(self) -> dict[str, tuple[bytes | None, int]]:
        """What a machine without a simulated disk holds in its place."""
        return self._machine.files()

    def resets_at_kill(self, now: int) -> list[int]:
        """The connections that a kill does not end in order. Only `close` may follow."""
        return [connection for _, connection, _, _ in self._machine.close_sockets(now)]

    def close(self, loses_power: bool = False) -> str:
        """Kills all that still runs on it. Returns what a loss of power has taken, in words."""
        return self._machine.close(loses_power).decode(errors="backslashreplace")
