"""Refuses a program's changes to real files, and reports each with its path and its line.

The kernel protects those files too (`../confinement/`). But it cannot tell the tester of an error
that the program catches, and some kernels offer no protection.
"""

from __future__ import annotations

import errno
import os
import posix
import stat
import sys
from collections.abc import Sequence
from typing import Any

from .reports import reporter, whereabouts

_MAX_REPORTS = 10
_WRITING = os.O_WRONLY | os.O_RDWR | os.O_TRUNC
#: What a call does to a path: it makes a name, changes a name, or changes the file behind it.
_MAKES, _RENAMES, _CHANGES = "makes", "renames", "changes"
#: Audit events. For each path: its position, that of its folder's descriptor, and the effect.
_EFFECTS: dict[str, list[tuple[int, int | None, str]]] = {
    "os.chmod": [(0, 2, _CHANGES)], "os.chown": [(0, 3, _CHANGES)], "os.utime": [(0, 3, _CHANGES)],
    "os.truncate": [(0, None, _CHANGES)], "os.setxattr": [(0, None, _CHANGES)],
    "os.removexattr": [(0, None, _CHANGES)], "os.mkdir": [(0, 2, _MAKES)],
    "os.symlink": [(1, 2, _MAKES)], "os.link": [(0, 2, _CHANGES), (1, 3, _MAKES)],
    "os.remove": [(0, 1, _RENAMES)], "os.rmdir": [(0, 1, _RENAMES)],
    "os.rename": [(0, 2, _RENAMES), (1, 3, _RENAMES), (1, 3, _MAKES)]}


def _find(path: str, dir_fd: int | None, flags: int = 0) -> tuple[str, int] | None:
    """The absolute path and the mode of a file, as the kernel finds it; None if it does not."""
    try:
        descriptor = posix.open(path, os.O_PATH | flags, dir_fd=dir_fd)
    except OSError:
        return None
    try:
        mode = posix.fstat(descriptor).st_mode
        return posix.readlink(f"/proc/self/fd/{descriptor}"), mode
    except FileNotFoundError:  # /proc is not mounted
        return os.path.abspath(path), mode
    finally:
        posix.close(descriptor)


def _affected(path: str, dir_fd: int | None, effect: str) -> str | None:
    """The absolute path that a call would change; None if the call fails or changes no file."""
    found = _find(path, dir_fd, 0 if effect == _CHANGES else os.O_NOFOLLOW)
    if effect != _MAKES:
        return found[0] if found else None
    parent, name = os.path.split(path.rstrip("/"))
    folder = None if found or not name else _find(parent or ".", dir_fd)
    return os.path.join(folder[0], name) if folder else None


class _Guard:
    """Until `begin`, it refuses nothing."""

    def __init__(self) -> None:
        self._private: tuple[str, ...] = ("/",)
        self._reported: set[str] = set()
        #: The folder of the `os.open` that is under way. Its audit event leaves that out.
        self._dir_fd: int | None = None

    def begin(self, private: Sequence[str]) -> None:
        """From now on only the `private` folders may change."""
        self._private = (*(os.path.join(each, "") for each in private), "/proc/", "/memfd:")
        sys.dont_write_bytecode = True  # an import would try to write beside its module
        sys.addaudithook(self._audit)

    def is_real(self, path: str) -> bool:
        """Whether an absolute path without links lies outside the run's folders."""
        return path.startswith("/") and not (path + "/").startswith(self._private)

    def report(self, path: str) -> None:
        """Tells the tester that the program was kept from changing a real file."""
        if path not in self._reported and len(self._reported) < _MAX_REPORTS:
            self._reported.add(path)
            reporter.actions.append(("denied", path, whereabouts()[1]))

    def _refuse_if_real(self, path: str | None) -> None:
        if path is not None and self.is_real(path):
            self.report(path)
            raise OSError(errno.EROFS, os.strerror(errno.EROFS), path)

    def _check_open(self, path: str, flags: int, dir_fd: int | None) -> None:
        found = _find(path, dir_fd)
        if found and flags & _WRITING and not flags & os.O_EXCL and stat.S_ISREG(found[1]):
            self._refuse_if_real(found[0])
        elif not found and flags & os.O_CREAT:
            link = _find(path, dir_fd, os.O_NOFOLLOW)  # its target is missing, and would be made
            self._refuse_if_real(
                os.path.realpath(link[0]) if link else _affected(path, dir_fd, _MAKES))

    def _audit(self, event: str, arguments: Any) -> None:
        if event == "open":
            if arguments[2] & (_WRITING | os.O_CREAT) and not isinstance(arguments[0], int):
                self._check_open(os.fsdecode(arguments[0]), arguments[2], self._dir_fd)
        elif event == "sqlite3.connect":
            if not (path := os.fsdecode(arguments[0])).startswith((":memory:", "file:")):
                self._check_open(path, os.O_CREAT, None)
        elif event in _EFFECTS:
            self._check_change(event, arguments)

    def _check_change(self, event: str, arguments: Any) -> None:
        for position, of_folder, effect in _EFFECTS[event]:
            path = arguments[position]
            path = f"/proc/self/fd/{path}" if isinstance(path, int) else os.fsdecode(path)
            dir_fd = None if of_folder is None or arguments[of_folder] < 0 else arguments[of_folder]
            affected = _affected(path, dir_fd, effect)
            self._refuse_if_real(affected)
            if affected is None and position == 0 and effect == _RENAMES:
                # For a missing file, a read-only mount would answer EROFS instead of ENOENT.
                posix.lstat(path, dir_fd=dir_fd)

    def open(self, path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:
        """Stands in for `os.open`."""
        self._dir_fd = dir_fd
        try:
            return posix.open(path, flags, mode, dir_fd=dir_fd)
        finally:
            self._dir_fd = None


guard = _Guard()


def install() -> None:
    """Replaces `os.open` in this process."""
    setattr(os, "open", guard.open)
    os.supports_dir_fd.add(os.open)
