"""`JsonLinesClient`: a workload's operations, answered by a program in any language."""

from __future__ import annotations

import atexit
import json
import os
import select
import subprocess
import tempfile
import time
from collections import defaultdict, deque
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from .. import _core
from ..client import NotExecuted
from ..display.passwords import without_passwords
from ..display.text import whole_log
from .key_value import KeyValueClient

_OPERATIONS = ("read", "write", "compare_and_set", "append", "increment", "transaction")
_MAX_LINE = 16 << 20
#: The program has its own timeout. It is given this many of them, and then it is killed.
_PATIENCE = 2


class _Program:
    """A running process. It answers one request at a time."""

    def __init__(self, command: tuple[str, ...]) -> None:
        self._name, self._errors = command[0], tempfile.TemporaryFile()
        try:
            self._process = subprocess.Popen(command, bufsize=0, stdin=subprocess.PIPE,
                                             stdout=subprocess.PIPE, stderr=self._errors)
        except OSError as error:
            raise _core.Error(f"client: {self._name} cannot start: {error.strerror}") from None

    def answer(self, request: Mapping[str, Any], seconds: float) -> dict[str, Any]:
        """`TimeoutError` if none comes in time."""
        assert self._process.stdin is not None and self._process.stdout is not None
        deadline, line = time.monotonic() + seconds, bytearray()
        try:
            self._process.stdin.write(json.dumps(request).encode() + b"\n")
        except BrokenPipeError:
            raise self._failure("has ended") from None
        output = select.poll()
        output.register(self._process.stdout, select.POLLIN)
        while not line.endswith(b"\n") and len(line) < _MAX_LINE:
            if not output.poll(max(deadline - time.monotonic(), 0) * 1e3):
                raise TimeoutError(f"{self._name} did not answer within {seconds:g} s")
            if not (chunk := os.read(self._process.stdout.fileno(), 1 << 16)):
                raise self._failure("has ended")
            line += chunk
        return self._parsed(bytes(line))

    def _parsed(self, line: bytes) -> dict[str, Any]:
        try:
            reply = json.loads(line)
        except ValueError:
            reply = None
        if not isinstance(reply, dict) or reply.get("type") not in ("ok", "fail", "info"):
            raise self._failure(
                f'has answered {line[:200]!r}. It must print one JSON object for each request, '
                'with the "type" "ok", "fail" or "info", and log to standard error')
        return reply

    def _failure(self, what: str) -> _core.Error:
        self._errors.seek(0)
        log = whole_log(self._errors.read(_MAX_LINE).decode(errors="replace"))
        return _core.Error(without_passwords(f"client: {self._name} {what}\n{log}".rstrip()))

    def close(self) -> None:
        """Kills it."""
        with self._errors, self._process:
            self._process.kill()


#: By command. A client leaves its node after each failure, and its program serves the next one.
_idle: dict[tuple[str, ...], deque[_Program]] = defaultdict(deque)


@atexit.register
def _close_idle() -> None:
    for programs in _idle.values():
        while programs:
            programs.pop().close()


class JsonLinesClient(KeyValueClient):
    """A client in another language. A subclass names its `command` and its `operations`.

    The program gets one JSON object a line on standard input: `f`, the name of an operation of
    `KeyValueClient`; that operation's arguments, by name; and the `address` and the `timeout`
    of the call. It answers each with one line: `{"type": "ok", "value": …}`; `"fail"` if the call
    certainly had no effect; or `"info"` if nobody knows. The last two may have an `error`.

    >>> class Echo(JsonLinesClient):
    ...     command = ["sed", "-u", 's/.*/{"type": "ok", "value": "7"}/']
    ...     operations = ["read"]
    >>> Echo("127.0.0.1:1", timeout=30).read("k", "linearizable")
    '7'
    """

    command: ClassVar[Sequence[Any]] = ()
    operations: ClassVar[Sequence[str]] = ("read", "write", "compare_and_set")

    @classmethod
    def _defines(cls, operation: str) -> bool:
        if isinstance(cls.command, str) or not cls.command:
            raise TypeError(f"{cls.__name__}.command: must be a list of words")
        if unknown := [each for each in cls.operations if each not in _OPERATIONS]:
            raise _core.InvalidInput(f"{cls.__name__}.operations: {unknown[0]!r} is none of "
                                     f"{', '.join(_OPERATIONS)}")
        return operation in cls.operations

    def _ask(self, operation: str, **arguments: Any) -> Any:
        command = tuple(map(str, self.command))
        try:
            program = _idle[command].pop()
        except IndexError:
            program = _Program(command)
        try:
            reply = program.answer({"f": operation, **arguments, "address": self.address,
                                    "timeout": self.timeout}, _PATIENCE * self.timeout)
        except BaseException:
            program.close()  # its late answer would be taken for that of the next request
            raise
        _idle[command].append(program)
        if reply["type"] != "ok":
            raise (NotExecuted if reply["type"] == "fail" else OSError)(str(reply.get("error", "")))
        return reply.get("value")

    def read(self, key: str, consistency: str) -> Any:
        return self._ask("read", key=key, consistency=consistency)

    def write(self, key: str, value: str) -> Any:
        return self._ask("write", key=key, value=value)

    def compare_and_set(self, key: str, expected: str | None, value: str) -> Any:
        return self._ask("compare_and_set", key=key, expected=expected, value=value)

    def append(self, key: str, suffix: str) -> Any:
        if not self._defines("append"):
            return super().append(key, suffix)
        return self._ask("append", key=key, suffix=suffix)

    def increment(self, key: str, amount: int) -> Any:
        if not self._defines("increment"):
            return super().increment(key, amount)
        return self._ask("increment", key=key, amount=amount)

    def transaction(self, expected: Mapping[str, str | None], reads: Sequence[str],
                    writes: Mapping[str, str | None]) -> Any:
        return self._ask("transaction", expected=dict(expected), reads=list(reads),
                         writes=dict(writes))
