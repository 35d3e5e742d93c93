"""The processes of a Python program, from the tester's side."""

from __future__ import annotations

import atexit
import contextlib
import importlib.util
import os
import select
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from typing import Any

from .. import _core
from .programs import Guest, libraries_of, packed
from .python import channel

#: Zygotes that are kept for later runs.
_MAX_IDLE = 4

_lock = threading.Lock()
_idle: list[Zygote] = []


def _key(arguments: tuple[str, ...]) -> tuple[Any, ...]:
    """The tester's id first, since a fork of the tester must not use its zygotes."""
    return os.getpid(), arguments, tuple(sys.path)


class Zygote:
    """A process that forks the processes of one run at a time (`python/zygote.py`)."""

    def __init__(self, arguments: tuple[str, ...]) -> None:
        self.key = _key(arguments)
        self._control, theirs = socket.socketpair()
        environment = {**os.environ, "PYTHONHASHSEED": "0",
                       "PYTHONPATH": os.pathsep.join(path for path in sys.path if path)}
        with theirs:
            self._process = subprocess.Popen(
                [sys.executable, "-P", "-m", f"{__package__}.python.zygote", str(theirs.fileno()),
                 *arguments], pass_fds=[theirs.fileno()], env=environment)

    def _ask(self, request: Any, descriptor: int | None = None) -> int:
        try:
            channel.send(self._control.fileno(), request)
            if descriptor is not None:
                socket.send_fds(self._control, [b"."], [descriptor])
            return int(channel.receive(self._control.fileno()))
        except (EOFError, ConnectionError):
            raise _core.Error("the process that starts the application's processes has ended with "
                              f"exit code {self._process.wait()}") from None

    def await_imports(self) -> None:
        """Returns once it can fork at once."""
        self._ask("ping")

    def fork(self, descriptor: int) -> int:
        """Starts a child with this end of a channel; returns its id."""
        return self._ask("fork", descriptor)

    def end(self, child: int) -> int:
        """Kills a child if it still runs; returns its exit code."""
        return self._ask(child)

    def close(self) -> None:
        """Ends it, with its children."""
        with contextlib.suppress(OSError):  # a fork of the tester may hold a copy
            self._control.shutdown(socket.SHUT_RDWR)
        self._control.close()
        self._process.wait()


@contextlib.contextmanager
def zygote_for(app: Guest, world: str) -> Iterator[Zygote]:
    """A zygote for one run in the `"simulated"` or the `"real"` world."""
    if world == "simulated" and importlib.util.find_spec("greenlet") is None:
        raise _core.Unsupported("an App needs the package greenlet (Debian: python3-greenlet)")
    arguments = (world, *libraries_of(app))
    with _lock:
        zygote = next((each for each in _idle if each.key == _key(arguments)), None)
        if app.debug:  # an idle one has the standard input and output of an earlier time
            zygote = None
        if zygote is not None:
            _idle.remove(zygote)
    zygote = zygote or Zygote(arguments)
    try:
        yield zygote
    except BaseException:
        zygote.close()  # it may be in the middle of a request
        raise
    with _lock:
        _idle.append(zygote)
    _close_idle(keep=_MAX_IDLE)


@atexit.register
def _close_idle(keep: int = 0) -> None:
    with _lock:
        ours = [each for each in _idle if each.key[0] == os.getpid()]
        for zygote in ours[:max(0, len(ours) - keep)]:
            _idle.remove(zygote)
            zygote.close()


class Child:
    """A process that runs an entry of a guest. `facts` complete its job."""

    def __init__(self, zygote: Zygote, app: Guest, entry: Any, **facts: Any) -> None:
        self._zygote = zygote
        self._exit_code: int | None = None
        self._channel, theirs = socket.socketpair()
        self._readable = select.poll()
        self._readable.register(self._channel, select.POLLIN)
        with theirs:
            self._pid = zygote.fork(theirs.fileno())
        # The two take turns. A run that keeps to one core would wake another for each turn.
        with contextlib.suppress(OSError):
            os.sched_setaffinity(self._pid, os.sched_getaffinity(0))
        self.send({"entry": packed(entry), "folder": os.getcwd(), "debug": bool(app.debug),
                   "path": [os.path.abspath(each) for each in sys.path],
                   "environment": dict(os.environ), "cpu_limit": float(app.cpu_limit), **facts})

    def send(self, message: Any) -> None:
        """A process that is gone shows at `receive`."""
        with contextlib.suppress(ConnectionError):
            channel.send(self._channel.fileno(), message)

    def receive(self, timeout: float | None) -> tuple[list[Any], int | None, Any] | None:
        """Its next step: actions, deadline, and its ending or None. None: the timeout came."""
        if not self._readable.poll(None if timeout is None else timeout * 1e3):
            return None
        try:
            actions, deadline, ending = channel.receive(self._channel.fileno())
        except EOFError:
            return [], None, self._death()
        return actions, deadline, ending

    def _death(self) -> dict[str, Any]:
        code = self.end()
        if code == -signal.SIGVTALRM:
            return {"kind": "endless", "site": None}
        if code < 0:
            return {"kind": "crash", "signal": signal.strsignal(-code)}
        return {"kind": "exit", "status": str(code)} if code else {"kind": "done"}

    def signal(self, number: int, with_children: bool = False) -> None:
        """Sends it a signal. Its id stays its own until `end`."""
        if self._exit_code is None:
            leads_group = with_children and os.getpgid(self._pid) == self._pid
            (os.killpg if leads_group else os.kill)(self._pid, number)

    def end(self) -> int:
        """Kills it if it still runs; returns its exit code. May be called again."""
        if self._exit_code is None:
            self._exit_code = self._zygote.end(self._pid)
            self._channel.close()
        return self._exit_code
