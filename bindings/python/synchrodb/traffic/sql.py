"""How PostgreSQL's statements and values are shown."""

from __future__ import annotations

import datetime
import re
import struct
import uuid
from collections.abc import Callable

from ..display.passwords import MASK
from .exchange import Excerpt, masked, one_line, sized

_MAX_READ = 4_096
_MAX_STATEMENT = 400
_MAX_VALUE = 60
_VERB = re.compile(r"(?:/\*.*?\*/|[ (;])*+(\w*)")
_TABLE = re.compile(r"\b(?:from|into|update|table|copy|truncate|lock) "
                    r'(?:only |table |if (?:not )?exists )*+([\w."]+)')
_HOUSEKEEPING = re.compile(
    r"(?: ?(?:(?:set(?! transaction)|show|reset|deallocate|discard|unlisten|close all)\b[^;]*"
    r"|select (?:1|(?:pg_catalog\.)?(?:version|current_schema|pg_advisory_unlock_all)\(\))"
    r"|select (?:pg_catalog\.)?(?:current_setting|set_config)\([^;]*"
    r"|with recursive typeinfo_tree\b.*"
    r"|select\b[^;]*\bfrom (?:pg_catalog\.pg_(?!locks|stat)|pg_type\b)[^;]*|) ?(?:;|$))*+")
_SENSITIVE = re.compile(r"passw|secret|conninfo|dblink|crypt\(|subscription .*connection")
_STRING = (r"(?<!\w)[eE]'(?P<escaped>(?:[^'\\]|''|\\.?)*+)'?|'(?P<plain>(?:[^']|'')*+)'?"
           r"|(?P<tag>\$(?:[A-Za-z_]\w*)?\$)(?P<dollars>.*?)(?:(?P=tag)|$)")
_LITERAL = re.compile(rf"(?s)(?P<name>(?i:password)[\s=]*+)?(?:{_STRING})")
_COMMENT = re.compile(rf"(?s){_STRING}|(?P<comment>--[^\n]*)")
_PARAMETER = re.compile(r"'[^']*'|\$(\d{1,5})")
_NUMBERS = {20, 21, 23, 26, 700, 701, 1700}
_NUMBER = re.compile(rb"-?\d{1,30}(?:\.\d{1,30})?")
_BOOL = 16


def _numeric(data: bytes) -> str:
    count, weight, sign, scale = struct.unpack_from("!HhHH", data)
    digits = "".join(f"{each:04}" for each in struct.unpack_from(f"!{count}H", data, 8))
    if sign not in (0, 0x4000) or abs(weight) > 20:
        raise ValueError("not a number of an ordinary size")
    point = 4 * max(weight + 1, 0)
    digits = ("0000" * (-weight - 1) + digits).ljust(point + scale, "0")
    return f"{'-' * bool(sign)}{int(digits[:point] or 0)}.{digits[point:point + scale]}".rstrip(".")


def _timestamp(data: bytes) -> str:
    since = datetime.timedelta(microseconds=struct.unpack("!q", data)[0])
    return f"'{datetime.datetime(2000, 1, 1) + since}'"


def _unpacker(layout: str, style: str = "") -> Callable[[bytes], str]:
    return lambda data: format(struct.unpack(layout, data)[0], style).lower()


#: Readers of the binary format, by the type's OID.
_BINARY: dict[int, Callable[[bytes], str]] = {
    _BOOL: _unpacker("?"), 20: _unpacker("!q"), 21: _unpacker("!h"), 23: _unpacker("!i"),
    26: _unpacker("!I"), 700: _unpacker("!f", ".7g"), 701: _unpacker("!d"), 1114: _timestamp,
    1184: _timestamp, 1700: _numeric, 2950: lambda data: f"'{uuid.UUID(bytes=data)}'",
    3802: lambda data: literal(data[1:], 0, False)}


def literal(data: bytes | None, oid: int, is_binary: bool) -> str:
    """A parameter or a column's value as SQL would write it. `oid` is 0 for an unknown type.

    >>> literal(b"\\0\\7", 21, True), literal(b"new", 25, False), literal(None, 0, False)
    ('7', "'new'", 'NULL')
    """
    if data is None:
        return "NULL"
    if is_binary and oid in _BINARY:
        try:
            return one_line(_BINARY[oid](data), _MAX_VALUE + 3)
        except (struct.error, ValueError, OverflowError, RecursionError):
            return sized(len(data))
    if oid == _BOOL:
        return "true" if data[:1] in b"tT1" else "false"
    if (oid in _NUMBERS or not (oid or is_binary)) and _NUMBER.fullmatch(data):
        return data.decode()
    if len(data) <= _MAX_VALUE and data.isalnum():
        return f"'{data.decode()}'"
    text = Excerpt(data).text
    return sized(len(data)) if text is None else f"'{one_line(masked(text), _MAX_VALUE)}'"


class Statement:
    """One that speaks of passwords shows neither strings nor parameters, because only a parser of
    SQL could tell which of them is the password."""

    def __init__(self, sql: bytes, learn: Callable[[str], object]) -> None:
        text = sql[:_MAX_READ].decode(errors="replace") + "…" * (len(sql) > _MAX_READ)
        if "--" in text:  # On one line, such a comment would seem to go on to the end.
            text = _COMMENT.sub(lambda found: " " if found["comment"] else found[0], text)
        self.is_sensitive = bool(_SENSITIVE.search(text.lower()))
        if self.is_sensitive:
            text = _LITERAL.sub(lambda found: self._masked(found, learn), text)
        text = one_line(text if self.is_sensitive else masked(text, learn), _MAX_READ)
        lower = text.lower()
        verb, table = _VERB.match(lower), _TABLE.search(lower)
        self.verb = (verb and verb[1][:20].upper()) or "QUERY"
        self.table = table[1][:_MAX_VALUE].replace('"', "") if table else ""
        self.is_routine = bool(_HOUSEKEEPING.fullmatch(lower))
        self.text = text[:_MAX_STATEMENT] + "…" * (len(text) > _MAX_STATEMENT) or ";"
        #: The OIDs of its parameters.
        self.types: tuple[int, ...] = ()
        #: Of each of its first columns: whether it holds passwords, its OID and its format.
        self.columns: tuple[tuple[bool, int, int], ...] = ()

    @staticmethod
    def _masked(found: re.Match[str], learn: Callable[[str], object]) -> str:
        value = (found["escaped"] or found["plain"] or found["dollars"] or "").replace("''", "'")
        if found["name"]:
            learn(value)
        else:
            masked(value, learn)
        return f"{found['name'] or ''}'{MASK}'"

    def filled_in(self, values: list[str]) -> str:
        """Its text with the values in place of their parameters."""
        def value(found: re.Match[str]) -> str:
            if not 0 < (number := int(found[1] or 0)) <= len(values):
                return found[0]
            return f"'{MASK}'" if self.is_sensitive else values[number - 1]

        return one_line(_PARAMETER.sub(value, self.text), _MAX_STATEMENT) if values else self.text
