"""`threading` on the scheduler's strands."""

from __future__ import annotations

import _thread
import _threading_local
import functools
import queue
import threading
from typing import Any, NoReturn

from greenlet import getcurrent

from .preemption import preemption
from .reports import reporter, whereabouts
from .scheduler import Strand, scheduler

MAIN = 1
_internals: Any = threading


class Lock:
    """As `threading.Lock`. Python builds its other primitives on this one."""

    def __init__(self) -> None:
        self._held = False
        self._waiters: list[Strand] = []

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Takes the lock; False if it stays held."""
        longest = 0 if not blocking else None if timeout < 0 else timeout
        if self._held and not scheduler.wait(self._waiters, lambda: not self._held, longest):
            return False
        self._held = True
        return True

    def release(self) -> None:
        """Frees the lock."""
        if not self._held:
            raise RuntimeError("release unlocked lock")
        self._held = False
        scheduler.wake(*self._waiters)

    def locked(self) -> bool:
        """Whether it is held."""
        return self._held

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *_: Any) -> None:
        self.release()

    def __reduce__(self) -> NoReturn:
        raise TypeError("cannot pickle '_thread.lock' object")

    def _at_fork_reinit(self) -> None:
        self._held = False


def _get_ident() -> int:
    return int(getattr(getcurrent(), "ident", MAIN))


def _start(thread: Any) -> None:
    if thread._started.is_set():
        raise RuntimeError("threads can only be started once")

    def run() -> None:
        try:
            thread.run()
        except SystemExit:
            pass
        except BaseException as error:
            reporter.fail(error)
        del _internals._active[thread._ident]
        scheduler.wake(*thread._joiners)

    thread._joiners, thread._origin = [], whereabouts()[1]
    thread._ident = thread._native_id = scheduler.spawn(run).ident
    _internals._active[thread._ident] = thread
    thread._started.set()
    preemption.begin()


def _is_alive(thread: Any) -> bool:
    return _internals._active.get(thread._ident) is thread


def _join(thread: Any, timeout: float | None = None) -> None:
    if not thread._started.is_set():
        raise RuntimeError("cannot join thread before it is started")
    if thread is threading.current_thread():
        raise RuntimeError("cannot join current thread")
    scheduler.wait(thread._joiners, lambda: not _is_alive(thread), timeout)


def install() -> None:
    """Replaces threads and locks in this process."""
    main: Any = threading.main_thread()
    main._ident, main._joiners = MAIN, []
    # After the zygote's fork, Python 3.13 would assert that this ident is the real thread's.
    main._after_fork = lambda new_ident=None: None
    _internals._active.clear()
    _internals._active[MAIN] = main
    vars(threading).update(Lock=Lock, _allocate_lock=Lock, _CRLock=None, get_ident=_get_ident,
                           get_native_id=_get_ident, local=_threading_local.local)
    for name, method in (("start", _start), ("join", _join), ("is_alive", _is_alive)):
        setattr(threading.Thread, name, method)
    vars(queue).update(SimpleQueue=vars(queue)["_PySimpleQueue"])
    # The locks of modules that are being imported, and of `cached_property`, come from here.
    vars(_thread).update(allocate_lock=Lock, RLock=_internals._PyRLock, get_ident=_get_ident,
                         get_native_id=_get_ident, _local=_threading_local.local)
    vars(functools).update(RLock=_internals._PyRLock)
