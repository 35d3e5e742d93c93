"""Recognises the protocol of a connection by its first bytes, and hands them to its decoder."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from .._core import Unsupported
from ..display.passwords import Passwords
from ..guests.python.frames import Frame
from .event import Event
from .exchange import Exchange, OtherProtocol
from .other import OtherDecoder
from .postgres import PostgresDecoder
from .resp import ConnectionLog

if TYPE_CHECKING:
    from .http import HttpDecoder

_OPENING = re.compile(rb"(?s)(?P<redis>\*\d)"
                      rb"|(?P<http>[A-Z-]{3,20} (?:\S+ HTTP/1\.|/\S{1000}))"
                      rb"|(?P<postgres>\0\0..(?:\0\x03\0.|\x04\xd2\x16[\x2e-\x30]))")
#: These bytes may yet become one of the openings.
_UNDECIDED = re.compile(rb"(?s)\*|[A-Z-]{1,20}(?: \S{0,1000}(?: [HTP/1]{0,6})?)?"
                        rb"|\0|\0\0.{0,2}|\0\0..(?:\0|\0\x03\0?|\x04|\x04\xd2\x16?)")
#: Decoders copy what is left of a piece after a message, so long pieces are split.
_MAX_PIECE = 32_768
_LONG_IDLE_NS = 100_000_000
_BREAKS = {"ended": "{} closed the connection", "reset": "a reset broke the connection to {}",
           "refused": "{} refused the connection", "timed-out": "the connection to {} timed out"}


def _http_decoder(exchange: Exchange) -> HttpDecoder:
    try:
        from .http import HttpDecoder
    except ModuleNotFoundError as error:
        if error.name != "h11":
            raise
        raise Unsupported("HTTP: needs the package h11 (Debian: python3-h11)") from None
    return HttpDecoder(exchange)


class TrafficLog:
    """Adds what is said on one TCP connection to `events`, as seen by the process that dialled.
    `peer` names the machine at the other end. Passwords are masked, and added to `known`.

    >>> events = []
    >>> log = TrafficLog(events, "shop", "cache", Passwords())
    >>> log.sent(0, b"get cart\\r\\n")
    >>> log.received(1, b"END\\r\\n")
    >>> events[0].text, events[0].reply
    ('get cart', 'END')
    """

    def __init__(self, events: list[Event], process: str, peer: str, known: Passwords) -> None:
        self._exchange = Exchange(events, process, peer, known)
        self._decoder: HttpDecoder | PostgresDecoder | OtherDecoder | None = None
        self._redis: ConnectionLog | None = None
        #: What has been sent while the protocol is not known.
        self._opening = b""
        self._has_ended = False
        #: When bytes last passed, and for how long none had before the open requests.
        self._active_at: int | None = None
        self._idle = 0

    @property
    def awaited(self) -> Event | None:
        """The oldest request without a reply, or else a subscription of Redis."""
        return self._redis.awaited if self._redis else next(iter(self._exchange.open), None)

    @property
    def owes_replies(self) -> bool:
        """Whether a request has no reply yet."""
        return self._redis.owes_replies if self._redis else bool(self._exchange.open)

    @property
    def expects_more(self) -> bool:
        """Whether a reply or a message may still come, as far as the protocol tells."""
        decoder = self._redis or self._decoder
        return not self._has_ended and (decoder is None or decoder.expects_more)

    def sent(self, now: int, data: bytes, thread: str = "", site: Frame | None = None,
             library: Frame | None = None) -> None:
        """The process has written bytes."""
        if not data or self._has_ended:
            return
        self._exchange.now, self._exchange.writer = now, (thread, site, library)
        if not self.owes_replies:
            self._idle = self._silence(now)
        self._active_at = now
        if self._decoder or self._redis:
            self._decode(data, is_sent=True)
            return
        self._opening += data
        if found := _OPENING.match(self._opening):
            self._begin(found.lastgroup or "other")
        elif not _UNDECIDED.fullmatch(self._opening):
            self._begin("other")

    def received(self, now: int, data: bytes) -> None:
        """Bytes have reached the process."""
        if not data or self._has_ended:
            return
        if not (self._decoder or self._redis):
            self._begin("other")
        self._exchange.now = self._active_at = now
        self._idle = 0
        self._decode(data, is_sent=False)

    def _silence(self, now: int) -> int:
        return 0 if self._active_at is None else now - self._active_at

    def broke(self, now: int, how: str, is_expected: bool = False) -> None:
        """The other end has `"ended"`, `"reset"` or `"refused"` the connection, or it has
        `"timed-out"`. `is_expected`: the process had ended its own side."""
        if self._has_ended:
            return
        exchange, is_awaited = self._exchange, self.owes_replies
        exchange.is_broken = True
        idle = self._idle if is_awaited else self._silence(now)
        words = _BREAKS[how].format(exchange.peer) + (
            f", which had been idle for {idle / 1e9:.3f} s" * (idle >= _LONG_IDLE_NS))
        self.ended(now, words + "; it may have run" * (how != "refused"))
        # Many servers close a connection right after their reply.
        if not (is_awaited or is_expected) and (how != "ended" or idle >= _LONG_IDLE_NS):
            is_usual = how in ("ended", "refused")
            exchange.tell(words, "connection" if is_usual else "notice").peer = ""

    def ended(self, now: int, why: str) -> None:
        """No more replies come. Open requests get `why` as their note."""
        if self._has_ended:
            return
        if self._opening:
            self._begin("other")
        self._has_ended, self._exchange.now = True, now
        if self._redis:
            self._redis.ended(now, why)
        elif self._decoder:
            self._decoder.ended(why)
        while self._exchange.open:
            request = self._exchange.open.popleft()
            request.end, request.note = now, why

    def _begin(self, protocol: str) -> None:
        exchange = self._exchange
        opening, self._opening, exchange.protocol = self._opening, b"", protocol
        if protocol == "redis":
            self._redis = ConnectionLog(exchange.events, exchange.process, exchange.known,
                                        exchange.peer)
        elif protocol == "http":
            self._decoder = _http_decoder(exchange)
        else:
            self._decoder = (PostgresDecoder if protocol == "postgres" else OtherDecoder)(exchange)
        self._decode(opening, is_sent=True)

    def _decode(self, data: bytes, is_sent: bool) -> None:
        for at in range(0, len(data), _MAX_PIECE):
            piece = bytes(data[at:at + _MAX_PIECE])
            try:
                if self._redis:
                    self._decode_redis(self._redis, piece, is_sent)
                elif self._decoder:
                    (self._decoder.sent if is_sent else self._decoder.received)(piece)
            except OtherProtocol as change:
                self._exchange.protocol, self._redis = "other", None
                self._decoder = OtherDecoder(self._exchange, change.is_opaque)
                self._decode(change.rest, is_sent)

    def _decode_redis(self, log: ConnectionLog, data: bytes, is_sent: bool) -> None:
        now = self._exchange.now
        try:
            if is_sent:
                log.sent(now, data, *self._exchange.writer)
            else:
                log.received(now, data)
        except ValueError:  # Python refuses a length of thousands of digits.
            log.ended(now, "its connection does not speak Redis' protocol")
            raise OtherProtocol(data, is_opaque=True) from None
