"""Hashes: a few fields that are set, incremented and deleted."""

from __future__ import annotations

from ..checkers.commands import CommandModel, Data, store
from .commands import CommandWorkload


class HashModel(CommandModel):
    """A hash is its pairs of field and value, sorted."""

    def hset(self, data: Data, key: str, *pairs: str) -> int:
        before = dict(data.get(key, ()))
        after = before | dict(zip(pairs[::2], pairs[1::2], strict=True))
        return store(data, key, sorted(after.items())) - len(before)

    def hsetnx(self, data: Data, key: str, field: str, value: str) -> int:
        return 0 if self.hexists(data, key, field) else self.hset(data, key, field, value)

    def hincrby(self, data: Data, key: str, field: str, amount: str) -> int:
        total = int(self.hget(data, key, field) or 0) + int(amount)
        self.hset(data, key, field, str(total))
        return total

    def hdel(self, data: Data, key: str, *fields: str) -> int:
        before = data.get(key, ())
        return len(before) - store(data, key, (pair for pair in before if pair[0] not in fields))

    def hget(self, data: Data, key: str, field: str) -> str | None:
        return dict(data.get(key, ())).get(field)

    def hmget(self, data: Data, key: str, *fields: str) -> list[str | None]:
        return [self.hget(data, key, field) for field in fields]

    def hexists(self, data: Data, key: str, field: str) -> int:
        return int(self.hget(data, key, field) is not None)

    def hlen(self, data: Data, key: str) -> int:
        return len(data.get(key, ()))

    def hkeys(self, data: Data, key: str) -> list[str]:
        return [field for field, _ in data.get(key, ())]

    def hvals(self, data: Data, key: str) -> list[str]:
        return sorted(value for _, value in data.get(key, ()))

    def hgetall(self, data: Data, key: str) -> list[tuple[str, str]]:
        return list(data.get(key, ()))


def _sorted_pairs(reply: list[str]) -> list[list[str]]:
    return sorted(reply[at:at + 2] for at in range(0, len(reply), 2))


class Hashes(CommandWorkload):
    """Commands and transactions on hashes, judged for linearizability. The arguments are those of
    `synchrodb.workloads.commands.CommandWorkload`.

    >>> import synchrodb as sdb
    >>> run = sdb.Test(nodes=3, time_limit=2, workload=sdb.workloads.hashes()).simulate(seed=1)
    >>> run.verdict, sorted({event["f"] for event in run.history})
    ('ok', ['multi', 'read', 'read-all', 'write'])
    """

    name = "hashes"
    model = HashModel
    reads = ("HGET {key} {field}", "HMGET {key} {field} {field}", "HEXISTS {key} {field}",
             "HLEN {key}", "HKEYS {key}", "HVALS {key}", "HGETALL {key}", "EXISTS {key} {other}")
    writes = ("HSET {key} {field} {unique}", "HSET {key} {field} {unique} {field} {unique}",
              "HSETNX {key} {field} {unique}", "HINCRBY {key} {field} {unique}",
              "HDEL {key} {field}", "HDEL {key} {field} {field}")
    words = {"field": tuple("uvwxyz")}
    whole = ("HGETALL {key}",)
    canonical = {"HKEYS": sorted, "HVALS": sorted, "HGETALL": _sorted_pairs}
