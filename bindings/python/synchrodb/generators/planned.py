"""Operations that a plan lists in place of a generator, so that shrinking can remove some."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from .. import _core
from .base import Context, Generator, Pending

Op = dict[str, Any]

_OF_THE_RUN = ("type", "time", "process", "client")


@dataclass(frozen=True)
class _Listed(Generator):
    """Each operation at its time, or as soon after as its client is free."""

    left: tuple[Op, ...]

    def op(self, context: Context) -> Any:
        for place, operation in enumerate(self.left):
            if operation["client"] in context.free:
                return operation, _Listed(self.left[:place] + self.left[place + 1:])
        return (Pending(), self) if self.left else None


def generator_for(plan: _core.Plan, otherwise: Any) -> Any:
    """The generator of a plan's operations, if it lists them."""
    operations = plan.operations
    if operations is None:
        return otherwise
    return _Listed(tuple(_read(place, each) for place, each in enumerate(operations)))


def _read(place: int, planned: _core.PlannedOperation) -> Op:
    try:
        fields = json.loads(planned.json)
    except (ValueError, RecursionError):
        fields = None
    if not isinstance(fields, dict) or "f" not in fields:
        raise _core.InvalidInput(f'operations[{place}].json: must be an object with "f"')
    return {**fields, "client": planned.client, "time": round(planned.at * 1e9)}


def with_operations(plan: _core.Plan, events: Iterable[Op]) -> _core.Plan:
    """The plan with the operations that these events invoke. Raises `TypeError` for a value that
    JSON cannot express."""
    return plan.replace(operations=[
        _core.PlannedOperation(at=f"{event['time']}ns", client=event["client"], json=json.dumps(
            {name: value for name, value in event.items() if name not in _OF_THE_RUN}))
        for event in events if event["type"] == "invoke"])
