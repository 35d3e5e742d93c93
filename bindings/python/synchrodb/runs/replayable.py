"""What time travel, shrinking and explaining need of a run. `Run` builds on all three."""

from __future__ import annotations

from typing import Any

from .. import _core


class Replayable:
    """A run that can be simulated again: under another plan, or up to a moment."""

    @property
    def repeatable(self) -> bool:
        """Whether it can be run again, which gives the same run."""
        raise NotImplementedError

    def _under(self, plan: _core.Plan) -> Replayable:
        """The run of the same test or workload under another plan."""
        raise NotImplementedError

    def _state_at(self, time: float | str) -> list[tuple[_core.NodeView, dict[str, str]]]:
        """Each node's view and applied values at a moment."""
        raise NotImplementedError

    def _may_shrink_to(self, plan: _core.Plan) -> bool:
        """False for a plan that is smaller only in what means nothing to this run's workload."""
        return True

    def _explanation(self) -> Any:
        """Its story, if its workload tells it in its own way; else None."""
        return None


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
