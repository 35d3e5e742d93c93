"""One seed, one run: whether that holds for Python code that takes part in a run.

A sample of the runs with a user's own code is run a second time. Unless that code has processes of
its own, this happens in a forked process, so that no side effect of it is seen twice. If that gives
another run, `NotRepeatable` warns and says where the two part.
"""

from __future__ import annotations

import contextlib
import os
import select
import signal
import sys
import time
import warnings
import weakref
from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

from ..backends.base import Backend
from ..display.described import is_ours
from ..runs.run import Run

#: The first run of each piece of code, and then one of so many, is run twice.
SAMPLE = 32
_MOST_WORDS = 2_000
_runs: Counter[tuple[int, ...]] = Counter()


class NotRepeatable(UserWarning):
    """One seed gives different runs, since Python code of the test draws from elsewhere, looks at a
    clock, or remembers earlier runs.

    >>> issubclass(NotRepeatable, UserWarning)
    True
    """


def sample(test: Any, run: Run, again: Callable[[], Run]) -> None:
    """Warns if `again()` gives another run than `run` of this test; looks only now and then."""
    backend = test.backend()
    if not _is_due(backend.own_code(run.verdict)):
        return

    def compare() -> str:
        return str(backend.difference(run, again()))

    patience = 5 + 10 * (run.result.wall_seconds if run.result is not None else 0)
    if difference := compare() if backend.isolated else _in_a_fork(compare, patience):
        warnings.warn(f"seed {run.seed} gives different runs: {difference}. "
                      f"{backend.rules_of_repeating}", NotRepeatable, stacklevel=3)


def _is_due(code: list[Any]) -> bool:
    key = tuple(map(id, code))
    if key not in _runs:
        for each in code:  # other code may get its id later; a Counter ignores a missing key
            with contextlib.suppress(TypeError):
                weakref.finalize(each, _runs.__delitem__, key)
    _runs[key] += 1
    return bool(code) and _runs[key] % SAMPLE == 1


def check_faults(nemesis: Any, faults: Iterable[Any], again: Callable[[], Iterable[Any]]) -> None:
    """Warns if a user's own nemesis gives other faults for the same seed."""
    own = [] if nemesis is None else [part for part in nemesis.parts() if not is_ours(part)]
    if own and list(faults) != list(again()):
        names = ", ".join(sorted({type(part).__name__ for part in own}))
        warnings.warn(f"nemesis: {names} gives other faults for the same seed. "
                      f"{Backend.rules_of_repeating}", NotRepeatable, stacklevel=4)


def _in_a_fork(work: Callable[[], str], patience: float) -> str:
    """What `work` says in a copy of this process; empty if that fails or takes too long."""
    reading, writing = os.pipe()
    try:
        with warnings.catch_warnings():  # later Pythons warn of threads, which the copy never asks
            warnings.simplefilter("ignore", DeprecationWarning)
            child = os.fork()
    except OSError:
        os.close(reading)
        os.close(writing)
        return ""
    if child == 0:
        _speak(writing, work)
    os.close(writing)
    try:
        return _heard(reading, time.monotonic() + patience)
    finally:
        os.close(reading)
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)


def _speak(writing: int, work: Callable[[], str]) -> None:
    """The child's whole life; does not return."""
    try:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        silence = os.open(os.devnull, os.O_RDWR)
        for descriptor in (0, 1, 2):
            os.dup2(silence, descriptor)
        sys.stdout = sys.stderr = open(os.devnull, "w")  # noqa: SIM115 (as long as the process)
        os.write(writing, work().encode(errors="replace")[:_MOST_WORDS])
    except BaseException:  # noqa: BLE001, S110 (the run itself worked: there is nothing to say)
        pass
    finally:
        os._exit(0)


def _heard(reading: int, deadline: float) -> str:
    said = b""
    while (left := deadline - time.monotonic()) > 0:
        with contextlib.suppress(InterruptedError):
            if not select.select([reading], [], [], left)[0]:
                break
            chunk = os.read(reading, _MOST_WORDS)
            if not chunk:
                break
            said += chunk
    return said.decode(errors="replace")
