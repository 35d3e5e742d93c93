"""One seed, one run: whether that holds for Python code that takes part in a run.

A sample of the runs with a user's own code is run a second time, in a forked process, so that no
side effect of it is seen twice. If that gives another run, `NotRepeatable` warns and says where the
two part.
"""

from __future__ import annotations

import contextlib
import os
import select
import signal
import sys
import time
import warnings
from collections import Counter
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ..runs.run import Run
    from ..test import Test

#: The first run of each piece of code, and then one of so many, is run twice.
SAMPLE = 32
_MOST_WORDS = 2_000
_runs: Counter[tuple[int, ...]] = Counter()

_REMEDY = (
    "Python code that takes part in runs draws its random numbers from what it is handed alone "
    "(`context.random` in a workload's operations, `rng` in a nemesis's `inject`), looks at no "
    "clock, and keeps no state from one run to the next: state of a run begins in "
    "`Workload.operations`, which each run calls anew")


class NotRepeatable(UserWarning):
    """One seed gives different runs, since Python code of the test draws from elsewhere, looks at a
    clock, or remembers earlier runs.

    >>> issubclass(NotRepeatable, UserWarning)
    True
    """


def is_ours(code: Any) -> bool:
    """Whether a class, a function, or the class of an object comes with this package.

    >>> from synchrodb import workloads
    >>> is_ours(workloads.bank()), is_ours(len)
    (True, False)
    """
    module = getattr(code, "__module__", None) or type(code).__module__
    return module.partition(".")[0] == "synchrodb"


def _own_code(test: Test) -> list[Any]:
    """What a test's user wrote and a run calls."""
    code = [type(test.workload), test.generator, test.protocol,
            *(each.check for each in test.invariants),
            *(each.strike for each in test.live_nemeses)]
    return [each for each in code if each is not None and not is_ours(each)]


def sample(test: Test, run: Run, again: Callable[[], Run]) -> None:
    """Warns if `again()` gives another run than `run`; looks only now and then."""
    code = _own_code(test)
    if not code:
        return
    key = tuple(map(id, code))
    _runs[key] += 1
    if _runs[key] % SAMPLE != 1:
        return
    patience = 5 + 10 * (run.result.wall_seconds if run.result is not None else 0)
    difference = _in_a_fork(lambda: _difference(run, again()), patience)
    if difference:
        warnings.warn(f"seed {run.seed} gives different runs: {difference}. {_REMEDY}",
                      NotRepeatable, stacklevel=4)


def check_faults(nemesis: Any, faults: Iterable[Any], again: Callable[[], Iterable[Any]]) -> None:
    """Warns if a user's own nemesis gives other faults for the same seed."""
    own = [] if nemesis is None else [part for part in nemesis.parts() if not is_ours(part)]
    if own and list(faults) != list(again()):
        names = ", ".join(sorted({type(part).__name__ for part in own}))
        warnings.warn(f"nemesis: {names} gives other faults for the same seed. {_REMEDY}",
                      NotRepeatable, stacklevel=4)


def _difference(run: Run, other: Run) -> str:
    """Where two runs part, in words; empty: they are the same."""
    if run.digest == other.digest and run.history == other.history:
        return ""
    for one, two in zip(run.history, other.history, strict=False):
        if one != two:
            return f"event {one['index']} is {_said(one)}, and then {_said(two)}"
    return (f"their digests are {run.digest} and {other.digest}, with "
            f"{len(run.history):,} and {len(other.history):,} events")


def _said(event: dict[str, Any]) -> str:
    shown = {name: event[name] for name in ("time", "type", "process", "f", "key", "value")}
    return repr(shown)[:300]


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
