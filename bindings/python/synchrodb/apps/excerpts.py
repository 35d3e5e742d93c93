"""Which of a run's events an explanation shows."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable

from ..traffic.event import Event

#: Events shown before and after each one that is out of the ordinary, and at the end.
_CONTEXT = 4
_MAX_KEY_EVENTS = 48
_MAX_KEY_HISTORY = 12
_MAX_MENTIONS = 8
#: A reply that takes longer is late, unless its command is meant to wait.
_LATE_NS = 100_000_000
_BLOCKING = {"blpop", "brpop", "blmove", "blmpop", "brpoplpush", "bzpopmin", "bzpopmax", "bzmpop",
             "xread", "xreadgroup", "wait"}
_SIZES = re.compile(r"(?:\([\d,]+ bytes?\))+")
_REPEATING = ("command", "message", "connection")
#: What a failure's message may be about: a quoted text, or a word with a digit.
_SUBJECT = re.compile(r"""(?<!\w)['"]([^'"]{2,80})['"]|([\w-]*\d[\w-]*)""")
#: The status of HTTP and the row count of SQL are not what a reply is about.
_STATUS = re.compile(r"^\d{3}\b|\b(?:SELECT|INSERT 0|UPDATE|DELETE) \d+")

#: An event, or how many are left out.
Row = Event | int


def remark(event: Event) -> str:
    """What is out of the ordinary about a command; empty: nothing."""
    if event.kind != "command":
        return ""
    if event.reply is None:
        return f"no reply: {event.note}" if event.note else "no reply yet"
    took = (event.end or event.time) - event.time
    may_wait = event.protocol == "redis" and event.words[0].lower() in _BLOCKING
    late = took > _LATE_NS and not may_wait
    return "; ".join(filter(None, [f"the reply took {took / 1e9:.3f} s" * late, event.note]))


def is_routine(event: Event) -> bool:
    """Whether it is a login, a heartbeat, the noise of a boot or bytes without a readable word, and
    has gone as usual."""
    is_unreadable = event.protocol == "other" and _SIZES.fullmatch(event.text + (event.reply or ""))
    return bool(event.is_handshake or is_unreadable) and not remark(event) and not _is_error(event)


def _is_error(event: Event) -> bool:
    """Redis' clients provoke errors in their everyday work, such as NOSCRIPT."""
    return event.error and event.protocol != "redis"


def _around(events: list[Event], position: int, reach: int = _CONTEXT) -> range:
    return range(max(0, position - reach), min(len(events), position + reach + 1))


def _mentions(events: list[Event], message: str) -> list[int]:
    """The events that name what a failure's message names, such as a job. Of several such words
    the rarest counts. Redis' commands have the histories of their keys instead."""
    said = {at: f"{event.text} {_STATUS.sub('', event.reply or '')}"
            for at, event in enumerate(events)
            if event.kind in ("command", "message") and event.protocol != "redis"}
    found = []
    for subject in itertools.islice(_SUBJECT.finditer(message), _MAX_MENTIONS):
        word = re.compile(rf"(?<![\w.-]){re.escape(subject[1] or subject[2])}(?![\w-]|\.\d)")
        found.append([at for at, text in said.items() if word.search(text)])
    return min((each for each in found if len(each) > 1), key=len, default=[])


def _about(events: list[Event], mentions: list[int]) -> Iterable[int]:
    """The mentions, their transactions, and then what the others have done meanwhile."""
    mentions = [*mentions[:_MAX_MENTIONS // 2], *mentions[-_MAX_MENTIONS // 2:]]
    parts = [[at for at, other in enumerate(events) if other.transaction == number]
             for number in dict.fromkeys(events[at].transaction for at in mentions) if number]
    yield from mentions
    for part in parts:
        yield from [*part[:_CONTEXT], *part[-_CONTEXT:]]
    for position in mentions:
        yield from _around(events, position, 2)
    for part in parts:
        yield from range(part[0], part[-1] + 1)
        yield from _around(events, part[-1], 2)


def _disturbances(events: list[Event]) -> Iterable[int]:
    """The faults, the odd commands and the end, each with the events around it; the last first."""
    has_faults = any(event.kind == "fault" for event in events)
    chosen = set(range(len(events))[-(_CONTEXT if has_faults else _MAX_KEY_EVENTS):])
    odd = [at for at, event in enumerate(events) if event.kind in ("fault", "notice")
           or event.end is not None and (remark(event) or _is_error(event))]
    for position in odd[-_MAX_KEY_EVENTS:]:
        event = events[position]
        chosen.update(_around(events, position))
        # What the same thread or process did last and next may be far away.
        own = [at for at, other in enumerate(events) if other.kind == "command"
               and (other.lane == event.lane if event.thread else other.process == event.process)]
        chosen.update([at for at in own if at < position][-2:])
        chosen.update([at for at in own if at > position][:2])
    return sorted(chosen, reverse=True)


def _key_positions(events: list[Event], message: str) -> list[int]:
    wanted = _disturbances(events)
    if mentions := _mentions(events, message):
        about = list(dict.fromkeys(_about(events, mentions)))
        faults = [at for at, event in enumerate(events) if event.kind == "fault"]
        wanted = [*range(len(events))[-2:], *about[:_MAX_KEY_EVENTS - 2 * _CONTEXT], *faults,
                  *(wanted if faults else ())]
    return sorted(list(dict.fromkeys(wanted))[:_MAX_KEY_EVENTS])


def _without_polling(events: list[Event]) -> list[int]:
    """The positions of all events but those that repeat, with the same reply, while nothing new
    happens, and the middle of a long output. The last few are always kept."""
    last_seen: dict[tuple[object, ...], int] = {}
    last_new = 0
    kept = []
    for position, event in enumerate(events):
        gist = event.lane, event.text, event.reply
        if gist not in last_seen or event.kind not in _REPEATING or remark(event):
            last_new = position
        is_new = last_seen.get(gist, -1) < last_new and not _is_amid_output(events, position)
        if is_new or position >= len(events) - _CONTEXT:
            kept.append(position)
        last_seen[gist] = position
    return kept


def _is_amid_output(events: list[Event], position: int) -> bool:
    near = events[max(0, position - 2):position + _CONTEXT]
    return len(near) == 2 + _CONTEXT and all(
        (each.kind, each.lane) == ("output", near[0].lane) for each in near)


def excerpt(events: list[Event], message: str) -> list[Row]:
    """What tells of a failure with this message."""
    kept = _without_polling(events)
    positions = _key_positions([events[at] for at in kept], message)
    return _with_gaps(events, [kept[at] for at in positions])


def shortened(history: list[Event]) -> list[Row]:
    """The end of a key's history, and the part around its last expiry."""
    kept = _without_polling(history)
    expiries = [order for order, at in enumerate(kept) if history[at].kind == "notice"]
    around = kept[max(0, expiries[-1] - _CONTEXT):expiries[-1] + _CONTEXT + 1] if expiries else []
    return _with_gaps(history, sorted({*around, *kept[len(around) - _MAX_KEY_HISTORY:]}))


def _with_gaps(events: list[Event], positions: list[int]) -> list[Row]:
    rows: list[Row] = []
    for previous, position in zip([-1, *positions], positions):
        if position > previous + 1:
            rows.append(position - previous - 1)
        rows.append(events[position])
    return rows
