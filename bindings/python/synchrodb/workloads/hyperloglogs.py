"""HyperLogLogs of so few elements that their counts are exact."""

from __future__ import annotations

from ..checkers.commands import CommandModel, Data
from .commands import CommandWorkload


class HyperLogLogModel(CommandModel):
    """A HyperLogLog is its elements, sorted. That holds for the workload's 32: each has one of the
    16,384 registers to itself, and the estimate is off by less than the rounding."""

    def pfadd(self, data: Data, key: str, *elements: str) -> int:
        before = data.get(key, ())
        data[key] = tuple(sorted({*before, *elements}))
        return int(data[key] != before)

    def pfmerge(self, data: Data, target: str, source: str) -> str:
        self.pfadd(data, target, *data.get(source, ()))
        return "OK"

    def pfcount(self, data: Data, *keys: str) -> int:
        return len({element for key in keys for element in data.get(key, ())})


class HyperLogLogs(CommandWorkload):
    """Commands and transactions on HyperLogLogs, judged for linearizability. The arguments are
    those of `synchrodb.workloads.commands.CommandWorkload`.

    >>> next(HyperLogLogs().invoke({"f": "write", "key": "h", "value": "PFADD h:a 3"})).commands
    (('PFADD', 'h:a', '3'),)
    """

    name = "hyperloglogs"
    model = HyperLogLogModel
    reads = ("PFCOUNT {key}", "PFCOUNT {key} {other}", "EXISTS {key} {other}")
    writes = (*("PFADD {key} {element}",) * 4, "PFADD {key} {element} {element}",
              "PFMERGE {key} {other}")
    words = {"element": range(32)}
    whole = ("PFCOUNT {key}",)
