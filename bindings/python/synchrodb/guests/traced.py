"""Unmodified programs in virtual time: what a simulated machine runs, and whether it can here."""

from __future__ import annotations

import functools
import os
import platform
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import MappingProxyType
from typing import Any

from .. import _core
from ..installation import own_program
from . import system_calls

#: Where a machine's programs find its disk.
DISK = "/simulated"

_NOTHING: Mapping[str, Any] = MappingProxyType({})
_MAX_NODES = 31
_ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": DISK, "TZ": "UTC", "LANG": "C.UTF-8",
    # OpenSSL would mix the processor's random numbers into its own.
    "OPENSSL_ia32cap": "~0x4000000000000000:~0x40000"}
_ADVICE = (
    "They need Linux 5.12 or later, user namespaces and ptrace. In Docker, add `--security-opt "
    "seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined`; "
    "on Ubuntu 24.04, run `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`; a chroot "
    "cannot have them. Tests in real time, such as `test.on(cluster)`, need none of this.")


def supervisor_path() -> Path:
    """It lies in an installed package, or in the build folder that has the package."""
    name = "synchrodb-supervisor"
    return own_program(name) or Path(_core.__file__).with_name("bin") / name


def launch(commands: Sequence[Sequence[Any]], *, environment: Mapping[str, str] = _NOTHING,
           directory: str = DISK,
           files: Mapping[str, tuple[bytes | None, int] | None] = _NOTHING,
           hosts: Mapping[str, str] = _NOTHING, nameserver: str = "",
           namespace_of: int = 0, shared: Sequence[str] = (),
           cpu_limit: float = 10.0, data_folder: str = "",
           opens_loopback: bool = False, cores: int = 1) -> _core.Launch:
    """What a machine runs. Nothing of the tester's own environment reaches it.

    `files`: by path within `DISK`, the contents and the mode, or None to remove it. A folder's
    contents are None, and it must come before what it holds.
    `hosts`: addresses by name, besides `nN` and `node-N` for 127.1.0.N.
    `nameserver`: the address at which programs ask for other names. `directory` is
    copy-on-write unless it is on the disk.
    `shared`: mount points in the user and mount namespace of the process `namespace_of`. Programs
    read and write them at the same paths.
    `cpu_limit`: seconds that a thread may compute without a system call.
    `data_folder`: a path at which programs also find the folder `data` of the disk.
    `opens_loopback`: whether other machines reach what listens only at 127.0.0.1.
    `cores`: how many its programs see.

    >>> launch([["echo", "a\\0b"]])
    Traceback (most recent call last):
    synchrodb.InvalidInput: commands: 'a\\x00b' holds a zero byte
    """
    for path in files:
        if not {"", ".", ".."}.isdisjoint(path.split("/")):
            raise _core.InvalidInput(f"files: {path!r} is not a plain path within the disk")
    for word in (*hosts, *hosts.values(), nameserver or "none"):
        if word.split() != [word]:
            raise _core.InvalidInput(f"hosts: {word!r} is not one word")
    nodes = [f"127.1.0.{number} n{number} node-{number}" for number in range(1, _MAX_NODES + 1)]
    variables = sorted({**_ENVIRONMENT, **environment}.items())
    log = system_calls.current_log()
    logged = {} if log is None else log.add_launch(
        (repr((commands, variables, directory, hosts, cpu_limit)), *files.items()))
    return _core.Launch(
        os.fsencode(supervisor_path()),
        [[_encoded("commands", word) for word in command] for command in commands],
        [_encoded("environment", f"{name}={value}") for name, value in variables],
        _encoded("directory", directory),
        [*(f"{address} {name}" for name, address in hosts.items()), *nodes], nameserver,
        [_encoded("shared", path) for path in shared], namespace_of,
        [(_encoded("files", path), file[0] if file else None, file[1] if file else None)
         for path, file in files.items()], cpu_limit, **logged,
        data_folder=_encoded("data", data_folder), opens_loopback=opens_loopback, cores=cores)


def _encoded(argument: str, word: Any) -> bytes:
    encoded = os.fsencode(word if isinstance(word, (bytes, os.PathLike)) else str(word))
    if b"\0" in encoded:
        raise _core.InvalidInput(f"{argument}: {word!r} holds a zero byte")
    return encoded


@functools.cache
def unavailable() -> str:
    """Why programs cannot run in virtual time on this computer, and what to do; empty if they can.

    >>> isinstance(unavailable(), str)
    True
    """
    cannot = "unmodified programs cannot run in virtual time here"
    if platform.machine() != "x86_64":
        return (f"{cannot}: that needs x86-64, and this is {platform.machine()}. Use real time, "
                "such as `test.on(cluster)`.")
    if not supervisor_path().exists():
        return f"{cannot}: {supervisor_path()} is missing; `make build` builds it."
    problem = _try_a_program()
    return problem and f"{cannot}: {problem}. {_ADVICE}"


def _try_a_program() -> str:
    """What keeps the smallest program from running."""
    with system_calls.unlogged():
        machine = _core.Machine(launch([["true"]]), 0, 1)
    printed = b""
    deadline: int | None = 0
    try:
        while deadline is not None:
            outputs, _, deadline = machine.run(deadline, deadline, [])
            printed += b"".join(data for kind, *_, data in outputs if kind in ("output", "gave-up"))
            if ("exited", 0, 0, b"") in outputs:
                return ""
    finally:
        machine.close()
    return printed.decode(errors="replace").strip() or "a program was killed at its start"


def require() -> None:
    """Raises `Unsupported` with the message of `unavailable`, if there is one.

    >>> _ = unavailable() or require()
    """
    if why := unavailable():
        raise _core.Unsupported(why)
