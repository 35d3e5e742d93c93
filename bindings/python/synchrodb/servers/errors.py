"""Which exceptions mean that a server gave no answer, and the words for a server that ended."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import Any

from .. import _core
from ..display.text import whole_log

#: What client libraries raise for a broken connection besides `OSError`, by module.
_OF_LIBRARIES = {"http.client": ("HTTPException",),
                 "redis.exceptions": ("ConnectionError", "TimeoutError", "InvalidResponse")}


def unknown_errors(*owners: Any) -> tuple[type[BaseException], ...]:
    """The usual ones, and the `unknown_errors` of these clusters and clients. Call it in the
    `except` clause, since a library may be imported only by the call that fails.

    >>> import http.client
    >>> issubclass(http.client.IncompleteRead, unknown_errors())
    True
    """
    errors: list[type[BaseException]] = [OSError, EOFError]
    for module, names in _OF_LIBRARIES.items():
        library = sys.modules.get(module)
        errors += [getattr(library, name) for name in names if hasattr(library, name)]
    for owner in owners:
        own = getattr(owner, "unknown_errors", ())
        errors += own if isinstance(own, (tuple, list)) else [own]
    return tuple(errors)


def no_answer(cluster: Any) -> tuple[type[BaseException], ...]:
    """What asking a cluster's server raises when it is down or slow, or its reply is malformed.

    >>> from synchrodb import Cluster
    >>> issubclass(TimeoutError, no_answer(Cluster))
    True
    """
    return (*unknown_errors(cluster, cluster.client_type), _core.Unavailable, _core.Timeout,
            _core.InvalidInput)


def reason(error: BaseException) -> str:
    """Its message, or its class if it has none.

    >>> reason(EOFError()), reason(OSError("reset"))
    ('EOFError', 'reset')
    """
    return str(error) or type(error).__name__


def last_words(output: str, exit_code: int | None) -> str:
    """The end of a server's output, with advice for the usual mistakes.

    >>> print(last_words("", 1))
    it wrote nothing; have it log to standard error
    """
    said = (f"its last words:\n{output}" if output.strip()
            else "it wrote nothing; have it log to standard error")
    if exit_code != 0:
        return said
    return f"{said.rstrip()}\na server must stay in the foreground, and not daemonize"


def whole_logs(logs: Mapping[str, str]) -> str:
    r"""The logs of servers that have not started, by their names.

    >>> print(whole_logs({"n1": "no such option\n", "n2": ""}))
    -- n1:
      no such option
    """
    return "\n".join(f"-- {name}:\n{whole_log(log)}" for name, log in logs.items() if log)
