"""Whether a protocol still serves when its run ends.

Nobody knows how long a protocol of one's own may take to recover, so a run that ends in an outage
convicts it of nothing. But neither is that run ok: its verdict is unknown.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from .base import Operation, Verdict, operations
from .stats import ANOTHER_VALUE

_SECOND = 1_000_000_000
# Operations also fail where all is well, such as those that find a lock taken. A last streak of
# failures is an outage if it lasts this long and is less likely than this, by the share of failures
# before it.
_SHORTEST = _SECOND
_CHANCE = 1e-4


def recovered(history: Iterable[dict[str, Any]], faults_end: float, end: float = 0) -> Verdict:
    """Unknown if nothing that was asked after `faults_end` (seconds) succeeded, or if a kind of
    operation stopped succeeding for good. Kinds that never succeeded are left to `checkers.stats`.
    Operations that are still open have waited until `end`, the last second of the run.

    >>> def get(second, end):
    ...     return [{"type": kind, "process": second, "f": "get", "time": second * 10**9}
    ...             for kind in ("invoke", end)]
    >>> recovered(get(1, "ok") + get(5, "info") + get(9, "ok"), faults_end=6).valid
    True
    >>> recovered(get(1, "ok") + get(5, "info") + get(9, "info"), faults_end=6).detail
    'no operation succeeded after 1.0 s, of 2 asked until 9.0 s; the faults ended at 6.0 s'
    """
    every = list(operations(history))
    kinds: dict[str, list[Operation]] = {}
    for op in every:
        kinds.setdefault(op.f, []).append(op)
    outage = _outage("operation", every, end * _SECOND, healed=faults_end * _SECOND)
    found = [outage] if outage else [_outage(f, asked, end * _SECOND) for f, asked in kinds.items()]
    said = [f"{each}; the faults ended at {faults_end:.1f} s" for each in found if each]
    return Verdict("recovered", None if said else True, "\n".join(said))


def _outage(what: str, asked: Sequence[Operation], end: float, healed: float | None = None) -> str:
    """The outage that these operations end in, in words; empty: there is none. With `healed`, any
    failure from then on counts, unless something succeeded then too."""
    served = [op.completion["time"] for op in asked if op.completion is not None
              and (op.type == "ok" or op.completion.get("error") == ANOTHER_VALUE)]
    if not served:
        return ""
    since = max(served)
    in_vain = [op for op in asked if op.invocation["time"] > since]
    if not in_vain:
        return ""
    began = in_vain[0].invocation["time"]
    ended = max(max(end, op.invocation["time"]) if op.completion is None else op.completion["time"]
                for op in in_vain)
    # Laplace's rule of succession: never 0, however few failed.
    before = len(asked) - len(in_vain)
    failing = (before - len(served) + 1) / (before + 2)
    stopped = ended - began >= _SHORTEST and failing ** len(in_vain) < _CHANCE
    if not stopped and not (healed is not None and since < healed <= ended):
        return ""
    return (f"no {what} succeeded after {since / _SECOND:.1f} s, of {len(in_vain):,} asked until "
            f"{ended / _SECOND:.1f} s")
