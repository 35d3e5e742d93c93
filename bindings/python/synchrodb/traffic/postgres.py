"""PostgreSQL's protocol, version 3: statements with their results, and transactions.

The server answers messages in their order, so each one that it must answer waits in a queue.
"""

from __future__ import annotations

import collections
import functools
import re
import struct
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ..display.passwords import MASK
from .event import Event
from .exchange import MAX_KEPT, Exchange, OtherProtocol, is_credential, masked, one_line, sized
from .sql import Statement, literal

_MAX_MESSAGE = 65_536
_MAX_ROWS = 3
_MAX_COLUMNS = 8
_MAX_PARAMETERS = 64
_MAX_RESULTS = 8
_MAX_PREPARED = 4_096
_MAX_REPLY = 200
_ENCRYPTION = {b"\x04\xd2\x16\x2f": "SSLRequest", b"\x04\xd2\x16\x30": "GSSENCRequest"}
_CANCEL = b"\x04\xd2\x16\x2e"
_CLEARTEXT = b"\0\0\0\3"
#: The messages that ReadyForQuery answers: the startup, Query, FunctionCall and Sync.
_UNTIL_READY = ("startup", "Q", "F", "S")
_COMMITS = re.compile(r"(?i)(?:^|;|\*/) ?(?:commit|end|prepare transaction)\b")
_TO_SAVEPOINT = re.compile(r"(?i)\brollback (?:work |transaction )?to\b")
_QUOTATION = re.compile(r'(?s)(?:(?<=near )|(?<=: ))".*')
_MALFORMED = (struct.error, ValueError, IndexError)


class _Frames:
    """Splits one direction into messages, and keeps only the beginning of a long one."""

    def __init__(self, kinds: str, is_typed: bool) -> None:
        self._kinds, self.is_typed = kinds, is_typed
        self._header, self._kind, self._body = b"", "", bytearray()
        self._size = self._missing = 0

    def split(self, data: bytes) -> Iterator[tuple[str, bytes, int]]:
        """The type, the beginning and the size of each message that the bytes complete."""
        at = 0
        while at < len(data):
            if not self._missing:
                end = at + 4 + self.is_typed - len(self._header)
                self._header, at = self._header + data[at:end], end
                if end > len(data):
                    return
                header, self._header = self._header, b""
                self._kind = chr(header[0]) if self.is_typed else "startup"
                self._size = self._missing = int.from_bytes(header[-4:], signed=True) - 4
                if self._size < 0 or self.is_typed and self._kind not in self._kinds:
                    raise ValueError("not a message of PostgreSQL")
            piece = data[at:at + self._missing]
            at, self._missing = at + len(piece), self._missing - len(piece)
            if self._missing or self._body:
                self._body += piece[:_MAX_MESSAGE - len(self._body)]
                if self._missing:
                    return
                piece, self._body = bytes(self._body), bytearray()
            yield self._kind, piece, self._size


def _numbers(body: bytes, at: int, layout: str) -> tuple[tuple[int, ...], int]:
    """A counted list of numbers, as far as it was kept, and the position after it."""
    count, width = int.from_bytes(body[at:at + 2]), struct.calcsize(layout)
    kept = min(count, (len(body) - at - 2) // width)
    numbers = struct.unpack_from(f"!{kept}{layout}", body, at + 2) if kept > 0 else ()
    return numbers, at + 2 + count * width


def _values(body: bytes, at: int, limit: int) -> tuple[list[bytes | None], int]:
    """The first values of a counted list, as far as it was kept, and the position after it."""
    values: list[bytes | None] = []
    count, at = int.from_bytes(body[at:at + 2]), at + 2
    while len(values) < count and at + 4 <= len(body):
        size, at = int.from_bytes(body[at:at + 4], signed=True), at + 4
        values.append(None if size < 0 else body[at:at + size])
        at += max(size, 0)
    return values[:limit], at


def _is_binary(formats: tuple[int, ...], at: int) -> bool:
    """A single format stands for all values."""
    return bool(formats and formats[min(at, len(formats) - 1)])


@functools.lru_cache(256)
def _columns(body: bytes) -> tuple[tuple[bool, int, int], ...]:
    columns, at = [], 2
    for _ in range(min(int.from_bytes(body[:2]), _MAX_COLUMNS)):
        end = body.index(0, at)
        oid, form = struct.unpack_from("!6xI6xH", body, end + 1)
        columns.append((is_credential(body[at:end].decode(errors="replace")), oid, form))
        at = end + 19
    return tuple(columns)


def _forget_oldest(table: dict[bytes, Any]) -> None:
    """DEALLOCATE and the end of a portal go unnoticed, so their tables need a bound."""
    if len(table) > _MAX_PREPARED:
        del table[next(iter(table))]


@dataclass(slots=True)
class _Request:
    """A message that the server has yet to answer. `kind` is its type."""

    kind: str
    statement: Statement
    event: Event | None = None
    #: The formats that its portal asks for.
    formats: tuple[int, ...] = ()
    #: The number of the transaction that it begins, if it does. No other event has this one.
    number: int = 0
    rows: list[str] = field(default_factory=list)
    results: list[str] = field(default_factory=list)
    copied: int = 0
    error: bool = False


class PostgresDecoder:
    """Follows one session."""

    def __init__(self, exchange: Exchange) -> None:
        self._exchange = exchange
        self._sent = _Frames("BCDEFHPQSXcdfp", is_typed=False)
        self._received = _Frames("123ACDEGHIKNRSTVWZcdnstv", is_typed=True)
        self._queue: collections.deque[_Request] = collections.deque()
        self._unknown = Statement(b"EXECUTE an unknown statement", len)
        self._prepared: dict[bytes, Statement] = {}
        self._portals: dict[bytes, tuple[Statement, str, tuple[int, ...]]] = {}
        #: The last Parse while it has no event, and the last Execute that a Sync may yet undo.
        self._parsed: _Request | None = None
        self._executed: _Request | None = None
        self._transaction = 0
        self._wants_cleartext = self._listens = False
        #: After an error, the server ignores all messages before the next Sync.
        self._skips = False

    @property
    def expects_more(self) -> bool:
        """Whether an answer is due, or a notification may come."""
        return bool(self._queue) or self._listens

    def sent(self, data: bytes) -> None:
        """The process has written bytes."""
        try:
            for kind, body, size in self._sent.split(data):
                self._on_sent(kind, body, size)
        except _MALFORMED:  # Without the frames, a password could not be told from a statement.
            raise OtherProtocol(data, is_opaque=True) from None

    def _ask(self, kind: str, statement: Statement, text: str,
             formats: tuple[int, ...] = ()) -> None:
        event = self._exchange.request(text, (statement.verb, statement.table, text),
                                       statement.is_routine)
        event.transaction = self._transaction
        self._listens = self._listens or "listen " in text.lower().replace("unlisten", "")
        self._enqueue(_Request(kind, statement, event, formats, len(self._exchange.events)))

    def _enqueue(self, request: _Request) -> None:
        self._skips = self._skips and request.kind != "S"
        if not self._skips:
            self._queue.append(request)
        elif request.event:
            self._exchange.answer(request.event, "skipped after an error", True)

    def _on_sent(self, kind: str, body: bytes, size: int) -> None:
        exchange = self._exchange
        if kind == "Q":
            statement = Statement(body.removesuffix(b"\0"), exchange.learn)
            self._ask(kind, statement, statement.text)
        elif kind in "PBDEHSC":
            self._on_extended(kind, body)
        elif kind == "startup":
            self._on_startup(body)
        elif kind == "p" and self._wants_cleartext:
            exchange.learn(body.removesuffix(b"\0").decode(errors="surrogateescape"))
        elif kind == "d" and self._queue:
            self._queue[0].copied += size
        elif kind == "F":
            text = f"CALL function {int.from_bytes(body[:4])}"
            self._ask(kind, Statement(text.encode(), len), text)
        elif kind == "X":
            exchange.answer(exchange.request("disconnect", ("disconnect",), routine=True), "")

    def _on_startup(self, body: bytes) -> None:
        exchange = self._exchange
        if body[:4] == _CANCEL:
            exchange.answer(exchange.request("cancel the running statement", ("cancel",)), "")
        elif name := _ENCRYPTION.get(body):
            self._queue.append(_Request("encryption", self._unknown,
                                        exchange.request(name, (name,), routine=True)))
        else:
            words = body[4:MAX_KEPT].decode(errors="replace").split("\0")
            who = one_line(" ".join(f"{key}={value}" for key, value in zip(words[::2], words[1::2])
                                    if key in ("user", "database")))
            event = exchange.request(f"connect {who}", ("connect", "", who), routine=True)
            self._queue.append(_Request("startup", self._unknown, event))
            self._sent.is_typed = True

    def _on_extended(self, kind: str, body: bytes) -> None:
        name, _, rest = body.partition(b"\0")
        if kind == "P":
            sql, _, rest = rest.partition(b"\0")
            statement = self._prepared[name] = Statement(sql, self._exchange.learn)
            statement.types = _numbers(rest, 0, "I")[0]
            self._parsed = _Request(kind, statement)
            self._enqueue(self._parsed)
        elif kind == "B":
            self._bind(name, rest)
        elif kind == "E":
            self._parsed = None
            self._ask(kind, *self._portals.get(name, (self._unknown, self._unknown.text, ())))
        elif kind == "D":
            portal = self._portals.get(name[1:]) if name[:1] == b"P" else None
            self._enqueue(_Request(kind, portal[0] if portal
                                   else self._prepared.get(name[1:], self._unknown)))
        elif kind == "C":
            if name[:1] == b"S":
                self._prepared.pop(name[1:], None)
        else:
            self._show_parse()
            if kind == "S":
                self._enqueue(_Request(kind, self._unknown))
        _forget_oldest(self._prepared)
        _forget_oldest(self._portals)

    def _show_parse(self) -> None:
        """A Parse that is sent ahead needs an event, since the process may wait for it in vain."""
        parse, self._parsed = self._parsed, None
        if parse and any(each is parse for each in reversed(self._queue)):
            text = parse.statement.text
            parse.event = self._exchange.request(
                f"prepare {text}", ("prepare", parse.statement.table, text), routine=True)
            parse.event.transaction = self._transaction

    def _bind(self, portal: bytes, body: bytes) -> None:
        name, _, body = body.partition(b"\0")
        statement = self._prepared.get(name, self._unknown)
        formats, end = _numbers(body, 0, "H")
        values, end = _values(body, end, _MAX_PARAMETERS)
        types = statement.types + (0,) * len(values)
        shown = [literal(value, types[at], _is_binary(formats, at))
                 for at, value in enumerate(values)]
        self._portals[portal] = statement, statement.filled_in(shown), _numbers(body, end, "H")[0]

    def received(self, data: bytes) -> None:
        """Bytes have reached the process."""
        if self._queue and self._queue[0].kind == "encryption" and data[:1] in b"NSG":
            answer, data = data[:1], data[1:]
            self._finish("no" if answer == b"N" else "yes")
            if answer != b"N":
                raise OtherProtocol(data, is_opaque=True)
        try:
            for kind, body, size in self._received.split(data):
                if kind in "EN":
                    self._on_error(body, is_notice=kind == "N")
                elif kind == "A":
                    channel, payload = body[4:].split(b"\0")[:2]
                    self._exchange.tell(f"NOTIFY {one_line(channel.decode(errors='replace'))}, "
                                        f"{literal(payload, 25, False)}")
                elif kind == "Z":
                    self._on_ready(body)
                elif self._queue:
                    self._on_answer(self._queue[0], kind, body, size)
        except _MALFORMED:
            raise OtherProtocol(data, is_opaque=True) from None

    def _finish(self, default: str = "ok") -> _Request:
        request = self._queue.popleft()
        if request.event:
            if not request.results:
                request.event.transaction = self._transaction
            self._exchange.answer(request.event, "; ".join(request.results) or default,
                                  request.error)
        return request

    def _on_answer(self, request: _Request, kind: str, body: bytes, size: int) -> None:
        if kind == "D":
            if len(request.rows) <= _MAX_ROWS:
                request.rows.append(self._row(request, body))
        elif kind in "CIs":
            tag = {"I": "empty", "s": "suspended"}.get(kind) or body[:-1].decode(errors="replace")
            self._on_complete(request, one_line(tag))
        elif kind == "T":
            request.statement.columns = _columns(body[:MAX_KEPT])
        elif kind == "t":
            request.statement.types = _numbers(body, 0, "I")[0]
        elif kind == "R":
            self._wants_cleartext = body == _CLEARTEXT
        elif kind == "d":
            request.copied += size
        elif kind == "G":  # The server ignores a Sync while it takes the data of a COPY.
            self._queue = collections.deque(each for each in self._queue if each.kind != "S")
        if (request.kind, kind) in (("P", "1"), ("D", "T"), ("D", "n")):
            self._finish()

    @staticmethod
    def _row(request: _Request, body: bytes) -> str:
        if len(request.rows) == _MAX_ROWS:
            return "…"
        columns = request.statement.columns + ((False, 0, 0),) * _MAX_COLUMNS
        shown = [f"'{MASK}'" if is_secret else
                 literal(value, oid, bool(form) or _is_binary(request.formats, at))
                 for at, (value, (is_secret, oid, form))
                 in enumerate(zip(_values(body, 0, _MAX_COLUMNS)[0], columns))]
        return f"({', '.join(shown)}{', …' * (int.from_bytes(body[:2]) > len(shown))})"

    def _on_complete(self, request: _Request, tag: str) -> None:
        """Tags tell of transactions too, since one Sync may follow several of them."""
        if tag in ("BEGIN", "START TRANSACTION"):
            self._transaction = self._transaction or request.number
        rows = f": {one_line(', '.join(request.rows), _MAX_REPLY)}" if request.rows else ""
        copied = f" {sized(request.copied)}" if request.copied else ""
        self._add_result(request, tag + rows + copied)
        request.rows, request.copied = [], 0
        if tag == "ROLLBACK" and request.statement.verb in ("COMMIT", "END"):
            request.error = True
        if tag in ("COMMIT", "PREPARE TRANSACTION") or (
                tag == "ROLLBACK" and not _TO_SAVEPOINT.search(request.statement.text)):
            self._transaction = 0
        if request.kind == "E":
            self._executed = self._finish()

    def _add_result(self, request: _Request, text: str) -> None:
        if request.event and (self._transaction or not request.results):
            request.event.transaction = self._transaction
        if len(request.results) >= _MAX_RESULTS:
            request.results[-2:] = ["…"]
        request.results.append(text)

    def _on_ready(self, status: bytes) -> None:
        last, self._executed = self._executed, None
        while self._queue:
            request = self._finish()
            last = request if request.event else last
            if request.kind in _UNTIL_READY:
                break
        if status == b"I":
            self._transaction = 0
        elif last and not self._transaction:  # COMMIT AND CHAIN begins one without saying so.
            self._transaction = last.number

    def _on_error(self, body: bytes, is_notice: bool) -> None:
        fields = {each[:1]: each[1:MAX_KEPT].decode(errors="replace") for each in body.split(b"\0")}
        severity, text = fields.get(b"V", fields.get(b"S", "")), fields.get(b"M", "")
        request = self._concerned()
        if request and request.statement.is_sensitive:
            text = _QUOTATION.sub(MASK, text)
        text = one_line(f"{fields.get(b'C', '')} {masked(text)}", _MAX_REPLY)
        if is_notice or request is None or request.event is None:
            if not is_notice or severity == "WARNING":
                self._exchange.tell(f"{one_line(severity)} {text}")
        else:
            request.error = True
            request.event.routine &= request.kind != "P"
            self._add_result(request, text)
            if _COMMITS.search(request.statement.text) and severity != "ERROR":
                self._transaction = 0  # A server that stops in a COMMIT may have committed.
            # ReadyForQuery does not follow a fatal error, so the reply must show at once.
            self._exchange.answer(request.event, "; ".join(request.results), True)
        if is_notice or not self._queue:
            return
        if severity in ("FATAL", "PANIC") or self._queue[0].kind in ("startup", "encryption"):
            self._queue.clear()
        elif self._queue[0].kind not in _UNTIL_READY:
            while self._queue and self._queue[0].kind != "S":
                self._queue[0].error = True
                self._finish("skipped after an error")
            self._skips = not self._queue

    def _concerned(self) -> _Request | None:
        """The request that an error belongs to. At a Sync, the implicit commit has failed."""
        for request in self._queue:
            if request.kind == "S":
                return self._executed if request is self._queue[0] else None
            if request.event:
                return request
        return None

    def ended(self, why: str) -> None:
        """Tells of a transaction that can no longer commit."""
        if self._transaction and not any(
                _COMMITS.search(each.text) or each.words[0] in ("COMMIT", "END")
                for each in self._exchange.open):
            self._exchange.tell("its open transaction is rolled back, since the connection has "
                                "ended", "notice").transaction = self._transaction
