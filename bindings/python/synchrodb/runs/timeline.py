"""A simulated cluster's faults, operations and logs on one time axis, and the part that matters."""

from __future__ import annotations

import bisect
import re
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from ..analysis.anomaly import anomaly
from ..records.record import RunRecord

_MAX_LOG_LINES = 80
_MAX_OPERATIONS = 12
_MAX_OTHER_ROWS = 60
_MAX_SAID, _MAX_VALUE = 2, 80
#: A node's lines that are closer together than this belong to one burst, in nanoseconds.
_BURST = 50_000_000
_LEAD_IN = 10**9
_NUMBERS = re.compile(r"[0-9a-f]*\d[0-9a-f]*")


class Row(NamedTuple):
    """One line of the time axis.

    `time`: nanoseconds of the run; of an operation, when it ended. `node`: an id; 0: none. `kind`:
    that of a `MachineEvent`, or an operation's `"ok"`, `"fail"` or `"info"`. `accused`: whether it
    is part of the anomaly.
    """

    time: int
    node: int
    kind: str
    text: str
    accused: bool = False
    #: Of an operation.
    begin: int = 0
    process: int = 0

    @property
    def is_operation(self) -> bool:
        """Whether it is a client's."""
        return self.kind in ("ok", "fail", "info")


def rows_of(run: RunRecord) -> list[Row]:
    """Everything that a run has recorded, by time."""
    rows = [Row(*event) for event in run.machine_events if event.kind != "asked"]
    if run.violated == "node-exit":  # the run has ended with it
        last = max(at for at, row in enumerate(rows) if row.kind == "exited")
        rows[last] = rows[last]._replace(accused=True)
    return sorted([*rows, *_operations(run)], key=lambda row: row.time)


def _operations(run: RunRecord) -> Iterator[Row]:
    found = anomaly(run)
    accused = set(found.operations if found is not None else ())
    table = run.history.operations
    columns = (table[name].tolist() for name in ("invoke_time", "complete_time", "process", "type",
                                                 "f", "key", "value", "result"))
    asked_nodes = {(int(event.text), event.time): event.node for event in run.machine_events
                   if event.kind == "asked"}
    for position, (begin, end, process, kind, *asked, result) in enumerate(zip(*columns)):
        question = " ".join(_brief(part) for part in asked if part is not None)
        answer = "" if result is None or result == asked[-1] else f" {_brief(result)}"
        outcome = {"ok": "ok", "fail": "failed"}.get(kind, "unknown")
        took = f", begun at {begin / 1e9:.3f} s" if end - begin > _BURST else ""
        node = f" (at n{asked_nodes[process, end]})" if (process, end) in asked_nodes else ""
        yield Row(max(begin, end), 0, kind if kind in ("ok", "fail") else "info",
                  f"process {process}: {question} -> {outcome}{answer}{took}{node}",
                  position in accused, begin, process)


def _brief(value: object) -> str:
    text = str(value)
    return text if len(text) <= _MAX_VALUE else f"{text[:_MAX_VALUE - 1]}…"


def excerpt(rows: list[Row], clients: int = 1) -> list[Row | str]:
    """The rows that tell how the anomaly came about, and between them what is left out, in words.

    These are the faults and what became of the nodes, the accused operations, and the news in the
    logs from the fault before the anomaly until the anomaly shows. An accused operation comes with
    what its client has said, which is one of so many `clients`.
    """
    accused = [at for at, row in enumerate(rows) if row.accused]
    last = accused[-1] if accused else len(rows) - 1
    first = accused[0] if accused else 0
    faults = [row.time for row in rows[:first] if row.kind == "fault"]
    begin = min(faults[-2:], default=rows[first].time - _LEAD_IN) if rows else 0
    others = [at for at, row in enumerate(rows[:last + 1])
              if row.kind not in ("output", "said") and not row.is_operation]
    operations = _ends(accused, _MAX_OPERATIONS // 2)
    shown = {*operations, *others[-_MAX_OTHER_ROWS:], *_news(rows, begin, last),
             *(at for each in operations for at in _said_in(rows, each, clients)[-_MAX_SAID:])}
    told: list[Row | str] = []
    skipped: list[Row] = []
    previous = 0
    for at, row in enumerate(rows[:last + 1]):
        if at not in shown:
            skipped.append(row)
            continue
        # A count between any two lines of a log would tear it apart.
        if row.kind != "output" or row.time - previous > _LEAD_IN:
            told += filter(None, [_summary(skipped)])
            skipped = []
        told.append(row)
        previous = row.time
    return told


def _said_in(rows: list[Row], position: int, clients: int) -> list[int]:
    """The positions of the requests that a client has made for an operation."""
    operation = rows[position]
    first = bisect.bisect_right(rows, operation.begin, key=lambda row: row.time)
    return [at for at in range(first, position)
            if operation.is_operation and rows[at].kind == "said"
            and rows[at].text.startswith(f"client-{operation.process % clients}: ")]


def _ends(positions: list[int], count: int) -> list[int]:
    """So many from the beginning, and so many from the end."""
    return positions if len(positions) <= 2 * count else positions[:count] + positions[-count:]


def _news(rows: list[Row], begin: int, last: int) -> list[int]:
    """The positions of the log lines that are shown, from a time to a position. While there are
    too many, lines go that repeat others with other numbers: first those of the same node, then
    those of any node. After that, long bursts lose their middle."""
    lines = [at for at in _without_greetings(rows[:last + 1]) if rows[at].time >= begin]
    for across_nodes in (False, True):
        if len(lines) > _MAX_LOG_LINES:
            firsts = {(across_nodes or rows[at].node, _pattern(rows[at])): at
                      for at in reversed(lines)}
            lines = sorted(firsts.values())
    bursts = _bursts(rows, lines)
    for count in (8, 4, 2, 1):
        if len(lines) > _MAX_LOG_LINES:
            lines = sorted(at for burst in bursts for at in _ends(burst, count))
    return _ends(lines, _MAX_LOG_LINES // 2)


def _pattern(row: Row) -> str:
    return _NUMBERS.sub("0", row.text)


def _without_greetings(rows: list[Row]) -> Iterator[int]:
    """The positions of log lines, but not of those that a node prints again at each start."""
    greetings: set[tuple[int, str]] = set()
    started: dict[int, int] = {}
    for at, row in enumerate(rows):
        if row.kind == "started":
            started[row.node] = row.time
        if row.kind != "output" or not row.text.strip():
            continue
        if row.time - started.get(row.node, 0) < _LEAD_IN:
            if (row.node, _pattern(row)) in greetings:
                continue
            greetings.add((row.node, _pattern(row)))
        yield at


def _bursts(rows: list[Row], lines: list[int]) -> list[list[int]]:
    bursts: list[list[int]] = []
    latest: dict[int, list[int]] = {}
    for at in lines:
        node = rows[at].node
        if node not in latest or rows[at].time - rows[latest[node][-1]].time > _BURST:
            latest[node] = []
            bursts.append(latest[node])
        latest[node].append(at)
    return bursts


def _summary(rows: list[Row]) -> str:
    """Counts the operations among rows that are left out."""
    counts = Counter(row.kind for row in rows)
    return ", ".join(f"{counts[kind]:,} {word}" for kind, word in (
        ("ok", "ok"), ("fail", "failed"), ("info", "unknown")) if counts[kind])
