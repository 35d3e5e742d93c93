"""Threads as greenlets in virtual time. One runs until it waits; the seed chooses the next."""

from __future__ import annotations

import heapq
import itertools
import math
import random
from asyncio import _get_running_loop, _set_running_loop
from collections.abc import Callable
from typing import Any

from greenlet import getcurrent, greenlet

from .reports import reporter

#: Time passes only while threads wait. So one that polls a clock or a lock this often without
#: waiting is made to sleep, for a millisecond at first and for ten in the end.
_POLLS_BEFORE_SLEEP = 1_000
_SHORTEST_WAIT_NS = 1_000
#: The resolution of `datetime`.
CLOCK_TICK_NS = 1_000
_SHORTEST_SLEEP = 100e-6


class Strand(greenlet):
    """What a thread of the program runs on."""

    def __init__(self, run: Callable[[], None], hub: greenlet, ident: int) -> None:
        super().__init__(run, hub)
        self.ident = ident
        self.blocked = False
        self.polls = 0
        #: asyncio keeps the running loop for each real thread, which all strands share.
        self.loop: Any = None
        #: Signal handlers that it runs when it next wakes.
        self.interrupts: list[Callable[[], Any]] = []


class Scheduler:
    """The threads and timers of this process. Times are nanoseconds of the run."""

    def __init__(self) -> None:
        self.now = 0
        self._last_reading = 0
        #: By how much the wall clock is off.
        self.clock_offset = 0
        self.random = random.Random(0)
        self.strands: dict[int, Strand] = {}
        self._hub = getcurrent()
        self._ready: list[Strand] = []
        self._timers: list[list[Any]] = []
        self._order = itertools.count()
        self._idents = itertools.count(2)

    def spawn(self, function: Callable[[], None], ident: int | None = None) -> Strand:
        """A new strand, ready to run."""
        strand = Strand(function, self._hub, ident or next(self._idents))
        self.strands[strand.ident] = strand
        self._ready.append(strand)
        return strand

    def run(self, now: int) -> int | None:
        """Runs everything that can run at this moment; returns the time of the next timer."""
        self.now = now
        timers = self._timers
        while True:
            while timers and (timers[0][2] is None or timers[0][0] <= now):
                action = heapq.heappop(timers)[2]
                if action is not None:
                    action()
            if not self._ready:
                return timers[0][0] if timers else None
            self._resume(self._ready.pop(self.random.randrange(len(self._ready))))

    def _resume(self, strand: Strand) -> None:
        _set_running_loop(strand.loop)
        strand.switch()
        strand.loop = _get_running_loop()
        _set_running_loop(None)
        if strand.dead:
            del self.strands[strand.ident]

    def after(self, seconds: float, action: Callable[[], None]) -> list[Any]:
        """A timer, for `cancel`. Rounds up, or an event loop would spin just before a deadline."""
        start = max(self.now, self._last_reading)
        timer = [start + max(_SHORTEST_WAIT_NS, math.ceil(seconds * 1e9)), next(self._order),
                 action]
        heapq.heappush(self._timers, timer)
        return timer

    @staticmethod
    def cancel(timer: list[Any]) -> None:
        """The timer does nothing when it is due."""
        timer[2] = None

    def wake(self, *strands: Strand) -> None:
        """Has strands look at their conditions again."""
        for strand in strands:
            if strand.blocked:
                strand.blocked = False
                self._ready.append(strand)

    def wait(self, waiters: list[Strand], condition: Callable[[], Any],
             timeout: float | None = None) -> bool:
        """Until `condition()` holds, which is checked whenever `waiters` are woken. False: the
        timeout came first."""
        if condition():
            return True
        if timeout is not None and timeout <= 0:
            self.poll()
            return bool(condition())
        strand = getcurrent()
        if not isinstance(strand, Strand):
            reporter.refuse("waiting in a greenlet that is no thread")
        endless = timeout is None or timeout == math.inf
        timer = None if endless else self.after(timeout or 0, lambda: self.wake(strand))
        waiters.append(strand)
        try:
            while not condition():
                if timer is not None and self.now >= timer[0]:
                    return False
                self._suspend(strand)
            return True
        finally:
            waiters.remove(strand)
            if timer is not None:
                self.cancel(timer)

    def _suspend(self, strand: Strand) -> None:
        strand.blocked = True
        strand.polls = 0
        self._hub.switch()
        while strand.interrupts:
            strand.interrupts.pop(0)()

    def sleep(self, seconds: float) -> None:
        """As `time.sleep`."""
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        self.wait([], bool, max(seconds, _SHORTEST_SLEEP))

    def read_clock(self) -> int:
        """Never the same twice, although computing takes no time: programs divide by a duration."""
        self.poll()
        self._last_reading = max(self.now, self._last_reading) + CLOCK_TICK_NS
        return self._last_reading

    def poll(self, weight: int = 1) -> None:
        """Notes that the running thread has looked at something without waiting."""
        strand = getcurrent()
        if not isinstance(strand, Strand):
            return
        before, polls = strand.polls, strand.polls + weight
        rounds = polls // _POLLS_BEFORE_SLEEP
        if rounds > before // _POLLS_BEFORE_SLEEP:
            self.wait([], bool, min(1 + rounds // 10, 10) / 1e3)
        strand.polls = polls


scheduler = Scheduler()
