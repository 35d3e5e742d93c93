"""Stack frames as plain values, and which of them are the program's own."""

from __future__ import annotations

import functools
import os
import re
import site
import sysconfig
import traceback
from collections.abc import Iterable
from types import FrameType
from typing import Any

#: File, line and function.
Frame = tuple[str, int, str]

_GUEST = os.path.dirname(__file__) + os.sep
_INSTALLED = tuple(path + os.sep for path in (*site.getsitepackages(), site.getusersitepackages()))
_STANDARD = (sysconfig.get_path("stdlib") + os.sep, "<frozen ")
#: The folder of redis-py, wherever that is installed.
_CLIENT = f"{os.sep}redis{os.sep}"
#: The client merely sends what it is given, except for its `Lock`.
_OWN, _LIBRARY, _CLIENT_LOCK, _PLUMBING = range(4)
_PRINTED_FRAME = re.compile(r'(?m)^  File "(.*)", line (\d+), in (.*)$')


@functools.cache
def _rank(file: str) -> int:
    folder, client, _ = file.rpartition(_CLIENT)
    if file.startswith(_GUEST) or client and os.path.exists(f"{folder}{client}sentinel.py"):
        return _CLIENT_LOCK if client and os.path.basename(file) == "lock.py" else _PLUMBING
    if file.startswith(_INSTALLED) or "-packages" + os.sep in file:
        return _LIBRARY
    return _PLUMBING if file.startswith(_STANDARD) else _OWN


def is_own(file: str) -> bool:
    """Whether a file is the user's: neither Python's, nor installed, nor the simulator's."""
    return _rank(file) == _OWN


def is_guest(file: str) -> bool:
    """Whether a file is the simulator's."""
    return file.startswith(_GUEST)


def passed_own_code(error: BaseException) -> bool:
    """Whether an exception has gone through a function of the user's."""
    return any(is_own(frame.f_code.co_filename)
               for frame, _ in traceback.walk_tb(error.__traceback__))


def site_in(innermost_first: Iterable[Frame]) -> Frame | None:
    """The user's innermost frame; without one, that of a library other than the Redis client."""
    library = None
    for frame in innermost_first:
        rank = _rank(frame[0])
        if rank == _OWN:
            return frame
        if rank == _LIBRARY and library is None:
            library = frame
    return library


def library_in(innermost_first: Iterable[Frame]) -> Frame | None:
    """The innermost frame of a library, the Redis client included, within the user's innermost."""
    for frame in innermost_first:
        if is_own(frame[0]):
            break
        if _rank(frame[0]) == _LIBRARY or _CLIENT in frame[0]:
            return frame
    return None


def callers(frame: FrameType | None) -> tuple[Frame | None, Frame | None]:
    """As `site_in` for a running frame; and the innermost frame of a library that the user's code
    has called. Every command asks for these, so only they are turned into values."""
    library = client_lock = None
    while frame is not None and (rank := _rank(frame.f_code.co_filename)) != _OWN:
        if rank == _LIBRARY:
            library = library or frame
        elif rank == _CLIENT_LOCK:
            client_lock = client_lock or frame
        frame = frame.f_back
    return _plain(frame or library), _plain(client_lock or library)


def _plain(frame: FrameType | None) -> Frame | None:
    if frame is None:
        return None
    return frame.f_code.co_filename, frame.f_lineno or 0, frame.f_code.co_name


def outwards(frame: FrameType | None) -> Iterable[Frame]:
    """A frame and its callers."""
    while frame is not None:
        yield frame.f_code.co_filename, frame.f_lineno or 0, frame.f_code.co_name
        frame = frame.f_back


def raised(error: BaseException) -> list[dict[str, Any]]:
    """An exception after its causes: each `type`, `package`, `message`, the names of its `bases`,
    `frames`, outermost first, and the `os_error` that it is."""
    chain: list[BaseException] = []
    link: BaseException | None = error
    while link is not None and not any(link is seen for seen in chain):
        chain.append(link)
        link = link.__cause__ or (None if link.__suppress_context__ else link.__context__)
    return [{"type": type(each).__name__, "message": _message(each),
             "os_error": _os_error(each), "package": type(each).__module__.partition(".")[0],
             "bases": [base.__name__ for base in type(each).__mro__],
             "frames": [*((frame.f_code.co_filename, line or 0, frame.f_code.co_name)
                          for frame, line in traceback.walk_tb(each.__traceback__)),
                        *_remote_frames(each.__cause__)]}
            for each in reversed(chain) if each is error or not _is_remote(each)]


def _is_remote(error: BaseException | None) -> bool:
    """Whether it is the text in which a pool of processes passes on a worker's traceback."""
    return type(error).__name__.removeprefix("_") == "RemoteTraceback"


def _remote_frames(cause: BaseException | None) -> list[Frame]:
    last = str(cause).rpartition("Traceback (most recent")[2] if _is_remote(cause) else ""
    return [(file, int(line), function) for file, line, function in _PRINTED_FRAME.findall(last)]


def _os_error(error: BaseException) -> tuple[int, str] | None:
    """The errno, and the path if there is one."""
    if not isinstance(error, OSError) or not isinstance(error.errno, int):
        return None
    has_path = isinstance(error.filename, (str, bytes, os.PathLike))
    return int(error.errno), "".join(os.fsdecode(error.filename)) if has_path else ""


def _message(error: BaseException) -> str:
    try:
        return "".join(str(error))  # of exactly this type, which a message can carry
    except Exception:
        return "<its __str__ failed>"
