"""What time travel, shrinking and explaining need of a run. `Run` builds on all three."""

from __future__ import annotations

from typing import Any, TypeVar

from .. import _core
from ..backends.base import Backend

#: A `Run`, for the modules that it imports.
AnyRun = TypeVar("AnyRun", bound="Replayable")


class Replayable:
    """A run that can be simulated again: as it was, or under another plan."""

    @property
    def repeatable(self) -> bool:
        """Whether it can be run again, which gives the same run."""
        raise NotImplementedError

    @property
    def backend(self) -> Backend:
        """What runs its plan, and other plans in its place."""
        raise NotImplementedError

    def again(self: AnyRun, **record: Any) -> AnyRun:
        """This run once more, with more recorded."""
        raise NotImplementedError

    def under(self: AnyRun, plan: _core.Plan) -> AnyRun:
        """The run of the same test or workload under another plan."""
        raise NotImplementedError


def check_run(run: Any) -> None:
    """Raises `TypeError` for anything but a run."""
    if not isinstance(run, Replayable):
        raise TypeError(f"run: must be a Run, not {type(run).__name__}")


def check_repeatable(run: Any) -> None:
    """Raises unless `run` is a run that can be simulated again."""
    check_run(run)
    if not run.repeatable:
        raise _core.InvalidInput("run: it cannot be repeated: it is one of real servers, or was "
                                 "stored without the Python code that it needs")
