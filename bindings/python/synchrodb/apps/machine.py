"""A server that an application uses, with its data folder."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import _core
from ..guests.programs import Entry, Program, as_entry, as_program, name_of, packed
from ..hosting.addresses import machine_number
from ..hosting.hosts import HOST_NAME
from ..hosting.prepared import prepared
from ..hosting.processes import DataFolder, Files
from ..hosting.supervised import environment_passed_on, launch_of

#: Servers such as PostgreSQL refuse a folder that others can read.
_EMPTY: Files = {"data": (None, 0o700)}


@dataclass(frozen=True, init=False)
class Machine:
    """One of an `App`'s `machines`: a server, such as PostgreSQL, on a machine of its own.

    `program`, `prepare`: each a command line, a list of words, a `Program` or a function. `name`:
    its host name, by which faults aim at it too. `data`: the folder in which it keeps what must
    survive a crash. That is a simulated disk, which begins empty whatever the real folder holds,
    and the default faults then restart the machine and cut its power. `prepare`: fills that folder
    and ends, as `initdb` does. Its files are kept for all later runs.

    >>> Machine("sleep 60", name="db", data="files", prepare=["touch", "files/ready"])
    Machine(sleep, name='db', data='files', prepare=touch)
    """

    program: Entry
    name: str
    data: str
    prepare: Entry | None

    def __init__(self, program: Entry | Sequence[Any], *, name: str = "",
                 data: str | os.PathLike[str] = "",
                 prepare: Entry | Sequence[Any] | None = None) -> None:
        if prepare is not None and not data:
            raise _core.InvalidInput("prepare: needs a data folder, since only that is kept")
        if data and Path.cwd().is_relative_to(os.path.abspath(data)):
            raise _core.InvalidInput(f"data: {os.fspath(data)} would hide the current folder")
        if data and not _can_be_mounted(Path(os.path.abspath(data))):
            raise _core.InvalidInput(f"data: {os.fspath(data)} must exist, or be below the current "
                                     "folder or /tmp, since a run can change no other")
        if name and not HOST_NAME.fullmatch(name):
            raise _core.InvalidInput(f"name: {name!r} is no host name; use letters, digits and -")
        vars(self).update(program=_as_entry("program", program), name=name, data=os.fspath(data),
                          prepare=None if prepare is None else _as_entry("prepare", prepare))

    def __repr__(self) -> str:
        given = {"name": self.name and repr(self.name), "data": self.data and repr(self.data),
                 "prepare": self.prepare and name_of(self.prepare)}
        more = "".join(f", {name}={value}" for name, value in given.items() if value)
        return f"Machine({name_of(self.program)}{more})"


def data_folder(machine: Machine, name: str, index: int,
                cpu_limit: float) -> tuple[DataFolder | None, str]:
    """Its disk as the plan's machine of this name and position, and the digest of what `prepare`
    has left there."""
    if not machine.data:
        return None, ""
    empty, command = DataFolder(os.path.abspath(machine.data), _EMPTY), machine.prepare
    if command is None:
        return empty, ""
    inputs = packed(command), empty.path, os.getcwd(), environment_passed_on()
    made = prepared(name, machine_number(index), inputs,
                    lambda: launch_of(command, cpu_limit, {}, data=empty))
    return empty._replace(files=made.files), made.digest


def _can_be_mounted(folder: Path) -> bool:
    return folder.is_dir() or folder.is_relative_to(Path.cwd()) or folder.is_relative_to("/tmp")


def _as_entry(argument: str, given: Any) -> Entry:
    if isinstance(given, str):
        return as_program(given)
    if isinstance(given, (list, tuple)) and given:
        return Program(given[0], given[1:])
    return as_entry(argument, given)
