"""A workload's client of etcd. Each operation is one request to a member's JSON gateway."""

from __future__ import annotations

import base64
import http.client
import json
import math
import socket
import time
from collections.abc import Mapping, Sequence
from typing import Any

from .interfaces import LeaseClient, WatchClient, WatchResponse
from .key_value import KeyValueClient, Versioned

_MAX_REPLY_BYTES = 16 << 20


def encoded(text: str) -> str:
    """A key or a value as the gateway takes it."""
    return base64.b64encode(text.encode("utf-8", "surrogateescape")).decode()


class Gateway:
    """One HTTP connection to a member's JSON gateway. `OSError` if there is none."""

    def __init__(self, address: str, timeout: float) -> None:
        self.address = address
        self._connection = http.client.HTTPConnection(address, timeout=timeout)
        self._connection.connect()

    def post(self, path: str, request: Mapping[str, Any], harmless: str = "") -> dict[str, Any]:
        """The reply; empty for an error with the `harmless` words. After an `OSError`, the request
        may or may not take effect."""
        try:
            self._connection.request("POST", f"/v3/{path}", json.dumps(request).encode())
            body = self._connection.getresponse().read(_MAX_REPLY_BYTES)
            reply = json.loads(body)
        except http.client.HTTPException as error:
            raise OSError(f"{self.address} answers without HTTP: {error!r:.200}") from None
        except ValueError:
            raise OSError(f"{self.address} answers without JSON: {body[:200]!r}") from None
        if isinstance(reply, dict):
            reply = reply.get("result", reply)  # a stream's one reply
        if harmless and harmless.encode() in body:
            return {}
        if not isinstance(reply, dict) or "header" not in reply:
            raise OSError(f"{self.address} answers {body[:200].decode(errors='replace')}")
        return reply

    def close(self) -> None:
        """Ends the connection."""
        self._connection.close()


class _WatchStream:
    """A connection of its own. HTTP/1.0 spares the chunks, so each line is a response."""

    def __init__(self, address: str, timeout: float, requests: Sequence[Any]) -> None:
        host, _, port = address.rpartition(":")
        body = "".join(map(json.dumps, requests))
        self._received, self._is_created = b"", False
        self._socket = socket.create_connection((host, int(port)), timeout)
        self._socket.sendall(
            f"POST /v3/watch HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def results(self, seconds: float) -> list[dict[str, Any]]:
        """Those that come within so many seconds. `OSError` if the stream ends before any."""
        deadline, has_ended = time.monotonic() + seconds, False
        while not has_ended and (left := deadline - time.monotonic()) > 0:
            self._socket.settimeout(left)
            try:
                data = self._socket.recv(1 << 16)
            except OSError as error:
                if isinstance(error, TimeoutError) and error.errno is None:
                    break
                data = b""
            self._received += data
            has_ended = not data or len(self._received) > _MAX_REPLY_BYTES
        *lines, self._received = self._received.split(b"\n")
        results = [json.loads(line)["result"] for line in lines if line.startswith(b'{"result"')]
        if has_ended and not results:
            raise OSError(f"the watch has ended: {b''.join(lines[-1:])[:200]!r}")
        return list(filter(self._is_of_watch, results))

    def _is_of_watch(self, result: dict[str, Any]) -> bool:
        """A notification of progress can overtake the watch's creation, and then does not cover
        it. etcd's own client drops that one too."""
        self._is_created |= "created" in result
        return self._is_created or "events" in result or "compact_revision" in result

    def close(self) -> None:
        self._socket.close()


class EtcdClient(KeyValueClient, WatchClient, LeaseClient):
    """A client of one member. `gateway`: its address, or a connection to it."""

    system = "etcd"

    def __init__(self, gateway: Gateway | str, timeout: float) -> None:
        self._gateway = Gateway(gateway, timeout) if isinstance(gateway, str) else gateway
        super().__init__(self._gateway.address, timeout)
        self._stream: _WatchStream | None = None

    def read(self, key: str, consistency: str) -> str | None:
        """A range; a stale one is what etcd calls serializable."""
        return _value(self._gateway.post(
            "kv/range", {"key": encoded(key), "serializable": consistency == "stale"}))

    def write(self, key: str, value: str) -> None:
        """A put."""
        self._gateway.post("kv/put", {"key": encoded(key), "value": encoded(value)})

    def compare_and_set(self, key: str, expected: str | None, value: str) -> bool:
        """A transaction with one comparison and one put."""
        return self.transaction({key: expected}, [], {key: value}) is not None

    def transaction(self, expected: Mapping[str, str | None], reads: Sequence[str],
                    writes: Mapping[str, str | None]) -> list[str | None] | None:
        """A transaction of etcd's own."""
        reply = self._gateway.post("kv/txn", {
            "compare": [_comparison(key, value) for key, value in expected.items()],
            "success": [*({"request_range": {"key": encoded(key)}} for key in reads),
                        *(_change(key, value) for key, value in writes.items())]})
        if not reply.get("succeeded"):
            return None
        return [_value(reply["responses"][at]["response_range"]) for at in range(len(reads))]

    def close(self) -> None:
        """Ends the connections."""
        self._gateway.close()
        if self._stream is not None:
            self._stream.close()

    # ---- Watches.

    def change(self, prefix: str, writes: Mapping[str, str | None]) -> tuple[int, list[str]]:
        """A transaction without comparisons."""
        reply = self._gateway.post("kv/txn", {"success": [
            _change(prefix + key, value) for key, value in writes.items()]})
        return int(reply["header"]["revision"]), [
            key for key, each in zip(writes, reply["responses"])
            if "response_put" in each or int(each["response_delete_range"].get("deleted", 0))]

    def snapshot(self, prefix: str) -> tuple[int, dict[str, tuple[str, int]]]:
        """A range."""
        reply = self._gateway.post("kv/range", _range(prefix))
        return int(reply["header"]["revision"]), {
            _decoded(each["key"]).removeprefix(prefix):
                (_decoded(each["value"]), int(each["mod_revision"]))
            for each in reply.get("kvs", [])}

    def compact(self, prefix: str, revision: int) -> None:
        """Of all keys."""
        self._gateway.post("kv/compaction", {"revision": revision}, "has been compacted")

    def watch(self, prefix: str, since: int, progress: bool) -> None:
        """On a stream of its own."""
        if self._stream is not None:
            self._stream.close()
        create: dict[str, Any] = {**_range(prefix), "start_revision": since,
                                  "progress_notify": progress}
        self._stream = _WatchStream(self.address, self.timeout, [
            {"create_request": create}, *[{"progress_request": {}}] * progress])

    def responses(self, prefix: str, seconds: float) -> list[WatchResponse]:
        """Without those that only create or cancel the watch."""
        if self._stream is None:
            raise OSError("the connection that watched is gone")
        return [WatchResponse(int(each["compact_revision"]), (), True) if "compact_revision" in each
                else WatchResponse(int(each["header"].get("revision", 0)), [
                    _event(event, prefix) for event in each.get("events", [])])
                for each in self._stream.results(seconds)
                if "compact_revision" in each or not {"created", "canceled"} & each.keys()]

    # ---- Leases. A lock is a key of a lease, and its token the revision that created the key.

    def acquire(self, lock: str, seconds: float) -> tuple[int, str] | None:
        """Grants a lease only if the lock looks free."""
        if self.read(lock, "stale") is not None:
            return None
        lease = self._gateway.post("lease/grant", {"TTL": math.ceil(seconds)})["ID"]
        reply = self._if_created_at(lock, 0, {"key": encoded(lock), "lease": lease})
        return (int(reply["header"]["revision"]), lease) if reply.get("succeeded") else None

    def renew(self, lock: str, token: int, lease: str) -> bool:
        """A keep-alive."""
        return int(self._gateway.post("lease/keepalive", {"ID": lease}).get("TTL", 0)) > 0

    def write_fenced(self, lock: str, token: int, lease: str) -> bool:
        """A put on condition that the lock's key is still the holder's."""
        put = {"key": encoded(f"{lock}/guarded"), "value": encoded(str(token))}
        return bool(self._if_created_at(lock, token, put).get("succeeded"))

    def release(self, lock: str, token: int, lease: str) -> None:
        """Revokes the lease."""
        self._gateway.post("kv/lease/revoke", {"ID": lease}, "lease not found")

    def _if_created_at(self, key: str, revision: int, put: Mapping[str, Any]) -> dict[str, Any]:
        return self._gateway.post("kv/txn", {
            "compare": [{"key": encoded(key), "target": "CREATE", "create_revision": revision}],
            "success": [{"request_put": put}]})


def _decoded(text: str) -> str:
    return base64.b64decode(text).decode("utf-8", "surrogateescape")


def _range(prefix: str) -> dict[str, str]:
    return {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


def _event(event: Mapping[str, Any], prefix: str) -> tuple[int, str, str | None]:
    pair = event["kv"]
    return (int(pair["mod_revision"]), _decoded(pair["key"]).removeprefix(prefix),
            None if event.get("type") == "DELETE" else _decoded(pair.get("value", "")))


def _value(response: Mapping[str, Any]) -> str | None:
    for found in response.get("kvs", []):
        return Versioned(_decoded(found.get("value", "")), int(found["mod_revision"]))
    return None


def _comparison(key: str, value: str | None) -> dict[str, Any]:
    if value is None or isinstance(value, Versioned):  # a missing key has revision 0
        revision = 0 if value is None else value.version
        return {"key": encoded(key), "target": "MOD", "mod_revision": revision}
    return {"key": encoded(key), "target": "VALUE", "value": encoded(value)}


def _change(key: str, value: str | None) -> dict[str, Any]:
    if value is None:
        return {"request_delete_range": {"key": encoded(key)}}
    return {"request_put": {"key": encoded(key), "value": encoded(value)}}
