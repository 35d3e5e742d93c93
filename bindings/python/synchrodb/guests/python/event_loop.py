"""asyncio's own event loop, with the scheduler's waiting and the simulator's connections."""

from __future__ import annotations

import asyncio
import collections
import signal
import threading
from collections.abc import Callable, Iterable
from typing import Any

from . import frames, names, sockets
from .hashes import numbered_hash
from .reports import reporter, whereabouts
from .scheduler import Strand, scheduler

_UNSUPPORTED = ("add_reader", "add_writer", "connect_read_pipe", "connect_write_pipe",
                "create_datagram_endpoint", "create_server", "create_unix_connection",
                "create_unix_server", "sock_accept", "sock_connect", "start_tls",
                "subprocess_exec", "subprocess_shell")
_lanes: collections.Counter[str] = collections.Counter()


class Future(asyncio.Future):
    """A future whose place in a set does not depend on its address."""

    __hash__ = numbered_hash


class Task(asyncio.Task):
    """A task with a `lane` in explanations. One that runs a library's coroutine, as
    `wait_for(client.get(…))` does, counts as the task that made it, at the line `origin`."""

    __hash__ = numbered_hash

    def __init__(self, coroutine: Any, **options: Any) -> None:
        code = getattr(coroutine, "cr_code", None)
        if code is not None and frames.is_own(code.co_filename):
            _lanes[code.co_name] += 1
            self.lane, self.origin = f"{code.co_name}-{_lanes[code.co_name]}", None
        else:
            self.lane, self.origin = whereabouts()
        super().__init__(coroutine, **options)

    def frames(self) -> Iterable[frames.Frame]:
        """Where it is suspended, outermost first."""
        awaited: Any = self.get_coro()
        while (frame := getattr(awaited, "cr_frame", None)) is not None:
            yield frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name
            awaited = awaited.cr_await


class Transport(asyncio.Transport):
    """A connection to the cluster."""

    def __init__(self, loop: Loop, connection: sockets.Connection, protocol: Any) -> None:
        options = sockets.Socket()
        setattr(options, "connection", connection)
        super().__init__({"socket": options, "peername": connection.address,
                          "sockname": options.getsockname()})
        self._loop, self._connection, self._protocol = loop, connection, protocol
        self._paused = self._closing = self._at_end = False
        connection.on_change = self._deliver_soon
        protocol.connection_made(self)
        self._deliver_soon()

    def _deliver_soon(self) -> None:
        if not self._loop.is_closed():
            self._loop.call_soon_threadsafe(self._deliver)

    def _deliver(self) -> None:
        connection = self._connection
        if self._closing or self._paused:
            return
        if connection.input:
            self._protocol.data_received(connection.take(len(connection.input)))
            self._deliver_soon()
        elif connection.state in sockets.ERRORS:
            self._lose(sockets.os_error(sockets.ERRORS[connection.state]))
        elif connection.state == "ended" and not self._at_end:
            self._at_end = True
            if not self._protocol.eof_received():
                self.close()

    def _lose(self, error: OSError | None) -> None:
        if self._closing:
            return
        self._closing = True
        self._connection.close()
        if not self._loop.is_closed():
            self._loop.call_soon(self._protocol.connection_lost, error)

    def write(self, data: Any) -> None:
        if not self._closing and data:
            self._connection.write(data)

    def close(self) -> None:
        self._lose(None)

    abort = close

    def is_closing(self) -> bool:
        return self._closing

    def is_reading(self) -> bool:
        return not (self._paused or self._closing)

    def pause_reading(self) -> None:
        self._paused = True

    def resume_reading(self) -> None:
        self._paused = False
        self._deliver_soon()

    def can_write_eof(self) -> bool:
        return False

    def get_write_buffer_size(self) -> int:
        return 0

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        pass


class Loop(asyncio.BaseEventLoop):
    """An event loop in virtual time."""

    _ready: Any

    def __init__(self) -> None:
        super().__init__()
        self._selector = self
        self._waiters: list[Strand] = []
        self.set_task_factory(lambda loop, coroutine, **more: Task(coroutine, loop=loop, **more))

    def select(self, timeout: float | None) -> None:
        """What the base class asks of its selector."""
        scheduler.wait(self._waiters, lambda: self._ready, timeout)

    def _process_events(self, events: Any) -> None:
        pass

    def _write_to_self(self) -> None:
        scheduler.wake(*self._waiters)

    def create_future(self) -> Future:
        return Future(loop=self)

    async def getaddrinfo(self, host: Any, port: Any, **options: Any) -> Any:
        return names.getaddrinfo(host, port, **options)

    async def create_connection(  # type: ignore[override]
            self, protocol_factory: Callable[[], Any], host: Any = None, port: Any = None,
            **options: Any) -> tuple[Transport, Any]:
        if options.get("ssl") or options.get("sock"):
            reporter.refuse("create_connection with ssl or sock")
        connection = sockets.Connection(host, port)
        answered = self.create_future()

        def changed() -> None:
            if not answered.done():
                answered.set_result(None)
                self._write_to_self()

        connection.on_change = changed
        try:
            await answered
            if connection.state in ("refused", "timed-out"):
                raise sockets.os_error(sockets.ERRORS[connection.state])
        except BaseException:
            connection.close()
            raise
        protocol = protocol_factory()
        return Transport(self, connection, protocol), protocol

    def add_signal_handler(self, sig: int, callback: Callable[..., Any], *args: Any) -> None:
        signal.signal(sig,
                      lambda *_: self.is_closed() or self.call_soon_threadsafe(callback, *args))

    def remove_signal_handler(self, sig: int) -> bool:
        return callable(signal.signal(sig, signal.SIG_DFL))


def install() -> None:
    """Makes `Loop` the event loop of this process."""
    for name in _UNSUPPORTED:
        setattr(Loop, name, lambda *_, what=f"asyncio's {name}", **__: reporter.refuse(what))
    setattr(asyncio.DefaultEventLoopPolicy, "_loop_factory", Loop)
    # The policy's state was made for real threads.
    setattr(asyncio.DefaultEventLoopPolicy, "_Local", type(
        "_Local", (threading.local,),
        {"_loop": None, "_set_called": False}))
