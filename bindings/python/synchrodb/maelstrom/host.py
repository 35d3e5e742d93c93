"""A Maelstrom program under test: what it is, and how its processes are started."""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from .. import _core
from ..guests.children import zygote_for
from ..guests.programs import Program
from .node import Session
from .processes import NodeJsProcess, Process, PythonProcess, RealProcess


def _read(path: str) -> tuple[bytes, str]:
    """A file's first line and its checksum."""
    if os.path.exists(path) and not os.path.isfile(path):
        raise _core.InvalidInput(f"{path}: is not a file")
    try:
        with open(path, "rb") as file:
            checksum = hashlib.file_digest(file, "sha256").hexdigest()
            file.seek(0)
            return file.readline(200), checksum
    except OSError as error:
        raise _core.InvalidInput(f"{path}: {error.strerror}") from None


def _language(path: str, first_line: bytes) -> str:
    """`"python"`, `"node"`, or empty."""
    words = first_line[2:].decode(errors="replace").split() if first_line[:2] == b"#!" else []
    names = [os.path.basename(word).rstrip("0123456789.") for word in words]
    if path.endswith(".py") or "python" in names:
        return "python"
    return "node" if path.endswith((".js", ".cjs", ".mjs")) or "node" in names else ""


def _interpreter(name: str, path: str) -> str:
    found = shutil.which(name)
    if found is None:
        raise _core.Unsupported(f"{path}: needs the command {name}, which is not installed")
    return found


@dataclass(frozen=True, init=False, repr=False)
class Maelstrom:
    """A program that speaks Maelstrom's protocol, as the `protocol` of a `Test`.

    Python and Node programs run in virtual time, so their runs repeat and shrink. Other programs,
    and any with `real_time`, run in real time, and their runs are not `repeatable`.

    `cpu_limit`: seconds that a program in virtual time may compute without waiting; one in real
    time has three times as long to start. `max_rate`: messages that a node may send in a second;
    each KiB counts as one more. A run's `logs` have the nodes' standard error.

    >>> Maelstrom("no-such-node")
    Traceback (most recent call last):
    synchrodb.InvalidInput: no-such-node: No such file or directory
    """

    file: str
    command: tuple[str, ...]
    #: The program, if it is Python in virtual time.
    entries: tuple[Program, ...]
    real_time: bool
    cpu_limit: float
    max_rate: int
    #: Of its file, so that a campaign is not resumed with another program.
    checksum: str
    debug = False

    def __init__(self, path: str | os.PathLike[str], arguments: Sequence[str] = (), *,
                 real_time: bool = False, cpu_limit: float = 5.0, max_rate: int = 10_000) -> None:
        path = os.fspath(path)
        if isinstance(arguments, str):
            raise TypeError("arguments: must be a list of texts, not one text")
        for name, limit in (("cpu_limit", cpu_limit), ("max_rate", max_rate)):
            if not 0 < limit < 1e9:
                raise _core.InvalidInput(
                    f"{name}: {limit} is not a positive number below a billion")
        first_line, checksum = _read(path)
        language = _language(path, first_line)
        command, entries = [os.path.abspath(path), *map(str, arguments)], []
        if language == "python" and not real_time:
            entries.append(Program(path, arguments))
        elif language and not (real_time and first_line[:2] == b"#!" and os.access(path, os.X_OK)):
            command.insert(0, _interpreter("node" if language == "node" else "python3", path))
        elif not os.access(path, os.X_OK):
            raise _core.InvalidInput(
                f"{path}: is not executable, and neither Python nor JavaScript")
        vars(self).update(file=os.path.abspath(path), command=tuple(command),
                          entries=tuple(entries), real_time=real_time or not language,
                          cpu_limit=cpu_limit, max_rate=max_rate, checksum=checksum)

    def __setstate__(self, state: dict[str, Any]) -> None:
        if "app" in state:  # version 0.3 held a Python program as an App
            app = state.pop("app")
            state.update(entries=app.processes if app else (), file=state["command"][0])
        vars(self).update(state)

    def __repr__(self) -> str:
        return f"Maelstrom({os.path.basename(self.file)!r})"

    @contextlib.contextmanager
    def session(self, workload: Any, nodes: int) -> Iterator[Session]:
        """What the nodes of one run share. No process is left afterwards.

        >>> from synchrodb.examples import maelstrom_node
        >>> with Maelstrom(maelstrom_node.__file__).session(None, nodes=2) as session:
        ...     list(session.indexes)
        ['n0', 'n1']
        """
        if not self.entries and not os.path.isfile(self.file):  # as after `Entry.replay` elsewhere
            raise _core.NotFound(f"{self.file}: the program is not on this machine")
        with contextlib.ExitStack() as stack:
            session = Session(self._spawner(stack), workload, nodes, self.max_rate)
            for index in range(nodes):
                stack.callback(session.end, index)
            yield session
        if session.error is not None:
            raise session.error

    def _spawner(self, stack: contextlib.ExitStack) -> Callable[[int, int], Process]:
        if self.entries:
            zygote = stack.enter_context(zygote_for(self, "simulated"))
            return lambda seed, number: PythonProcess(zygote, self, seed, number)
        if self.real_time:
            return lambda *_: RealProcess(self.command, self.cpu_limit)
        return lambda seed, _: NodeJsProcess(self.command, self.cpu_limit, seed)
