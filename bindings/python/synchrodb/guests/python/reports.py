"""What a process tells the tester: its actions, step by step, and how it has ended."""

from __future__ import annotations

import asyncio
import contextlib
import ctypes
import os
import sys
import threading
from collections.abc import Callable
from typing import Any, NoReturn

from . import channel, frames

# What the stand-ins for sockets, locks and clocks raise because the real ones would.
_IMITATED = (OSError, RuntimeError, ValueError)
#: Libraries that replace threads and sockets themselves, and so collide with the stand-ins.
_RIVALS = ("gevent", "eventlet")
_REPORTED = "_synchrodb_reported"


class Reporter:
    """This process's end of its channel."""

    def __init__(self) -> None:
        #: None until a program runs: libraries are imported before.
        self.descriptor: int | None = None
        self.actions: list[tuple[Any, ...]] = []
        #: Whether threads, clocks and sockets are the simulator's.
        self.has_stand_ins = False
        #: Shown an uncaught exception before the process ends.
        self.post_mortem: Callable[[BaseException], None] | None = None
        #: Takes each failure, after which the process goes on as Python would. None: the first
        #: failure ends the process.
        self.on_failure: Callable[[dict[str, Any]], None] | None = None
        #: Whether the program has started this process, rather than the tester.
        self.is_child = False
        #: Whether it runs the tester's own code, whose source lines no explanation shows.
        self.is_agent = False
        #: Called before virtual time can move on.
        self.before_step: Callable[[], None] = lambda: None

    def step(self, deadline: int | None, ending: dict[str, Any] | None = None) -> None:
        """Sends the actions since the last step, and when the process next wants to run."""
        self.before_step()
        actions, self.actions = self.actions, []
        assert self.descriptor is not None
        channel.send(self.descriptor, (actions, deadline, ending))

    def end(self, kind: str, **facts: Any) -> NoReturn:
        """Ends the process at once, so that no handler of the program can hide the reason."""
        try:
            self.step(None, _described(kind, facts))
        finally:
            os._exit(0)

    def report(self, kind: str, is_fatal: bool, **facts: Any) -> None:
        """Tells of a failure. `is_fatal`: it has ended the main thread."""
        if self.on_failure is None:
            self.end(kind, **facts)
        self.on_failure(_described(kind, {"is_fatal": is_fatal, **facts}))

    def fail(self, error: BaseException, is_fatal: bool = False) -> None:
        """Tells of an exception that the program has not caught, once."""
        while isinstance(error, BaseExceptionGroup):  # as of a TaskGroup
            error = error.exceptions[0]
        if _REPORTED in vars(error) and not is_fatal:
            return
        vars(error)[_REPORTED] = True
        chain = frames.raised(error)
        innermost = chain[-1]["frames"][-1:]
        if self.has_stand_ins and (what := _beyond_stand_ins(error, chain[-1]["frames"])):
            self.end("refused", what=what, site=frames.site_in(reversed(chain[-1]["frames"])))
        if innermost and frames.is_guest(innermost[0][0]) and not _is_imitated(error):
            kind = "internal"
        elif isinstance(error, ImportError):
            kind = "unloadable"
        else:
            kind = "assertion" if isinstance(error, AssertionError) else "exception"
            if self.post_mortem is not None:
                self.post_mortem(error)
        self.report(kind, is_fatal, chain=chain)

    def refuse(self, what: str) -> NoReturn:
        """Ends a program that does what the simulator cannot repeat."""
        if self.descriptor is None:
            raise PermissionError(f"{what} is not available in the simulator")
        self.end("refused", what=what)


def _described(kind: str, facts: dict[str, Any]) -> dict[str, Any]:
    with contextlib.suppress(Exception):
        sys.stdout.flush()
    thread, site = whereabouts()
    if site is None and (error := sys.exception()) is not None:
        site = frames.site_in(reversed(frames.raised(error)[-1]["frames"]))
    return {"kind": kind, "thread": thread, "site": site, "c_errno": ctypes.get_errno(), **facts}


def _is_imitated(error: BaseException) -> bool:
    return isinstance(error, _IMITATED) or type(error).__module__ == "sqlite3"


def _beyond_stand_ins(error: BaseException, stack: list[frames.Frame]) -> str:
    """What the program uses that the stand-ins may have broken; empty: the error is its own."""
    if isinstance(error, AttributeError) and error.obj is not None:
        # Python raises this in the caller's frame. Without stand-ins, a typo fails again.
        kind = error.obj if isinstance(error.obj, type) else type(error.obj)
        if kind.__module__.startswith(f"{__package__}."):
            return f"{kind.__name__}.{error.name}"
    for file, _, function in reversed(stack):
        if frames.is_own(file):
            break
        if rival := next((each for each in _RIVALS if f"{os.sep}{each}{os.sep}" in file), None):
            return rival
        if function == "<module>" and not isinstance(error, ImportError):
            return f"the import of {os.sep.join(file.split(os.sep)[-2:])}"
    return ""


def whereabouts() -> tuple[str, frames.Frame | None]:
    """The thread or asyncio task that runs, and the line of the program that it is at. One that
    runs only a library's code is at the line that started it."""
    return origin_of_call()[:2]


def origin_of_call() -> tuple[str, frames.Frame | None, frames.Frame | None]:
    """As `whereabouts`, and the line of the library that the program has called, if any."""
    site, library = frames.callers(sys._getframe(1))
    task = asyncio.current_task() if asyncio._get_running_loop() is not None else None
    lane = getattr(task, "lane", None)
    if lane is None:
        thread = threading.current_thread()
        name = "main" if thread.name == "MainThread" else str(thread.name)
        return name, site or getattr(thread, "_origin", None), library
    return lane, getattr(task, "origin", None) or site, library


reporter = Reporter()
