"""What happens to the cluster: its members, its leader, its logs, its slots."""

from __future__ import annotations

from typing import Literal

from .arguments import Moments, Seconds, Targets, choose
from .base import Nemesis
from .faults import explicit, fault, given

Change = Literal["any", "add", "remove", "promote"]


@explicit
def membership(change: Change = "any", *, every: Seconds | None = None, at: Moments | None = None,
               random: Seconds | None = None, lasting: Seconds | None = None,
               targets: Targets | None = None, min_voters: int | None = None) -> Nemesis:
    """Members are added (`"add"`), removed (`"remove"`) or promoted (`"promote"`), never below
    `min_voters`.

    >>> membership("add", every=10)
    fault('membership-change', kind=1, every=10.0)
    """
    when = given(locals(), "change")
    kinds = ("any", "add", "remove", "promote")
    return fault("membership-change", kind=kinds.index(choose("change", change, kinds)), **when)


@explicit
def transfer_leadership(*, every: Seconds | None = None, at: Moments | None = None,
                        random: Seconds | None = None, targets: Targets | None = None) -> Nemesis:
    """The leader is asked to hand over.

    >>> transfer_leadership(every=5)
    fault('leadership-transfer', every=5.0)
    """
    return fault("leadership-transfer", **given(locals()))


@explicit
def snapshot(*, every: Seconds | None = None, at: Moments | None = None,
             random: Seconds | None = None, targets: Targets | None = None) -> Nemesis:
    """A node makes a snapshot and drops its log behind it.

    >>> snapshot(every=5)
    fault('snapshot-now', every=5.0)
    """
    return fault("snapshot-now", **given(locals()))


@explicit
def reconfigure(*, every: Seconds | None = None, at: Moments | None = None,
                random: Seconds | None = None, targets: Targets | None = None,
                timeout_percent: int | None = None, down_ms: int | None = None) -> Nemesis:
    """A node restarts with its election timeout scaled to `timeout_percent`.

    >>> reconfigure(timeout_percent=200, at=3)
    fault('reconfigured-restart', timeout_percent=200, at=[3.0])
    """
    return fault("reconfigured-restart", **given(locals()))


@explicit
def move_slots(*, every: Seconds | None = None, at: Moments | None = None,
               random: Seconds | None = None, first_slot: int | None = None,
               slots: int | None = None, group: int | None = None) -> Nemesis:
    """So many `slots`, from `first_slot` on, move to `group`; what is left out is drawn each time.
    A range ends at slot 16383 at the latest. The test's option `groups` defaults to 3, or to `group`
    if that is higher. In the simulator a move waits for those before it, until the clients stop;
    real servers refuse it meanwhile.

    >>> move_slots(first_slot=0, slots=100, group=2, at=3)
    fault('slot-move', first_slot=0, slots=100, group=2, at=[3.0])
    """
    return fault("slot-move", **given(locals()))
