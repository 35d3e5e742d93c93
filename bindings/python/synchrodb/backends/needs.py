"""What a plan needs besides itself to give its run again: the lines of `Plan.needs`.

A line is `what: description`, such as `workload bank: Bank(accounts=6, …)`. Whoever runs the plan
must have something of the same `what`. Its description may differ, since trying mended code on a
saved failure is the point of saving it; the run's detail then says so.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any

from .. import _core
from ..checkers.base import Both, Checker
from ..display.described import described
from ..display.passwords import without_passwords
from ..hosting.watchers import InvariantSpec, LiveNemesisSpec, Watcher
from ..verdict import Finding, doubt, remark

_MAX_DESCRIPTION = 200
#: What the plan of a failure on real servers needs. A simulated run of it proves no fix.
REAL_SERVERS = "real servers"


def need(what: str, code: Any) -> str:
    """One line, which is the same in every process.

    >>> need("workload a: b", object())
    'workload a b: object'
    """
    # A script's module is `__main__` in one process, and has its file's name in another.
    words = code if isinstance(code, str) else re.sub(r"<(?:[\w<>]+\.)*(\w+) object>", r"\1",
                                                      described(code))
    words = without_passwords(words)
    if len(words) > _MAX_DESCRIPTION:
        words = f"{words[:_MAX_DESCRIPTION]}…"
    line = f"{what.replace(':', '')}: {words}"
    return "".join(each if each.isprintable() else " " for each in line)


def with_arguments(name: str, /, *arguments: Any, **named: Any) -> str:
    """A program or a function, with what it is given.

    >>> with_arguments("sell", "--watch", retries=3), with_arguments("sell")
    ("sell('--watch', retries=3)", 'sell')
    """
    words = [*map(described, arguments), *(f"{key}={described(named[key])}" for key in named)]
    return f"{name}({', '.join(words)})" if words else name


def function_name(function: Any) -> str:
    """What a function or a callable object is called."""
    return str(getattr(function, "__name__", type(function).__name__))


def of_checker(checker: Checker | None) -> list[str]:
    """A line for each checker of a sum."""
    if isinstance(checker, Both):
        return [line for each in checker.checkers for line in of_checker(each)]
    return [] if checker is None else [need(f"checker {checker.name}", checker)]


def of_watchers(invariants: Iterable[InvariantSpec],
                nemeses: Iterable[LiveNemesisSpec]) -> list[str]:
    """A line for each invariant and each live nemesis."""
    return [*(need(f"invariant {each.name}", _schedule(each)) for each in invariants),
            *(need(f"live nemesis {function_name(each.strike)}", _schedule(each))
              for each in nemeses)]


def _schedule(watcher: Watcher) -> str:
    return f"at {list(watcher.at)}" if watcher.every is None else f"every {watcher.every}"


def compare(plan: _core.Plan, own: Sequence[str]) -> list[Finding | None]:
    """Refuses a plan that needs something that `own` lacks. Returns what differs.

    >>> compare(_core.Plan(needs=["protocol: Buggy"]), ["protocol: Mended"])[0].detail
    'the plan was saved with protocol: Buggy; this run has Mended'
    """
    if not isinstance(plan, _core.Plan):
        raise TypeError(f"plan: must be a Plan, not {type(plan).__name__}")
    # A line of `own` meets one need only: lambdas, or checkers without a name, share a `what`.
    spare = list((Counter(own) - Counter(plan.needs)).elements())
    missing, differences = [], []
    for line in (Counter(plan.needs) - Counter(own)).elements():
        what = f"{line.partition(': ')[0]}: "
        if (other := next((each for each in spare if each.startswith(what)), None)) is None:
            missing.append(line)
        else:
            spare.remove(other)
            differences.append(f"the plan was saved with {line}; this run has {other[len(what):]}")
    if any(not line.startswith(f"{REAL_SERVERS}: ") for line in missing):
        raise _core.InvalidInput("\n".join([
            "plan: here it would be another run than the one that was saved. It needs",
            *(f"  {line}" for line in missing),
            "Run it with its Test in Python: test.simulate(plan=plan). To use only its faults, "
            "run plan.replace(needs=())"]))
    return [*map(remark, differences), *(
        doubt(f"the plan is of a failure on {line}; a simulated run does not repeat that. To use "
              "only its faults, run plan.replace(needs=())") for line in missing)]
