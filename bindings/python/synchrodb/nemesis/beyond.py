"""Beyond what Raft, or a lease, promises to survive."""

from __future__ import annotations

from .arguments import Moments, Seconds, Targets
from .base import Nemesis
from .faults import explicit, fault, given


@explicit
def lying_sync(*, every: Seconds | None = None, at: Moments | None = None,
               random: Seconds | None = None, lasting: Seconds | None = None,
               targets: Targets | None = None, ppm: int | None = None) -> Nemesis:
    """A sync reports success and is lost in the next crash. Beyond what Raft promises to survive.

    >>> lying_sync(ppm=900_000, targets="majority") + crash(every=5, targets="majority")
    ... # doctest: +ELLIPSIS
    fault('lying-sync', ppm=900000, targets='majority') + ...
    """
    return fault("lying-sync", **given(locals()))


@explicit
def violate_clock_bound(*, every: Seconds | None = None, at: Moments | None = None,
                        random: Seconds | None = None, lasting: Seconds | None = None,
                        targets: Targets | None = None, offset_ms: int | None = None,
                        ppm: int | None = None) -> Nemesis:
    """A wall clock is off by `offset_ms` beyond the bound that it claims, a monotonic clock drifts
    by `ppm`. Beyond what leases promise to survive.

    >>> violate_clock_bound(ppm=-500_000, targets="leader")
    fault('clock-bound-violated', ppm=-500000, targets='leader')
    """
    return fault("clock-bound-violated", **given(locals()))


@explicit
def wipe_under_old_name(*, every: Seconds | None = None, at: Moments | None = None,
                        random: Seconds | None = None, targets: Targets | None = None,
                        down_ms: int | None = None) -> Nemesis:
    """The machine loses its disk and comes back under its old id. Beyond what Raft promises.

    >>> wipe_under_old_name(at=5)
    fault('wiped-under-old-name', at=[5.0])
    """
    return fault("wiped-under-old-name", **given(locals()))


@explicit
def roll_back_disk(*, every: Seconds | None = None, at: Moments | None = None,
                   random: Seconds | None = None, lasting: Seconds | None = None,
                   targets: Targets | None = None, down_ms: int | None = None) -> Nemesis:
    """The disk is copied, and `lasting` later the machine restarts from that copy. Raft survives it
    only if the leader of that time still leads.

    >>> roll_back_disk(at=5, lasting=3, targets="follower")
    fault('disk-rollback', at=[5.0], lasting=3.0, targets='follower')
    """
    return fault("disk-rollback", **given(locals()))
