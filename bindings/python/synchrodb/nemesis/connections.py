"""TCP connections between clients and nodes that break or hang."""

from __future__ import annotations

from .arguments import Moments, Seconds, Targets
from .base import Nemesis
from .faults import explicit, fault, given


@explicit
def connection_reset(*, every: Seconds | None = None, at: Moments | None = None,
                     random: Seconds | None = None, lasting: Seconds | None = None,
                     targets: Targets | None = None, ppm: int | None = None,
                     peers: int | None = None) -> Nemesis:
    """The nodes' connections with clients are reset; with `peers=1` those with other nodes too.
    While it lasts, `ppm` of a million replies are lost to a reset after their command has run.

    >>> connection_reset(every=2, ppm=100_000)
    fault('connection-reset', ppm=100000, every=2.0)
    """
    return fault("connection-reset", **given(locals()))


@explicit
def connection_stall(*, every: Seconds | None = None, at: Moments | None = None,
                     random: Seconds | None = None, lasting: Seconds | None = None,
                     targets: Targets | None = None, ppm: int | None = None,
                     stall_ms: int | None = None) -> Nemesis:
    """`ppm` of a million requests and replies hang for up to `stall_ms`, and then arrive.

    >>> connection_stall(stall_ms=3_000)
    fault('connection-stall', stall_ms=3000)
    """
    return fault("connection-stall", **given(locals()))
