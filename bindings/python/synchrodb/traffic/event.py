"""One line of an application's run."""

from __future__ import annotations

from dataclasses import dataclass

from ..guests.python.frames import Frame

#: Simulated wall clocks begin at 2026-01-01T00:00:00Z.
EPOCH_NS = 1_767_225_600 * 10**9
_HANDSHAKE = {"hello", "client", "select", "auth"}


@dataclass
class Event:
    """One line of a run. `kind`: `"command"`, `"message"` (which a server sends unasked),
    `"connection"` (which a server has refused or closed), `"output"`, `"fault"`, or `"notice"` (of
    what else befalls a process). `site`: the program's line. `library`: the line of the library
    that sent a command for it.

    Times are nanoseconds of the run. `end`: when a command's reply reached its process, or its
    connection ended. `reply` is None without one; `note` then says why.
    """

    kind: str
    time: int
    text: str
    process: str = ""
    thread: str = ""
    site: Frame | None = None
    words: tuple[str, ...] = ()
    end: int | None = None
    reply: str | None = None
    error: bool = False
    note: str = ""
    library: Frame | None = None
    #: The same for the commands of one connection.
    connection: int = 0
    #: Among real servers, the node that a command was sent to.
    server: int = 0
    #: Of a fault that begins: its name, and its time in the plan.
    planned: tuple[str, float] | None = None
    #: The machine at the other end of its connection.
    peer: str = ""
    #: `"redis"`, `"http"`, `"postgres"` or `"other"`.
    protocol: str = "redis"
    #: Whether it is a login, a heartbeat or the like, which libraries exchange by themselves.
    routine: bool = False
    #: The same for the statements of one SQL transaction, and 0 outside of one.
    transaction: int = 0

    @property
    def lane(self) -> str:
        """The process, and its thread unless that is the main one."""
        return self.process if self.thread in ("", "main") else f"{self.process}/{self.thread}"

    @property
    def is_handshake(self) -> bool:
        """Whether it is routine, such as what clients send on each new connection."""
        return self.routine or (self.kind == "command" and self.protocol == "redis"
                                and self.words[0].lower() in _HANDSHAKE)
