"""The operations of a history: each invocation with its completion."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple


class Operation(NamedTuple):
    """An invocation and what became of it; ``completion`` is None while that is open."""

    invocation: dict
    completion: dict | None

    @property
    def type(self) -> str:
        """``"ok"``, ``"fail"`` or ``"info"``."""
        return "info" if self.completion is None else self.completion["type"]

    @property
    def f(self) -> str:
        """What was asked."""
        return self.invocation["f"]

    @property
    def value(self) -> Any:
        """The value: of the completion when it is ok, else of the invocation."""
        event = self.completion if self.completion and self.type == "ok" else self.invocation
        return event.get("value")


def operations(history: Iterable[dict]) -> Iterator[Operation]:
    """The operations of a history of events, in the order of their invocations.

    >>> events = [{"type": "invoke", "process": 0, "f": "read"},
    ...           {"type": "ok", "process": 0, "f": "read", "value": 3}]
    >>> [(op.f, op.type, op.value) for op in operations(events)]
    [('read', 'ok', 3)]
    """
    begun: list[list] = []
    by_process: dict[Any, list] = {}
    for event in history:
        if event["type"] == "invoke":
            pair = [event, None]
            begun.append(pair)
            by_process[event["process"]] = pair
        elif event["process"] in by_process:
            by_process.pop(event["process"])[1] = event
    return iter([Operation(*pair) for pair in begun])
