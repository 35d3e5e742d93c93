"""A node's process from the tester's side: under the shims for Python and Node, or in real time."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import re
import select
import shutil
import signal
import tempfile
import time
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from .. import _core
from ..guests import endings
from ..guests.children import Child, Zygote
from ..guests.programs import Guest, packed
from ..guests.python import frames, machine, stdio
from ..guests.refusals import Refusals
from ..guests.run_folder import RunFolder
from ..guests.supervisor import LOG, OLDER_LOG, Supervised
from .uncaught import UncaughtReports

SHIM = Path(endings.__file__).with_name("shim.cjs")
MAX_LOG_BYTES = 1 << 20
#: A step in virtual time may take this many seconds of real time, beyond three `cpu_limit`s.
_MAX_BLOCKED = 30
_MAX_DENIALS = 10
_POLL_SECONDS = 0.05
#: Ends the output of each step of the shim, with the time of its next timer.
_STEP_END = re.compile(rb"\0(\d*)\0\Z")
#: The shim reports so that the kernel has refused a write, with its path and its line.
_DENIAL = re.compile(rb"\0denied ([^\0]*)\0")
#: The file in which a confined program's attempts to change real files are recorded.
_RECORD = "denied"
_FLOOD = f"printed more than {stdio.MAX_STEP_BYTES >> 20} MiB at once"
NO_OUTPUT = "; it printed nothing, or did not flush its standard output"
#: A real process is polled this often after a message, and at least that often.
_FIRST_POLL_NS, _LAST_POLL_NS = 1_000_000, 10_000_000
#: By how much a run in real time may speed up after the tester was late.
_MAX_CATCH_UP = 0.02

#: An exception and its causes, as `frames.raised` gives them.
Chain = list[dict[str, Any]]


class NodeFailure(Exception):
    """A node's process has violated a property. The words follow the node's name."""

    #: Why the tester may be the cause instead, if it may.
    excuse = ""

    def __init__(self, violated: str, words: str) -> None:
        super().__init__(words)
        self.violated = violated


@dataclass
class Observations:
    """What the tester has noticed in one run, besides messages."""

    #: The real files that a node outside the supervisor was kept from changing, in words.
    denials: dict[str, None] = field(default_factory=dict)
    #: What the supervisor has refused.
    refusals: Refusals = field(default_factory=Refusals)
    #: The size and the time of each installed file that a program has opened.
    installed_files: dict[str, str] = field(default_factory=dict)

    def add_denial(self, folder: RunFolder, what: str) -> None:
        """Notes that a node was kept from changing a real file. Keeps the first few."""
        if len(self.denials) < _MAX_DENIALS:
            self.denials[folder.denial(what)] = None


class Step(NamedTuple):
    """What a process printed, when it next wants to run, and why it cannot."""

    output: bytes
    deadline: int | None
    broken: NodeFailure | None = None


def exited(code: int) -> NodeFailure:
    """The violation of a process that ended with this exit code, or by the signal `-code`."""
    return NodeFailure("node-exit", f"exited with status {code}" if code >= 0 else
                       f"was ended by a signal: {signal.strsignal(-code)}")


class Blocked(NodeFailure):
    """A process in virtual time neither answers nor computes. The simulator may lack what it waits
    for, or the machine may be too busy to run it."""

    excuse = "a node waits for something outside the simulator, or the machine is too busy"

    def __init__(self, seconds: float) -> None:
        super().__init__("node-hang", f"was blocked for {seconds:g} s of real time")


def reported_exceptions(reports: UncaughtReports) -> list[NodeFailure]:
    """A violation for each thread or task whose death a program's runtime has reported."""
    words = f"lost a thread or task to an uncaught exception:\n{reports.first}"
    return [NodeFailure("node-exception", words)] * reports.count


def _cpu_seconds(pids: list[int]) -> float:
    ticks = 0
    for pid in pids:
        with contextlib.suppress(OSError):  # it has just ended
            fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
            ticks += sum(map(int, fields[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


class Process:
    """A program that runs a step at a time. Times are nanoseconds on the node's clocks."""

    #: In real time: by how many seconds the tester was late for the last step, for good.
    lag = 0.0

    def step(self, now: int, wall: int, data: bytes) -> Step:
        """Gives it input, and lets it run."""
        raise NotImplementedError

    def end(self) -> bytes:
        """Ends this life of the program; returns the end of its standard error."""
        raise NotImplementedError

    def survived(self, is_last: bool) -> list[NodeFailure]:
        """After `end`: the uncaught exceptions that this life has survived. `is_last`: it has
        lasted until the end of the run."""
        return []

    def restart(self) -> bool:
        """Begins another life after `end`. False: that needs a new `Process`."""
        return False

    def close(self) -> None:
        """Frees what it has kept for another life."""


class PythonProcess(Process):
    """A Python program in virtual time, whose standard streams are simulated."""

    def __init__(self, zygote: Zygote, app: Guest, seed: int, number: int, folder: RunFolder,
                 seen: Observations, is_buffered: bool, tolerated: Collection[str]) -> None:
        self._app, self._log, self._files, self._seen = app, bytearray(), folder, seen
        #: The exceptions that have ended a thread or task, and those that still lie in a future.
        self._uncaught: list[Chain] = []
        self._unseen: list[Chain] = []
        entry = functools.partial(stdio.run, packed(app.entries[0]), is_buffered, tuple(tolerated))
        # Maelstrom runs all nodes on one computer, so their monotonic clocks have one origin.
        self._child = Child(zygote, app, entry, url="", seed=seed, number=number, origin=0,
                            hostname=f"node{number}", run_folder=folder._asdict())
        self._started = False

    def step(self, now: int, wall: int, data: bytes) -> Step:
        if self._started:
            return self._step(now, wall, data)
        self._started = True
        first = self._step(now, wall, b"")  # sets up the streams
        if first.broken:
            return first
        second = self._step(now, wall, data)
        return second._replace(output=first.output + second.output)

    def _step(self, now: int, wall: int, data: bytes) -> Step:
        self._child.send((now, wall - machine.EPOCH_NS - now,
                          [(stdio.STDIN, "open", data)] if data else []))
        limit = 3 * self._app.cpu_limit + _MAX_BLOCKED
        answer = self._child.receive(limit)
        if answer is None:
            return Step(b"", None, Blocked(limit))
        actions, deadline, ending = answer
        written = {action[0]: action[1] for action in actions}
        self._log += written.get(2, b"")
        del self._log[:-MAX_LOG_BYTES]
        for _, path, site in (action for action in actions if action[0] == "denied"):
            line = endings.Sources(self._app).cited(site)
            self._seen.add_denial(self._files, f"{path}\n  at {line}")
        if "open" in written:
            raise _core.Unsupported("a connection is not available to a node in virtual time")
        self._uncaught += [action[1] for action in actions if action[0] == "uncaught"]
        self._unseen = written.get("unseen", self._unseen)
        return Step(written.get(1, b""), deadline, ending and self._broken(ending))

    def _broken(self, ending: dict[str, Any]) -> NodeFailure:
        kind, sources = ending["kind"], endings.Sources(self._app)
        if kind == "flood":
            return NodeFailure("node-flood", _FLOOD)
        if kind == "done":
            return exited(0)
        if kind == "endless":
            return NodeFailure(
                "node-hang", f"computed for {self._app.cpu_limit:g} s without waiting, "
                f"last at {sources.cited(ending['site'])}")
        if kind == "deadlock":
            return NodeFailure("node-hang", "waits for neither input nor a timer\n"
                               + endings.waiting_lines(sources, "node", ending))
        if kind == "refused":
            raise _core.Unsupported(
                f"{ending['what']} is not available in virtual time, at "
                f"{sources.cited(ending['site'])}; run the program in real time")
        finding = endings.finding_of(self._app, "the node", ending)
        assert finding is not None
        if not self._seen.denials and (
                what := self._files.denied_by_kernel(endings.file_errors(ending))):
            self._seen.add_denial(self._files, what)
        if kind == "internal":
            raise _core.Error(finding.detail)
        if ending.get("chain") in self._uncaught[-1:]:
            return self._raised(self._uncaught.pop(), "in a thread or task")
        return NodeFailure("node-assertion" if kind == "assertion" else "node-exit",
                           f"ended: {finding.detail}")

    def _raised(self, chain: Chain, where: str) -> NodeFailure:
        last, sources = chain[-1], endings.Sources(self._app)
        site = endings.place(frames.site_in(reversed(last["frames"])))
        return NodeFailure(
            "node-assertion" if "AssertionError" in last["bases"] else "node-exception",
            f"raised {last['type']} at {site}, {where}\n{sources.traceback(chain)}")

    def survived(self, is_last: bool) -> list[NodeFailure]:
        # A life that was cut short might still have looked at its futures.
        return [*(self._raised(chain, "in a thread or task") for chain in self._uncaught),
                *(self._raised(chain, "in a future whose result it never asked for")
                  for chain in self._unseen if is_last)]

    def end(self) -> bytes:
        self._child.end()
        return bytes(self._log)


class _Piped(Process):
    """A supervised program. Its input, on the descriptor `input_at`, and output are named pipes."""

    def __init__(self, command: Sequence[str], input_at: int, folder: RunFolder,
                 seen: Observations) -> None:
        self._unsent, self._files, self._seen = bytearray(), folder, seen
        self._reports = UncaughtReports()
        with contextlib.ExitStack() as stack:
            self._folder = Path(tempfile.mkdtemp(prefix="synchrodb-node-"))
            stack.callback(shutil.rmtree, self._folder, ignore_errors=True)
            self._input, self._output = (self._pipe(stack, name) for name in ("in", "out"))
            script = f'exec {input_at}<in >out && exec "$@"'
            (self._folder / _RECORD).touch()
            confined = folder.confined(command, self._folder / _RECORD)
            self._supervised = Supervised([["sh", "-c", script, "sh", *confined]], self._folder)
            stack.callback(self._supervised.kill)
            self._supervised.start()
            self._stack = stack.pop_all()

    def _pipe(self, stack: contextlib.ExitStack, name: str) -> int:
        os.mkfifo(self._folder / name)
        descriptor = os.open(self._folder / name, os.O_RDWR | os.O_NONBLOCK)
        stack.callback(os.close, descriptor)
        return descriptor

    def _exchange(self, output: bytearray, wait: float) -> NodeFailure | None:
        """Writes and reads what the pipes take and have, after at most `wait` seconds."""
        waiting = select.poll()
        waiting.register(self._output, select.POLLIN)
        waiting.register(self._input, select.POLLOUT if self._unsent else 0)
        code = None if waiting.poll(wait * 1e3) else self._supervised.exit_code
        with contextlib.suppress(BlockingIOError):
            if self._unsent:
                del self._unsent[:os.write(self._input, self._unsent)]
        with contextlib.suppress(BlockingIOError):
            while len(output) <= stdio.MAX_STEP_BYTES:
                output += os.read(self._output, 1 << 16)
            return NodeFailure("node-flood", _FLOOD)
        if len(self._unsent) > stdio.MAX_STEP_BYTES:
            return NodeFailure("node-hang", "does not read its input")
        return None if code is None else exited(code)

    def end(self) -> bytes:
        with self._stack:
            self._supervised.kill()
            files = [self._folder / name for name in (OLDER_LOG, LOG)]
            log = b"".join(file.read_bytes() for file in files if file.exists())
            denied = (self._folder / _RECORD).read_bytes().split(b"\0")[:-1]
        for path in () if self._seen.denials else denied:  # a shim has named the line too
            self._seen.add_denial(self._files, path.decode(errors="replace"))
        self._reports.feed(log)
        return log[-MAX_LOG_BYTES:]

    def survived(self, is_last: bool) -> list[NodeFailure]:
        return reported_exceptions(self._reports)


class NodeJsProcess(_Piped):
    """Node, whose timers, clocks, random numbers and standard input are those of `shim.cjs`."""

    def __init__(self, command: Sequence[str], cpu_limit: float, seed: int, folder: RunFolder,
                 seen: Observations) -> None:
        super().__init__([command[0], "--require", str(SHIM), *command[1:]], 3, folder, seen)
        self._cpu_limit = cpu_limit
        self._unsent += b'"%d"\n' % seed

    def step(self, now: int, wall: int, data: bytes) -> Step:
        self._unsent += json.dumps([str(now), wall // 1_000_000, data.decode()]).encode() + b"\n"
        output = bytearray()
        began, cpu_before = time.monotonic(), None
        while not (broken := self._exchange(output, _POLL_SECONDS)):
            if end := _STEP_END.search(output[-32:]):
                return Step(self._messages(output[:-len(end[0])]), int(end[1]) if end[1] else None)
            if (elapsed := time.monotonic() - began) > _POLL_SECONDS:
                cpu = _cpu_seconds(self._supervised.pids)
                cpu_before = cpu if cpu_before is None else cpu_before
                if broken := self._overdue(elapsed, cpu - cpu_before):
                    break
        return Step(self._messages(output), None, broken)

    def _messages(self, output: bytearray) -> bytes:
        """The output without the shim's reports, which are noted."""
        for report in _DENIAL.findall(output):
            self._seen.add_denial(self._files, report.decode(errors="replace"))
        return _DENIAL.sub(b"", bytes(output))

    def _overdue(self, elapsed: float, computed: float) -> NodeFailure | None:
        if computed > self._cpu_limit:
            return NodeFailure("node-hang", f"computed for {self._cpu_limit:g} s without waiting")
        limit = 3 * self._cpu_limit + _MAX_BLOCKED
        return Blocked(limit) if elapsed > limit else None


class RealProcess(_Piped):
    """Any program. Each step waits until as much real time has passed as virtual time."""

    def __init__(self, command: Sequence[str], cpu_limit: float, folder: RunFolder,
                 seen: Observations) -> None:
        super().__init__(command, 0, folder, seen)
        self._start_limit = 3 * cpu_limit
        self._last: tuple[int, float] | None = None  # the last step in virtual and in real time
        self._interval = _FIRST_POLL_NS

    def step(self, now: int, wall: int, data: bytes) -> Step:
        self._unsent += data
        output = bytearray()
        if self._last is None:  # the time that it takes to start does not count
            broken = self._await_output(output)
            due = time.monotonic()
        else:
            due = self._last[1] + (now - self._last[0]) / 1e9
            time.sleep(max(0, due - time.monotonic()))
            broken = self._exchange(output, 0)
        self.lag = max(0, time.monotonic() - _MAX_CATCH_UP - due)
        self._last = now, due + self.lag
        busy = data or output or self._unsent
        self._interval = _FIRST_POLL_NS if busy else min(self._interval * 2, _LAST_POLL_NS)
        return Step(bytes(output), now + self._interval, broken)

    def _await_output(self, output: bytearray) -> NodeFailure | None:
        until = time.monotonic() + self._start_limit
        while not (broken := self._exchange(output, _POLL_SECONDS)) and not output:
            if time.monotonic() > until:
                return NodeFailure("node-hang",
                                   f"did not answer init within {self._start_limit:g} s{NO_OUTPUT}")
        return broken
