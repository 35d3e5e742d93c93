"""A process of an application in the simulator: it runs one step for each message of the tester."""

from __future__ import annotations

import asyncio
import gc
import multiprocessing.connection
import multiprocessing.util
import os
import signal
import ssl  # noqa: F401 (its socket class must derive from the real one)
import sys
import threading
from types import FrameType
from typing import Any, NoReturn

from . import (channel, descriptors, entry, event_loop, file_guard, file_locks, file_times, frames,
               hashes, machine, names, seccomp, signals, sockets, threads)
from .preemption import preemption
from .reports import reporter
from .scheduler import scheduler

#: Audit events of what a run could not repeat, or what would reach beyond it.
_REFUSED = frozenset({
    "os.exec", "os.fork", "os.forkpty", "os.kill", "os.killpg", "os.posix_spawn", "os.spawn",
    "os.system", "subprocess.Popen", "socket.__new__", "socket.getaddrinfo", "socket.gethostbyaddr",
    "socket.gethostbyname", "socket.getnameinfo", "_thread.start_new_thread",
    "_thread.start_joinable_thread"})


def install() -> None:
    """Replaces all that a run could not repeat. Libraries are imported after this."""
    reporter.has_stand_ins = True
    threads.install()
    machine.install()
    sockets.install()
    names.install()
    event_loop.install()
    signals.install()
    file_guard.install()
    file_locks.install()
    file_times.install()
    descriptors.install()
    hashes.install()
    # Neither raises an audit event. A thread pool waits at a pipe, which would stop all greenlets.
    for module, name in ((multiprocessing.util, "spawnv_passfds"),
                         (multiprocessing.connection, "Pipe")):
        setattr(module, name, lambda *_, **__: reporter.refuse("multiprocessing"))


def adapt_libraries() -> None:
    """After libraries are imported."""
    seccomp.install()  # it would outlast the zygote's `exec`, so it comes last


def individuality() -> tuple[Any, ...]:
    """A value that changes whenever code takes what processes cannot share."""
    return machine.individuality(), len(reporter.actions)


def _audit(event: str, arguments: Any) -> None:
    if event in _REFUSED:
        reporter.refuse(event.removesuffix(".__new__"))
    if event == "open" and str(arguments[0]).startswith(f"/proc/{os.getpid()}/"):
        reporter.refuse("reading /proc by the process's id, which is made up,")


def _too_long(_: int, frame: FrameType | None) -> None:
    reporter.end("endless", site=frames.site_in(frames.outwards(frame)))


def _waiting() -> list[tuple[str, frames.Frame, frames.Frame | None]]:
    """Each thread and task, with the program's line and the library's line at which it waits."""
    lanes = {thread.ident: str(thread.name) for thread in threading.enumerate()}
    lanes[threads.MAIN] = "main"
    stacks = []
    for strand in scheduler.strands.values():
        stacks.append((lanes[strand.ident], list(frames.outwards(strand.gr_frame))))
        tasks = [] if strand.loop is None else sorted(asyncio.all_tasks(strand.loop), key=hash)
        stacks += [(task.lane, list(task.frames())[::-1])
                   for task in tasks if isinstance(task, event_loop.Task) and task.origin is None]
    return [(name, site, frames.library_in(stack)) for name, stack in stacks
            if (site := frames.site_in(stack)) is not None]


def _step(message: tuple[Any, ...], cpu_limit: float, is_service: bool) -> None:
    scheduler.now, scheduler.clock_offset, changes = message
    for number, state, data in changes:
        if state == "signal":
            signals.deliver(number)
        elif number in sockets.connections:
            sockets.connections[number].changed(state, data)
    # The second timer kills a process that is stuck in C code, where no handler runs.
    signals.set_real_timer(signal.ITIMER_PROF, cpu_limit)
    signals.set_real_timer(signal.ITIMER_VIRTUAL, cpu_limit * 2)
    deadline = scheduler.run(scheduler.now)
    if (deadline is None and not is_service and not signals.awaits_termination()
            and not any((each.waiters or each.on_change) and not each.is_local
                        for each in sockets.connections.values())):
        reporter.end("deadlock", waiting=_waiting())
    reporter.step(deadline)


def serve(descriptor: int, job: dict[str, Any], private: list[str]) -> NoReturn:
    """Runs a job, which may change only the `private` folders, until it ends. The message None asks
    where its threads wait, and ends it."""
    machine.become(job["seed"], job["number"], job["hostname"], job["origin"])
    signal.signal(signal.SIGPROF, _too_long)
    sys.addaudithook(_audit)
    file_guard.guard.begin(private)
    file_times.begin(job["run_folder"]["private"], job["run_folder"]["began"])
    if "service" in job:  # of an application, whose test may tolerate a failure
        reporter.on_failure = lambda failure: reporter.actions.append(("failure", failure))
    reporter.is_agent = job.get("is_agent", False)
    if "service" in job and not reporter.is_agent:
        preemption.allow(job["seed"])
        entry.tracers.append(preemption.trace)
    scheduler.spawn(lambda: entry.run(job["entry"]), threads.MAIN)
    gc.collect()  # finalizers close connections, so collections must come at the same points
    try:
        while (message := channel.receive(descriptor)) is not None:
            _step(message, 0 if job["debug"] else job["cpu_limit"], job.get("service", False))
    except (EOFError, BrokenPipeError):
        os._exit(0)
    reporter.end("stopped", waiting=_waiting(), awaits_signal=signals.awaits_termination())
