"""The program of an agent: a process that runs the tester's Python code on a simulated machine.

It needs only ordinary sockets and threads, so it is the same on greenlets and under the supervisor.
The tester's first message is an object, and each later one calls a method of it.
"""

from __future__ import annotations

import socket
import threading
import traceback
from collections.abc import Iterator
from typing import Any

from .. import _core
from .codec import UNPICKLABLE, Codec, framed, take_frames

#: The tester serves these addresses: the first for its requests, the second for the agent's.
REQUESTS, QUESTIONS = ("127.1.255.253", 2), ("127.1.255.253", 3)
_CHUNK = 1 << 16

codec = Codec()


def _connected(address: tuple[str, int]) -> socket.socket:
    connection = socket.socket()
    connection.settimeout(None)
    connection.connect(address)
    return connection


def _messages(connection: socket.socket) -> Iterator[Any]:
    received = bytearray()
    while chunk := connection.recv(_CHUNK):
        received += chunk
        yield from map(codec.loads, take_frames(received))


def ask(method: str, *arguments: Any) -> Any:
    """Calls a method of the agent's owner in the tester. That takes no time and meets no fault."""
    with _connected(QUESTIONS) as connection:
        connection.sendall(framed(codec.dumps((method, arguments))))
        return next(_messages(connection))


def _sendable(error: BaseException) -> BaseException:
    """The tester raises it again, where the agent's frames would be missing."""
    told = "".join(traceback.format_exception(error)).rstrip()
    try:
        copy: BaseException = codec.loads(codec.dumps(error))
    except UNPICKLABLE:
        return _core.Error(told)
    if not isinstance(error, _core.Error):
        copy.add_note(f"It was raised on a simulated machine:\n{told}")
    return copy


def serve() -> None:
    """Answers the tester until the run is over."""
    connection, sending = _connected(REQUESTS), threading.Lock()
    messages = _messages(connection)
    handler = next(messages)
    handler.begin()

    def answer(number: int, method: str, arguments: tuple[Any, ...]) -> None:
        try:
            reply = codec.dumps((number, getattr(handler, method)(*arguments), None))
        except BaseException as error:  # noqa: BLE001 (raised where the run is)
            reply = codec.dumps((number, None, _sendable(error)))
        with sending:
            connection.sendall(framed(reply))

    for number, method, arguments, is_concurrent in messages:
        if number is None:
            getattr(handler, method)(*arguments)
        elif is_concurrent:
            threading.Thread(target=answer, args=(number, method, arguments), daemon=True).start()
        else:
            answer(number, method, arguments)
