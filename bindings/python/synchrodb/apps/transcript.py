"""What happened in a run of an application: commands with their replies, faults, and output."""

from __future__ import annotations

import dataclasses
import heapq
import itertools
from typing import Any

from ..display.passwords import Passwords
from ..traffic.event import Event

# Stored runs name `Event` as a class of this module.
__all__ = ["Event", "fold_transactions", "history_events", "mask_passwords"]

_MAX_SHOWN = 60
_MAX_FOLDED = 8


def mask_passwords(events: list[Event], known: Passwords) -> None:
    """Masks a run's passwords wherever else they have turned up, as in a program's output."""
    for event in events:
        if (text := known.mask(event.text)) != event.text:
            event.text, event.words = text, tuple(map(known.mask, event.words))
        event.reply = event.reply and known.mask(event.reply)
        event.note = event.note and known.mask(event.note)


def _in_one_row(commands: list[Event]) -> str:
    """Long commands lose the words after their keys, and a long transaction loses its middle."""
    texts = [each.text if len(each.text) <= _MAX_SHOWN else " ".join([*each.words[:2], "…"])
             for each in commands]
    if len(texts) > _MAX_FOLDED:
        texts[_MAX_FOLDED - 2:-1] = [f"{len(texts) - _MAX_FOLDED + 1:,} more"]
    return "; ".join(texts)


def fold_transactions(events: list[Event]) -> list[Event]:
    """The events with one command for each MULTI, its commands and its EXEC, in place of the EXEC.
    A transaction that was never sent to its end stays as it is."""
    rows: list[Event | None] = []
    begun: dict[int, list[int]] = {}
    for event in events:
        if event.protocol != "redis":
            rows.append(event)
            continue
        name = event.words[0].lower() if event.connection else ""
        if name == "multi":
            begun[event.connection] = []
        if event.connection in begun:
            begun[event.connection].append(len(rows))
        rows.append(event)
        if name in ("exec", "discard") and event.connection in begun:
            positions = begun.pop(event.connection)
            parts = [row for at in positions if (row := rows[at]) is not None]
            notes = [event.note, *(f"{part.text} was refused: {part.reply}"
                                   for part in parts[:-1] if part.error)]
            for at in positions:
                rows[at] = None
            rows[-1] = dataclasses.replace(event, text=_in_one_row(parts),
                                           note="; ".join(filter(None, notes)))
    return [row for row in rows if row is not None]


def history_events(events: list[Event]) -> list[dict[str, Any]]:
    """The commands as a history. A process of it has one command under way, as in Jepsen, so the
    numbers are not those of threads; the fields `thread` and `source` name these."""
    history: list[dict[str, Any]] = []
    commands = [event for event in events if event.kind == "command"]
    moments = [(event.time, 1, order) for order, event in enumerate(commands)]
    moments += [(event.end, 0 if event.end > event.time else 2, order)
                for order, event in enumerate(commands) if event.end is not None]
    free: list[int] = []
    fresh = itertools.count()
    invoked: dict[int, dict[str, Any]] = {}
    for time, _, order in sorted(moments):
        event = commands[order]
        if order not in invoked:
            invoked[order] = {
                "time": time, "type": "invoke", "f": event.words[0].lower(),
                "process": heapq.heappop(free) if free else next(fresh),
                "key": event.words[1] or None if len(event.words) > 1 else None,
                "value": " ".join(event.words[2:]) or None, "thread": event.lane,
                "source": "" if event.site is None else f"{event.site[0]}:{event.site[1]}"}
            history.append(invoked[order])
            continue
        kind = "info" if event.reply is None else "fail" if event.error else "ok"
        history.append({**invoked[order], "time": time, "type": kind, "value": event.reply})
        if kind != "info":
            heapq.heappush(free, invoked[order]["process"])
    return history
