"""What the simulator has refused to a run's programs, and which violations that may explain.

The supervisor reports each refusal with its kind, as
`sim/systems/programs/supervisor/threads/refusals.h` defines them.
"""

from __future__ import annotations

import errno
import re
from collections.abc import Hashable, Iterable
from typing import NamedTuple

from ..verdict import Finding, excused

#: Violations of a program that runs, but does not serve.
_STALLS = ("liveness", "availability", "node-hang")
#: Refusals of these kinds are too common to be mentioned without a reason.
_COMMON = ("habit", "probe")


class _Refusal(NamedTuple):
    machine: Hashable
    what: str
    kind: str
    #: The errno that the program got, or 0.
    error: int


class Refusals:
    """A program that is told of a refusal may fail or stop serving over it, but must not answer
    wrongly. So a violation of the history stands, unless a refusal may have changed data. And a
    refusal that a program has survived does not explain its failure.

    >>> refusals = Refusals()
    >>> refusals.add("call", "msgget")
    >>> refusals.weigh(Finding("violation", "node-exit")).verdict
    'unknown'
    >>> print(refusals.weigh(Finding("violation", "set", detail="1 is lost")).detail)
    1 is lost
    the simulator refused: msgget
    >>> refusals.note_serving()
    >>> refusals.weigh(Finding("violation", "node-exit")).verdict
    'violation'
    """

    def __init__(self) -> None:
        self._all: set[_Refusal] = set()
        # The next four hold pairs of a machine and what it was refused.
        #: The program has not gone on since.
        self._open: set[tuple[Hashable, str]] = set()
        #: It has gone on in this life; and in an earlier one.
        self._survived: set[tuple[Hashable, str]] = set()
        self._survived_before: set[tuple[Hashable, str]] = set()
        #: It has begun to serve since.
        self._served: set[tuple[Hashable, str]] = set()
        #: What a program may have failed over, and what a machine has missed at a start.
        self._fatal: set[str] = set()
        self._lost: set[str] = set()

    def add(self, kind: str, what: str, machine: Hashable = 0, error: int = 0) -> None:
        """Notes a refusal, or with the kind `"survived"` that the program has gone on after it."""
        what = _in_any_life(what)
        pair = machine, what
        if kind == "survived":
            self._open.discard(pair)
            self._survived.add(pair)
            return
        self._all.add(_Refusal(machine, what, kind, error))
        if kind in ("probe", "call") and pair not in self._survived_before:
            self._open.add(pair)

    def add_report(self, report: str, machine: Hashable) -> str:
        """Takes a report of the supervisor. Returns what it names, if that is new and uncommon."""
        kind, error, what = report.split(" ", 2)
        known = self._names_except(*_COMMON)
        self.add(kind, what, machine, int(error))
        return "".join(self._names_except(*_COMMON) - known)

    def note_start(self, machine: Hashable) -> None:
        """A machine begins a life, with an empty `/tmp`."""
        self._lost |= {each.what for each in self._all
                       if each.machine == machine and each.kind == "durability"}
        self._open = {pair for pair in self._open if pair[0] != machine}
        self._survived_before |= {pair for pair in self._survived if pair[0] == machine}

    def note_serving(self, machine: Hashable = None) -> None:
        """A machine, or each, has begun to serve in spite of all that it was refused so far."""
        self._served |= {(each.machine, each.what) for each in self._all
                         if machine in (None, each.machine)}

    def note_failure(self, machine: Hashable, errors: Iterable[tuple[int, str]] = ()) -> None:
        """A machine's program has ended unasked. `errors`: the errno and the path, which may be
        empty, of each exception that it is known to have ended by."""
        self._fatal |= {what for owner, what in self._open if owner == machine}
        for number, path in errors:
            # Any file may be missing for the program's own reasons.
            self._fatal |= {each.what for each in self._all
                            if (each.machine, each.error) == (machine, number)
                            and (number != errno.ENOENT or _in_any_life(path) == each.what)}

    def weigh(self, finding: Finding) -> Finding:
        """A violation as unknown if a refusal may have caused it, or else with their names."""
        if finding.verdict != "violation":
            return finding
        if causes := self._causes_of(finding.violated):
            return excused(finding, _in_words(causes)) or finding
        named = _in_words(self._names_except("habit"))
        return finding._replace(detail=f"{finding.detail}\n{named}") if named else finding

    def in_full(self) -> str:
        """Names all, for a program that cannot start."""
        return _in_words(self._names_except())

    def __str__(self) -> str:
        return _in_words(self._names_except(*_COMMON))

    def _names_except(self, *kinds: str) -> set[str]:
        return {each.what for each in self._all if each.kind not in kinds}

    def _names_of(self, kind: str) -> set[str]:
        return {each.what for each in self._all if each.kind == kind}

    def _causes_of(self, violated: str) -> set[str]:
        causes = self._lost | self._names_of("data")
        if violated in _STALLS:
            causes |= {what for _, what in self._open}
        elif not violated.startswith(("node-", "app-")):
            return causes
        return (causes | self._fatal | self._names_of("silent")
                | {each.what for each in self._all
                   if each.kind == "call" and (each.machine, each.what) not in self._served})


def _in_any_life(what: str) -> str:
    """Processes have other ids after each start."""
    return re.sub(r"^/proc/\d+", "/proc/PID", what)


def _in_words(names: Iterable[str]) -> str:
    listed = ", ".join(sorted(names))
    return listed and f"the simulator refused: {listed}"
