"""A run under gdb, from a virtual moment on.

A machine's supervisor speaks gdb's protocol (sim/systems/programs/supervisor/debugger.h). To go
backwards it asks for a replay, so the connection must outlast it: a child process replays as often
as it is asked to, and this one passes the bytes on.
"""

from __future__ import annotations

import contextlib
import json
import multiprocessing
import os
import select
import shlex
import signal
import socket
import tempfile
from collections.abc import Callable
from multiprocessing.connection import Connection
from pathlib import Path

from .. import _core
from ..forms import is_node_name
from ..guests import system_calls
from ..guests.symbols import go_symbols
from ..records.record import RunRecord
from .timeline import rows_of

_SECOND = 10**9
_EXIT_GROUP = 231
_OF_CRASHES = {-each for each in (signal.SIGILL, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE,
                                  signal.SIGSEGV)}
#: The time, the thread, and a call's number or minus a signal's.
_Stop = tuple[int, int, int]
#: A replay takes as long as it takes. Breakpoints of holds are in memory, and not in the files.
_SETTINGS = """\
set sysroot /
set remotetimeout 86400
set trust-readonly-sections on
set may-write-memory off
set may-write-registers off
set may-call-functions off
"""


def debug(run: RunRecord, machine: str, at: float | None, say: Callable[[object], None]) -> None:
    """Replays a run that this process has made, and halts a machine until gdb has left. `at`:
    seconds; None: at its crash, or shortly before the violation."""
    number, stops = _stops_of(run, machine)
    time, thread, why = _moment(run, stops) if at is None else (round(at * _SECOND), 0, "")
    # A machine halts before a thread runs, and none may run after the last stop.
    latest, _, _ = stops[-2] if len(stops) > 1 else stops[0]
    if at is not None and time > latest:
        raise _core.InvalidInput(f"--at: {machine} last runs at {latest / _SECOND:.6f} s")
    ours, theirs = socket.socketpair()
    forking = multiprocessing.get_context("fork")
    outcomes, sender = forking.Pipe(duplex=False)
    session = {"machine": number, "time": time if thread else min(time, latest), "thread": thread}
    child = forking.Process(target=_replay, args=(run, session, ours, theirs, sender))
    child.start()
    theirs.close()
    sender.close()
    try:
        with ours, tempfile.TemporaryDirectory(prefix="synchrodb-gdb-") as folder:
            has_halted = _serve(ours, Path(folder), f"{machine} is halted{why}", say)
        try:
            digest, detail = outcomes.recv()
        except EOFError:
            raise _core.Error("the replay has failed") from None
        if not has_halted:
            raise _core.Error(f"the replay has ended before that moment. {detail}".strip())
        if digest != run.digest:
            raise _core.Error(f"under gdb, the run has taken another course: {detail}")
        say(f"The run has gone on to its end. It has the same digest, {digest}.")
    finally:
        child.kill()
        child.join()


def _stops_of(run: RunRecord, machine: str) -> tuple[int, list[_Stop]]:
    """A machine's number, and its part of the outline."""
    log = run.details.call_log
    if log is None or not log.outline:
        raise _core.Unsupported("--gdb: no program of this run is under the supervisor. That runs "
                                "a `system`, and an application's commands")
    numbers = {log.machine_name(number): number for _, _, number, _ in log.stops()}
    name = f"node-{machine[1:]}" if is_node_name(machine) and machine not in numbers else machine
    if name not in numbers:
        raise _core.InvalidInput(f"--gdb: {machine!r} is none of {', '.join(sorted(numbers))}")
    return numbers[name], [(time, thread, what) for time, thread, number, what in log.stops()
                           if number == numbers[name]]


def _moment(run: RunRecord, stops: list[_Stop]) -> tuple[int, int, str]:
    """The time, the thread or 0, and words for it."""
    end, last_thread, last = stops[-1]
    if last in _OF_CRASHES:
        # A handler of the first signal may have logged it, and raised it again.
        first = next(time for time, thread, what in stops
                     if thread == last_thread and what in _OF_CRASHES and time > end - _SECOND)
        return first, last_thread, " at its crash"
    accused = [row.begin for row in rows_of(run) if row.accused and row.is_operation]
    if accused:
        return accused[-1], 0, " as the violation's last operation begins"
    if last == _EXIT_GROUP:
        return end, last_thread, " at its exit"
    return end - _SECOND // 10, 0, " shortly before its end"


def _replay(run: RunRecord, session: dict[str, object], others: socket.socket,
            connection: socket.socket, outcomes: Connection) -> None:
    """In the child."""
    others.close()
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    with tempfile.TemporaryFile(buffering=0) as file:
        while True:
            file.truncate(0)
            os.pwrite(file.fileno(), json.dumps(session | {"rewinds": False}).encode(), 0)
            try:
                with system_calls.debugging(file.fileno(), connection.fileno()):
                    again = run.unconfirmed()
                outcome = again.digest, again.detail
            except _core.Error as error:  # a cluster that is given up may not have formed
                outcome = "", str(error)
            file.seek(0)
            session = json.load(file)
            if not session["rewinds"]:
                return outcomes.send(outcome)


def _serve(supervisor: socket.socket, folder: Path, words: str,
           say: Callable[[object], None]) -> bool:
    """Returns once gdb has left; false if the machine has never halted. The socket is in a private
    folder, since gdb reads all of a program's memory."""
    with supervisor.makefile("rb", buffering=0) as first:
        time, _, program = os.fsdecode(first.readline()).rstrip("\n").partition(" ")
    if not program:
        return False
    symbols = go_symbols(program, folder)
    (folder / "commands").write_text(
        f"{_SETTINGS}exec-file {shlex.quote(program)}\n"
        f"symbol-file {shlex.quote(str(symbols or program))}\ntarget remote {folder / 'socket'}\n")
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(folder / "socket"))
        listener.listen()
        say(f"{words}, at {int(time) / _SECOND:.6f} s, in {program}. In another terminal:\n"
            f"  gdb -x {shlex.quote(str(folder / 'commands'))}")
        gdb, _ = listener.accept()
    with gdb, contextlib.suppress(ConnectionError):
        while data := (ready := select.select([gdb, supervisor], [], [])[0][0]).recv(1 << 16):
            (gdb if ready is supervisor else supervisor).sendall(data)
    return True
