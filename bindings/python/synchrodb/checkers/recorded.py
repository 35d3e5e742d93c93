"""Recognises Maelstrom's histories that have no model in the C++ checkers."""

from __future__ import annotations

from typing import Any

from .. import _core
from .base import Checker
from .kafka import KafkaChecker
from .replies import EchoChecker, UniqueIdsChecker

Events = list[dict[str, Any]]

_CHECKERS = (({"echo"}, EchoChecker), ({"generate"}, UniqueIdsChecker),
             ({"send", "poll", "assign", "crash"}, KafkaChecker))


def events_of(text: str | bytes, format: str, order: str) -> Events:
    """The events of clients; none if the text cannot be read."""
    try:
        return _core.read_events(text, format, order)
    except _core.InvalidInput:
        return []


def is_broadcast(events: Events) -> bool:
    """Whether it has broadcasts, and nothing else but reads."""
    return {event["f"] for event in events} - {"read"} == {"broadcast"}


def as_set(events: Events) -> Events:
    """A broadcast is the add of a set."""
    return [{**event, "f": "add"} if event["f"] == "broadcast" else event for event in events]


def checker_for(events: Events) -> Checker | None:
    """The checker that knows all these operations, if there is one."""
    asked = {event["f"] for event in events}
    return next((make() for known, make in _CHECKERS if asked and asked <= known), None)
