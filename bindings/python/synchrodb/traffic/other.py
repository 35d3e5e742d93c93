"""Any other protocol: each burst of writes is a request, and the next bytes are its reply.

Passwords stay out by one rule: nothing is shown after a word that announces credentials.
"""

from __future__ import annotations

import re

from ..display.passwords import MASK, without_passwords
from .event import Event
from .exchange import Excerpt, Exchange, one_line, sized

_MAX_HEARTBEAT = 16
_MAX_UNFINISHED = 128
#: Bytes without a word are often an acknowledgement. What comes later is no reply to them.
_MAX_REPLY_NS = 100_000_000
_RUN = re.compile(rb"[ -~]{3,}")
_LOGIN = (r"(?<!EX)PLAIN|MQTT\b|MQIsdp|sasl(?:Start|Continue)|^CONNECT(?= \{)"
          r"|(?<!\S)(?i:auth|authenticate|login|pass|apop|digest)(?!\S)")
_ANNOUNCEMENT = re.compile(
    rf"(?P<login>{_LOGIN})|(?i:pass(?:word|wd|code)|secret|pwd\b|authorization|cookie|bearer"
    r"|\bpass(?=\\?[\"'=:])|[-_]pass\b|requirepass|identified(?= )|api[-_]?key"
    r"|(?:auth|access|refresh)[-_]?token)")
#: SASL's PLAIN may come without any word: a user and a password, each after a zero byte.
_BARE_LOGIN = re.compile(rb"\0[!-~][ -~]*\0[ -~\x80-\xff]{3,}\Z")
#: After these, the next write holds credentials: a prompt, or a challenge of SMTP, IMAP or POP.
_PROMPT = re.compile(rb"(?i)password\W*\Z|\A(?:334|\+)\s")
_MECHANISM = re.compile(rb"PLAIN\0*\Z")
_CLIENT_HELLO = re.compile(rb"(?s)\x16\x03[\0-\x04]")


def _printable(burst: Excerpt) -> tuple[str, bool]:
    """The first line of a text, or the printable runs of binary bytes; and whether it is a text."""
    if (text := burst.text) is not None:
        return text.lstrip().partition("\n")[0].strip(), True
    head = _BARE_LOGIN.sub(b"\0PLAIN ...", burst.head)
    return b" ".join(_RUN.findall(head)).decode().strip(), False


def _announcements(data: bytes) -> int:
    return len(_ANNOUNCEMENT.findall(_printable(Excerpt(data))[0]))


def _shown(burst: Excerpt) -> tuple[str, bool]:
    """A burst on one line, and whether it is routine."""
    text, is_text = _printable(burst)
    is_routine = text in ("PING", "PONG") or not text and burst.size <= _MAX_HEARTBEAT
    text = without_passwords(text)
    if found := _ANNOUNCEMENT.search(text.replace(MASK, "?" * len(MASK))):
        is_routine = bool(found["login"])
        text = text[:found.end()] + f" {MASK}" * (found.end() < len(text))
    text = one_line(text)
    return text if is_text and text else f"{text} {sized(burst.size)}".lstrip(), is_routine


class OtherDecoder:
    """With `is_opaque`, and after TLS has begun, only sizes are shown."""

    expects_more = True

    def __init__(self, exchange: Exchange, is_opaque: bool = False) -> None:
        self._exchange, self._is_opaque = exchange, is_opaque
        self._burst = Excerpt()
        #: The event that shows the burst, and the burst's direction and time.
        self._event: Event | None = None
        self._moment: tuple[bool, int] | None = None
        self._hello: Event | None = None
        self._is_prompted = self._is_wordless = False
        #: The end of the earlier writes, unless a reply or a line's end has come after them.
        self._unfinished = b""

    def _extends_burst(self, data: bytes, is_sent: bool) -> bool:
        if self._moment == (is_sent, self._exchange.now):
            self._burst.add(data)
            return True
        head, was_sent = self._burst.head, self._moment is not None and self._moment[0]
        if was_sent:
            self._is_prompted = bool(_MECHANISM.search(head))
        elif _PROMPT.search(head):
            self._is_prompted = True
        goes_on = was_sent and is_sent and not head.endswith(b"\n")
        self._unfinished = (self._unfinished + head)[-_MAX_UNFINISHED:] if goes_on else b""
        self._burst, self._moment = Excerpt(data), (is_sent, self._exchange.now)
        return False

    def _close_all_but(self, count: int) -> None:
        """Nobody knows whether a reply was due, so it counts as neither lost nor late."""
        while len(self._exchange.open) > count:
            request = self._exchange.open.popleft()
            request.end, request.reply = request.time, ""

    def sent(self, data: bytes) -> None:
        """The process has written bytes."""
        if not self._extends_burst(data, True) or self._event is None:
            self._close_all_but(0)
            self._event = self._exchange.request("", ())
        event, head = self._event, self._burst.head
        if self._hello is None and _CLIENT_HELLO.match(head):
            self._hello, self._is_opaque = event, True
        if event is self._hello:
            event.text, event.routine = "TLS: encrypted", False
        elif self._is_opaque or self._is_prompted or self._unfinished and (
                _announcements(self._unfinished + head[:_MAX_UNFINISHED])
                > _announcements(head[:_MAX_UNFINISHED])):
            event.text, event.routine = sized(self._burst.size), True
        else:
            event.text, event.routine = _shown(self._burst)
        event.words = "send", "", event.text
        self._is_wordless = not self._is_opaque and not _printable(self._burst)[0]

    def received(self, data: bytes) -> None:
        """Bytes have reached the process."""
        exchange = self._exchange
        if not self._extends_burst(data, False) or self._event is None:
            if (exchange.open and exchange.now - exchange.open[0].time > _MAX_REPLY_NS
                    and self._is_wordless):
                self._close_all_but(0)
            self._event = exchange.open[0] if exchange.open else exchange.tell("")
        text, is_routine = ((sized(self._burst.size), True) if self._is_opaque
                            else _shown(self._burst))
        if self._event.kind == "command":
            exchange.answer(self._event, text)
        else:
            self._event.text, self._event.routine = text, is_routine

    def ended(self, why: str) -> None:
        """The last request is left open to get its note, unless no reply seems to be due."""
        if self._is_wordless and not self._exchange.is_broken:
            self._close_all_but(0)
