"""Exceptions that end in a future which the program never looks at.

Python drops them, or only logs them. A failed assertion would then pass for a success.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import functools
import gc
from typing import Any

from .reports import reporter

#: The exceptions that nobody has asked for yet, by the id of their future, which this keeps alive.
_unseen: dict[int, tuple[Any, BaseException]] = {}


def _watch_pools() -> None:
    future = concurrent.futures.Future
    set_exception = future.set_exception

    def noting(self: Any, error: BaseException | None) -> None:
        if error is not None and not isinstance(error, SystemExit):
            _unseen[id(self)] = self, error
        set_exception(self, error)

    def seeing(method: Any) -> Any:
        @functools.wraps(method)
        def seen(self: Any, *arguments: Any, **named: Any) -> Any:
            try:
                return method(self, *arguments, **named)
            finally:
                _unseen.pop(id(self), None)

        return seen

    setattr(future, "set_exception", noting)
    # `Executor.map` cancels the futures that are left after it has raised the first exception.
    for name in ("result", "exception", "cancel"):
        setattr(future, name, seeing(getattr(future, name)))


def _watch_event_loops() -> None:
    log = asyncio.BaseEventLoop.default_exception_handler

    def handle(loop: Any, context: dict[str, Any]) -> None:
        if isinstance(context.get("exception"), AssertionError):
            reporter.fail(context["exception"])
        log(loop, context)

    setattr(asyncio.BaseEventLoop, "default_exception_handler", handle)


def install() -> None:
    """Watches the futures of this process."""
    _watch_pools()
    _watch_event_loops()


def report_unseen() -> None:
    """At the end of the program: fails with an exception that it never asked for, if any."""
    for _, error in _unseen.values():
        reporter.fail(error)
    # asyncio reports one when its future is destroyed, which a global variable prevents.
    for each in gc.get_objects():
        if issubclass(type(each), asyncio.Future) and each._log_traceback:
            each.get_loop().call_exception_handler(
                {"message": "never retrieved", "exception": each.exception(), "future": each})
