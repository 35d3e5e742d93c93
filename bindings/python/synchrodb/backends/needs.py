"""What a plan needs besides itself to give its run again: the lines of `Plan.needs`.

A line is `what: description`, such as `workload bank: Bank(accounts=6, …)`. Whoever runs the plan
must have something of the same `what`. Its description may differ, since trying mended code on a
saved failure is the point of saving it; the run's detail then says so.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from .. import _core
from ..checkers.base import Both, Checker
from ..display.described import described

_MAX_DESCRIPTION = 200


def need(what: str, code: Any) -> str:
    """One line, which is the same in every process.

    >>> need("workload a: b", object())
    'workload a b: object'
    """
    # A script's module is `__main__` in one process, and has its file's name in another.
    words = code if isinstance(code, str) else re.sub(r"<(?:[\w<>]+\.)*(\w+) object>", r"\1",
                                                      described(code))
    if len(words) > _MAX_DESCRIPTION:
        words = f"{words[:_MAX_DESCRIPTION]}…"
    line = f"{what.replace(':', '')}: {words}"
    return "".join(each if each.isprintable() else " " for each in line)


def function_name(function: Any) -> str:
    """What a function or a callable object is called."""
    return str(getattr(function, "__name__", type(function).__name__))


def of_checker(checker: Checker | None) -> list[str]:
    """A line for each checker of a sum."""
    if isinstance(checker, Both):
        return [line for each in checker.checkers for line in of_checker(each)]
    return [] if checker is None else [need(f"checker {checker.name}", checker)]


def compare(plan: _core.Plan, own: Sequence[str]) -> list[str]:
    """Refuses a plan that needs something that `own` lacks. Returns what differs, in words.

    >>> compare(_core.Plan(needs=["protocol: Buggy"]), ["protocol: Mended", "generator: mine"])
    ['the plan was saved with protocol: Buggy; this run has Mended']
    """
    if not isinstance(plan, _core.Plan):
        raise TypeError(f"plan: must be a Plan, not {type(plan).__name__}")
    have = dict(line.partition(": ")[::2] for line in own)
    other = [(line, line.partition(": ")[0]) for line in plan.needs if line not in own]
    if missing := [line for line, what in other if what not in have]:
        raise _core.InvalidInput("\n".join([
            "plan: here it would be another run than the one that was saved. It needs",
            *(f"  {line}" for line in missing),
            "Run it with its Test in Python: test.simulate(plan=plan). To use only its faults, "
            "run plan.replace(needs=())"]))
    return [f"the plan was saved with {line}; this run has {have[what]}" for line, what in other]
