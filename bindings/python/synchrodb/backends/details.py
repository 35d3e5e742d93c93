"""What only some backends leave of a run."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

from .. import _core
from ..guests.system_calls import CallLog, first_difference
from ..servers.machine import MachineEvent
from ..traffic.event import Event

_MAX_NAMED_FILES = 20


class Story(Protocol):
    """How a run came to its violation."""

    @property
    def text(self) -> str:
        """The story for people."""

    def html(self, path: str | os.PathLike[str]) -> Path:
        """Writes it as a page."""


@dataclass(frozen=True)
class Details:
    """A backend fills the fields that its system has. Reports and explanations show what is there,
    so none of them needs to know the backend."""

    #: An application's commands, messages, output and faults, in order.
    events: Sequence[Event] | None = None
    #: The faults, the starts and ends of simulated servers, and their logs, by time.
    machine_events: Sequence[MachineEvent] = ()
    #: Each installed file that simulated programs opened, with its fingerprint.
    installed_files: Mapping[str, str] = field(default_factory=dict)
    #: The system calls of its programs, in outline. Only the process that made the run has this.
    call_log: CallLog | None = None
    #: The random holds of threads that have struck, each as a fault of its own.
    holds: Sequence[_core.FaultAction] = ()
    #: How many messages Maelstrom's nodes sent each other and their services.
    peer_messages: int = 0
    #: What all keys begin with, on real servers that had data already.
    key_prefix: str = ""
    #: A protocol's events before the final phase, whose operations a plan can list.
    listable: list[dict[str, Any]] | None = None
    #: Makes the story from `violated`, `detail` and `reproduce`; None: the simulator tells it.
    explainer: Callable[[str, str, str], Story] | None = None
    #: Events and messages in one order, if the run was made with `log=True`.
    causal_log: _core.RunLog | None = None


def evidence(one: Details, other: Details, again: Callable[[], Details]) -> str:
    """Further lines about two runs of one plan that differ: the installed files that have changed,
    and the first system call that differs. `again` makes a further run."""
    files = changed_files(one.installed_files, other.installed_files)
    call = first_difference(one.call_log, other.call_log, lambda: again().call_log)
    return "".join(f"\n{words}" for words in (files, call) if words)


def changed_files(before: Mapping[str, str], after: Mapping[str, str]) -> str:
    """Names the installed files that two runs have both opened, and whose fingerprints differ.

    >>> changed_files({"/bin/a": "1", "/bin/b": "1"}, {"/bin/a": "2", "/bin/b": "1", "/bin/c": "1"})
    'These installed files have changed: /bin/a'
    """
    names = sorted(name for name in before.keys() & after.keys() if before[name] != after[name])
    more = f", and {len(names) - _MAX_NAMED_FILES:,} more" if len(names) > _MAX_NAMED_FILES else ""
    listed = ", ".join(names[:_MAX_NAMED_FILES])
    return listed and f"These installed files have changed: {listed}{more}"
