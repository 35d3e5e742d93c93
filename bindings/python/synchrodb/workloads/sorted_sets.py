"""Sorted sets: a few members whose scores change, popped from either end and waited for."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from ..checkers.commands import CommandModel, Data, between, store
from .commands import CommandWorkload


class SortedSetModel(CommandModel):
    """A sorted set is its pairs of an integer score and a member, in order."""

    undone = ("BZPOPMIN", "BZPOPMAX")

    def undo(self, name: str, reply: Any) -> str:
        key, member, score = reply
        return f"ZADD {key} NX {score} {member}"

    def zadd(self, data: Data, key: str, *arguments: str) -> int:
        *options, score, member = arguments
        scores = _scores(data, key)
        old, new = scores.get(member), int(score)
        if old is None:
            refused = "XX" in options
        else:
            refused = ("NX" in options or ("GT" in options and new < old)
                       or ("LT" in options and new > old))
        if refused:
            return 0
        _store(data, key, scores | {member: new})
        return int(old != new if "CH" in options else old is None)

    def zincrby(self, data: Data, key: str, amount: str, member: str) -> str:
        total = str(_scores(data, key).get(member, 0) + int(amount))
        self.zadd(data, key, total, member)
        return total

    def zrem(self, data: Data, key: str, *members: str) -> int:
        before = data.get(key, ())
        return len(before) - store(data, key, (pair for pair in before if pair[1] not in members))

    def zremrangebyscore(self, data: Data, key: str, least: str, most: str) -> int:
        return self.zrem(data, key, *self.zrangebyscore(data, key, least, most))

    def zunionstore(self, data: Data, target: str, _number: str, *arguments: str) -> int:
        *keys, _aggregate, _max = arguments
        ascending = sorted(pair for key in keys for pair in data.get(key, ()))
        return _store(data, target, {member: score for score, member in ascending})

    def zpopmin(self, data: Data, key: str, count: str = "1") -> list[str]:
        return self._take(data, key, data.get(key, ())[:int(count)])

    def zpopmax(self, data: Data, key: str, count: str = "1") -> list[str]:
        return self._take(data, key, data.get(key, ())[::-1][:int(count)])

    def bzpopmin(self, data: Data, *arguments: str) -> list[str] | None:
        key = next((key for key in arguments[:-1] if key in data), None)
        return None if key is None else [key, *self.zpopmin(data, key)]

    def bzpopmax(self, data: Data, *arguments: str) -> list[str] | None:
        key = next((key for key in arguments[:-1] if key in data), None)
        return None if key is None else [key, *self.zpopmax(data, key)]

    def zcard(self, data: Data, key: str) -> int:
        return len(data.get(key, ()))

    def zscore(self, data: Data, key: str, member: str) -> str | None:
        score = _scores(data, key).get(member)
        return None if score is None else str(score)

    def zrank(self, data: Data, key: str, member: str) -> int | None:
        members = list(_scores(data, key))
        return members.index(member) if member in members else None

    def zrange(self, data: Data, key: str, first: str, last: str, _withscores: str) -> list[str]:
        return _with_scores(between(data.get(key, ()), first, last))

    def zrangebyscore(self, data: Data, key: str, least: str, most: str) -> list[str]:
        return [member for score, member in data.get(key, ())
                if float(least) <= score <= float(most)]

    def zcount(self, data: Data, key: str, least: str, most: str) -> int:
        return len(self.zrangebyscore(data, key, least, most))

    def _take(self, data: Data, key: str, pairs: Sequence[tuple[int, str]]) -> list[str]:
        self.zrem(data, key, *(member for _, member in pairs))
        return _with_scores(pairs)


def _scores(data: Data, key: str) -> dict[str, int]:
    return {member: score for score, member in data.get(key, ())}


def _store(data: Data, key: str, scores: dict[str, int]) -> int:
    return store(data, key, sorted((score, member) for member, score in scores.items()))


def _with_scores(pairs: Iterable[tuple[int, str]]) -> list[str]:
    return [word for score, member in pairs for word in (member, str(score))]


class SortedSets(CommandWorkload):
    """Commands, transactions and blocking pops on sorted sets, judged for linearizability. The
    arguments are those of `synchrodb.workloads.commands.CommandWorkload`.

    >>> next(SortedSets().invoke({"f": "read", "key": "z", "value": "ZSCORE z:a x"})).kind
    'read'
    """

    name = "sorted-sets"
    model = SortedSetModel
    reads = ("ZRANGE {key} 0 -1 WITHSCORES", "ZRANGE {key} {index} {index} WITHSCORES",
             "ZRANGEBYSCORE {key} {score} +inf", "ZCOUNT {key} -inf {score}", "ZCARD {key}",
             "ZSCORE {key} {member}", "ZRANK {key} {member}")
    writes = ("ZADD {key} {score} {member}", "ZADD {key} CH {score} {member}",
              "ZADD {key} {condition} CH {score} {member}", "ZINCRBY {key} {score} {member}",
              "ZINCRBY {key} {unique} {member}", "ZREM {key} {member} {member}", "ZPOPMIN {key}",
              "ZPOPMAX {key} 2", "ZREMRANGEBYSCORE {key} {score} {score}",
              "ZUNIONSTORE {key} 2 {key} {other} AGGREGATE MAX")
    blocking = ("BZPOPMIN {key} {seconds}", "BZPOPMAX {key} {other} {seconds}")
    words = {"member": tuple("uvwxyz"), "score": range(-3, 10), "index": range(-3, 3),
             "condition": ("NX", "XX", "GT", "LT")}
    whole = ("ZRANGE {key} 0 -1 WITHSCORES",)
