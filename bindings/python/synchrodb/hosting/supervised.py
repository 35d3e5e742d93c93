"""A process that is any program, on a machine of its own under the supervisor."""

from __future__ import annotations

import collections
import ipaddress
import marshal
import os
import re
import signal
import sys
from collections.abc import Mapping
from typing import Any

from .. import _core
from ..guests import traced
from ..guests.programs import Program, packed
from ..guests.python import supervised
from ..guests.python.native import watch
from ..guests.run_folder import RunFolder
from ..guests.supervised_machine import Message, SupervisedMachine
from ..traffic.event import EPOCH_NS
from .name_server import NAME_SERVER, NameServer
from .processes import DataFolder, Files, News, Step, packed_datagram, unpacked_datagram

_MAX_PRINTS, _MAX_LINE, _LAST_LINES = 10_000, 1 << 20, 40
#: What a program prints so soon before its exit tells why it exits.
_LAST_WORDS_NS = 100_000_000
#: Variables that differ between shells and would move the program's memory, or that name what a
#: simulated machine lacks.
_NOT_PASSED_ON = re.compile(
    r"(?i)_|(OLD)?PWD|SHLVL|TMPDIR|HOME|TERM.*|COLUMNS|LINES|LS_COLORS|DISPLAY|"
    r"(SSH|XDG|DBUS|TMUX|PYTEST_CURRENT|PYTEST_XDIST).*|.*_PROXY|LD_PRELOAD")
#: Signals that the supervisor may have caused itself.
_CRASHES = (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGSYS, signal.SIGKILL)
_STATES = {"ended": "end", "reset": "reset", "refused": "refused", "timed-out": "timed-out"}


def environment_passed_on() -> dict[str, str]:
    """The tester's variables that its programs get."""
    return {name: value for name, value in sorted(os.environ.items())
            if not _NOT_PASSED_ON.fullmatch(name)}


def launch_of(entry: Any, cpu_limit: float, variables: Mapping[str, str],
              folder: RunFolder | None = None, data: DataFolder | None = None,
              hosts: Mapping[str, str] | None = None, cores: int = 1) -> _core.Launch:
    """How an entry starts: a command as it is, and Python code in this interpreter. `hosts`: the
    addresses of other machines, by their names."""
    environment = {**environment_passed_on(), **variables, "PYTHONUNBUFFERED": "1"}
    shared = folder if folder is not None and folder.holder else None
    if shared is not None:
        environment["TMPDIR"] = shared.temporary
    files: Files = {} if data is None else dict(data.files)
    if isinstance(entry, Program) and entry.command:
        command = list(entry.command)
        environment |= watch.variables(environment)
    else:
        path = [os.path.abspath(each) for each in sys.path]
        files["job"] = (marshal.dumps({"entry": packed(entry), "path": path}, 2), 0o444)
        command = [sys.executable, "-P", "-m", supervised.__name__, f"{traced.DISK}/job"]
        environment |= {"PYTHONHASHSEED": "0", "PYTHONPATH": os.pathsep.join(dict.fromkeys(path))}
    return traced.launch([command], environment=environment, directory=os.getcwd(), files=files,
                         nameserver=NAME_SERVER[0], cpu_limit=cpu_limit, hosts=hosts or {},
                         namespace_of=shared.holder if shared else 0,
                         shared=shared.private if shared else (),
                         data_folder=data.path if data else "", opens_loopback=True, cores=cores)


class SupervisedLife:
    """A `Life` on a machine of its own."""

    def __init__(self, machine: SupervisedMachine) -> None:
        self.busy_until = 0
        self._machine = machine
        self._name_server = NameServer()
        self._connected: set[int] = set()
        self._unfinished_lines = {1: b"", 2: b""}
        self._last_lines: collections.deque[tuple[int, str]] = collections.deque(maxlen=_LAST_LINES)
        self._prints = 0
        self._actions: list[tuple[Any, ...]] = []
        self._ending: dict[str, Any] | None = None

    @property
    def has_input(self) -> bool:
        """Whether its disk has answered a request."""
        return self._machine.has_input()

    def step(self, now: int, clock_offset: int, news: list[News]) -> Step:
        """Lets it run until all its threads wait, or for a short while."""
        for each in news:
            self._take(*each)
        self._actions = []
        outputs, deadline = self._machine.run(now, EPOCH_NS + now + clock_offset)
        self.busy_until = self._machine.time
        while self._ending is None and (output := next(outputs, None)) is not None:
            self._on_output(*output)
        return self._actions, self.busy_until if self._machine.inputs else deadline, self._ending

    def send_holds(self, inputs: list[Message]) -> None:
        """Tells it of faults that hold threads. They go with its next step, and cause none."""
        self._machine.inputs += inputs

    def inspect(self) -> dict[str, Any]:
        """Nobody sees where its threads wait, nor whether they wait for a signal."""
        return {"waiting": [], "awaits_signal": True}

    def sync(self) -> None:
        """Makes all that it has written to its disk durable."""
        self._machine.write_back()

    def resets_at_kill(self, now: int) -> list[int]:
        """The connections that a kill does not end in order. Only `end` may follow."""
        return self._machine.resets_at_kill(now)

    def end(self, loses_power: bool = False) -> str:
        """Kills it if it still runs. Returns what a loss of power has taken, in words."""
        return self._machine.close(loses_power)

    def _take(self, number: int, state: str, data: bytes) -> None:
        if state == "signal":
            self._machine.inputs.append(("signal", 0, number, b""))
        elif state in ("datagram", "unreachable"):
            address, port, data = unpacked_datagram(data)
            self._machine.inputs.append((state, number, address << 16 | port, data))
        elif state == "accepted":
            self._connected.add(number)
            self._machine.inputs.append(("incoming", number, int(data), b"127.0.0.1"))
        elif state != "connecting":
            if state not in ("refused", "timed-out") and number not in self._connected:
                self._connected.add(number)
                self._machine.inputs.append(("connected", number, 0, b""))
            self._machine.inputs += [("data", number, 0, data)] if data else []
            self._machine.inputs += [(_STATES[state], number, 0, b"")] if state in _STATES else []

    def _on_output(self, kind: str, subject: int, number: int, data: bytes) -> None:
        if kind == "output":
            self._on_text(number, data)
        elif kind == "exited":
            for stream in (1, 2):
                self._on_text(stream, b"\n")
            self._ending = self._ending_of(number)
        elif kind == "held":
            self._actions.append((kind, subject, os.fsdecode(data)))
        elif kind == "gave-up":
            self._ending = {"kind": "gave-up", "why": data.decode(errors="replace")}
        elif kind == "listen":
            self._machine.note_serving()
            self._actions.append(("listen", number, subject))
        elif kind in ("unlisten", "accepted"):
            self._actions.append((kind, number))
        elif kind == "udp-port":
            self._actions.append(("bind_datagrams", subject))
        elif kind in ("datagram", "unreachable"):
            self._on_datagram(subject, number >> 16, number & 0xFFFF,
                              data if kind == "datagram" else None)
        else:
            self._on_connection(kind, subject, number, data)

    def _on_datagram(self, port: int, address: int, to_port: int, data: bytes | None) -> None:
        host = str(ipaddress.IPv4Address(address))
        if (host, to_port) != NAME_SERVER:
            self._actions.append(("send_datagram", port, self._name_server.names.get(host, host),
                                  address, to_port, data))
        elif data is not None:
            self._take(port, "datagram",
                       packed_datagram(address, to_port, self._name_server.answer(data)))

    def _on_connection(self, kind: str, connection: int, number: int, data: bytes) -> None:
        if kind == "dial":
            host = self._name_server.names.get(data.decode(), data.decode())
            self._actions.append(("open", connection, host, number))
        elif kind == "data":
            self._actions.append(("write", connection, data))
        elif kind == "limits":
            self._actions.append(("set_limits", connection, data))
        elif kind == "flush":  # the network takes all that it is given
            self._machine.inputs.append(("drained", connection, 0, b""))
        elif kind in ("end", "close", "reset"):
            self._actions.append((kind, connection))

    def _on_text(self, stream: int, data: bytes) -> None:
        *lines, rest = (self._unfinished_lines[stream] + data).split(b"\n")
        self._unfinished_lines[stream] = rest[:_MAX_LINE]
        for line in filter(None, lines):
            text = line.decode(errors="replace")
            self._last_lines.append((self.busy_until, text[:1_000]))
            self._prints += 1
            if self._prints <= _MAX_PRINTS:
                self._actions.append(("print", text[:1_000]))

    def _ending_of(self, code: int) -> dict[str, Any]:
        if -code in _CRASHES:
            return {"kind": "crash", "signal": signal.strsignal(-code)}
        since = self.busy_until - _LAST_WORDS_NS
        return {"kind": "exit" if code else "done",
                "status": str(code) if code >= 0 else f"{128 - code} ({signal.strsignal(-code)})",
                "last_words": [text for time, text in self._last_lines if time >= since]}
