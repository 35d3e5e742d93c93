"""What invariants and live nemeses see of a run of programs, and what runs the invariants."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ..guests.outages import means_outage
from ..guests.python import frames


class MachineView(NamedTuple):
    """One machine at one moment. A node has an `id`, from 1, and its `role` is `"leader"`,
    `"follower"`, or `"running"` if the cluster names no leader."""

    name: str
    role: str
    running: bool
    paused: bool
    id: int = 0

    @property
    def index(self) -> int:  # type: ignore[override]
        """Of a node, as plans count: from 0."""
        return self.id - 1


class View(NamedTuple):
    """`time`: seconds since the faults began. `machines`: those besides the nodes, by name.
    `cluster`: in an invariant, the test's system, whose servers it may ask."""

    time: float
    nodes: list[MachineView]
    machines: dict[str, MachineView]
    cluster: Any = None


class Inspector:
    """The handler of an agent that checks invariants."""

    cluster: Any = None

    def __init__(self, checks: Sequence[Callable[[View], object]]) -> None:
        self._checks = checks

    def begin(self) -> None:
        """It needs no preparation."""

    def inspect(self, position: int, view: View) -> tuple[object, str]:
        """What an invariant says; or None and the error, if a server has not answered it."""
        try:
            return self._checks[position](view._replace(cluster=self.cluster)), ""
        except Exception as error:
            if not self.is_no_answer(error):
                raise
            return None, f"{type(error).__name__}: {error}"

    def is_no_answer(self, error: Exception) -> bool:
        """Whether an error means that a server is down, slow or cut off."""
        return isinstance(error, (OSError, EOFError)) or any(
            map(means_outage, frames.raised(error)))
