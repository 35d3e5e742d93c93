"""Locks of files, awaited in virtual time.

The holder of such a lock may be another simulated thread or process, which cannot run while this
one waits in the kernel. So a thread only tries the lock, and sleeps between its tries.
"""

from __future__ import annotations

import errno
import fcntl
import functools
import importlib.util
from collections.abc import Callable
from typing import Any

from .file_guard import guard
from .scheduler import scheduler

_RETRY_SECONDS = 0.002
_SQLITE_BUSY, _SQLITE_READONLY, _SQLITE_CANTOPEN = 5, 8, 14


def _polling(lock: Callable[..., Any]) -> Callable[..., Any]:
    def take(file: Any, operation: int, *region: Any) -> Any:
        if operation & (fcntl.LOCK_NB | fcntl.LOCK_UN):
            return lock(file, operation, *region)
        while True:
            try:
                return lock(file, operation | fcntl.LOCK_NB, *region)
            except OSError as error:
                if error.errno not in (errno.EAGAIN, errno.EACCES):
                    raise
            scheduler.sleep(_RETRY_SECONDS)

    return take


def _while_busy(connection: Any, call: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
    """Does what SQLite's busy handler does, for the connection's timeout."""
    until = scheduler.now + connection.busy_seconds * 1e9
    while True:
        try:
            return call(*arguments, **named)
        except connection.OperationalError as error:
            code = getattr(error, "sqlite_errorcode", 0)
            if connection.real_file and code & 0xFF in (_SQLITE_READONLY, _SQLITE_CANTOPEN):
                guard.report(connection.real_file)
            if code != _SQLITE_BUSY or scheduler.now >= until:
                raise
        scheduler.sleep(_RETRY_SECONDS)


class _Cursor:
    """Goes before a class of SQLite's cursors."""

    connection: Any

    def _retried(self, name: str, sql: str, *more: Any, **named: Any) -> Any:
        result = _while_busy(self.connection, getattr(super(), name), sql, *more, **named)
        if "busy_timeout" in sql.lower() and "=" in sql:
            self.connection.take_over_timeout()
        return result

    def execute(self, *arguments: Any, **named: Any) -> Any:
        return self._retried("execute", *arguments, **named)

    def executemany(self, sql: str, rows: Any) -> Any:
        return self._retried("executemany", sql, list(rows))

    def executescript(self, sql: str) -> Any:
        return self._retried("executescript", sql)


class _Connection:
    """Goes before a class of SQLite's connections."""

    busy_seconds = 0.0
    #: The path of its database, if that lies outside the run's folders.
    real_file = ""

    def protect_real_file(self) -> None:
        """SQLite opens its files in C, where the guard does not see it."""
        cursor = getattr(super(), "cursor")()
        cursor.row_factory = None
        path = cursor.execute("pragma database_list").fetchall()[0][2]
        if guard.is_real(path):
            self.real_file = path
            cursor.execute("pragma query_only = on")
        cursor.close()

    def take_over_timeout(self) -> None:
        """Keeps the busy timeout here, so that SQLite itself never waits."""
        cursor = getattr(super(), "cursor")()
        cursor.row_factory = None
        self.busy_seconds = cursor.execute("pragma busy_timeout").fetchone()[0] / 1e3
        cursor.execute("pragma busy_timeout = 0").close()

    def cursor(self, factory: Any = None) -> Any:
        import sqlite3

        return getattr(super(), "cursor")(_mixed(_Cursor, factory or sqlite3.Cursor))

    def execute(self, *arguments: Any) -> Any:
        return self.cursor().execute(*arguments)

    def executemany(self, *arguments: Any) -> Any:
        return self.cursor().executemany(*arguments)

    def executescript(self, sql: str) -> Any:
        return self.cursor().executescript(sql)

    def commit(self) -> None:
        _while_busy(self, getattr(super(), "commit"))

    def __exit__(self, *raised: Any) -> Any:
        try:
            if raised[0] is None:
                self.commit()
        except BaseException as error:
            getattr(super(), "__exit__")(type(error), error, None)
            raise
        return getattr(super(), "__exit__")(*raised)


@functools.cache
def _mixed(first: type, base: Any) -> Any:
    return type(base.__name__, (first, base), {}) if isinstance(base, type) else base


def _install_sqlite() -> None:
    import sqlite3

    connect: Any = sqlite3.connect

    @functools.wraps(connect)
    def connecting(*arguments: Any, factory: Any = sqlite3.Connection, **named: Any) -> Any:
        connection = connect(*arguments, factory=_mixed(_Connection, factory), **named)
        if isinstance(connection, _Connection):
            connection.take_over_timeout()
            connection.protect_real_file()
        return connection

    for module in (sqlite3, sqlite3.dbapi2):
        setattr(module, "connect", connecting)


def install() -> None:
    """Replaces the waiting of `flock`, `lockf` and SQLite in this process."""
    vars(fcntl).update(flock=_polling(fcntl.flock), lockf=_polling(fcntl.lockf))
    if importlib.util.find_spec("_sqlite3") is not None:
        _install_sqlite()
