"""Which key a failure is about, and what happened to it, its expiry included."""

from __future__ import annotations

import dataclasses
import re

from ..traffic.event import EPOCH_NS, Event

_WITHOUT_KEY = set("acl auth client cluster command config dbsize discard echo exec flushall "
                   "flushdb function hello info keys multi ping psubscribe publish pubsub "
                   "punsubscribe quit readonly role scan script select sentinel subscribe time "
                   "unsubscribe unwatch wait".split())
_SCRIPTS = {"eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro"}
#: Where the keys are among a command's words, unless it has one, which comes first.
_KEYS = {**dict.fromkeys(("del", "exists", "mget", "unlink", "watch"), slice(1, None)),
         **dict.fromkeys(("blpop", "brpop", "bzpopmax", "bzpopmin"), slice(1, -1)),
         **dict.fromkeys(("blmove", "brpoplpush", "copy", "lmove", "rename", "rpoplpush", "smove"),
                         slice(1, 3)),
         **dict.fromkeys(("object", "xgroup", "xinfo"), slice(2, 3)), "mset": slice(1, None, 2)}
_SECOND, _MILLISECOND = 10**9, 10**6
#: Commands and options before a time to live: its unit, and whether it is a Unix time.
_EXPIRIES = {**dict.fromkeys(("ex", "expire", "setex"), (_SECOND, False)),
             **dict.fromkeys(("px", "pexpire", "psetex"), (_MILLISECOND, False)),
             **dict.fromkeys(("exat", "expireat"), (_SECOND, True)),
             **dict.fromkeys(("pxat", "pexpireat"), (_MILLISECOND, True))}
_ENDING_EXPIRY = {"del", "getdel", "getset", "mset", "persist", "rename", "set", "unlink"}
#: The key in question is among those of so many last commands.
_RECENT = 20


def keys_of(command: Event) -> tuple[str, ...]:
    """The keys that a command names.

    >>> keys_of(Event("command", 0, "", words=("EVAL", "script", "1", "lock", "token")))
    ('lock',)
    """
    words = command.words
    name = words[0].lower() if (command.kind, command.protocol) == ("command", "redis") else "ping"
    if name in _SCRIPTS:
        return words[3:3 + int(words[2])] if words[2:] and words[2].isdigit() else ()
    if name in ("xread", "xreadgroup"):
        rest = words[[*map(str.lower, words), "streams"].index("streams") + 1:]
        return rest[:len(rest) // 2]
    return () if name in _WITHOUT_KEY else words[_KEYS.get(name, slice(1, 2))]


def _expiry_set_by(command: Event) -> int | None:
    words = [word.lower() for word in command.words]
    pairs = zip(words[2:], words[3:]) if words[0] in ("set", "getex") else zip(words[:1], words[2:])
    for name, amount in pairs:
        if name in _EXPIRIES and amount.isdigit():
            unit, is_unix_time = _EXPIRIES[name]
            return int(amount) * unit + (-EPOCH_NS if is_unix_time else command.time)
    return None


def _history(key: str, commands: list[Event], end: int) -> list[Event]:
    """The commands of one key, with a notice where it expires. What a script does to an expiry
    cannot be seen, so none is told after a script that has answered."""
    rows: list[Event] = []
    expiry: Event | None = None
    for command in [*commands, Event("notice", end, "")]:
        if expiry is not None and expiry.time <= command.time:
            rows.append(expiry)
            expiry = None
        if command.kind == "command" and not command.error and command.reply not in ("nil", "0"):
            name = command.words[0].lower()
            if (at := _expiry_set_by(command)) is not None and command.reply is not None:
                expiry = Event("notice", at, f"{key} expires", command.process, command.thread)
                command = dataclasses.replace(command, note=f"it expires at {at / 1e9:.3f} s")
            elif name in _SCRIPTS | _ENDING_EXPIRY and "KEEPTTL" not in command.text.upper():
                expiry = None
        rows.append(command)
    return rows[:-1]


def _is_used_after_expiry(history: list[Event]) -> bool:
    """Whether the next command of whoever had set an expiry came too late, as for a lock."""
    late: set[str] = set()
    for row in history:
        if row.kind == "notice":
            late.add(row.lane)
        elif row.lane in late and row.words[0].lower() in _SCRIPTS | {"del", "expire", "pexpire"}:
            return True
        else:
            late.discard(row.lane)
    return False


def key_histories(events: list[Event], failure: str) -> dict[str, list[Event]]:
    """The history of the key in question: a recent one that the text of the failure names, or else
    that of the last reply, if Redis gave it. And that of a key that expired under its holder."""
    by_key: dict[str, list[Event]] = {}
    for event in events:
        for key in dict.fromkeys(keys_of(event)):
            by_key.setdefault(key, []).append(event)
    answered = sorted((event for event in events if event.reply is not None and keys_of(event)),
                      key=lambda event: event.end or 0)
    recent = [key for event in reversed(answered[-_RECENT:]) for key in keys_of(event)]
    named = [key for key in recent if re.search(f"[\"']{re.escape(key)}[\"']", failure)]
    replies = [event for event in events if event.reply and not event.is_handshake]
    if replies and max(reversed(replies), key=lambda event: event.end or 0).protocol != "redis":
        recent = []
    end = max((event.end or event.time for event in events), default=0)
    histories = {key: _history(key, commands, end) for key, commands in by_key.items()}
    expired = [key for key, history in histories.items() if _is_used_after_expiry(history)]
    return {key: histories[key] for key in (*(named or recent)[:1], *expired[-1:])}
