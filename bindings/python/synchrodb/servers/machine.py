"""A simulated machine, as the node of a `Cluster` sees it."""

from __future__ import annotations

import re
import signal
from collections import deque
from typing import Any, NamedTuple, NoReturn

from .. import _core

#: A machine's log keeps its last lines, up to so many characters.
_MAX_LOG = 2 << 20


class MachineEvent(NamedTuple):
    """Something that happened to the servers of a simulated run.

    `time`: nanoseconds of the run. `node`: an id; 0: several or none. `kind`: `"output"` (a line of
    the log), `"fault"`, `"leader"`, `"phase"`, `"said"` (between a client and the node),
    `"asked"` (by the process of an operation that ends now), `"power-lost"` (what that took), or
    what became of the node's programs: `"started"`, `"stopping"`, `"stopped"`, `"exited"`,
    `"exited-on-disk-fault"`, `"refused"` or `"gave-up"`.
    """

    time: int
    node: int
    kind: str
    text: str


class Machine:
    """Takes the place of a node's process. The simulator starts and stops it."""

    def __init__(self, node_id: int) -> None:
        self.id, self.host = node_id, f"127.1.0.{node_id}"
        #: How often its programs have started.
        self.lives = 0
        self.running = False
        #: As of a process: None while its programs run, and -9 after a fault has stopped them.
        self.exit_code: int | None = None
        #: The words of its commands, for messages.
        self.command: list[str] = []
        #: The events of the kind "output".
        self.output: deque[MachineEvent] = deque()
        self._size = 0

    def add_output(self, event: MachineEvent) -> None:
        """Appends a line to its log."""
        self.output.append(event)
        self._size += len(event.text) + 1
        while self._size > _MAX_LOG:
            self._size -= len(self.output.popleft().text) + 1

    def note_change(self, event: MachineEvent) -> None:
        """Takes the news that its programs have started or ended."""
        self.running = event.kind == "started"
        if self.running:
            self.exit_code, self.lives = None, self.lives + 1
        elif said := re.search(r"(status|signal) (\d+)$", event.text):
            self.exit_code = int(said[2]) if said[1] == "status" else -int(said[2])
        else:
            self.exit_code = -signal.SIGKILL

    def log(self) -> str:
        """What its programs wrote, in all its lives."""
        return "".join(f"{event.text}\n" for event in self.output)

    def __reduce__(self) -> tuple[Any, ...]:
        """An agent gets its state from the tester, and asks for its log."""
        return Machine, (self.id,)

    @staticmethod
    def refuse(*_: object) -> NoReturn:
        """A run suffers only the faults of its plan."""
        raise _core.Unsupported("system: in the simulator only the nemesis changes links and "
                                "pauses nodes, and only it and a cluster's actions start and "
                                "stop them")

    start = send = kill = wait = wipe = refuse
