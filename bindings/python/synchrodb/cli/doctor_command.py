"""`synchrodb doctor`: whether this computer can run programs in the simulator, and what of a given
program the simulator refuses."""

from __future__ import annotations

import argparse
import importlib.util
import os
import platform
import re
import shlex
import shutil
from collections.abc import Callable, Iterator
from typing import NamedTuple

from .. import _core
from ..guests import traced
from ..traffic.event import EPOCH_NS
from .arguments import natural

DESCRIPTION = """\
Says whether this computer can run unmodified programs in the simulator, and what to change if not.
Given a command after --, it runs that on a simulated machine without a network, and lists what the
simulator has refused it. The exit code is 0 if nothing is amiss, and 1 otherwise."""

_OLDEST_LINUX = (5, 12)
_SECOND = 10**9
_LAST_LINES = 10
_EFFECTS = {
    "harmless": "has no effect on a verdict",
    "probe": "most programs do without",
    "call": "the program gets an error, and may fail over it later",
    "silent": "the program is not told",
    "durability": "the machine's next start misses data",
    "data": "data is missing at once"}


class _Check(NamedTuple):
    what: str
    #: What to do about it; empty: it is fine.
    remedy: str


class _Trial(NamedTuple):
    ending: str
    has_failed: bool
    output: list[str]
    #: By what was refused: its kind and its errno.
    refusals: dict[str, tuple[str, int]]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The command's arguments."""
    parser.usage = "synchrodb doctor [--seconds N] [-- COMMAND ...]"
    parser.add_argument("--seconds", type=natural, default=30, metavar="N",
                        help="of virtual time, for which the command may run [30]")


def _checks() -> Iterator[_Check]:
    version = tuple(map(int, re.findall(r"\d+", platform.release())[:2]))
    yield _Check(f"Linux {platform.release()} on {platform.machine()}",
                 "Use Linux 5.12 or later." * (version < _OLDEST_LINUX))
    yield _Check("a program in virtual time, with user namespaces and ptrace", traced.unavailable())
    for name in ("greenlet", "cloudpickle"):
        yield _Check(f"the Python package {name}, for the clients of a system",
                     f"pip install {name}, or apt install python3-{name}"
                     * (importlib.util.find_spec(name) is None))


def _try(command: list[str], seconds: int) -> _Trial:
    # A word that names a file here must do so on the machine, whose folder is its own disk.
    program = shutil.which(command[0])
    if program is None:
        raise _core.NotFound(f"{command[0]}: no such program")
    words = [os.path.abspath(program),
             *(os.path.abspath(word) if os.path.isfile(word) else word for word in command[1:])]
    machine = _core.Machine(traced.launch([words]), 0, 1)
    printed, refusals = b"", dict[str, tuple[str, int]]()
    inputs: list[tuple[str, int, int, bytes]] = []
    ending, has_failed = "", False
    due: int | None = 0
    try:
        while not ending and due is not None and due <= seconds * _SECOND:
            outputs, now, due = machine.run(due, EPOCH_NS + due, inputs)
            inputs = [("refused", number, 0, b"") for kind, number, *_ in outputs if kind == "dial"]
            due = now if inputs else due and max(due, now)
            for kind, _, number, data in outputs:
                if kind == "output":
                    printed = (printed + data)[-1 << 16:]
                elif kind == "refused-call":
                    how, error, what = data.decode(errors="replace").split(" ", 2)
                    if how != "survived":
                        refusals[what] = how, int(error)
                elif kind == "gave-up":
                    ending, has_failed = f"cannot be simulated: {data.decode()}", True
                elif kind == "exited":
                    how = f"with status {number}" if number >= 0 else f"by signal {-number}"
                    ending, has_failed = f"has ended {how} after {now / _SECOND:.3f} s", number != 0
    finally:
        machine.close()
    return _Trial(ending or f"still runs after {seconds} s", has_failed,
                  printed.decode(errors="replace").splitlines()[-_LAST_LINES:], refusals)


def _report(command: list[str], trial: _Trial) -> Iterator[str]:
    yield f"\n{shlex.join(command)} {trial.ending}"
    if trial.has_failed:
        yield from (f"  | {line}" for line in trial.output)
    notable = {what: each for what, each in sorted(trial.refusals.items()) if each[0] != "habit"}
    yield "The simulator refused:" if notable else "The simulator refused nothing that matters."
    width = max(map(len, notable), default=0)
    for what, (kind, error) in notable.items():
        yield f"  {what:{width}}  {_EFFECTS[kind]}" + f" ({os.strerror(error)})" * bool(error)
    if habits := sorted(trial.refusals.keys() - notable.keys()):
        yield f"Its runtime has tried these, and does without them: {', '.join(habits)}"


def run(asked: argparse.Namespace, command: list[str], say: Callable[[object], None]) -> int:
    """Returns the exit code."""
    checks = list(_checks())
    for what, remedy in checks:
        say(f"{'no' if remedy else 'ok':4}{what}" + f"\n    {remedy}" * bool(remedy))
    is_amiss = any(each.remedy for each in checks)
    if command and not traced.unavailable():
        trial = _try(command, asked.seconds)
        say("\n".join(_report(command, trial)))
        is_amiss |= trial.has_failed or any(
            kind not in ("habit", "harmless", "probe") for kind, _ in trial.refusals.values())
    return int(is_amiss)
