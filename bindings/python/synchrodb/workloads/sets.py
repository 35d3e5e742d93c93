"""Redis' sets: a few members that come, go, and move between two keys."""

from __future__ import annotations

from ..checkers.commands import CommandModel, Data, store
from .commands import CommandWorkload


class SetModel(CommandModel):
    """A set is its members, sorted."""

    def sadd(self, data: Data, key: str, *members: str) -> int:
        before = data.get(key, ())
        return store(data, key, sorted({*before, *members})) - len(before)

    def srem(self, data: Data, key: str, *members: str) -> int:
        before = data.get(key, ())
        return len(before) - store(data, key, (each for each in before if each not in members))

    def smove(self, data: Data, source: str, target: str, member: str) -> int:
        moved = self.srem(data, source, member)
        if moved:
            self.sadd(data, target, member)
        return moved

    def spop(self, data: Data, key: str, _more_than_there_are: str) -> list[str]:
        return list(data.pop(key, ()))

    def sunionstore(self, data: Data, target: str, key: str, other: str) -> int:
        return store(data, target, self.sunion(data, key, other))

    def sinterstore(self, data: Data, target: str, key: str, other: str) -> int:
        return store(data, target, self.sinter(data, key, other))

    def sdiffstore(self, data: Data, target: str, key: str, other: str) -> int:
        return store(data, target, self.sdiff(data, key, other))

    def smembers(self, data: Data, key: str) -> list[str]:
        return list(data.get(key, ()))

    def scard(self, data: Data, key: str) -> int:
        return len(data.get(key, ()))

    def sismember(self, data: Data, key: str, member: str) -> int:
        return int(member in data.get(key, ()))

    def smismember(self, data: Data, key: str, *members: str) -> list[int]:
        return [self.sismember(data, key, member) for member in members]

    def sunion(self, data: Data, key: str, other: str) -> list[str]:
        return sorted({*data.get(key, ()), *data.get(other, ())})

    def sinter(self, data: Data, key: str, other: str) -> list[str]:
        return [each for each in data.get(key, ()) if each in data.get(other, ())]

    def sdiff(self, data: Data, key: str, other: str) -> list[str]:
        return [each for each in data.get(key, ()) if each not in data.get(other, ())]

    def sintercard(self, data: Data, _number: str, key: str, other: str) -> int:
        return len(self.sinter(data, key, other))


class Sets(CommandWorkload):
    """Commands and transactions on Redis' sets, judged for linearizability. The arguments are those
    of `synchrodb.workloads.commands.CommandWorkload`.

    >>> op = {"f": "multi", "key": "s", "value": ["SADD s:a 1", "SCARD s:a"]}
    >>> next(Sets().invoke(op)).commands
    (('SADD', 's:a', '1'), ('SCARD', 's:a'))
    """

    name = "sets"
    model = SetModel
    reads = ("SMEMBERS {key}", "SCARD {key}", "SISMEMBER {key} {member}",
             "SMISMEMBER {key} {member} {member}", "SUNION {key} {other}", "SINTER {key} {other}",
             "SDIFF {key} {other}", "SINTERCARD 2 {key} {other}")
    # SPOP takes all members: a model cannot know which ones it would draw.
    writes = ("SADD {key} {member}", "SADD {key} {member} {member}",
              "SADD {key} {member} {member} {member}", "SREM {key} {member} {member}",
              "SMOVE {key} {other} {member}", "SPOP {key} 100",
              "S{algebra}STORE {key} {key} {other}")
    # Sets of integers alone have an encoding of their own.
    words = {"member": (1, 2, 3, 4, 5, 6, "x", "y"), "algebra": ("UNION", "INTER", "DIFF")}
    whole = ("SMEMBERS {key}",)
    canonical = dict.fromkeys(("SMEMBERS", "SPOP", "SUNION", "SINTER", "SDIFF"), sorted)
