"""Streams: entries that the consumers of a group read, wait for, claim and acknowledge."""

from __future__ import annotations

from typing import Any, NamedTuple

from ..checkers.commands import CommandModel, Data
from .commands import CommandWorkload


class Stream(NamedTuple):
    """A stream with at most one group. The id ``1-N`` is kept as N."""

    entries: tuple[tuple[int, str], ...] = ()  # id, value
    added: int = 0
    delivered: int | None = None  # the last id that the group has read; None: there is no group
    pending: tuple[tuple[int, str, int], ...] = ()  # id, consumer, deliveries


class StreamModel(CommandModel):
    """A stream is a `Stream`. A blocking read takes effect at its last look at the stream."""

    def xadd(self, data: Data, key: str, _id: str, _field: str, value: str) -> str:
        stream = data.get(key, Stream())
        data[key] = stream._replace(entries=(*stream.entries, (stream.added, value)),
                                    added=stream.added + 1)
        return f"1-{stream.added}"

    def xdel(self, data: Data, key: str, id_: str) -> int:
        return _keep(data, key, [each for each in _entries(data, key) if each[0] != _number(id_)])

    def xtrim(self, data: Data, key: str, _maxlen: str, length: str) -> int:
        return _keep(data, key, _entries(data, key)[-int(length):])

    def xlen(self, data: Data, key: str) -> int:
        return len(_entries(data, key))

    def xrange(self, data: Data, key: str, _first: str, _last: str) -> list[Any]:
        return _shown(_entries(data, key))

    def xread(self, data: Data, *arguments: str) -> list[Any] | None:
        *_, count, _, key, after = arguments
        found = _after(data, key, _number(after))[:int(count)]
        return [key, _shown(found)] if found else None

    def xgroup(self, data: Data, _create: str, key: str, *_from_the_start: str) -> str:
        if _has_group(data, key):
            return "-BUSYGROUP"
        data[key] = data.get(key, Stream())._replace(delivered=-1)
        return "OK"

    def xreadgroup(self, data: Data, *arguments: str) -> Any:
        _, _, consumer, *_, count, _, key, _ = arguments
        if not _has_group(data, key):
            return "-NOGROUP"
        stream = data[key]
        found = _after(data, key, stream.delivered)[:int(count)]
        if not found:
            return None
        pending = (*stream.pending, *((number, consumer, 1) for number, _ in found))
        data[key] = stream._replace(delivered=found[-1][0], pending=pending)
        return [key, _shown(found)]

    def xack(self, data: Data, key: str, _group: str, *ids: str) -> int:
        if key not in data:
            return 0
        before = data[key].pending
        left = tuple(each for each in before if f"1-{each[0]}" not in ids)
        data[key] = data[key]._replace(pending=left)
        return len(before) - len(left)

    def xautoclaim(self, data: Data, key: str, _group: str, consumer: str, *_all: str) -> Any:
        if not _has_group(data, key):
            return "-NOGROUP"
        stream = data[key]
        values = dict(stream.entries)
        claimed = tuple((number, consumer, deliveries + 1)
                        for number, _, deliveries in stream.pending if number in values)
        deleted = [f"1-{number}" for number, _, _ in stream.pending if number not in values]
        data[key] = stream._replace(pending=claimed)
        return ["0-0", _shown([(number, values[number]) for number, _, _ in claimed]), deleted]

    def xpending(self, data: Data, key: str, *_all: str) -> Any:
        if not _has_group(data, key):
            return "-NOGROUP"
        return [[f"1-{number}", *rest] for number, *rest in data[key].pending]


def _number(id_: str) -> int:
    return int(id_.removeprefix("1-"))


def _has_group(data: Data, key: str) -> bool:
    return key in data and data[key].delivered is not None


def _entries(data: Data, key: str) -> list[tuple[int, str]]:
    return list(data.get(key, Stream()).entries)


def _after(data: Data, key: str, number: int) -> list[tuple[int, str]]:
    return [entry for entry in _entries(data, key) if entry[0] > number]


def _keep(data: Data, key: str, entries: list[tuple[int, str]]) -> int:
    """Returns how many entries are gone. A stream exists even when it is empty."""
    removed = len(_entries(data, key)) - len(entries)
    if removed:
        data[key] = data[key]._replace(entries=tuple(entries))
    return removed


def _shown(entries: list[tuple[int, str]]) -> list[Any]:
    return [[f"1-{number}", ["n", value]] for number, value in entries]


def _only_stream(reply: list[Any]) -> list[Any]:
    """Real servers send a list of pairs of key and entries; the simulator, a flat list."""
    return reply[0] if len(reply) == 1 else reply


def _without_idle_time(reply: list[Any]) -> list[Any]:
    return [[id_, consumer, deliveries] for id_, consumer, _, deliveries in reply]


class Streams(CommandWorkload):
    """Commands, transactions and blocking reads on streams with a consumer group, judged for
    linearizability. The arguments are those of `synchrodb.workloads.commands.CommandWorkload`.

    >>> op = {"f": "block", "key": "x", "value": "XREAD BLOCK 100 COUNT 2 STREAMS x:a 1-0"}
    >>> next(Streams().invoke(op)).kind
    'read'
    """

    name = "streams"
    model = StreamModel
    reads = ("XRANGE {key} - +", "XLEN {key}", "XREAD COUNT 2 STREAMS {key} 1-{number}",
             "XPENDING {key} workers - + 1000")
    # With "1-*" the server still chooses the id, but not by its clock, which no model knows.
    writes = (*("XADD {key} 1-* n {unique}",) * 4,
              *("XGROUP CREATE {key} workers 0 MKSTREAM",) * 2,
              *("XREADGROUP GROUP workers {consumer} COUNT 2 STREAMS {key} >",) * 2,
              "XACK {key} workers 1-{number} 1-{number} 1-{number}",
              "XAUTOCLAIM {key} workers {consumer} 0 0 COUNT 1000", "XDEL {key} 1-{number}",
              "XTRIM {key} MAXLEN 4")
    blocking = (*("XREADGROUP GROUP workers {consumer} BLOCK {ms} COUNT 2 STREAMS {key} >",) * 2,
                "XREAD BLOCK {ms} COUNT 2 STREAMS {key} 1-{number}")
    words = {"consumer": ("ann", "bob", "eve"), "number": range(8)}
    whole = ("XRANGE {key} - +", "XPENDING {key} workers - + 1000")
    canonical = {"XREAD": _only_stream, "XREADGROUP": _only_stream, "XPENDING": _without_idle_time}

    def _comparable(self, asked: str | list[str], reply: Any) -> Any:
        # A reader whose stream is deleted while it waits is told so; one that came later would have
        # found no group. For the order of operations these are the same.
        answer = super()._comparable(asked, reply)
        return "-NOGROUP" if answer == "-UNBLOCKED" else answer
