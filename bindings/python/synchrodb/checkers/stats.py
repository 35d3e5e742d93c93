"""How often each kind of operation succeeded, as Jepsen's `stats` counts."""

from __future__ import annotations

from collections.abc import Iterable

from .base import Checker, Verdict, operations

#: The error of a compare-and-set that saw another value: a failure that tells something.
ANOTHER_VALUE = "another value"


class stats(Checker):  # noqa: N801 (a value's constructor reads like a function)
    """Unknown if any kind of operation never succeeded, or there was none: then its checker had
    nothing to judge.

    Every run of a workload in Python is judged by it too. A compare-and-set that found another
    value counts as answered. The verdict's ``facts`` have ``ok``, ``fail`` and ``info`` of each
    kind.

    >>> events = [{"type": "invoke", "process": 0, "f": "write", "value": 1},
    ...           {"type": "fail", "process": 0, "f": "write", "error": "ERR no such command"}]
    >>> stats().check(events)
    <stats: unknown: no write succeeded, of 1; the last one: ERR no such command>
    """

    name = "stats"

    def check(self, history: Iterable[dict]) -> Verdict:
        """Valid or unknown: a failure alone contradicts nothing."""
        counts: dict[str, dict[str, int]] = {}
        answered: set[str] = set()
        errors: dict[str, str] = {}
        for op in operations(history):
            count = counts.setdefault(op.f, {"ok": 0, "fail": 0, "info": 0})
            count[op.type] += 1
            error = (op.completion or {}).get("error", "")
            if op.type == "ok" or error == ANOTHER_VALUE:
                answered.add(op.f)
            errors[op.f] = error or errors.get(op.f, "")
        said = [] if counts else ["there was no operation"]
        for f, count in counts.items():
            if f not in answered:
                last = f"; the last one: {errors[f]}" if errors[f] else ""
                said.append(f"no {f} succeeded, of {sum(count.values()):,}{last}")
        return Verdict(self.name, None if said else True, "\n".join(said), dict(counts))
