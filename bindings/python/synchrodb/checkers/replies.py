"""Checkers that need no order of operations: echoes, unique ids and availability."""

from __future__ import annotations

import json
from typing import Any

from .. import _core
from .base import Checker, Operation, Verdict, of_clients, operations
from .stats import ANOTHER_VALUE


class EchoChecker(Checker):
    """Each `echo` returns its value, or a message whose `"echo"` is that value.

    >>> EchoChecker().check([{"type": "invoke", "process": 0, "f": "echo", "value": "a"},
    ...                      {"type": "ok", "process": 0, "f": "echo", "value": {"echo": "b"}}])
    <echo: invalid: process 0 sent 'a', but got 'b' back>
    """

    name = "echo"

    @of_clients
    def check(self, history: list[dict[str, Any]]) -> Verdict:
        """Invalid: with the first wrong echo."""
        for op in operations(history):
            sent = op.invocation.get("value")
            got = op.value.get("echo") if isinstance(op.value, dict) else op.value
            if op.type == "ok" and sent not in (got, op.value):
                words = f"process {op.invocation['process']} sent {sent!r}, but got {got!r} back"
                return Verdict(self.name, False, words, operations=[op])
        return Verdict(self.name, True)


class UniqueIdsChecker(Checker):
    """No two `generate` operations return the same id. An id is any JSON value.

    >>> UniqueIdsChecker().check([{"type": kind, "process": process, "f": "generate", "value": 7}
    ...                           for process in (0, 1) for kind in ("invoke", "ok")])
    <unique-ids: invalid: processes 0 and 1 both got the id 7; 1 of 2 ids are repeats>
    """

    name = "unique-ids"

    @of_clients
    def check(self, history: list[dict[str, Any]]) -> Verdict:
        """Invalid: with the first two operations that share an id."""
        first: dict[str, Operation] = {}
        repeats = []
        for op in operations(history):
            if op.type == "ok":
                earlier = first.setdefault(json.dumps(op.value, sort_keys=True), op)
                repeats += [(earlier, op)] * (earlier is not op)
        count = len(first) + len(repeats)
        facts = {"acknowledged": count, "duplicated": len(repeats)}
        if not repeats:
            return Verdict(self.name, True, "", facts)
        one, other = repeats[0]
        words = (f"processes {one.invocation['process']} and {other.invocation['process']} both "
                 f"got the id {one.value!r}; {len(repeats):,} of {count:,} ids are repeats")
        return Verdict(self.name, False, words, facts, repeats[0])


class AvailabilityChecker(Checker):
    """At least this share of the operations succeeds. A cas that saw another value counts.

    >>> AvailabilityChecker(1).check([{"type": "invoke", "process": 0, "f": "read"}])
    <availability: invalid: 1 of 1 operations did not succeed, but 100 % must>
    """

    name = "availability"

    def __init__(self, share: float = 1.0) -> None:
        if not 0 <= share <= 1:
            raise _core.InvalidInput(f"availability: {share} is outside 0 to 1")
        self.share = share

    @of_clients
    def check(self, history: list[dict[str, Any]]) -> Verdict:
        """Invalid: with the first operation that did not succeed."""
        every = list(operations(history))
        unserved = [op for op in every
                    if op.type != "ok" and (op.completion or {}).get("error") != ANOTHER_VALUE]
        if len(every) - len(unserved) >= self.share * len(every):
            return Verdict(self.name, True)
        words = (f"{len(unserved):,} of {len(every):,} operations did not succeed, but "
                 f"{self.share * 100:g} % must")
        return Verdict(self.name, False, words, operations=unserved[:1])
