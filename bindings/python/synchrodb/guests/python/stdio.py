"""A simulated process that talks to the tester through its standard streams.

Standard input is a connection without an address, so `select` and asyncio's transport serve it as
they serve sockets. Output is reported as the actions `(descriptor, bytes)`.
"""

from __future__ import annotations

import builtins
import io
import os
import select
import sys
import traceback
from collections.abc import Callable
from typing import Any

from . import entry, event_loop, sockets
from .reports import reporter
from .scheduler import scheduler

#: The connection that has the descriptor 0.
STDIN = -sockets.FIRST_DESCRIPTOR
#: What a process may print without waiting.
MAX_STEP_BYTES = 16 << 20
_MAX_STEP_LOG_BYTES = 64 << 10
#: A program that spins on `select` waits this long for input, once in so many calls.
_SPIN_SECONDS, _SPINS = 0.01, 10


class _Pipe(sockets.Connection):
    def __init__(self, descriptor: int) -> None:
        self.descriptor, self.number = descriptor, STDIN + descriptor
        self.address, self.state = ("", 0), "open"
        self.input, self.waiters, self.on_change = bytearray(), [], None
        sockets.connections[self.number] = self

    def write(self, data: Any) -> int:  # type: ignore[override]
        step = next((each for each in reporter.actions if each[0] == self.descriptor), None)
        if step is None:
            reporter.actions.append(step := (self.descriptor, bytearray()))
        written = step[1]
        written += data
        if self.descriptor == 2:
            del written[:-_MAX_STEP_LOG_BYTES]
        elif len(written) > MAX_STEP_BYTES:
            reporter.step(None, {"kind": "flood"})
            os._exit(0)
        return len(data)

    def close(self) -> None:
        self.on_change = None


class _Binary(io.BufferedIOBase):
    """Without the lock of Python's buffers, which a waiting strand would hold against others."""

    def __init__(self, pipe: _Pipe) -> None:
        self._pipe = pipe

    def fileno(self) -> int:
        return self._pipe.descriptor

    def readable(self) -> bool:
        return self._pipe.descriptor == 0

    def writable(self) -> bool:
        return self._pipe.descriptor != 0

    def write(self, data: Any) -> int:
        return self._pipe.write(data)

    def _take(self, available: Callable[[], int]) -> bytes:
        scheduler.wait(self._pipe.waiters, available)
        return self._pipe.take(available())

    def readline(self, size: int | None = -1) -> bytes:
        limit = size if size and size > 0 else sys.maxsize
        return self._take(lambda: min(self._pipe.input.find(b"\n") + 1, limit))

    def read1(self, size: int = -1) -> bytes:
        return self._take(lambda: min(len(self._pipe.input), size if size > 0 else sys.maxsize))

    def read(self, size: int | None = -1) -> bytes:
        wanted = size if size and size > 0 else sys.maxsize  # the input never ends
        return self._take(lambda: wanted if len(self._pipe.input) >= wanted else 0)


class _TextInput(io.TextIOBase):
    """Reads no further than asked, so `select` sees what is left. The tester sends only ASCII."""

    def __init__(self, buffer: _Binary) -> None:
        self.buffer = buffer

    def fileno(self) -> int:
        return 0

    def readable(self) -> bool:
        return True

    def readline(self, size: int = -1) -> str:  # type: ignore[override]
        return self.buffer.readline(size).decode()

    def read(self, size: int | None = -1) -> str:
        return self.buffer.read(size).decode()

    def reconfigure(self, **_: Any) -> None:
        pass


def _open(pipe: _Pipe, mode: str) -> Any:
    if "b" in mode:
        return _Binary(pipe)
    if pipe.descriptor == 0:
        return _TextInput(_Binary(pipe))
    return io.TextIOWrapper(_Binary(pipe), "utf-8",  # type: ignore[arg-type]
                            "backslashreplace", write_through=True)


def _install_files(pipes: list[_Pipe]) -> None:
    by_name: dict[Any, _Pipe] = {**dict(enumerate(pipes)), **dict(
        zip(("/dev/stdin", "/dev/stdout", "/dev/stderr"), pipes, strict=True))}
    real_open, real_read, real_write = io.open, os.read, os.write

    def opened(file: Any, mode: str = "r", *more: Any, **named: Any) -> Any:
        if file in by_name:
            return _open(by_name[file], mode)
        return real_open(file, mode, *more, **named)

    for module in (builtins, io):
        setattr(module, "open", opened)
    for name, pipe in zip(("stdin", "stdout", "stderr"), pipes, strict=True):
        vars(sys).update(dict.fromkeys((name, f"__{name}__"), _open(pipe, "t")))
    vars(os).update(
        read=lambda fd, size: _Binary(pipes[0]).read1(size) if fd == 0 else real_read(fd, size),
        write=lambda fd, data: pipes[fd].write(data) if fd in (1, 2) else real_write(fd, data))


def _install_select() -> None:
    plain, spins = select.select, 0

    def selected(reading: Any, writing: Any, errors: Any, timeout: float | None = None) -> Any:
        nonlocal spins
        spins += timeout == 0
        if spins == _SPINS:
            spins, timeout = 0, _SPIN_SECONDS
        return plain(reading, writing, errors, timeout)

    setattr(select, "select", selected)


def _install_asyncio(pipes: list[_Pipe]) -> None:
    def pipe_of(file: Any) -> _Pipe:
        descriptor = file if isinstance(file, int) else file.fileno()
        if not 0 <= descriptor < len(pipes):
            reporter.refuse("a pipe other than the standard streams")
        return pipes[descriptor]

    async def connect(loop: event_loop.Loop, factory: Callable[[], Any], file: Any) -> Any:
        protocol = factory()
        return event_loop.Transport(loop, pipe_of(file), protocol), protocol

    def add_reader(loop: event_loop.Loop, file: Any, callback: Any, *arguments: Any) -> None:
        pipe = pipe_of(file)

        def look() -> None:
            if pipe.input and pipe.on_change is soon:
                soon()
                callback(*arguments)

        def soon() -> None:
            loop.call_soon_threadsafe(look)

        pipe.on_change = soon
        soon()

    for name, method in (("connect_read_pipe", connect), ("connect_write_pipe", connect),
                         ("add_reader", add_reader),
                         ("remove_reader", lambda _, file: pipe_of(file).close())):
        setattr(event_loop.Loop, name, method)


def run(program: tuple[Any, ...]) -> None:
    """Runs a program (path, source, arguments). As in a real process, an exception in a thread or
    a task is printed and ends only that. A failed assertion ends the process."""
    pipes = [_Pipe(descriptor) for descriptor in range(3)]
    _install_files(pipes)
    _install_select()
    _install_asyncio(pipes)
    fail = reporter.fail

    def uncaught(error: BaseException) -> None:
        if isinstance(error, (AssertionError, ImportError)):
            fail(error)
        traceback.print_exception(error)

    setattr(reporter, "fail", uncaught)
    try:
        entry.run_program(*program)
    except SystemExit:
        raise
    except BaseException as error:
        fail(error)
