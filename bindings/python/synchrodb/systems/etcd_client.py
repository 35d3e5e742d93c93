"""Performs a workload's Redis commands on etcd.

A plain SET is a put. Everything else reads its keys in one transaction, computes the replies here,
and commits its changes on condition that none of the keys has a newer revision. After a conflict
it starts again.
"""

from __future__ import annotations

import base64
import http.client
import json
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from .. import _core
from ..workloads.base import Call, ErrorReply, Outcome

_MAX_REPLY_BYTES = 16 << 20
# Each command's least and greatest number of words; None: any number of keys.
_WORDS = {"GET": (2, 2), "MGET": (2, None), "DEL": (2, None), "SET": (3, 5), "APPEND": (3, 3),
          "INCR": (2, 2), "INCRBY": (3, 3)}

_Values = dict[str, str | None]


def encoded(text: str) -> str:
    """A key or a value as the gateway takes it."""
    return base64.b64encode(text.encode("utf-8", "surrogateescape")).decode()


def _text(word: str | bytes) -> str:
    return word.decode("utf-8", "surrogateescape") if isinstance(word, bytes) else word


class Gateway:
    """One HTTP connection to a member's JSON gateway. `OSError` if there is none."""

    def __init__(self, address: str, timeout: float) -> None:
        self._address = address
        self._connection = http.client.HTTPConnection(address, timeout=timeout)
        self._connection.connect()

    def post(self, path: str, request: Mapping[str, Any]) -> dict[str, Any]:
        """The reply. After an `OSError`, the request may or may not take effect."""
        try:
            self._connection.request("POST", f"/v3/{path}", json.dumps(request).encode())
            body = self._connection.getresponse().read(_MAX_REPLY_BYTES)
            reply = json.loads(body)
        except http.client.HTTPException as error:
            raise OSError(f"{self._address} answers without HTTP: {error!r:.200}") from None
        except ValueError:
            raise OSError(f"{self._address} answers without JSON: {body[:200]!r}") from None
        if not isinstance(reply, dict) or "header" not in reply:
            raise OSError(f"{self._address} answers {body[:200].decode(errors='replace')}")
        return reply

    def close(self) -> None:
        """Ends the connection."""
        self._connection.close()


class EtcdClient:
    """A workload's client of one member. It retries conflicts for `timeout` seconds."""

    def __init__(self, gateway: Gateway, timeout: float) -> None:
        self._gateway = gateway
        self._timeout = timeout
        self._watched: dict[str, int] = {}  # revisions by key

    def close(self) -> None:
        """Ends the connection."""
        self._gateway.close()

    def outcome(self, call: Call) -> Outcome:
        """Performs a call. `Unsupported` names a command that has no translation."""
        commands = [[_text(word) for word in words] for words in call.commands]
        if call.kind == "request":
            raise _core.Unsupported("request(…): only a simulated Protocol understands requests")
        if call.kind == "unwatch":
            self._watched = {}
            return Outcome("ok", "OK")
        if commands == [["COMMAND"]]:  # where the keys are, for a run with keys of its own
            return Outcome("ok", [[name, -least, [], 1, 1 if most else -1, 1]
                                  for name, (least, most) in _WORDS.items()])
        try:
            if call.kind == "watch":
                self._watched = {**self._read(commands[0])[1], **self._watched}
                return Outcome("ok", "OK")
            if call.kind == "transaction":
                watched, self._watched = self._watched, {}
                return self._transact(commands, watched)
            return self._perform(commands[0], call.consistency == "stale")
        except OSError as error:  # in a read: `_commit` catches its own
            return Outcome("failed", why=str(error))

    def _perform(self, words: list[str], stale: bool) -> Outcome:
        if words[0].upper() == "SET" and len(words) == 3:
            return self._commit({words[1]: words[2]}, {}, "OK") or Outcome("failed")
        outcome = self._transact([words], {}, stale)
        return outcome._replace(reply=outcome.reply[0]) if outcome.kind == "ok" else outcome

    def _transact(self, commands: list[list[str]], watched: Mapping[str, int],
                  stale: bool = False) -> Outcome:
        keys = [*watched, *(key for words in commands for key in _keys(words))]
        deadline = time.monotonic() + self._timeout
        while time.monotonic() < deadline:
            values, revisions = self._read(keys, stale)
            if any(revisions[key] != revision for key, revision in watched.items()):
                return Outcome("ok", None)
            changes: _Values = {}
            replies = [execute(words, values, changes) for words in commands]
            if not changes:
                return Outcome("ok", replies)
            if outcome := self._commit(changes, revisions, replies):
                return outcome
        return Outcome("failed", why="other clients kept changing the keys")

    def _read(self, keys: Iterable[str], stale: bool = False) -> tuple[_Values, dict[str, int]]:
        """The values and revisions of keys at one moment. A missing key has revision 0."""
        values: _Values = dict.fromkeys(keys)
        revisions = dict.fromkeys(values, 0)
        reply = self._gateway.post("kv/txn", {"success": [
            {"request_range": {"key": encoded(key), "serializable": stale}} for key in values]})
        for key, response in zip(values, reply.get("responses", []), strict=True):
            for found in response["response_range"].get("kvs", []):
                values[key] = _text(base64.b64decode(found.get("value", "")))
                revisions[key] = int(found["mod_revision"])
        return values, revisions

    def _commit(self, changes: _Values, revisions: Mapping[str, int], reply: Any) -> Outcome | None:
        """None after a conflict."""
        request = {
            "compare": [{"key": encoded(key), "target": "MOD", "mod_revision": revision}
                        for key, revision in revisions.items()],
            "success": [{"request_delete_range": {"key": encoded(key)}} if value is None
                        else {"request_put": {"key": encoded(key), "value": encoded(value)}}
                        for key, value in changes.items()]}
        try:
            succeeded = self._gateway.post("kv/txn", request).get("succeeded")
        except OSError as error:
            return Outcome("unknown", why=str(error))
        return Outcome("ok", reply) if succeeded else None


def _keys(words: Sequence[str]) -> Sequence[str]:
    name = words[0].upper()
    least, most = _WORDS.get(name, (len(words) + 1, None))
    condition = [word.upper() for word in words[3:4]] + ["…"] * len(words[4:])
    if not least <= len(words) <= (most or len(words)) or (
            name == "SET" and condition not in ([], ["NX"], ["XX"], ["IFEQ", "…"])):
        raise _core.Unsupported(f"workload: etcd has no translation of {' '.join(words)[:100]}; it "
                                f"has {', '.join(_WORDS)}, and SET with NX, XX or IFEQ")
    return words[1:2] if most else words[1:]


def execute(words: Sequence[str], values: _Values, changes: _Values) -> Any:
    """Redis' reply to a command. What it writes goes into both `values` and `changes`.

    >>> values, changes = {"a": "1", "b": None}, {}
    >>> [execute(line.split(), values, changes) for line in ("INCR a", "SET b x XX", "MGET a b")]
    [2, None, ['2', None]]
    >>> changes
    {'a': '2'}
    """
    name, key, old = words[0].upper(), words[1], values[words[1]]
    if name in ("GET", "MGET"):
        return old if name == "GET" else [values[each] for each in words[1:]]
    written: _Values
    reply: Any
    if name == "DEL":
        written = {each: None for each in words[1:] if values[each] is not None}
        reply = len(written)
    elif name == "SET":
        allowed = len(words) == 3 or {
            "NX": old is None, "XX": old is not None, "IFEQ": old == words[-1]}[words[3].upper()]
        written, reply = ({key: words[2]}, "OK") if allowed else ({}, None)
    elif name == "APPEND":
        longer = (old or "") + words[2]
        written, reply = {key: longer}, len(longer.encode("utf-8", "surrogateescape"))
    else:
        try:
            reply = int("0" if old is None else old) + (1 if name == "INCR" else int(words[2]))
        except ValueError:
            return ErrorReply("ERR value is not an integer or out of range")
        written = {key: str(reply)}
    values.update(written)
    changes.update(written)
    return reply
