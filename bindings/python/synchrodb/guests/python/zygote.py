"""The process that the processes of applications are forked from.

`python3 -m … DESCRIPTOR simulated|real LIBRARY…`. It is a fresh interpreter with a fixed hash seed,
and imports the libraries once for all runs. It never runs a program itself, so each child begins
in the same state. A library is left to each child if its import draws a random number, reads the
process's id, or runs a module of the user's. Requests: "fork", with the child's end of a channel,
answered with its id; an id, which kills that child and is answered with its exit code; "ping".
"""

from __future__ import annotations

import contextlib
import gc
import importlib.util
import inspect
import os
import signal
import socket
import sys
from collections.abc import Callable
from typing import Any, NoReturn

from . import channel, entry, frames, futures, real
from .reports import reporter

#: What nearly every process would import.
_ALWAYS = ("concurrent.futures.thread", "redis", "redis.asyncio", "cloudpickle", "encodings.idna",
           "multiprocessing.process")


def _is_ours(name: str) -> bool:
    return name.partition(".")[0] == "synchrodb"


def _import_library(name: str) -> None:
    """Only what is installed: the user's own modules run in each process, as part of it."""
    with contextlib.suppress(Exception):  # the program meets the error itself, if it matters
        found = importlib.util.find_spec(name.partition(".")[0])
        if (name in _ALWAYS or _is_ours(name)
                or found and found.origin and not frames.is_own(found.origin)):
            importlib.import_module(name)


def _is_users(name: str) -> bool:
    """Whether a loaded module is the user's, such as the settings that a library has read."""
    file = inspect.getattr_static(sys.modules[name], "__file__", None)  # it may load lazily
    return isinstance(file, str) and frames.is_own(file) and not _is_ours(name)


def _library_of(name: str) -> str:
    """Each of the testbed's modules that preload others counts as a library of its own."""
    return name if _is_ours(name) else name.partition(".")[0]


def _import_shareable(names: list[str], individuality: Callable[[], Any]) -> None:
    """An import cannot be undone, so this process starts again without a library that took
    something in which its children must differ."""
    for name in names:
        before, loaded = individuality(), set(sys.modules)
        _import_library(name)
        if individuality() != before or any(map(_is_users, sys.modules.keys() - loaded)):
            others = [each for each in names if _library_of(each) != _library_of(name)]
            os.execv(sys.executable, [*sys.orig_argv[:-len(names)], *others])


def _child(descriptor: int, simulated: Any) -> NoReturn:
    reporter.descriptor = descriptor
    try:
        job = channel.receive(descriptor)
        private = entry.prepare(job, confined=bool(simulated))
        simulated.serve(descriptor, job, private) if simulated else real.serve(job)
    except BaseException as error:
        reporter.end("internal", chain=frames.raised(error))
    finally:
        os._exit(1)


def _end(child: int) -> int:
    os.kill(child, signal.SIGKILL)
    with contextlib.suppress(ProcessLookupError):  # beside real servers it leads a group
        os.killpg(child, signal.SIGKILL)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def _serve(control: socket.socket, simulated: Any) -> None:
    children: set[int] = set()
    try:
        while True:
            request = channel.receive(control.fileno())
            if request == "ping":
                channel.send(control.fileno(), 0)
                continue
            if request != "fork":
                children.remove(request)
                channel.send(control.fileno(), _end(request))
                continue
            descriptor = socket.recv_fds(control, 1, 1)[1][0]
            if (child := os.fork()) == 0:
                control.close()
                _child(descriptor, simulated)
            os.close(descriptor)
            children.add(child)
            channel.send(control.fileno(), child)
    except (EOFError, ConnectionError):
        pass  # the tester is gone
    finally:
        for child in children:
            _end(child)


def main() -> None:
    """Serves until the tester is gone."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the tester decides
    descriptor, world, *libraries = sys.argv[1:]
    control = socket.socket(fileno=int(descriptor))
    simulated: Any = None
    if world == "simulated":
        from . import simulated as stand_ins

        stand_ins.install()
        simulated = stand_ins
    futures.install()
    for name in _ALWAYS:
        _import_library(name)
    if simulated:  # beside real servers nobody sees what a library draws
        _import_shareable(libraries, simulated.individuality)
        simulated.adapt_libraries()
    gc.collect()
    gc.freeze()
    _serve(control, simulated)
    os._exit(0)


if __name__ == "__main__":
    main()
