"""Clocks, random numbers and identity of a simulated machine."""

from __future__ import annotations

import datetime
import gc
import os
import queue
import posix
import random
import socket
import sys
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

from .scheduler import CLOCK_TICK_NS, scheduler

#: The simulated nodes' wall clocks begin at 2026-01-01T00:00:00Z.
EPOCH_NS = 1_767_225_600 * 10**9
#: Above every id that Linux gives a real process.
_FIRST_PID = 5_000_000

_entropy = random.Random(0)
_seed_generator = random.Random.seed


class _Identity:
    """The process's id, host name and clocks. Libraries keep these methods from their import."""

    def __init__(self) -> None:
        self.number, self.hostname = 0, "app"
        #: Its monotonic clock minus the run's, and the CPU time that it has used.
        self.origin = self.cpu_time = 0
        self.readings = 0

    def getpid(self) -> int:
        self.readings += 1
        return _FIRST_PID + self.number

    def gethostname(self) -> str:
        self.readings += 1
        return self.hostname


_identity = _Identity()


def _monotonic_ns() -> int:
    _identity.readings += 1
    return scheduler.read_clock() + _identity.origin


def _cpu_time_ns() -> int:
    """Only reading it takes any."""
    scheduler.read_clock()
    _identity.cpu_time += CLOCK_TICK_NS
    return _identity.cpu_time


def _time_ns() -> int:
    return EPOCH_NS + scheduler.read_clock() + scheduler.clock_offset


def _monotonic() -> float:
    return _monotonic_ns() / 1e9


def _cpu_time() -> float:
    return _cpu_time_ns() / 1e9


def _time() -> float:
    return _time_ns() / 1e9


def _clock_ns(clock: int) -> int:
    if clock in (time.CLOCK_PROCESS_CPUTIME_ID, time.CLOCK_THREAD_CPUTIME_ID):
        return _cpu_time_ns()
    return _time_ns() if clock == time.CLOCK_REALTIME else _monotonic_ns()


def _now_by_default(convert: Callable[[float], Any]) -> Callable[..., Any]:
    return lambda seconds=None: convert(_time() if seconds is None else seconds)


def _install_clocks() -> None:
    strftime = time.strftime
    vars(time).update(
        time=_time, time_ns=_time_ns, monotonic=_monotonic, monotonic_ns=_monotonic_ns,
        perf_counter=_monotonic, perf_counter_ns=_monotonic_ns, process_time=_cpu_time,
        process_time_ns=_cpu_time_ns, thread_time=_cpu_time, thread_time_ns=_cpu_time_ns,
        clock_gettime_ns=_clock_ns, sleep=scheduler.sleep,
        clock_gettime=lambda clock: _clock_ns(clock) / 1e9, gmtime=_now_by_default(time.gmtime),
        localtime=_now_by_default(time.localtime), ctime=_now_by_default(time.ctime),
        strftime=lambda form, moment=None: strftime(form, moment or time.localtime()))
    vars(threading).update(_time=_monotonic)
    vars(queue).update(time=_monotonic)
    # The type itself is changed: instances of a subclass would pickle, print and compare otherwise.
    gc.get_referents(vars(datetime.datetime))[0].update(
        now=classmethod(lambda cls, tz=None: cls.fromtimestamp(_time(), tz)),
        utcnow=classmethod(lambda cls: cls.now(datetime.timezone.utc).replace(tzinfo=None)))
    sys._clear_type_cache()


def _seed(generator: random.Random, a: Any = None, version: int = 2) -> None:
    _seed_generator(generator, _entropy.getrandbits(128) if a is None else a, version)


def _install_randomness() -> None:
    setattr(random.Random, "seed", _seed)
    vars(random).update(seed=vars(random)["_inst"].seed, _urandom=_entropy.randbytes)
    for module in (os, posix):  # a copied function finds them under the second name
        vars(module).update(urandom=_entropy.randbytes,
                            getrandom=lambda size, flags=0: _entropy.randbytes(size))
    vars(uuid).update(_generate_time_safe=None, getnode=lambda: os.getpid())


def install() -> None:
    """Replaces the clocks and the sources of randomness in this process."""
    _install_clocks()
    _install_randomness()
    vars(os).update(getpid=_identity.getpid, getppid=lambda: _FIRST_PID - 1)
    vars(socket).update(gethostname=_identity.gethostname,
                        getfqdn=lambda name="": name or _identity.gethostname())
    become(0, 0, "app", 0)


def individuality() -> tuple[Any, ...]:
    """A value that changes whenever code takes something in which processes must differ."""
    return _entropy.getstate(), random.getstate(), _identity.readings


def become(seed: int, number: int, hostname: str, origin: int) -> None:
    """Makes this process the run's `number`-th, with random numbers and a clock of its own."""
    _entropy.seed(seed)
    random.seed()
    scheduler.random.seed()
    _identity.number, _identity.hostname, _identity.origin = number, hostname, origin
