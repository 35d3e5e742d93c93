"""What the decoders share: a connection's requests, and excerpts without passwords."""

from __future__ import annotations

import collections
import re
import urllib.parse
from collections.abc import Callable

from ..display.passwords import MASK, Passwords, names_a_password, without_passwords
from ..guests.python.frames import Frame
from .event import Event

#: More is kept than is shown, because a password that is cut short could not be recognised.
MAX_KEPT = 1_024
_MAX_SHOWN = 100
#: Each known password makes the masking of a run slower, and some tokens change on each request.
_MAX_LEARNED = 32
_HINT = re.compile("pass|secret|token|pwd|api|://")
_NAME = re.compile(r"""(?<![\w-])([\w-]+)(?:%5D|\])?\\?["']?\s*([:=>])\s*""")
_CREDENTIAL = re.compile(r"(?i)pass|pwd|api[-_]?key|(?:access|refresh|auth|api|id)_?token"
                         r"|password_?(?:\d|confirmation|hash)")
_QUOTED = r'''(?s)"((?:\\.?|[^"\\])*)"?|\\"(.*?)(?:\\"|$)|'((?:\\.?|[^'\\])*)'?|'''
#: A field's value by the sign before it: in JSON, in a form or conninfo string, and in XML.
_VALUES = {":": re.compile(_QUOTED + r"([\[{].*|[^\s,}]*)"),
           "=": re.compile(_QUOTED + r'([^\s&"]*)'), ">": re.compile("([^<]*)")}
BINARY = re.compile(r"[\x00-\x08\x0e-\x1f\x7f\udc80-\udcff]")


class OtherProtocol(Exception):
    """The rest of a connection is not in its decoder's protocol. `rest` is what was left unread
    of the last piece. `is_opaque` says that only sizes may be shown from now on."""

    def __init__(self, rest: bytes, is_opaque: bool = False) -> None:
        super().__init__()
        self.rest, self.is_opaque = rest, is_opaque


def is_credential(name: str) -> bool:
    """Whether the value of this field or column must not be shown."""
    return names_a_password(name) or bool(_CREDENTIAL.fullmatch(name))


def masked(text: str, learn: Callable[[str], object] = len) -> str:
    """Masks the values of password-like fields, and passes each of them to `learn`.

    >>> masked('/in?user=al&password=x {"db": {"secret": "a b"}}')
    '/in?user=al&password=(password) {"db": {"secret": "(password)"}}'
    """
    if not _HINT.search(text.lower()):
        return text
    parts, done = [], 0
    for name in _NAME.finditer(text):
        if name.start() >= done and is_credential(name[1]):
            value = _VALUES[name[2]].match(text, name.end())
            if value and value.lastindex and (secret := value[value.lastindex]):
                learn(urllib.parse.unquote_plus(secret) if name[2] == "=" else secret)
                parts += [text[done:value.start(value.lastindex)], MASK]
                done = value.end(value.lastindex)
    return without_passwords("".join([*parts, text[done:]]))


def one_line(text: str, limit: int = _MAX_SHOWN) -> str:
    """The beginning of a text, with its white space collapsed and no control characters."""
    text = " ".join(text.split())
    text = text if len(text) <= limit else text[:limit] + "…"
    return text if text.isprintable() else "".join(
        each if each.isprintable() else "�" for each in text)


def sized(size: int) -> str:
    """How bytes are shown that cannot be read."""
    return f"({size:,} byte{'s' * (size != 1)})"


class Excerpt:
    """The beginning and the size of bytes that come in pieces."""

    def __init__(self, data: bytes = b"") -> None:
        self.head, self.size = data[:MAX_KEPT], len(data)

    def add(self, data: bytes) -> None:
        """Appends a piece."""
        self.head += data[:MAX_KEPT - len(self.head)]
        self.size += len(data)

    @property
    def text(self) -> str | None:
        """The beginning, unless it is binary."""
        text = self.head.decode(errors="surrogateescape")
        if self.size > len(self.head):
            text = text[:-3] + "…"  # The cut may have gone through a character.
        return None if BINARY.search(text) else text


class Exchange:
    """One connection's requests and messages. They outlive a decoder that gives up."""

    def __init__(self, events: list[Event], process: str, peer: str, known: Passwords) -> None:
        self.events, self.process, self.peer, self.known = events, process, peer, known
        self.protocol = "other"
        self.now = 0
        #: Whether the other end, or the network, has ended the connection.
        self.is_broken = False
        #: The thread, the program's line and the library's line of the last write.
        self.writer: tuple[str, Frame | None, Frame | None] = ("", None, None)
        #: The requests without a reply, the oldest first.
        self.open: collections.deque[Event] = collections.deque()
        self._number = 0
        self._learned: set[str] = set()

    def learn(self, password: str) -> None:
        """Has a password masked in the rest of the run too."""
        if len(self._learned) < _MAX_LEARNED and len(password) <= MAX_KEPT:
            self._learned.add(password)
            self.known.add(password)

    def request(self, text: str, words: tuple[str, ...], routine: bool = False) -> Event:
        """Adds a request that awaits its reply."""
        thread, site, library = self.writer
        self._number = self._number or len(self.events) + 1
        event = Event("command", self.now, text, self.process, thread, site, words,
                      library=None if library == site else library, connection=self._number,
                      peer=self.peer, protocol=self.protocol, routine=routine)
        self.events.append(event)
        self.open.append(event)
        return event

    def answer(self, event: Event, reply: str, error: bool = False) -> None:
        """Gives a request its reply, or a new one."""
        if event.end is None:  # Events compare by value, so `remove` might take its twin.
            del self.open[next(at for at, each in enumerate(self.open) if each is event)]
        event.end, event.reply, event.error = self.now, reply, error

    def tell(self, text: str, kind: str = "message") -> Event:
        """Adds what is no request."""
        self.events.append(Event(kind, self.now, text, self.process, self.writer[0],
                                 peer=self.peer, protocol=self.protocol))
        return self.events[-1]
