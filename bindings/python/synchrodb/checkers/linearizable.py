"""Linearizability, by the C++ checker."""

from __future__ import annotations

import json

from ..histories.history import History
from . import judging
from .base import Checker, of_clients
from .models import Model
from .stats import ANOTHER_VALUE

MODELS = ("register", "cas-register", "mutex", "kv")


class linearizable(Checker):  # noqa: N801 (a value's constructor reads like a function)
    """The history, key by key, could have come from one correct object.

    ``model``: ``"register"``, ``"cas-register"``, ``"mutex"`` or ``"kv"``; or an object of your
    own, a `Model`. ``steps`` and ``memory_mib`` limit the search for each key: beyond them the
    verdict is unknown.

    >>> events = [{"type": "invoke", "process": 0, "f": "read", "key": "k", "value": None},
    ...           {"type": "ok", "process": 0, "f": "read", "key": "k", "value": 3}]
    >>> linearizable("register").check(events).valid
    False
    """

    name = "linearizability"

    def __init__(self, model: str | Model | type[Model] = "cas-register", *,
                 steps: int | None = None, memory_mib: int | None = None):
        if isinstance(model, type) and issubclass(model, Model):
            model = model()
        if not isinstance(model, Model) and model not in MODELS:
            raise ValueError(f"model: {model!r} is none of {', '.join(MODELS)}, and no Model")
        self.model = model
        self.limits = {"steps": steps, "memory_mib": memory_mib}

    @of_clients
    def check(self, history):
        """Invalid: with a few operations that contradict each other; unknown: too hard."""
        if isinstance(self.model, Model):
            return judging.check(History.from_events(history), model=self.model, **self.limits)
        lines = [json.dumps({"synchrodb-history": {
            "version": 1, "model": self.model, "dialect": "jepsen-log", "initial": None}})]
        lines += [json.dumps(_line(event, index)) for index, event in enumerate(history)]
        return judging.check("\n".join(lines), format="jsonl", order="lines", **self.limits)


def _line(event, index):
    value = event.get("value")
    if event.get("key") is not None:
        value = [event["key"], value]
    line = {"index": index, "type": event["type"], "process": event["process"], "f": event["f"],
            "value": value, "time": event.get("time", index)}
    if event["type"] == "fail":
        # Only a compare-and-set that found another value tells anything by failing.
        line["error"] = "found-another" if event.get("error") == ANOTHER_VALUE else "refused"
    return line
