"""Agents, from the tester's side: the operator and the clients of a run, each on its machine."""

from __future__ import annotations

import itertools
import sys
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from types import ModuleType
from typing import Any

from .. import _core
from ..guests import endings
from ..guests.programs import imports_of_file
from . import agent_main
from .codec import UNPICKLABLE, Codec, framed, own_modules, take_frames
from .machines import HostedMachines
from .processes import Process


@dataclass(frozen=True)
class _Entry:
    """What an agent's process runs. The zygote imports its `libraries`."""

    libraries: tuple[str, ...]

    def __call__(self) -> None:
        agent_main.serve()

    def __reduce__(self) -> tuple[Any, ...]:
        return getattr, (agent_main, "serve")


class AgentCode:
    """The classes and functions that the agents of a run execute. It is their `Guest`."""

    debug = False

    def __init__(self, code: Iterable[Any], cpu_limit: float) -> None:
        code = [each for each in code if each is not None]
        self.cpu_limit = cpu_limit
        self.modules = own_modules(code)
        own = {module.__name__ for module in self.modules}
        names = {getattr(each, "__module__", "") for each in code} - own
        for module in self.modules:
            names |= imports_of_file(getattr(module, "__file__", None) or "")
        # A module that the tester has not imported may be large, and the code may never need it.
        wanted = sorted(name for name in names - {"__main__"} if name in sys.modules)
        self.entries = (_Entry((agent_main.__name__, *wanted)),)


class Agent:
    """A process in which a copy of an object, its handler, answers calls. It starts at the first.

    `handler` makes that object for each life, with those of its parts that the tester has too.
    The copy's method `begin` runs first. `owner`: whose methods the copy may `ask`.
    """

    def __init__(self, machines: HostedMachines, index: int, code: AgentCode,
                 handler: Callable[[], tuple[Any, Sequence[Any]]], owner: object = None) -> None:
        planned = machines.plan.machines[index]
        self.process = machines.add(
            Process(planned.name, planned.role, index, code.entries[0], code, self))
        self.process.is_agent = True
        self.codec = Codec(code.modules)
        self._machines, self._handler, self._owner = machines, handler, owner
        self._numbers = itertools.count()
        #: By the number of each open call: what takes its result, and what hears of its loss.
        self._open: dict[int, tuple[Callable[[Any], object], Callable[[], object]]] = {}
        self._connection: int | None = None
        #: None: the present life has not been given its handler.
        self._unsent: list[bytes] | None = None
        machines.network.local |= {agent_main.REQUESTS: _to_agent("_take_replies"),
                                   agent_main.QUESTIONS: _to_agent("_take_question")}

    @property
    def has_begun(self) -> bool:
        """Whether its present life has a copy of the handler."""
        return self._unsent is not None

    def call(self, method: str, *arguments: Any, then: Callable[[Any], object],
             lost: Callable[[], object] = bool, concurrent: bool = False) -> None:
        """Has the handler run a method, after the earlier calls or `concurrent` with them. What it
        raises ends the run. `lost` is called instead of `then` if a fault ends the process."""
        number = next(self._numbers)
        self._open[number] = then, lost
        self._send((number, method, arguments, concurrent))

    def tell(self, method: str, *arguments: Any) -> None:
        """As `call`, for a method that does not wait and has no result."""
        self._send((None, method, arguments, False))

    def _send(self, request: tuple[Any, ...]) -> None:
        if self._unsent is None:
            self._unsent = [framed(self._copy_of_handler())]
            self._machines.start(self.process)
        self._unsent.append(framed(self.codec.dumps(request, share=())))
        self._flush()

    def _flush(self) -> None:
        if self._connection is not None and self._unsent:
            self.process.news.append((self._connection, "open", b"".join(self._unsent)))
            self._unsent.clear()

    def _copy_of_handler(self) -> bytes:
        handler, shared = self._handler()
        # If the code uses a global that cannot be copied, such as a lock, its module is imported.
        choices: list[list[ModuleType]] = [self.codec.modules, []]
        for modules in choices:
            self.codec = Codec(modules)
            try:
                return self.codec.dumps(handler, share=shared)
            except UNPICKLABLE as error:
                why = str(error)
        raise TypeError(f"system: its code runs in processes of its own, but cannot be sent there "
                        f"({why}). Make such an object in the method that uses it")

    def _take_replies(self, connection: int) -> Callable[[bytes], None]:
        self._connection = connection
        self._flush()
        received = bytearray()

        def take(data: bytes) -> None:
            received.extend(data)
            for number, result, error in map(self.codec.loads, take_frames(received)):
                if error is not None:
                    raise error
                self._open.pop(number)[0](result)

        return take

    def _take_question(self, connection: int) -> Callable[[bytes], None]:
        received = bytearray()

        def take(data: bytes) -> None:
            received.extend(data)
            for method, arguments in map(self.codec.loads, take_frames(received)):
                answer = self.codec.dumps(getattr(self._owner, method)(*arguments))
                self.process.news.append((connection, "open", framed(answer)))

        return take

    # ---- A `Watcher`.

    def on_failure(self, process: Process, failure: dict[str, Any]) -> bool:
        """A library's thread may die, as it may beside real servers."""
        if failure.get("is_fatal"):
            self.on_ending(process, failure)
        return True

    def on_ending(self, process: Process, ending: dict[str, Any] | None) -> None:
        """Only a fault may end an agent."""
        if ending is not None:
            finding = endings.finding_of(process.guest, process.name, ending)
            advice = "\nDoes it read on after recv has returned no bytes? Raise OSError then"
            raise AgentFailed(f"{process.name} has ended: {finding.detail if finding else 'exit'}"
                              + advice * (ending["kind"] == "endless"))
        lost, self._open = self._open, {}
        self._connection = self._unsent = None
        for _, on_loss in lost.values():
            on_loss()


class AgentFailed(_core.Error):
    """The process of an agent has crashed, or loops."""


def _to_agent(method: str) -> Callable[[Process, int], Callable[[bytes], None]]:
    return lambda process, connection: getattr(process.watcher, method)(connection)
