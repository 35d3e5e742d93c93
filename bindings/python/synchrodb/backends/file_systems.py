"""Says whether a violation needs more of a loss of power than ext4 would have lost."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from .. import _core
from ..verdict import Finding

_PROMISE = ("Neither ext4 nor XFS promises to keep what was lost, but ext4 with its default "
            "options would have kept some of it.")


def weighed_for_ext4(finding: Finding, losses: Iterable[str], plan: _core.Plan,
                     violated_by: Callable[[_core.Plan], str]) -> Finding:
    """A violation with a sentence about ext4, if one of the run's `losses` goes beyond that.
    `violated_by` runs a plan.

    >>> lost = Finding("violation", "set", detail="1 is lost")
    >>> weighed_for_ext4(lost, ["state" + _core.BEYOND_EXT4], _core.Plan(), lambda _: "").detail
    '1 is lost\\nNeither ext4 nor XFS promises ... The violation needs that: ...'
    """
    if not finding.violated or not any(each.endswith(_core.BEYOND_EXT4) for each in losses):
        return finding
    remains = violated_by(plan.replace(options={**plan.options, "ext4-defaults": 1}))
    outcome = ("The violation does not need that: it remains" if remains == finding.violated else
               "The violation needs that: it is gone")
    return finding._replace(detail=(
        f"{finding.detail}\n{_PROMISE} {outcome} when the plan has the option ext4-defaults."))
