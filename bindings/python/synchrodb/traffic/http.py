"""HTTP/1.0 and 1.1. h11 parses each message with a connection of its own, since an observer must
follow pipelines and early replies, which h11's rules for one party do not allow."""

from __future__ import annotations

import base64
import collections
import contextlib
import re
from collections.abc import Iterator

import h11

from .event import Event
from .exchange import MAX_KEPT, Excerpt, Exchange, OtherProtocol, masked, one_line, sized

_MAX_HEADERS = 131_072
_MAX_TARGET = 200
#: Shorter values of cookies are settings such as `theme=default`, which must stay readable.
_MIN_COOKIE = 8
#: A chunked reply that pauses so long after a whole line is a stream, whatever its type.
_STREAM_PAUSE_NS = 10**9
_STREAM_TYPE = re.compile(rb"event-stream|ndjson|jsonl|json-seq|stream=")
_STREAM_TARGET = re.compile(r"\b(?:watch|stream)\b")
#: A reply's parser needs to know of its request only what decides how the reply ends.
_STAND_INS = {method: h11.Request(method=method, target="/",
                                  headers=[("Host", "h"), ("Upgrade", "any")])
              for method in ("GET", "HEAD", "CONNECT")}


class _Message:
    """A request or a reply that is being read."""

    def __init__(self, parser: h11.Connection, request: Event | None = None) -> None:
        self.parser, self.request = parser, request
        self.headers: dict[bytes, bytes] = {}
        self.body = Excerpt()
        self.status = 0
        self.is_stream = False
        #: When its body last came to the end of a line, if nothing has come since.
        self.paused_at: int | None = None

    def parts(self, data: bytes) -> Iterator[object]:
        self.parser.receive_data(data)
        return iter(self.parser.next_event, h11.NEED_DATA)

    def read_headers(self, head: h11.Request | h11.Response, exchange: Exchange) -> None:
        for name, value in head.headers:
            self.headers[name] = value
            if name.endswith((b"authorization", b"cookie", b"api-key", b"-token")):
                for secret in _secrets(name, value.decode(errors="replace")):
                    exchange.learn(secret)

    def shown_body(self, exchange: Exchange | None) -> str:
        """`exchange` learns its passwords, and is left out while they may be incomplete."""
        if not self.body.size:
            return ""
        text = self.body.text
        if (text is None or self.headers.get(b"content-encoding", b"identity") != b"identity"
                or self.headers.get(b"content-type", b"").startswith(b"multipart/")):
            return sized(self.body.size)
        return one_line(masked(text, exchange.learn) if exchange else masked(text))


def _secrets(header: bytes, value: str) -> Iterator[str]:
    if header.endswith(b"cookie"):
        cookies = value.split(";")[:1 if header == b"set-cookie" else None]
        values = (cookie.partition("=")[2].strip('" ') for cookie in cookies)
        yield from (each for each in values if len(each) >= _MIN_COOKIE)
        return
    scheme, _, token = value.rpartition(" ")
    yield token
    if scheme.lower() == "basic":
        with contextlib.suppress(ValueError):
            yield base64.b64decode(token).decode(errors="replace").partition(":")[2]


class HttpDecoder:
    """Pairs requests and replies. A stream is answered by its headers, and then has messages."""

    def __init__(self, exchange: Exchange) -> None:
        self._exchange = exchange
        self._sent: _Message | None = None
        self._received: _Message | None = None
        #: The requests whose replies have not begun.
        self._waiting: collections.deque[Event] = collections.deque()

    @property
    def expects_more(self) -> bool:
        """Whether a reply, or the rest of one, is due."""
        return bool(self._waiting or self._received)

    def sent(self, data: bytes) -> None:
        """The process has written bytes."""
        try:
            while data := data if self._sent else data.lstrip(b"\r\n"):
                self._sent = self._sent or _Message(h11.Connection(h11.SERVER, _MAX_HEADERS))
                data = self._read_request(self._sent, data)
        except (h11.ProtocolError, ValueError):
            raise OtherProtocol(data) from None

    def _read_request(self, message: _Message, data: bytes) -> bytes:
        """Returns the bytes that follow the request."""
        for part in message.parts(data):
            if isinstance(part, h11.Request):
                message.read_headers(part, self._exchange)
                target = masked(part.target[:MAX_KEPT].decode(), self._exchange.learn)
                words = part.method[:20].decode(), one_line(target, _MAX_TARGET)
                message.request = self._exchange.request("", words)
                self._waiting.append(message.request)
            elif isinstance(part, h11.Data):
                message.body.add(part.data)
            else:
                self._sent = None
                break
        if request := message.request:
            body = message.shown_body(None if self._sent else self._exchange)
            key = message.headers.get(b"idempotency-key", b"").decode(errors="replace")
            request.words = *request.words[:2], body
            request.text = " ".join(filter(None, [
                *request.words[:2], key and f"Idempotency-Key: {one_line(key)}", body]))
        return b"" if self._sent else message.parser.trailing_data[0]

    def received(self, data: bytes) -> None:
        """Bytes have reached the process."""
        try:
            while data := data if self._received else data.lstrip(b"\r\n"):
                if self._received is None:
                    request = self._waiting.popleft() if self._waiting else None
                    self._received = _Message(h11.Connection(h11.CLIENT, _MAX_HEADERS), request)
                    method = request.words[0] if request else "GET"
                    self._received.parser.send(_STAND_INS.get(method, _STAND_INS["GET"]))
                data = self._read_reply(self._received, data)
        except (h11.ProtocolError, ValueError):
            raise OtherProtocol(data) from None

    def _read_reply(self, message: _Message, data: bytes) -> bytes:
        """Returns the bytes that follow the reply."""
        for part in message.parts(data):
            if isinstance(part, h11.Data):
                self._read_body(message, part)
            elif isinstance(part, h11.InformationalResponse):
                message.status = part.status_code
            elif isinstance(part, h11.Response):
                message.status = part.status_code
                message.read_headers(part, self._exchange)
                if self._announces_stream(message):
                    self._tell(message)
                    message.is_stream = True
            else:
                self._tell(message)
                self._received = None
                if part is h11.PAUSED:
                    raise OtherProtocol(message.parser.trailing_data[0])
                return message.parser.trailing_data[0]
        return b""

    @staticmethod
    def _announces_stream(message: _Message) -> bool:
        if message.status != 200 or b"content-length" in message.headers:
            return False
        return bool(_STREAM_TYPE.search(message.headers.get(b"content-type", b""))
                    or b"transfer-encoding" in message.headers and message.request
                    and _STREAM_TARGET.search(message.request.words[1]))

    def _read_body(self, message: _Message, part: h11.Data) -> None:
        now, paused_at = self._exchange.now, message.paused_at
        if not message.is_stream and paused_at is not None and now - paused_at >= _STREAM_PAUSE_NS:
            self._tell(message)
            message.is_stream = True
            if message.request:
                message.request.end = paused_at
        message.body.add(part.data)
        ends_line = part.data.endswith(b"\n")
        message.paused_at = now if part.chunk_end and ends_line else None
        if message.is_stream and (part.chunk_end if b"transfer-encoding" in message.headers
                                  else ends_line):
            self._tell(message)

    def _tell(self, message: _Message) -> None:
        """Shows the body so far, as the reply or as the next message of a stream."""
        body, message.body = message.shown_body(self._exchange), Excerpt()
        text = body if message.is_stream else f"{message.status} {body}".rstrip()
        if message.request and not message.is_stream:
            self._exchange.answer(message.request, text, message.status >= 500)
        elif text:
            self._exchange.tell(text)

    def ended(self, why: str) -> None:
        """The end of the connection completes a reply that has stated no length."""
        if (message := self._received) and message.status >= 200:
            try:
                self._read_reply(message, b"")
            except h11.ProtocolError:
                if message.is_stream and message.request:
                    message.request.note = f"its stream has ended: {why}"
