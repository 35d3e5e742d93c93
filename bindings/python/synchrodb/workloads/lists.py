"""Lists: elements, all different, that are pushed, moved, popped and waited for."""

from __future__ import annotations

from typing import Any

from ..checkers.commands import CommandModel, Data, between, store
from .commands import CommandWorkload


class ListModel(CommandModel):
    """A list is its elements. A blocking pop takes effect at one moment, like any other: when it
    gets an element, or, if it times out, when all its lists are empty."""

    undone = ("BLPOP", "BRPOP", "BLMPOP")

    def undo(self, name: str, reply: Any) -> str:
        key, taken = reply
        if name == "BLMPOP":  # the workload's takes from the left
            return " ".join(["LPUSH", key, *reversed(taken)])
        return f"{'LPUSH' if name == 'BLPOP' else 'RPUSH'} {key} {taken}"

    def lpush(self, data: Data, key: str, *elements: str) -> int:
        return store(data, key, (*reversed(elements), *data.get(key, ())))

    def rpush(self, data: Data, key: str, *elements: str) -> int:
        return store(data, key, (*data.get(key, ()), *elements))

    def rpushx(self, data: Data, key: str, element: str) -> int:
        return self.rpush(data, key, element) if key in data else 0

    def lpop(self, data: Data, key: str, count: str = "") -> Any:
        return _pop(data, key, "LEFT", count)

    def rpop(self, data: Data, key: str, count: str = "") -> Any:
        return _pop(data, key, "RIGHT", count)

    def lmove(self, data: Data, source: str, target: str, from_end: str, to_end: str) -> Any:
        element = _pop(data, source, from_end)
        if element is not None:
            (self.lpush if to_end == "LEFT" else self.rpush)(data, target, element)
        return element

    def lmpop(self, data: Data, _number: str, *arguments: str) -> Any:
        *keys, end, _, count = arguments
        return _pop_first(data, keys, end, count)

    def lset(self, data: Data, key: str, index: str, element: str) -> str:
        if self.lindex(data, key, index) is None:
            return "-ERR"
        elements = list(data[key])
        elements[int(index)] = element
        store(data, key, elements)
        return "OK"

    def ltrim(self, data: Data, key: str, first: str, last: str) -> str:
        store(data, key, self.lrange(data, key, first, last))
        return "OK"

    def blpop(self, data: Data, *arguments: str) -> Any:
        return _pop_first(data, list(arguments[:-1]), "LEFT")

    def brpop(self, data: Data, *arguments: str) -> Any:
        return _pop_first(data, list(arguments[:-1]), "RIGHT")

    def blmove(self, data: Data, *arguments: str) -> Any:
        return self.lmove(data, *arguments[:-1])

    def blmpop(self, data: Data, _timeout: str, *arguments: str) -> Any:
        return self.lmpop(data, *arguments)

    def llen(self, data: Data, key: str) -> int:
        return len(data.get(key, ()))

    def lindex(self, data: Data, key: str, index: str) -> str | None:
        elements = data.get(key, ())
        return elements[int(index)] if -len(elements) <= int(index) < len(elements) else None

    def lrange(self, data: Data, key: str, first: str, last: str) -> list[str]:
        return between(data.get(key, ()), first, last)


def _pop(data: Data, key: str, end: str, count: str = "") -> Any:
    """An element; with a count, a list of them."""
    if key not in data:
        return None
    step = 1 if end == "LEFT" else -1
    elements, number = data[key][::step], int(count or 1)
    store(data, key, elements[number:][::step])
    return list(elements[:number]) if count else elements[0]


def _pop_first(data: Data, keys: list[str], end: str, count: str = "") -> Any:
    return next(([key, _pop(data, key, end, count)] for key in keys if key in data), None)


class Lists(CommandWorkload):
    """Commands, transactions and blocking pops on lists, judged for linearizability. The arguments
    are those of `synchrodb.workloads.commands.CommandWorkload`.

    >>> next(Lists().invoke({"f": "block", "key": "l", "value": "BLPOP l:a l:b 0.1"})).commands
    (('BLPOP', 'l:a', 'l:b', '0.1'),)
    """

    name = "lists"
    model = ListModel
    reads = ("LRANGE {key} 0 -1", "LRANGE {key} {index} {index}", "LINDEX {key} {index}",
             "LLEN {key}", "EXISTS {key} {other}")
    # About as much is taken as is added, so that blocking pops often have to wait.
    writes = ("LPUSH {key} {unique}", "RPUSH {key} {unique}", "LPUSH {key} {unique} {unique}",
              "RPUSH {key} {unique} {unique}", "RPUSHX {key} {unique}", "LPOP {key}", "RPOP {key}",
              "LPOP {key} 2", "LMPOP 2 {key} {other} {end} COUNT 2",
              "LMOVE {key} {other} {end} {end}", "LSET {key} {index} {unique}",
              "LTRIM {key} {index} -1")
    blocking = ("BLPOP {key} {seconds}", "BRPOP {key} {other} {seconds}",
                "BLMOVE {key} {other} {end} {end} {seconds}",
                "BLMPOP {seconds} 2 {key} {other} LEFT COUNT 2")
    words = {"index": range(-3, 3), "end": ("LEFT", "RIGHT")}
    whole = ("LRANGE {key} 0 -1",)
