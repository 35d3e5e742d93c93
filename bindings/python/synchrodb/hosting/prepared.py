"""Prepared states: the files that a command leaves, kept for every later run that needs them.

The command runs under the supervisor with a fixed seed, so the same inputs give the same files, and
a run is the same with a warm cache and a cold one. The inputs are the command, its environment, the
files that it is given, and each installed file or folder that it has opened.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import marshal
import os
import stat
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from .. import _core
from ..display.passwords import Passwords, without_passwords
from ..display.text import whole_log
from ..guests import system_calls
from ..guests.refusals import Refusals
from ..guests.supervised_machine import SupervisedMachine
from .processes import Files, News
from .supervised import SupervisedLife

#: A command may take so long in virtual time. It begins so long before any run does.
_LIMIT = 3_600 * 10**9
_MOST_ON_DISK, _MOST_IN_MEMORY = 32, 16
_FORMAT = 1


class Prepared(NamedTuple):
    """`digest`: of the files. `inputs`: the fingerprint of each installed file, by its path."""

    digest: str
    files: Files
    inputs: dict[str, str]

    @property
    def is_current(self) -> bool:
        """Whether the installed files that it was made from are unchanged."""
        return all(_fingerprint(path) == known for path, known in self.inputs.items())


class PrepareFailed(_core.Error):
    """A `prepare` command has not ended well."""


_in_memory: dict[str, Prepared] = {}


def cache_folder() -> Path:
    """Where prepared states are kept. It may be removed at any time."""
    home = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return Path(home, "synchrodb", "prepared")


def prepared(name: str, number: int, inputs: Any,
             launch: Callable[[], _core.Launch]) -> Prepared:
    """The files that `launch` leaves on the machine of this name and number. `inputs`: plain values
    that say all that the launch is made of."""
    key = hashlib.sha256(
        marshal.dumps((_FORMAT, _core.__version__, number, inputs), 2)).hexdigest()[:32]
    if key not in _in_memory or not _in_memory[key].is_current:
        _in_memory[key] = _cached(key, lambda: _made(name, number, launch))
        if len(_in_memory) > _MOST_IN_MEMORY:
            del _in_memory[next(iter(_in_memory))]
    return _in_memory[key]


def _cached(key: str, make: Callable[[], Prepared]) -> Prepared:
    """The lock has the workers of a campaign wait for the first of them."""
    try:
        cache_folder().mkdir(mode=0o700, parents=True, exist_ok=True)
        file = open(cache_folder() / key, "a+b")
    except OSError:  # a home that cannot be written to costs only time
        return make()
    with file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        # zlib's checksum refuses a file that was cut short or damaged.
        with contextlib.suppress(zlib.error):
            if (found := Prepared(*marshal.loads(zlib.decompress(file.read())))).is_current:
                os.utime(file.fileno())
                return found
        made = make()
        with contextlib.suppress(OSError):
            file.truncate(0)
            file.write(zlib.compress(marshal.dumps(tuple(made)), 1))
            file.flush()
            for old in sorted(cache_folder().iterdir(), key=os.path.getmtime)[:-_MOST_ON_DISK]:
                old.unlink()
    return made


def _made(name: str, number: int, launch: Callable[[], _core.Launch]) -> Prepared:
    refusals, installed = Refusals(), dict[str, str]()
    with system_calls.unlogged():
        machine = SupervisedMachine(launch(), 0, number, name, refusals, installed)
    try:
        problem, output = _run_to_its_end(SupervisedLife(machine))
        if problem:
            raise PrepareFailed("\n".join(filter(None, [
                f"prepare: the command of {name} {problem}",
                Passwords().mask(without_passwords(whole_log(output))), refusals.in_full()])))
        # A folder comes before what it holds.
        files = dict(sorted(machine.files().items(), key=lambda file: file[0].split("/")))
    finally:
        machine.close()
    digest = hashlib.sha256(marshal.dumps(files, 2)).hexdigest()[:16]
    return Prepared(digest, files, {path: _fingerprint(path) for path in installed})


def _run_to_its_end(life: SupervisedLife) -> tuple[str, str]:
    """Returns what has gone wrong, if anything, and what it has printed."""
    now: int | None = 0
    news: list[News] = []
    output = ""
    while now is not None and now < _LIMIT:
        actions, deadline, ending = life.step(now, -_LIMIT, news)
        output += "".join(f"{facts[0]}\n" for kind, *facts in actions if kind == "print")
        if ending is not None:
            said = ending.get("why") or ending.get("signal") or f"status {ending.get('status')}"
            return "" if ending["kind"] == "done" else f"has ended with {said}", output
        news = [(facts[0], "refused", b"") for kind, *facts in actions if kind == "open"]
        now = life.busy_until if news else deadline and max(deadline, life.busy_until)
    return "does not end; it must leave its files and exit, and it reaches no other machine", output


def _fingerprint(path: str) -> str:
    try:
        status = os.stat(path)
        if not stat.S_ISDIR(status.st_mode):
            return f"{status.st_size} {status.st_mtime_ns}"
        return hashlib.sha256(os.fsencode("/".join(sorted(os.listdir(path))))).hexdigest()
    except OSError:
        return ""
