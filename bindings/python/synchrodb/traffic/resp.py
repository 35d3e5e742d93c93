"""Redis' commands with their replies, and the messages of pub/sub."""

from __future__ import annotations

import collections
import re
from typing import Any

from ..display import passwords
from ..display.passwords import MASK, Passwords
from ..guests.python.frames import Frame
from ..resp_reader import INLINE, RespReader
from .event import Event

_MAX_SHOWN = 60
_MAX_KEPT = 65_536
_MAX_URL = 1_000
_BARE = re.compile(r"[\w:.*$>@/+=#{}()\[\]-]+", re.ASCII)
_SUBSCRIBING = {b"subscribe", b"psubscribe", b"ssubscribe", b"unsubscribe", b"punsubscribe",
                b"sunsubscribe"}
_MESSAGES = {b"message", b"pmessage", b"smessage"}
#: The commands that may hold a password, and those whose replies may.
_WITH_PASSWORDS = {"acl", "auth", "config", "hello", "migrate", "sentinel"}
_ANSWERED_WITH_PASSWORDS = {"acl", "config", "exec", "sentinel"}
#: ACL shows a password as its unsalted hash.
_PASSWORD_HASH = re.compile(rb"(?<=#)[0-9a-f]{64}")


def _scalar(mark: bytes, data: bytes) -> bytes | list[bytes] | None:
    return None if mark == b"_" else data.split() if mark == INLINE else data


def _shown(value: Any) -> str:
    """A value on one line, without control characters."""
    if type(value) is bytes and len(value) <= _MAX_SHOWN and value.isalnum():
        return value.decode()
    if value is None:
        return "nil"
    if isinstance(value, list):
        more = ", …" if len(value) > 8 else ""
        return f"[{', '.join(map(_shown, value[:8]))}{more}]"
    if b"://" in value[:_MAX_SHOWN]:  # cut short, a URL's password could not be recognised
        url = value[:_MAX_URL].decode(errors="surrogateescape")
        value = passwords.without_passwords(url).encode(errors="surrogateescape") + value[_MAX_URL:]
    text = value[:_MAX_SHOWN].decode(errors="backslashreplace") + "…" * (len(value) > _MAX_SHOWN)
    return text if _BARE.fullmatch(text) else repr(text)


def _text(value: Any) -> str:
    return value.decode(errors="surrogateescape") if isinstance(value, bytes) else ""


def _reply_without_passwords(value: Any, known: Passwords, name: str = "") -> Any:
    """`name`: the item before it, since replies list each name and then its value."""
    if isinstance(value, list):
        names = [name] * len(value) if name == "passwords" else ["", *map(_text, value)]
        return [_reply_without_passwords(item, known, its) for item, its in zip(value, names)]
    if value and (name == "passwords" or passwords.names_a_password(name)):
        known.add(_text(value))
        return MASK.encode()
    return value and _PASSWORD_HASH.sub(MASK.encode(), value)


class ConnectionLog:
    """Pairs the commands and the replies of one connection, and adds them to `events`. Their
    passwords are masked, and added to `known`."""

    def __init__(self, events: list[Event], process: str, known: Passwords | None = None,
                 peer: str = "") -> None:
        self._events, self._process, self._known = events, process, known or Passwords()
        self._peer = peer
        #: The passwords that it has sent, however short. An error may quote them.
        self._sent_passwords: set[bytes] = set()
        self._sent = RespReader(_scalar, max_kept=_MAX_KEPT)
        self._received = RespReader(_scalar, max_kept=_MAX_KEPT)
        self._open: collections.deque[Event] = collections.deque()
        self._subscriber: Event | None = None
        self._number = 0
        #: The node that its commands name, if any.
        self.server = 0
        #: Whether only such commands have been sent as clients send by themselves.
        self.is_in_handshake = True

    @property
    def awaited(self) -> Event | None:
        """The command whose reply, or whose messages, the process waits for."""
        return self._open[0] if self._open else self._subscriber

    @property
    def owes_replies(self) -> bool:
        """Whether a command has no reply yet."""
        return bool(self._open)

    @property
    def expects_more(self) -> bool:
        """Whether a reply or a message may still come."""
        return bool(self._open) or self._subscriber is not None

    def sent(self, now: int, data: bytes, thread: str, site: Frame | None,
             library: Frame | None = None) -> None:
        """The process has written bytes."""
        self._sent.feed(data)
        for _, value in iter(self._sent.take, None):
            words = tuple(map(_shown, value if isinstance(value, list) else [value]))
            if not words:
                continue
            if words[0].lower() in _WITH_PASSWORDS and isinstance(value, list):
                words = self._without_passwords(words, value)
            self._number = self._number or len(self._events) + 1
            command = Event("command", now, " ".join(words), self._process, thread, site, words,
                            library=None if library == site else library, connection=self._number,
                            server=self.server, peer=self._peer)
            self.is_in_handshake = self.is_in_handshake and command.is_handshake
            if self._open and self._open[0].thread != thread:
                command.note = (f"its connection still owes {self._open[0].thread} the reply to "
                                f"{self._open[0].text}")
            if words[0].lower().encode() in _SUBSCRIBING:
                self._subscriber = command
            self._open.append(command)
            self._events.append(command)

    def _without_passwords(self, shown: tuple[str, ...], arguments: list[Any]) -> tuple[str, ...]:
        words, texts = list(shown), list(map(_text, arguments))
        for at in passwords.positions_in_command(texts):
            sign = texts[at][:1] if texts[0].lower() == "acl" else ""
            if password := texts[at].removeprefix(sign):
                words[at] = sign + MASK
                self._known.add(password)
                self._sent_passwords.add(arguments[at])
        return tuple(words)

    def _reply_shown(self, command: Event, value: Any) -> str:
        if command.error:
            for password in sorted(self._sent_passwords):
                value = value.replace(b"'%b'" % password, b"'%b'" % MASK.encode())
            return repr(value[:200])[2:-1]
        if command.words[0].lower() in _ANSWERED_WITH_PASSWORDS:
            is_new = command.text.lower().startswith("acl genpass")
            value = _reply_without_passwords(value, self._known, "password" if is_new else "")
        return _shown(value)

    def received(self, now: int, data: bytes) -> None:
        """Bytes have reached the process."""
        self._received.feed(data)
        for mark, value in iter(self._received.take, None):
            head = value[0] if isinstance(value, list) and value else None
            if self._is_push(mark, head if isinstance(head, bytes) else b""):
                if head not in list(_SUBSCRIBING):
                    thread = self._subscriber.thread if self._subscriber else ""
                    self._events.append(Event("message", now, _shown(value), self._process, thread,
                                              peer=self._peer))
                continue
            command = self._open.popleft()
            command.end, command.error = now, mark in b"-!"
            command.reply = self._reply_shown(command, value)

    def _is_push(self, mark: bytes, head: bytes) -> bool:
        if not self._open:
            return True
        if self._subscriber is not None and head in _SUBSCRIBING:  # one comes for each channel
            return self._open[0].words[0].lower().encode() != head
        return mark == b">" or self._subscriber is not None and head in _MESSAGES

    def ended(self, now: int, why: str) -> None:
        """No more replies come."""
        while self._open:
            command = self._open.popleft()
            command.end, command.note = now, why
        self._subscriber = None
