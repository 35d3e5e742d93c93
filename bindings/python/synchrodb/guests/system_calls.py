"""The system calls of programs under the supervisor: their trace, and where two runs part.

Every run keeps an outline, which says which thread has stopped at which call, and when. The trace
has every call with its arguments and its result, and comes from running the plan again.
sim/systems/programs/supervisor/threads/call_log.h writes both.
"""

from __future__ import annotations

import contextlib
import fcntl
import io
import os
import signal
import struct
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from ..display.passwords import Passwords

MAX_OUTLINE_BYTES, MAX_TRACE_BYTES = 32 << 20, 128 << 20
#: The time, the thread, the machine, and the number of a call or minus that of a signal.
_STOP = struct.Struct("=qiHh")
#: The supervisor has its standard streams and its channel below this descriptor.
_FIRST_FREE_DESCRIPTOR = 4
_COMPARED_AT_ONCE = 4_096 * _STOP.size


class SystemCall(NamedTuple):
    """A line of a trace. A call that has to wait gets two: `waits`, and later its result."""

    #: Nanoseconds of virtual time.
    time: int
    #: Such as `"node-1"`, or the name of an application's process.
    machine: str
    program: str
    process: int
    thread: int
    #: `"signal"`: the thread has received the signal in `arguments`.
    name: str
    arguments: str
    #: A number, or an error such as `"ENOENT"`. A signal and an exit have none.
    result: str

    @property
    def caller(self) -> str:
        """Such as `node-1 postgres[7]`, or `node-1 etcd[2/5]` for thread 5 of process 2."""
        thread = f"/{self.thread}" * (self.thread != self.process)
        return f"{self.machine} {self.program}[{self.process}{thread}]"

    @property
    def call(self) -> str:
        """Such as `close(3) = 0`."""
        equals = " " if self.result == "waits" else " = " * bool(self.result)
        return f"{self.name}({self.arguments}){equals}{self.result}"

    def __str__(self) -> str:
        return f"{self.time / 1e9:.6f} {self.caller} {self.call}"


class SystemCalls:
    """The trace of a run, in its order. Iterate over it for each `SystemCall`, or print it."""

    def __init__(self, log: CallLog) -> None:
        self._log = log
        #: False: the run went on after the trace had reached its limit.
        self.is_complete = len(log.trace) < MAX_TRACE_BYTES

    def __iter__(self) -> Iterator[SystemCall]:
        return map(self._log.call_of, io.BytesIO(self._log.trace))

    def __len__(self) -> int:
        return self._log.trace.count(b"\n")

    def _lines(self) -> Iterator[str]:
        yield from (f"{call}\n" for call in self)
        if not self.is_complete:
            yield f"The trace ends here, at its limit of {MAX_TRACE_BYTES >> 20} MiB.\n"

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes it as text, a line for each call."""
        with Path(path).open("w", encoding="utf-8") as file:
            file.writelines(self._lines())

    def __str__(self) -> str:
        return "".join(self._lines()).rstrip()

    def __repr__(self) -> str:
        return f"<{len(self):,} system calls{', and more' * (not self.is_complete)}>"


class _Current(threading.local):
    log: CallLog | None = None
    #: The time from which runs are traced; None: they are not.
    since: int | None = None
    #: The descriptors of a debugging session and of gdb's connection.
    debugging: tuple[int, int] | None = None


_current = _Current()


@contextlib.contextmanager
def _setting(name: str, value: Any) -> Iterator[None]:
    before = getattr(_current, name)
    setattr(_current, name, value)
    try:
        yield
    finally:
        setattr(_current, name, before)


def tracing(since: int = 0) -> contextlib.AbstractContextManager[None]:
    """Meanwhile, each `CallLog` of this thread gets a trace, from that many nanoseconds on."""
    return _setting("since", since)


@contextlib.contextmanager
def debugging(session: int, connection: int) -> Iterator[None]:
    """Meanwhile, the supervisors of this thread's runs get these descriptors."""
    copies = tuple(fcntl.fcntl(each, fcntl.F_DUPFD_CLOEXEC, _FIRST_FREE_DESCRIPTOR)
                   for each in (session, connection))
    try:
        with _setting("debugging", copies):
            yield
    finally:
        for each in copies:
            os.close(each)


def unlogged() -> contextlib.AbstractContextManager[None]:
    """For a machine that is no part of the present run."""
    return _setting("log", None)


def current_log() -> CallLog | None:
    """The log of the run that this thread is making."""
    return _current.log


def name_machine(number: int, name: str) -> None:
    """Gives a machine of the present run another name than `node-N`."""
    if _current.log is not None:
        _current.log.names[number] = name


def note_unsupervised() -> None:
    """Says that a program of the present run is outside the supervisor."""
    if _current.log is not None:
        _current.log.is_partial = True


class CallLog:
    """The calls of the machines that this thread launches within `with CallLog():`."""

    def __init__(self) -> None:
        self.outline = self.trace = b""
        self.names: dict[int, str] = {}
        #: A hash of how each machine was started.
        self.launches: list[int] = []
        #: Whether programs of the run were also outside the supervisor.
        self.is_partial = False
        self.passwords: Passwords | None = None
        self._since = _current.since
        self._files: dict[str, int] = {}

    def __enter__(self) -> CallLog:
        self._outer, _current.log = _current.log, self
        return self

    def __exit__(self, *_: object) -> None:
        _current.log = self._outer
        while self._files:
            name, descriptor = self._files.popitem()
            with open(descriptor, "rb") as file:
                file.seek(0)
                setattr(self, name, file.read())

    def _file(self, name: str) -> int:
        if name not in self._files:
            with open(os.memfd_create(name), "rb") as file:
                self._files[name] = fcntl.fcntl(file, fcntl.F_DUPFD_CLOEXEC, _FIRST_FREE_DESCRIPTOR)
        return self._files[name]

    def add_launch(self, description: Any) -> dict[str, Any]:
        """Returns the arguments of a `_core.Launch` whose machines write here."""
        self.launches.append(hash(description))
        files: dict[str, Any] = {"outline": (self._file("outline"), MAX_OUTLINE_BYTES),
                                 "debugging": _current.debugging}
        if self._since is not None:
            files |= {"trace": (self._file("trace"), MAX_TRACE_BYTES), "trace_since": self._since}
        return files

    def stops(self) -> Iterator[tuple[int, ...]]:
        """The outline: the time, the thread, the machine, and a call's number or minus a
        signal's."""
        return _STOP.iter_unpack(self.outline)

    def machine_name(self, number: int) -> str:
        """As the trace shows it."""
        return self.names.get(number, f"node-{number}")

    def call_of(self, line: bytes) -> SystemCall:
        """A line of the trace, without passwords and without the checksum of the call's bytes."""
        time, machine, process, thread, program, _, name, arguments, result, _ = line.decode(
            errors="backslashreplace").split("\t")
        self.passwords = self.passwords or Passwords()
        if '"' in arguments:
            arguments = self.passwords.mask(arguments)
        return SystemCall(int(time), self.machine_name(int(machine)), program, int(process),
                          int(thread), name, arguments, result)


def first_difference(one: CallLog | None, other: CallLog | None,
                     again: Callable[[], CallLog | None]) -> str:
    """A sentence with the first call in which runs of one plan differ; empty if none is found.

    `again` runs the plan once more. Two traced runs show a lasting cause where it begins, such as
    another result. If they agree, only the outlines of the first two runs show what has happened.
    """
    if one is None or other is None or not (one.outline or other.outline):
        return ""
    with tracing():
        first, second = again(), again()
    assert first is not None and second is not None
    versions = _in_traces(first, second) or _in_outlines(one, other, first)
    if versions is None:
        return ""
    left, right = (str(each or "no further call") for each in versions)
    if left == right:
        return f"The first system call that differs has other bytes in each run:\n  {left}"
    return f"The first system call that differs:\n  one run:   {left}\n  the other: {right}"


def _first_unequal(one: bytes, other: bytes) -> int:
    """The length of their common beginning."""
    start, shorter = 0, min(len(one), len(other))
    while start < shorter and (one[start:start + _COMPARED_AT_ONCE]
                               == other[start:start + _COMPARED_AT_ONCE]):
        start += _COMPARED_AT_ONCE
    return next((at for at in range(start, shorter) if one[at] != other[at]), shorter)


def _in_traces(one: CallLog, other: CallLog) -> list[SystemCall | None] | None:
    at = _first_unequal(one.trace, other.trace)
    if one.trace == other.trace or at >= MAX_TRACE_BYTES:
        return None
    start = one.trace.rfind(b"\n", 0, at) + 1
    lines = [(log, log.trace[start:log.trace.find(b"\n", start) + 1]) for log in (one, other)]
    return [log.call_of(line) if line else None for log, line in lines]


def _in_outlines(one: CallLog, other: CallLog, traced: CallLog) -> list[SystemCall | None] | None:
    at = _first_unequal(one.outline, other.outline)
    if one.outline == other.outline or at >= MAX_OUTLINE_BYTES:
        return None
    start = at - at % _STOP.size
    return [_call_of_stop(log, start, traced) for log in (one, other)]


def _call_of_stop(log: CallLog, start: int, traced: CallLog) -> SystemCall | None:
    """A stop of an outline, with all that the trace of a similar run can tell of it."""
    if start == len(log.outline):
        return None
    time, thread, machine, what = _STOP.unpack_from(log.outline, start)
    is_in_trace = traced.outline.startswith(log.outline[:start + _STOP.size])
    name, arguments = f"system call {what}", "…"
    if what < 0:
        name, arguments = "signal", signal.strsignal(-what) or str(-what)
    call = SystemCall(time, log.machine_name(machine), "?", thread, thread, name, arguments, "")
    caller, number = [b"%d" % machine, b"%d" % thread], b"%d" % what
    for line in io.BytesIO(traced.trace):
        fields = line.split(b"\t")
        is_caller, is_call = fields[1:4:2] == caller, fields[5] == number
        is_later = int(fields[0]) >= time
        if is_in_trace and is_caller and is_call and is_later:
            return traced.call_of(line)._replace(time=time)
        if is_caller and (not is_later or call.program == "?"):
            call = call._replace(process=int(fields[2]), program=fields[4].decode(errors="replace"))
        if is_call and call.name != (name := fields[6].decode()):
            call = call._replace(name=name)
    return call
