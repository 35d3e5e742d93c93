"""Reports the uncaught exceptions of a process and of all its Python descendants.

A program may capture or close the streams and descriptors of its children. So each report goes to
the tester on a connection of its own, whose address the children find in their environment.
"""

from __future__ import annotations

import _socket
import ast
import atexit
import errno
import functools
import inspect
import json
import multiprocessing
import os
import signal
import socket
import subprocess
import sys
import threading
import urllib.parse
from collections.abc import Callable, Mapping
from typing import Any

from .. import futures, hashes
from ..reports import reporter
from . import workers

#: Begins a report, which is one line.
MARK = b"failure "
#: Where a simulated machine sends its reports.
SIMULATED_INBOX = ("127.1.255.253", 1)
#: Holds JSON: `inbox`, `url`, and whether an ancestor is watched (`is_child`).
_SETTINGS = "SYNCHRODB_WATCH"
#: Holds the id of a parent that gets an exception if its child fails.
_CHECKED_BY = "SYNCHRODB_CHECKED_BY"
_STARTUP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "startup")
_DEFAULT_ADDRESSES = {(host, 6379) for host in ("localhost", "127.0.0.1", "::1")}
_CHECKING = (subprocess.run.__code__, subprocess.check_call.__code__)


def variables(environment: Mapping[Any, Any], inbox: tuple[str, int] = SIMULATED_INBOX,
              url: str = "", is_child: bool = False) -> dict[str, str]:
    """What an environment needs, so that Python is watched there. `url`: of real servers."""
    path = os.fsdecode(environment.get("PYTHONPATH", "")).split(os.pathsep)
    return {"PYTHONPATH": os.pathsep.join(dict.fromkeys(filter(None, [_STARTUP, *path]))),
            _SETTINGS: json.dumps({"inbox": inbox, "url": url, "is_child": is_child})}


def report_in(received: bytes) -> dict[str, Any] | None:
    r"""The failure that a connection to an inbox has carried; None: not yet, or something else.

    >>> report_in(MARK + b"{'kind': 'exception'}\n"), report_in(MARK + b"{'ki")
    ({'kind': 'exception'}, None)
    """
    if not (received.startswith(MARK) and received.endswith(b"\n")):
        return None
    return dict(ast.literal_eval(received.removeprefix(MARK).decode()))


def redirect(url: str) -> None:
    """Leads localhost:6379 to the cluster under test, and so away from a Redis of the user's."""
    cluster = urllib.parse.urlsplit(url)
    connect = socket.socket.connect

    def redirected(self: socket.socket, address: Any) -> None:
        if isinstance(address, tuple) and address[:2] in _DEFAULT_ADDRESSES:
            if self.family != socket.AF_INET:  # clients try IPv4 next
                raise OSError(errno.ECONNREFUSED, os.strerror(errno.ECONNREFUSED))
            address = (cluster.hostname, cluster.port)
        connect(self, address)

    setattr(socket.socket, "connect", redirected)


def _child_name() -> str:
    if multiprocessing.parent_process() is not None:
        return multiprocessing.current_process().name
    return f"child {os.path.basename(sys.argv[0])}"


def _send(inbox: tuple[str, int], failure: dict[str, Any]) -> None:
    if reporter.is_child:
        thread = "" if failure["thread"] == "main" else f"/{failure['thread']}"
        failure |= {"thread": _child_name() + thread, "is_fatal": False}
    connection = _socket.socket()  # gevent replaces the class of `socket`
    try:
        connection.settimeout(None)
        connection.connect(inbox)
        connection.sendall(MARK + ascii(failure).encode() + b"\n")
    finally:
        connection.close()


def _watch_threads() -> None:
    """The program may replace `threading.excepthook`, and the thread has died all the same."""
    internals: Any = threading
    make_hook = internals._make_invoke_excepthook

    def make_reporting_hook() -> Callable[[Any], None]:
        invoke = make_hook()

        def hook(thread: Any) -> None:
            workers.report(sys.exception())
            invoke(thread)

        return hook

    internals._make_invoke_excepthook = make_reporting_hook


def _is_checked(frame: Any) -> bool:
    """Whether a child is started by a function that raises if the child fails."""
    callers = (frame, frame.f_back)
    return any(each is not None and each.f_code in _CHECKING and each.f_locals.get("check", True)
               for each in callers)


def _watch_subprocesses(settings: dict[str, Any]) -> None:
    """Python stays watched in an environment that the program has made up for it."""
    start = subprocess.Popen.__init__
    signature = inspect.signature(start)

    @functools.wraps(start)
    def starting(*arguments: Any, **named: Any) -> None:
        call = signature.bind(*arguments, **named)
        if "python" in str(call.arguments["args"]):
            given = call.arguments.get("env")
            given = os.environ if given is None else given
            environment = {os.fsdecode(name): value for name, value in given.items()}
            environment |= variables(environment, **settings)
            if _is_checked(sys._getframe(1)):
                environment[_CHECKED_BY] = str(os.getpid())
            call.arguments["env"] = environment
        start(*call.args, **call.kwargs)

    setattr(subprocess.Popen, "__init__", starting)


def install(inbox: tuple[str, int] = SIMULATED_INBOX, url: str = "") -> None:
    """Watches the threads and the children of this process."""
    send = functools.partial(_send, inbox)

    def become_child() -> None:
        reporter.is_child, reporter.on_failure = True, send

    reporter.on_failure = send
    os.register_at_fork(after_in_child=become_child)
    settings: dict[str, Any] = {"inbox": inbox, "url": url, "is_child": True}
    os.environ.update(variables(os.environ, **settings))
    if url:
        redirect(url)
    _watch_threads()
    _watch_subprocesses(settings)
    workers.install()


def on_termination(end: Callable[[], None]) -> None:
    """Unless the program handles SIGTERM, it looks for unseen exceptions there and calls `end`."""
    def terminate(*_: Any) -> None:
        futures.report_unseen()
        end()

    # A child that is terminated at once must not run its parent's handler, so the signal waits.
    forking = threading.local()

    def hold() -> None:
        forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])

    def release() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)

    def restore() -> None:
        if signal.getsignal(signal.SIGTERM) is terminate:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        release()

    signal.signal(signal.SIGTERM, terminate)
    os.register_at_fork(before=hold, after_in_parent=release, after_in_child=restore)


def watch_interpreter(is_checked: bool = False) -> None:
    """For a process that ends as the interpreter does. `is_checked`: its parent gets the
    exception of its main thread back, as a `CalledProcessError`."""
    def audit(event: str, arguments: Any) -> None:
        # Python raises this event whatever `sys.excepthook` is, and not if the program calls that.
        if event == "sys.excepthook" and not (is_checked and os.getpid() == own_id):
            is_probe = sys.argv[0] == "-c" and isinstance(arguments[2], ImportError)
            if not (is_probe and reporter.is_child):
                workers.report(arguments[2], is_fatal=True)

    own_id = os.getpid()
    atexit.register(futures.report_unseen)
    futures.install()
    sys.addaudithook(audit)


def resume() -> None:
    """In a new interpreter: watches it as its environment says."""
    if _SETTINGS in os.environ:
        settings = json.loads(os.environ[_SETTINGS])
        reporter.is_child = settings["is_child"]
        host, port = settings["inbox"]
        if (host, port) == SIMULATED_INBOX:
            hashes.install_for_real_threads()
        install((host, port), settings["url"])
        watch_interpreter(os.environ.pop(_CHECKED_BY, "") == str(os.getppid()))
