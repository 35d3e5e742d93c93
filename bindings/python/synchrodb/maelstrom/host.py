"""A Maelstrom program as a test's protocol: how it is started, and what a run of it needs."""

from __future__ import annotations

import contextlib
import copy
import hashlib
import os
import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from .. import _core
from ..apps.app import App
from ..guests.children import zygote_for
from ..guests.programs import Program
from ..protocol import Protocol
from ..runs.run import SAMPLE_EVERY, Run
from .clients import MaelstromWorkload, node_name
from .node import Node, Session
from .processes import NodeJsProcess, Process, PythonProcess, RealProcess

#: Final reads need more than the default, since they wait for recovery first.
_FINAL_PHASE = {"final-phase-ms": 40_000}


@dataclass(frozen=True)
class Host:
    """Starts and ends the processes of runs. `app`: the program, if it is Python in virtual time.
    `checksum`: of its file, so that a campaign is not resumed with another program."""

    command: tuple[str, ...]
    app: App | None
    real_time: bool
    cpu_limit: float
    max_rate: int
    checksum: str

    def simulate(self, test: Any, plan: _core.Plan, wishes: dict[str, Any]) -> Run:
        """One run of a test."""
        if self.real_time:  # what is not recorded at once is lost
            _refuse_faults(plan)
            wishes = {"trace": True, "messages": True,
                      "sample_every": wishes.get("sample_every") or SAMPLE_EVERY}
        with self._staged(test, plan) as (staged, session):
            run: Run = staged._run_scripted(_with_final_phase(plan), wishes)
        assert run.plan is not None
        run.plan = run.plan.replace(options=plan.options)
        run.logs = {node_name(index): log.decode(errors="replace")
                    for index, log in sorted(session.logs.items())}
        vars(run).update(_peer_messages=session.peer_messages)
        if run.verdict == "unknown" or run.violated in ("liveness", "availability"):
            run.detail += session.unanswered()
        if self.real_time and not run.ok:
            run.detail += "\nThe program ran in real time, so this run is not repeatable."
        run._replay = None if self.real_time else lambda **again: self.simulate(test, plan, again)
        return run

    def state_at(self, test: Any, plan: _core.Plan, time: float | str) -> list[Any]:
        """Every machine at a moment, by replay."""
        with self._staged(test, plan) as (staged, _):
            return list(staged._state_at(_with_final_phase(plan), time))

    @contextlib.contextmanager
    def _staged(self, test: Any, plan: _core.Plan) -> Iterator[tuple[Any, Session]]:
        """The test with the nodes and the workload of one run, after which no process is left."""
        workload = test.workload
        if isinstance(workload, MaelstromWorkload):
            workload = workload._for_run(plan.nodes)
        with contextlib.ExitStack() as stack:
            session = Session(self._spawner(stack), workload, plan.nodes, self.max_rate)
            for index in range(plan.nodes):
                stack.callback(session.end, index)
            staged = copy.copy(test)
            vars(staged).update(workload=workload, protocol=type(
                test.protocol.__name__, (Node,), {"session": session}))
            yield staged, session
        if session.error is not None:
            raise session.error

    def _spawner(self, stack: contextlib.ExitStack) -> Callable[[int, int], Process]:
        if self.app is not None:
            app = self.app
            zygote = stack.enter_context(zygote_for(app, "simulated"))
            return lambda seed, number: PythonProcess(zygote, app, seed, number)
        if self.real_time:
            return lambda *_: RealProcess(self.command, self.cpu_limit)
        return lambda seed, _: NodeJsProcess(self.command, self.cpu_limit, seed)


def _with_final_phase(plan: _core.Plan) -> _core.Plan:
    return plan.replace(options={**_FINAL_PHASE, **plan.options})


def _refuse_faults(plan: _core.Plan) -> None:
    for action in plan.faults:
        if action.fault.startswith(("clock-", "pause-")):
            raise _core.Unsupported(
                f"nemesis: {action.fault} cannot strike a program that runs in real time; it can "
                "have network faults, crashes and restarts")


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


def Maelstrom(path: str | os.PathLike[str], arguments: Sequence[str] = (), *,
              real_time: bool = False, cpu_limit: float = 5.0,
              max_rate: int = 10_000) -> type[Protocol]:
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
    path = os.fspath(path)
    if isinstance(arguments, str):
        raise TypeError("arguments: must be a list of texts, not one text")
    for name, limit in (("cpu_limit", cpu_limit), ("max_rate", max_rate)):
        if not 0 < limit < 1e9:
            raise _core.InvalidInput(f"{name}: {limit} is not a positive number below a billion")
    first_line, checksum = _read(path)
    language = _language(path, first_line)
    command, app = [os.path.abspath(path), *map(str, arguments)], None
    if language == "python" and not real_time:
        app = App(processes=[Program(path, arguments)], cpu_limit=cpu_limit)
    elif language and not (real_time and first_line[:2] == b"#!" and os.access(path, os.X_OK)):
        command.insert(0, _interpreter("node" if language == "node" else "python3", path))
    elif not os.access(path, os.X_OK):
        raise _core.InvalidInput(f"{path}: is not executable, and neither Python nor JavaScript")
    host = Host(tuple(command), app, real_time or not language, cpu_limit, max_rate, checksum)
    return type(f"Maelstrom({os.path.basename(path)!r})", (Protocol,),
                {"_host": host, "__module__": __name__})
