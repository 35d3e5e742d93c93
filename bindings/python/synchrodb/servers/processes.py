"""Server processes that never outlive this program. Needs nothing but Python's own library."""

from __future__ import annotations

import errno
import fcntl
import functools
import os
import queue
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from typing import Any

# Asks for SIGKILL at the parent's death, then executes the server. A `preexec_fn` could do that too,
# but it takes fork() instead of vfork(), and the fork handlers of libraries such as gRPC can deadlock
# in a program with threads.
_LAUNCHER = """
import ctypes, os, signal, sys
PR_SET_PDEATHSIG = 1
parent, errors, command = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]
ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
if os.getppid() != parent:  # it died before the line above
    os._exit(1)
for ignored_by_python in signal.SIGPIPE, signal.SIGXFSZ:
    signal.signal(ignored_by_python, signal.SIG_DFL)
os.set_inheritable(errors, False)
try:
    os.execvp(command[0], command)
except OSError as error:
    os.write(errors, b"%d" % error.errno)
    os._exit(127)
"""
_given: set[int] = set()
# The kernel ends a process with the thread that started it: this one lives as long as the program.
_starter: tuple[int, queue.SimpleQueue] | None = None


@functools.cache
def _port_locks() -> int | None:
    """The descriptor of an empty file that all programs of this user share; None if there is none."""
    path = Path(tempfile.gettempdir()) / f"synchrodb-ports-{os.getuid()}.lock"
    try:
        return os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
    except OSError:
        return None


def _reserve(port: int) -> bool:
    """Locks the byte of that number until this process ends. False: another process has it."""
    locks = _port_locks()
    try:
        if locks is not None:
            fcntl.lockf(locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
    except OSError as error:
        return error.errno not in (errno.EACCES, errno.EAGAIN)
    return True


def quiet_ports(count: int) -> list[int]:
    """Free ports of the loopback, none twice in a process and none that another process got here:
    a server does not hold its own before it starts, or while it is killed.

    They lie outside the range from which the kernel takes those of outgoing connections. Inside it,
    the port of a dead server may be taken before the server comes back; or one that tries to reach
    it may connect to itself.

    >>> len(set(quiet_ports(3)))
    3
    """
    lowest = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    draw = random.SystemRandom()
    held: dict[int, socket.socket] = {}
    try:
        while len(held) < count:
            port = draw.randrange(max(1024, lowest - 20_000), lowest)
            if port in held or port in _given or not _reserve(port):
                continue
            candidate = socket.socket()
            try:
                candidate.bind(("127.0.0.1", port))
                held[port] = candidate
            except OSError:
                candidate.close()
        _given.update(held)
        return list(held)
    finally:
        for candidate in held.values():
            candidate.close()


def quiet_cluster_port(nodes: int) -> int:
    """The first port of a cluster in the layout of `make cluster`: those of its nodes and of gRPC
    are free and reserved, as by `quiet_ports`.

    >>> quiet_cluster_port(3) != quiet_cluster_port(3)
    True
    """
    offsets = [above + node for above in (0, 10_000, 20_000) for node in range(nodes)] + [99, 20_099]
    while True:
        first = random.SystemRandom().randrange(2_000, 12_000)  # all are below Linux's 32,768
        ports = [first + offset for offset in offsets]
        if all(port not in _given and _reserve(port) and not is_taken(port) for port in ports):
            _given.update(ports)
            return first


def is_taken(port: int, host: str = "127.0.0.1") -> bool:
    """Whether some program listens at this port of the loopback.

    >>> with socket.socket() as other:
    ...     other.bind(("127.0.0.1", 0))
    ...     other.listen()
    ...     is_taken(other.getsockname()[1])
    True
    """
    with socket.socket() as candidate:
        # As servers do: connections that a process before left behind do not count.
        candidate.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            candidate.bind((host, port))
        except OSError as error:
            return error.errno == errno.EADDRINUSE
    return False


def wait_until(condition: Callable[[], Any], seconds: float, what: str) -> Any:
    """Polls until `condition()` is true; returns its value. `TimeoutError` with `what` if that
    does not come to be.

    >>> wait_until(lambda: 7, 1, "seven is there")
    7
    """
    deadline = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {seconds:g} s")
        time.sleep(0.02)


def _run_starter(requests: queue.SimpleQueue) -> None:
    while True:
        start, started = requests.get()
        if started.set_running_or_notify_cancel():
            try:
                started.set_result(start())
            except Exception as error:  # raised again in the thread that asked
                started.set_exception(error)


def _start(start: Callable[[], subprocess.Popen]) -> subprocess.Popen:
    """Calls `start` in the starter thread. If the wait is interrupted, no process is left running."""
    global _starter
    if _starter is None or _starter[0] != os.getpid():
        # Not a ThreadPoolExecutor: interrupted while it starts its thread, it makes Python hang at exit.
        requests: queue.SimpleQueue = queue.SimpleQueue()
        threading.Thread(target=_run_starter, args=[requests], name="starts servers", daemon=True).start()
        _starter = (os.getpid(), requests)
    started: Future[subprocess.Popen] = Future()
    try:
        _starter[1].put((start, started))
        return started.result()
    except BaseException:
        if not started.cancel() and started.exception() is None:
            started.result().kill()
            started.result().wait()
        raise


class Process:
    """One server. In a session of its own: Ctrl-C reaches this program alone, which then stops it.

    >>> import tempfile
    >>> process = Process(["/bin/sh", "-c", "echo hello"], tempfile.mkdtemp())
    >>> process.start()
    >>> process.wait(10), process.log.read_text()
    (0, 'hello\\n')
    """

    def __init__(self, command: list[Any], folder: str | os.PathLike):
        self.command = [str(word) for word in command]
        self.folder = Path(folder)
        #: What it writes, of all times that it was started.
        self.log = self.folder / "log.txt"
        self._process: subprocess.Popen | None = None

    def start(self) -> None:
        """Starts it and does not wait for its end. `OSError` if it cannot be executed."""
        self.folder.mkdir(parents=True, exist_ok=True)
        # A user's settings (ETCD_NAME …) are not for these servers.
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith(("ETCD_", "SYNCHRODB_"))}
        reading, writing = os.pipe()
        launcher = [sys.executable, "-I", "-S", "-c", _LAUNCHER, str(os.getpid()), str(writing)]
        with open(reading, "rb") as errors:
            with open(writing, "wb"), open(self.log, "ab") as log:
                self._process = _start(lambda: subprocess.Popen(
                    launcher + self.command, cwd=self.folder, env=environment,
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                    pass_fds=[writing]))
            error = errors.read()  # exec closes the pipe
        if error:
            self.kill()
            raise OSError(int(error), os.strerror(int(error)), self.command[0])

    @property
    def pid(self) -> int:
        """Its id."""
        return self._process.pid

    @property
    def exit_code(self) -> int | None:
        """None while it runs, and before it was started; -9 after kill -9."""
        return None if self._process is None else self._process.poll()

    @property
    def running(self) -> bool:
        """Whether it was started and has not ended."""
        return self._process is not None and self._process.poll() is None

    def send(self, signal_number: int) -> None:
        """Sends a signal, if it runs."""
        if self._process is not None:
            self._process.send_signal(signal_number)

    def wait(self, seconds: float) -> int:
        """Until it has ended; its exit code."""
        return self._process.wait(seconds)

    def kill(self) -> None:
        """kill -9, and wait until it is gone."""
        if self._process:
            self._process.kill()
            self._process.wait()

    def stop(self) -> None:
        """SIGTERM; kill -9 if that does not end it."""
        if not self.running:
            return
        self._process.terminate()
        try:
            self._process.wait(10)
        except subprocess.TimeoutExpired:
            self.kill()
