"""Judges histories of `Model`\\ s with the search of sim/check, and says what contradicts what."""

from __future__ import annotations

import sys
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from .. import _core
from ..histories.history import History
from .base import Operation, Verdict, operations
from .models import IMPOSSIBLE, Answers, Model

NAME = "linearizability"
_UNKNOWN: Any = object()  # the answer of an operation that was never answered
_NOT_ASKED = ("type", "process", "time", "index", "client", "error", "result")
# How much the search for few operations that suffice may cost.
_TRIAL_STEPS = 50_000
_MOST_TRIALS = 300
_MOST_CUTS = 12
_MOST_SHOWN = 40
_BYTES_BESIDE = 160


@dataclass(frozen=True)
class _Asked:
    """An operation of one object, as the search sees it."""

    row: int  # of the history's operations
    begin: int  # the number of its event
    end: int | None  # None: it may also never have happened
    kind: int
    operation: Operation


def judge(history: Iterable[dict], model: Model, steps: int, memory_mib: int) -> Verdict:
    """Whether there is an order that explains the history; each key on its own."""
    events = list(history)
    by_key: dict[Any, list[_Asked]] = {}
    judges: dict[Any, _Judge] = {}
    for row, (operation, begin, end) in enumerate(_numbered(events)):
        if operation.type == "fail":
            continue
        key = frozen(operation.invocation.get("key")) if model.by_key else None
        judges.setdefault(key, _Judge(model, steps, memory_mib))
        by_key.setdefault(key, []).append(
            _Asked(row, begin, end, judges[key].kind_of(operation), operation))
    facts: dict[str, Any] = {
        "model": model.name, "keys": len(by_key), "steps": 0, "exhausted": "", "key": None,
        "contradiction": None, "operations": sum(map(len, by_key.values()))}
    unknown = None
    for key, asked in by_key.items():
        word, _, spent, exhausted = judges[key].search(asked)
        facts["steps"] += spent
        if word == "invalid":
            words, accused, minimal = judges[key].explain(asked)
            facts |= {"verdict": word, "key": key}
            facts["contradiction"] = {"operations": [each.row for each in accused],
                                      "minimal": minimal, "words": words,
                                      "edn": _as_edn(events, accused)}
            return Verdict(NAME, False, words, facts, [each.operation for each in accused])
        if word == "unknown" and unknown is None:
            unknown = (key, exhausted)
    if unknown is None:
        return Verdict(NAME, True, "", {**facts, "verdict": "valid"})
    key, exhausted = unknown
    of = "" if key is None else f" for key {key!r}"
    return Verdict(NAME, None, f"the search ran out of {exhausted}{of}; the limits are steps and "
                               "memory_mib", {**facts, "verdict": "unknown", "key": key,
                                              "exhausted": exhausted})


def frozen(value: Any) -> Hashable:
    """A value that compares as lists, tuples and dicts do, and is hashable.

    >>> frozen([1, {"a": [2]}]) == frozen((1, {"a": (2,)}))
    True
    """
    if isinstance(value, (list, tuple)):
        return tuple(map(frozen, value))
    if isinstance(value, dict):
        return frozenset((key, frozen(item)) for key, item in value.items())
    if isinstance(value, (set, frozenset)):
        return frozenset(map(frozen, value))
    return value


def _numbered(events: Sequence[dict]) -> Iterable[tuple[Operation, int, int | None]]:
    """The operations with the numbers of their events; an unanswered one has no second."""
    begins = [number for number, event in enumerate(events) if event["type"] == "invoke"]
    numbers = {id(event): number for number, event in enumerate(events)}
    for operation, begin in zip(operations(events), begins, strict=True):
        told = operation.completion
        yield operation, begin, numbers[id(told)] if operation.type == "ok" else None


def _as_edn(events: Sequence[dict], accused: Sequence[_Asked]) -> str:
    chosen = {id(event) for each in accused for event in each.operation if event is not None}
    few = [event for event in events if id(event) in chosen]
    return History.from_events(few, order="lines").to_edn()


class _Judge:
    """One object: its states and the kinds of its operations as numbers, and the search."""

    def __init__(self, model: Model, steps: int, memory_mib: int):
        self._model = model
        self._limits = {"steps": steps, "memory_mib": memory_mib}
        self._kinds: list[tuple[dict[str, Any], Any]] = []
        self._kind_numbers: dict[Hashable, int] = {}
        self._states: list[Any] = []
        self._state_numbers: dict[Hashable, int] = {}
        self._initial = self._number_of(model.initial)
        self._transitions = _core.Transitions(self._next, self._bytes_of)
        self._trials = 0

    def kind_of(self, operation: Operation) -> int:
        """The number of what an operation asked, and was told."""
        asked = {name: item for name, item in operation.invocation.items()
                 if name not in _NOT_ASKED}
        asked.setdefault("value", None)
        asked.setdefault("key", None)
        told = operation.completion.get("value") \
            if operation.completion is not None and operation.type == "ok" else _UNKNOWN
        mark = (frozen(asked), frozen(told))
        try:
            number = self._kind_numbers.setdefault(mark, len(self._kinds))
        except TypeError as error:
            raise TypeError(f"history: the model needs values that can be compared: {asked!r}: "
                            f"{error}") from None
        if number == len(self._kinds):
            self._kinds.append((asked, told))
        return number

    def _number_of(self, state: Any) -> int:
        try:
            number = self._state_numbers.setdefault(state, len(self._states))
        except TypeError:
            raise TypeError(
                f"model: a state of {self._model.name} is {state!r}, which is not hashable; use a "
                "tuple for a list, a frozenset for a set, a tuple of pairs for a dict") from None
        if number == len(self._states):
            self._states.append(state)
        return number

    def _bytes_of(self, state: int) -> int:
        """What a state takes, with its places in the tables."""
        return sys.getsizeof(self._states[state]) + _BYTES_BESIDE

    def _said(self, kind: int, state: int) -> tuple[Any, Any] | None:
        """What the model answers (`_UNKNOWN`: nothing that matters), and its next state."""
        asked, _ = self._kinds[kind]
        said = self._model.step(self._states[state], dict(asked))
        if said is IMPOSSIBLE:
            return None
        if isinstance(said, Answers):
            return said.value, said.state
        if said is None and self._model.initial is not None:
            raise TypeError(
                f"model: {self._model.name}.step returned None for {asked!r}; it must return the "
                "next state, answers(value, state) or IMPOSSIBLE: is a return forgotten?")
        return _UNKNOWN, said

    def _next(self, kind: int, state: int) -> int | None:
        said = self._said(kind, state)
        if said is None:
            return None
        answer, after = said
        told = self._kinds[kind][1]
        if answer is not _UNKNOWN and told is not _UNKNOWN and frozen(answer) != frozen(told):
            return None
        return self._number_of(after)

    # ---- The search.

    def search(self, asked: Sequence[_Asked], initial: int | None = None,
               must_end_elsewhere: int | None = None,
               steps: int | None = None) -> tuple[str, list[int], int, str]:
        """The verdict, an order that explains the operations, the steps, and what ran out."""
        limits = self._limits if steps is None else {**self._limits, "steps": steps}
        return self._transitions.check(
            [(each.begin, each.end, each.kind) for each in asked],
            self._initial if initial is None else initial,
            must_end_elsewhere=must_end_elsewhere, **limits)

    def _refuted(self, asked: Sequence[_Asked], initial: int | None = None,
                 must_end_elsewhere: int | None = None) -> bool:
        self._trials += 1
        return self.search(asked, initial, must_end_elsewhere, _TRIAL_STEPS)[0] == "invalid"

    # ---- What contradicts what.

    def explain(self, asked: Sequence[_Asked]) -> tuple[str, list[_Asked], bool]:
        """Of an invalid history: words, the few operations that contradict each other, and whether
        none of them can be spared."""
        few = self._until_failure(asked)
        state, few = self._since_quiet(few)
        listed, minimal = self._needed(few, state)
        return self._words(listed, len(few) - len(listed), state), listed, minimal

    def _until_failure(self, asked: Sequence[_Asked]) -> list[_Asked]:
        """Up to the first completion that cannot be explained: what was open then either had taken
        effect, with the answer that it got, or had not."""
        ends = sorted(each.end for each in asked if each.end is not None)

        def until(end: int) -> list[_Asked]:
            return [each if each.end is not None and each.end <= end else replace(each, end=None)
                    for each in asked if each.begin < end]

        low, high = 0, len(ends) - 1
        while low < high:
            middle = (low + high) // 2
            low, high = (low, middle) if self._refuted(until(ends[middle])) else (middle + 1, high)
        return until(ends[low])

    def _since_quiet(self, asked: list[_Asked]) -> tuple[int, list[_Asked]]:
        """The last moment at which nothing was under way and the state was certain: that state, and
        the operations from then on. The beginning is such a moment."""
        done = sorted((each for each in asked if each.end is not None),
                      key=lambda each: each.end or 0)
        cuts = []
        for place, each in enumerate(done[:-1]):
            end = each.end or 0
            if all(later.begin > end for later in done[place + 1:]):
                cuts.append(end)
        for cut in cuts[:-_MOST_CUTS - 1:-1]:
            before = [each for each in asked if each.begin < cut]
            word, order, _, _ = self.search(before, steps=_TRIAL_STEPS)
            if word != "valid":
                continue
            state = self._initial
            for place in order:
                state = self._next(before[place].kind, state) or 0
            rest = [each for each in asked if each.end is None or each.end > cut]
            if self._refuted(before, must_end_elsewhere=state) and self._refuted(rest, state):
                return state, rest
        return self._initial, asked

    def _needed(self, asked: list[_Asked], state: int) -> tuple[list[_Asked], bool]:
        """Leaves out what the contradiction does not need. What is left out may have taken effect
        once, at any time, with the answer that it got, or never."""
        kept = [each for each in asked if each.end is not None]
        kept += [each for each in asked if each.end is None]
        free: list[_Asked] = []
        size = max(1, len(kept) // 2)
        while True:
            place = 0
            while place < len(kept) and self._trials < _MOST_TRIALS:
                chunk = kept[place:place + size]
                rest = kept[:place] + kept[place + size:]
                freed = free + [replace(each, end=None) for each in chunk]
                if rest and self._refuted(_anytime(rest, freed), state):
                    kept, free = rest, freed
                else:
                    place += size
            if size == 1 or self._trials >= _MOST_TRIALS:
                break
            size //= 2
        return sorted(kept, key=lambda each: each.begin), self._trials < _MOST_TRIALS

    def _words(self, listed: list[_Asked], others: int, state: int) -> str:
        timed = any(event and event.get("time") for each in listed for event in each.operation)
        few = listed if len(listed) <= _MOST_SHOWN else listed[-_MOST_SHOWN:]
        these = "this" if len(listed) == 1 else "these"
        lines = [f"The object is in the state {self._states[state]!r} before {these}:"]
        if len(few) < len(listed):
            lines.append(f"  … {len(listed) - len(few):,} more …")
        lines += [f"  {_line(each, timed)}" for each in few]
        which = "the one other operation" if others == 1 else f"each of the {others:,} others"
        granted = f", even if {which} took effect at any moment, or never" if others else ""
        lines.append(self._conclusion(listed, state, granted))
        return "\n".join(lines)

    def _conclusion(self, listed: list[_Asked], state: int, granted: str) -> str:
        if len(listed) > 1:
            return ("No order of these operations that respects their times gives these answers"
                    f"{granted}.")
        if granted:
            return f"Nothing that had begun when this completed explains the answer{granted}."
        said = self._said(listed[0].kind, state)
        if said is None:
            return "There it cannot succeed."
        return f"There it would have returned {said[0]!r}."


def _anytime(kept: list[_Asked], freed: list[_Asked]) -> list[_Asked]:
    """The events numbered anew, so that what is free begins before all else."""
    shift = len(freed)
    return [*(replace(each, begin=place) for place, each in enumerate(freed)),
            *(replace(each, begin=each.begin + shift,
                      end=None if each.end is None else each.end + shift) for each in kept)]


def _line(each: _Asked, timed: bool) -> str:
    asked, told = each.operation
    value, answer = asked.get("value"), each.operation.value
    words = f"process {asked['process']}: {asked['f']}"
    if value is not None:
        words += f" of {value!r}"
    if each.operation.type == "ok" and answer != value:
        words += f" returned {answer!r}"

    def moment(event: dict, number: int | None) -> str:
        return f"at {event['time'] / 1e9:.6f} s" if timed else f"as event {number}"

    words += f"; began {moment(asked, each.begin)}"
    if told is None or each.operation.type != "ok":
        return f"{words}, never answered"
    return f"{words}, completed {moment(told, each.end)}" if each.end is not None else \
        f"{words}, still open"
