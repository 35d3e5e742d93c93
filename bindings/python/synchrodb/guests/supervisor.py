"""Runs the programs of one node, bounds their output, and leaves none of their processes behind.

The kernel can end a child with its parent, but not what that child has started: Redis forks to
save, and a wrapper script starts the real server. So each node has a supervisor process, which
adopts all descendants, and kills them when a program ends or the tester is gone.

This file is also the supervisor's program, so it imports only Python's own library.
"""

from __future__ import annotations

import contextlib
import ctypes
import glob
import json
import os
import select
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import IO

#: A log file is rotated at this size, and one older file is kept.
MAX_LOG_BYTES = 2 << 20
LOG, OLDER_LOG = "log.txt", "log.1.txt"

_PR_SET_PDEATHSIG, _PR_SET_CHILD_SUBREAPER = 1, 36
_KILL_ALL = signal.SIGUSR1


def descendants(pid: int) -> list[int]:
    """The processes below one, parents first."""
    found = [pid]
    for parent in found:
        for path in glob.glob(f"/proc/{parent}/task/*/children"):
            with contextlib.suppress(OSError):  # it has just ended
                found += map(int, Path(path).read_text().split())
    return found[1:]


def _signal_descendants(pid: int, number: int) -> None:
    """Also reaches a process that is forked meanwhile."""
    reached: set[int] = set()
    while fresh := [each for each in descendants(pid) if each not in reached]:
        reached.update(fresh)
        for each in fresh:
            with contextlib.suppress(ProcessLookupError):
                os.kill(each, number)


class Supervised:
    """The programs of one node, which live and die together."""

    #: Whether only the end of their output is kept, in `LOG` and `OLDER_LOG`.
    bounded_log = True

    def __init__(self, commands: Sequence[Sequence[object]], folder: Path,
                 environment: Mapping[str, str] | None = None) -> None:
        self.commands = [[str(word) for word in command] for command in commands]
        self.folder = folder
        self._environment = dict(environment or {})
        self._supervisor: subprocess.Popen[bytes] | None = None
        self._exit_code: int | None = None
        self._first_pid = 0
        self._spawning, self._reading = threading.Lock(), threading.Lock()

    @property
    def command(self) -> list[str]:
        """The words of all commands, for messages."""
        return [word for command in self.commands for word in ("&", *command)][1:]

    def start(self) -> None:
        """Returns once all programs run. `OSError` if one cannot be executed."""
        order = [os.getpid(), self.commands, self._environment, self.bounded_log]
        try:
            with self._reading:
                report = self._spawn(order)
                started = json.loads(report.readline() or "0")
                # To a forked copy of the tester, a running supervisor looks like one that ended.
                os.set_blocking(report.fileno(), False)
            if isinstance(started, list):
                raise OSError(*started)
        except BaseException:
            self.kill()
            raise
        self._first_pid = started

    def _spawn(self, order: list[object]) -> IO[bytes]:
        """Starts the supervisor; returns its reports. It starts nothing before it has its order,
        so one whose `Popen` is lost to Ctrl-C just ends."""
        reading, writing = os.pipe()
        with open(writing, "wb") as orders:
            with (open(reading, "rb") as theirs, self._spawning,
                  open(self.folder / LOG, "ab") as log):
                # In a session of its own: Ctrl-C reaches only the tester, which stops the nodes.
                self._supervisor = subprocess.Popen(
                    [sys.executable, "-I", "-S", __file__], cwd=self.folder, bufsize=0,
                    stdin=theirs, stdout=subprocess.PIPE, stderr=log, start_new_session=True)
                self._exit_code = None
            orders.write(json.dumps(order).encode() + b"\n")
        assert self._supervisor.stdout is not None
        return self._supervisor.stdout

    @property
    def pid(self) -> int:
        """The id of the first program."""
        return self._first_pid

    @property
    def pids(self) -> list[int]:
        """All processes of the programs, even while another thread is in `start`."""
        with self._spawning:
            supervisor = self._supervisor
        return descendants(supervisor.pid) if supervisor and supervisor.poll() is None else []

    @property
    def running(self) -> bool:
        """Whether it was started and has not ended."""
        return self._supervisor is not None and self.exit_code is None

    @property
    def exit_code(self) -> int | None:
        """That of the program that ended first; -9 after kill -9; None until then."""
        supervisor = self._supervisor
        if supervisor is None or supervisor.poll() is None:
            return None
        with self._reading:
            if self._exit_code is None:
                assert supervisor.stdout is not None
                with supervisor.stdout as report:
                    last = (report.read() or b"").split()[-1:]
                known = last and last[0].lstrip(b"-").isdigit()
                self._exit_code = int(last[0]) if known else supervisor.returncode
            return self._exit_code

    def send(self, number: int) -> None:
        """Sends SIGTERM to the programs, and any other signal to all their processes."""
        if self._supervisor is None or not self.running:
            return
        if number == signal.SIGTERM:
            self._supervisor.terminate()
        else:
            _signal_descendants(self._supervisor.pid, number)

    def wait(self, seconds: float | None) -> int | None:
        """Waits until all processes are gone; the exit code."""
        if self._supervisor is not None:
            self._supervisor.wait(seconds)
        return self.exit_code

    def kill(self) -> None:
        """kill -9, and waits until all processes are gone."""
        if self._supervisor is not None:
            self._supervisor.send_signal(_KILL_ALL)
            self.wait(None)

    def stop(self) -> None:
        """SIGTERM; kill -9 after ten seconds."""
        self.send(signal.SIGTERM)
        try:
            self.wait(10)
        except subprocess.TimeoutExpired:
            self.kill()


class _Supervisor:
    """The other side. It prints the first program's id or an error, then the exit code."""

    def __init__(self, tester: int) -> None:
        self._tester = tester
        self._libc = ctypes.CDLL(None)
        self._libc.prctl(_PR_SET_CHILD_SUBREAPER, 1)
        self._output, self._output_end = os.pipe()
        self._signals, signals_end = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.set_wakeup_fd(signals_end)
        for number in (signal.SIGCHLD, signal.SIGTERM, _KILL_ALL):
            signal.signal(number, lambda *_: None)  # `watch` reads them from the pipe
        signal.pthread_sigmask(signal.SIG_SETMASK, [])
        self._programs: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, commands: list[list[str]], environment: dict[str, str],
              bounded_log: bool) -> int:
        # A user's settings (ETCD_NAME …) are not for these servers.
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith(("ETCD_", "SYNCHRODB_"))}
        output = self._output_end if bounded_log else sys.stderr.fileno()
        for command in commands:
            program = subprocess.Popen(
                command, env={**inherited, **environment}, stdin=subprocess.DEVNULL, stdout=output,
                stderr=output,
                preexec_fn=lambda: self._libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL))
            self._programs[program.pid] = program
        return next(iter(self._programs), 0)

    def watch(self) -> int:
        """Returns an exit code when the node is to end. After SIGTERM, every program may finish."""
        codes: list[int] = []
        terminating = False
        while os.getppid() == self._tester:
            readable = select.select([self._output, self._signals], [], [], 0.1)[0]
            if self._output in readable:
                self._copy_output()
            signals = os.read(self._signals, 256) if self._signals in readable else b""
            if _KILL_ALL in signals:
                break
            if signal.SIGTERM in signals:
                terminating = True
                for pid in self._programs:
                    os.kill(pid, signal.SIGTERM)
            codes += self._reap()
            if codes and not (terminating and self._programs):
                return codes[0]
        return -signal.SIGKILL

    def _reap(self) -> list[int]:
        codes = []
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if program := self._programs.pop(ended[0], None):
                    program.returncode = os.waitstatus_to_exitcode(ended[1])
                    codes.append(program.returncode)
        return codes

    def _copy_output(self) -> None:
        data = os.read(self._output, 1 << 16)
        with contextlib.suppress(OSError):  # a full disk costs the log, not the supervisor
            with open(LOG, "ab") as log:
                log.write(data)
                full = log.tell() >= MAX_LOG_BYTES
            if full:
                os.replace(LOG, OLDER_LOG)
                time.sleep(0.05)  # a flood must not take a whole core

    def end(self) -> None:
        """Kills and reaps every descendant, and saves the last output."""
        with contextlib.suppress(ChildProcessError):
            while True:
                _signal_descendants(os.getpid(), signal.SIGKILL)
                if not os.waitpid(-1, os.WNOHANG)[0]:
                    time.sleep(0.002)
        while select.select([self._output], [], [], 0)[0]:
            self._copy_output()


def _report(value: object) -> None:
    with contextlib.suppress(BrokenPipeError):  # the tester is gone
        os.write(1, f"{json.dumps(value)}\n".encode())


def _main(order: str) -> None:
    tester, *programs = json.loads(order)
    supervisor = _Supervisor(tester)
    try:
        try:
            _report(supervisor.start(*programs))
        except OSError as error:
            _report([error.errno, error.strerror, error.filename])
            return
        _report(supervisor.watch())
    finally:
        supervisor.end()


if __name__ == "__main__":
    if line := sys.stdin.readline():
        _main(line)
    os._exit(0)  # whoever waits for the node's end need not wait for Python's
