"""Append-only logs with offsets, in the history format of Jepsen's and Maelstrom's kafka tests."""

from __future__ import annotations

import bisect
import collections
import json
from collections.abc import Iterator
from typing import Any, NamedTuple

from .. import _core
from .base import Checker, Operation, Verdict, of_clients, operations

_SEEKS = "seek-to-beginning?"


class _Entry(NamedTuple):
    """A message at an offset, as an operation saw it."""

    key: str
    offset: int
    message: str  # as JSON
    op: Operation

    def __str__(self) -> str:
        return f"message {self.message} at offset {self.offset} of key {self.key}"

    @property
    def by(self) -> str:
        return f"process {self.op.invocation['process']}'s {self.op.f}"


#: Its kind, the words for it, and the entries that prove it.
_Anomaly = tuple[str, str, list[_Entry]]


def _entries(op: Operation) -> Iterator[_Entry]:
    if op.type != "ok" or op.f not in ("send", "poll"):
        return
    for f, *rest in op.value:
        logs = {rest[0]: [rest[1]]} if f == "send" else rest[0]
        for key, pairs in logs.items():
            for offset, message in pairs:
                if not isinstance(offset, int):
                    raise TypeError(offset)
                yield _Entry(str(key), offset, json.dumps(message, sort_keys=True), op)


class _Logs:
    """What a history shows of the logs."""

    def __init__(self, history: list[dict[str, Any]]) -> None:
        self.ops: list[tuple[Operation, list[_Entry]]] = []
        #: How the sends of each key and message ended.
        self.sends: dict[tuple[str, str], set[str]] = collections.defaultdict(set)
        for op in operations(history):
            try:
                self.ops.append((op, list(_entries(op))))
                for _, key, message in op.invocation["value"] if op.f == "send" else ():
                    self.sends[str(key), json.dumps(message, sort_keys=True)].add(op.type)
            except (TypeError, ValueError, LookupError, AttributeError):
                raise _core.InvalidInput(
                    f"history: process {op.invocation['process']}'s {op.f} has a value that is "
                    f"not of the kafka workload: {op.value!r:.200}") from None
        self.entries = [entry for _, entries in self.ops for entry in entries]
        self.at: dict[tuple[str, int], _Entry] = {}
        for entry in self.entries:
            self.at.setdefault((entry.key, entry.offset), entry)
        self.offsets: dict[str, list[int]] = collections.defaultdict(list)
        for key, offset in sorted(self.at):
            self.offsets[key].append(offset)

    def contradictions(self) -> Iterator[_Anomaly]:
        placed: dict[tuple[str, str], _Entry] = {}
        for entry in self.entries:
            rivals = {"inconsistent-offsets": self.at[entry.key, entry.offset],
                      "duplicate": placed.setdefault((entry.key, entry.message), entry)}
            for kind, other in rivals.items():
                if (other.offset, other.message) != (entry.offset, entry.message):
                    words = f"{other.by} has {other}, but {entry.by} has {entry}"
                    yield kind, words, [other, entry]
            ends = self.sends.get((entry.key, entry.message))
            if ends is None:
                yield "unexpected", f"{entry.by} has {entry}, which was never sent", [entry]
            elif ends == {"fail"}:
                yield "aborted-read", f"{entry.by} has {entry}, whose send failed", [entry]

    def disorder(self) -> Iterator[_Anomaly]:
        """Of each process between two assigns. A poll that did not succeed may have moved on."""
        latest: dict[Any, dict[tuple[str, str], _Entry]] = collections.defaultdict(dict)
        for op, entries in self.ops:
            own = latest[op.invocation["process"]]
            if op.f == "assign" or op.invocation.get(_SEEKS) or op.f == "poll" and op.type != "ok":
                own.clear()
            for entry in entries:
                before, own[op.f, entry.key] = own.get((op.f, entry.key)), entry
                if before is not None:
                    yield from self._step(before, entry)

    def _step(self, before: _Entry, entry: _Entry) -> Iterator[_Anomaly]:
        inner = "int-" if before.op is entry.op else ""
        words = f"{entry.by} has {entry} after offset {before.offset}"
        if entry.offset <= before.offset:
            yield f"{inner}nonmonotonic-{entry.op.f}", words, [before, entry]
        elif entry.op.f == "poll":
            offsets = self.offsets[entry.key]
            skipped = self.at[entry.key, offsets[bisect.bisect(offsets, before.offset)]]
            if skipped.offset < entry.offset:
                yield f"{inner}poll-skip", f"{words}, and skips {skipped}", [skipped, before, entry]

    def losses(self) -> Iterator[_Anomaly]:
        polled = {(each.key, each.offset): each for each in self.entries if each.op.f == "poll"}
        highest = {key: polled[key, offset] for key, offset in sorted(polled)}
        for sent in self.entries:
            if (sent.key, sent.offset) in polled:
                continue
            words = f"{sent} was acknowledged, but no poll has it"
            later = highest.get(sent.key)
            if later is not None and later.offset > sent.offset:
                yield "lost-write", f"{words}, though {later.by} has {later}", [sent, later]
            else:
                yield "unseen", words, [sent]

    def was_read_again(self) -> bool:
        """Whether a process went back to the beginning, and then polled."""
        rewound = set()
        for op, _ in self.ops:
            if op.type == "ok" and op.invocation.get(_SEEKS):
                rewound.add(op.invocation["process"])
            if op.type == "ok" and op.f == "poll" and op.invocation["process"] in rewound:
                return True
        return False


class KafkaChecker(Checker):
    """Each offset of a log has one message, and polls see all messages in order.

    A `send` has the value `[["send", key, message]]`, and `[offset, message]` in place of the
    message once it is ok. A `poll` returns `[["poll", {key: [[offset, message], …]}]]`. An `assign`
    lets its process go on from any offset. Final polls follow an operation that is marked
    `"seek-to-beginning?"`; without them, messages that no poll has seen make the verdict unknown.
    The verdict's `facts` count the anomalies by kind.

    >>> KafkaChecker().check([
    ...     {"type": "invoke", "process": 0, "f": "poll", "value": [["poll"]]},
    ...     {"type": "ok", "process": 0, "f": "poll", "value": [["poll", {"a": [[0, 9]]}]]}]).facts
    {'unexpected': 1}
    """

    name = "kafka"

    @of_clients
    def check(self, history: list[dict[str, Any]]) -> Verdict:
        """Invalid: with the first anomaly."""
        logs = _Logs(history)
        found = [*logs.contradictions(), *logs.disorder(), *logs.losses()]
        facts = dict(collections.Counter(kind for kind, _, _ in found))
        if not found:
            return Verdict(self.name, True)
        kind, words, proof = min(found, key=lambda anomaly: anomaly[0] == "unseen")
        if kind == "unseen" and not logs.was_read_again():
            return Verdict(self.name, None, f"{words}, and no final poll completed", facts)
        return Verdict(self.name, False, f"{kind}: {words}", facts, [each.op for each in proof])
