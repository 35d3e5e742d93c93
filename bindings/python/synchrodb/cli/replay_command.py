"""`synchrodb replay`: a stored run again, also under gdb."""

from __future__ import annotations

import argparse
from collections.abc import Callable
from typing import TYPE_CHECKING

from .. import _core

if TYPE_CHECKING:
    from ..runs.run import Run

DESCRIPTION = """\
Simulates a run of a store again, with the Python code that was stored with it. That code is
executed: replay only what you trust."""


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The command's arguments."""
    add = parser.add_argument
    add("path", metavar="FOLDER", help="of a run in a store")
    add("--gdb", metavar="MACHINE", help="halt the programs of this machine, such as n2, for gdb")
    add("--at", metavar="TIME", help="with --gdb: the moment, as the explanation shows times "
        "[the crash, or shortly before the violation]")


def run(asked: argparse.Namespace, say: Callable[[object], None]) -> Run:
    """Does what was asked."""
    from ..runs.debugging import debug
    from ..store import Entry

    if asked.at is not None and asked.gdb is None:
        raise _core.InvalidInput("--at: needs --gdb")
    at = asked.at and _core.seconds(asked.at + "s" * asked.at[-1].isdigit())
    replayed = Entry(asked.path).replay()
    if asked.gdb is not None:
        debug(replayed, asked.gdb, at, say)
    return replayed
