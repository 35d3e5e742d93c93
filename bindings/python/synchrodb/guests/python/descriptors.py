"""The descriptors of simulated sockets: waiting for several, and what else takes a descriptor."""

from __future__ import annotations

import errno
import fcntl
import functools
import os
import select
import selectors
import signal
from collections.abc import Callable
from typing import Any

from greenlet import getcurrent

from .reports import reporter
from .scheduler import scheduler
from .sockets import FIRST_DESCRIPTOR, Socket, connections, os_error

#: The kernel would answer that there is no such descriptor, and the program would take the blame.
_REFUSED = [(fcntl, "ioctl"), (signal, "set_wakeup_fd"),
            *((os, name) for name in ("read", "write", "dup", "set_blocking"))]


def _descriptor(watched: Any) -> int:
    return int(watched if isinstance(watched, int) else watched.fileno())


def _select(reading: Any, writing: Any, _: Any, timeout: float | None = None) -> tuple[Any, ...]:
    """As `select.select`. An open connection can always be written to."""
    if any(_descriptor(each) < FIRST_DESCRIPTOR for each in (*reading, *writing)):
        reporter.refuse("waiting for a descriptor that is no simulated socket")
    if any(_descriptor(each) - FIRST_DESCRIPTOR not in connections
           for each in (*reading, *writing)):
        raise os_error(errno.EBADF)
    watched = [[(each, connections[_descriptor(each) - FIRST_DESCRIPTOR]) for each in group]
               for group in (reading, writing)]

    def ready() -> tuple[list[Any], list[Any]]:
        return ([each for each, connection in watched[0] if connection.readable()],
                [each for each, connection in watched[1] if connection.state != "connecting"])

    lists = [connection.waiters for group in watched for _, connection in group]
    for waiters in lists:
        waiters.append(getcurrent())
    try:
        scheduler.wait([], lambda: any(ready()), timeout)
    finally:
        for waiters in lists:
            waiters.remove(getcurrent())
    return *ready(), []


class _Poll:
    """As `select.poll`."""

    def __init__(self) -> None:
        self._events: dict[int, int] = {}

    def register(self, watched: Any, events: int = select.POLLIN | select.POLLOUT) -> None:
        self._events[_descriptor(watched)] = events

    modify = register

    def unregister(self, watched: Any) -> None:
        del self._events[_descriptor(watched)]

    def poll(self, milliseconds: float | None = None) -> list[tuple[int, int]]:
        reading, writing = ([each for each, events in self._events.items() if events & wanted]
                            for wanted in (select.POLLIN, select.POLLOUT))
        timeout = None if milliseconds is None or milliseconds < 0 else milliseconds / 1e3
        readable, writable, _ = _select(reading, writing, (), timeout)
        return [(each, select.POLLIN * (each in readable) | select.POLLOUT * (each in writable))
                for each in self._events if each in readable or each in writable]


class _Epoll(_Poll):
    """As `select.epoll`, whose events have the numbers of those of `poll`."""

    def __init__(self, *_: Any, **__: Any) -> None:
        super().__init__()

    def register(self, watched: Any, events: int = select.POLLIN | select.POLLOUT) -> None:
        if events & (select.EPOLLET | select.EPOLLONESHOT):
            reporter.refuse("epoll with EPOLLET or EPOLLONESHOT")
        super().register(watched, events)

    modify = register

    def unregister(self, watched: Any) -> None:
        if self._events.pop(_descriptor(watched), None) is None:
            raise os_error(errno.ENOENT)

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        # The kernel forgets a descriptor when it is closed.
        self._events = {each: events for each, events in self._events.items()
                        if each < FIRST_DESCRIPTOR or each - FIRST_DESCRIPTOR in connections}
        ready = super().poll(None if timeout is None else timeout * 1e3)
        return ready[:maxevents] if maxevents > 0 else ready

    def close(self, *_: Any) -> None:
        self._events.clear()

    __exit__ = close

    def __enter__(self) -> _Epoll:
        return self

    def fileno(self) -> int:
        reporter.refuse("the descriptor of an epoll object")


class _Selector(selectors.PollSelector):
    _selector_cls = _Poll


def _is_simulated(descriptor: Any) -> bool:
    return (isinstance(descriptor, int) and descriptor >= FIRST_DESCRIPTOR
            or isinstance(descriptor, Socket))


def _refusing(name: str, original: Callable[..., Any]) -> Callable[..., Any]:
    """Not a function, so that it does not become a method where a class keeps it."""
    def call(descriptor: Any, *arguments: Any, **named: Any) -> Any:
        if _is_simulated(descriptor):
            reporter.refuse(f"{name} of a socket")
        return original(descriptor, *arguments, **named)

    return functools.partial(call)


def _control(original: Callable[..., Any], descriptor: Any, command: int, *more: Any) -> Any:
    """No process here starts another, so it does not matter whether that would inherit a socket."""
    if not _is_simulated(descriptor):
        return original(descriptor, command, *more)
    return 0 if command in (fcntl.F_GETFD, fcntl.F_SETFD) else reporter.refuse("fcntl of a socket")


def install() -> None:
    """Replaces these functions in this process."""
    for module, name in _REFUSED:
        setattr(module, name, _refusing(f"{module.__name__}.{name}", getattr(module, name)))
    vars(fcntl).update(fcntl=functools.partial(_control, fcntl.fcntl))
    vars(select).update(select=_select, poll=_Poll, epoll=_Epoll)
    vars(selectors).update(dict.fromkeys(
        ("DefaultSelector", "EpollSelector", "PollSelector", "SelectSelector"), _Selector))
