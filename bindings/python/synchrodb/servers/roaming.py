"""A workload's client on a cluster: it leaves its node after a failure, and returns."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Sequence
from typing import Any, Protocol

from ..workloads.base import Call, Outcome
from .errors import reason, unknown_errors

_LONGEST_STAY = 8


class NodeClient(Protocol):
    """What `Cluster.client` returns. One thread uses it."""

    def outcome(self, call: Call) -> Outcome:
        """Performs a call. An `OSError` means that its outcome is unknown."""

    def close(self) -> None:
        """Ends its connections."""


def outcome_without_watch(call: Call) -> Outcome:
    """How a transaction or an unwatch ends once the connection that watched is gone. Another
    connection would commit the transaction without noticing a change.

    >>> outcome_without_watch(Call("unwatch")).kind
    'ok'
    """
    if call.kind == "unwatch":
        return Outcome("ok", "OK")
    return Outcome("failed", why="the connection that watched the keys is gone")


class RoamingClient:
    """Its home is `nodes[first]`, counted round. After a call that fails or gets no answer it takes
    the next node; dead ones too, since a client does not know which are. It returns once it was
    served elsewhere, so that the node that a fault has struck is tested too.

    `nodes` may change meanwhile. `owners`: the cluster and the client's class, whose
    `unknown_errors` count as an `OSError` does.
    """

    def __init__(self, connect: Callable[[Any], NodeClient], nodes: Collection[Any],
                 first: int, owners: Sequence[Any] = ()) -> None:
        self._connect, self._owners = connect, owners
        self._nodes, self._first = nodes, first
        #: Where its next call goes.
        self.node = self._home
        self._client: NodeClient | None = None
        self._watching = False
        self._watch_lost = False
        #: How many operations it stays away for. That grows while its home serves nothing, so that
        #: a system in which only the leader serves gets most of the load.
        self._stay = 1
        self._left_to_stay = 0
        self._was_served = False

    @property
    def _home(self) -> Any:
        nodes = list(self._nodes)
        return nodes[self._first % len(nodes)]

    def forget_watch(self) -> None:
        """Its client has been started again, and may have watched keys before."""
        self._watch_lost = True

    def begin_operation(self) -> None:
        """Returns home if it is time to. It never does so amid an operation."""
        if self._was_served and not self._watching:
            self._left_to_stay -= 1
            if self._left_to_stay <= 0:
                self.go_to(self._home)

    def go_to(self, node: Any) -> None:
        """Has the next call go to this node."""
        if node is not self.node:
            self.close()
            self.node = node

    def outcome(self, call: Call) -> Outcome:
        """Performs a call at the present node."""
        if call.kind in ("transaction", "unwatch") and self._watch_lost:
            self.close()  # keys watched since then must not abort a later transaction
            self._watch_lost = False
            return outcome_without_watch(call)
        outcome = self._perform(call)
        if call.kind in ("transaction", "unwatch"):
            self._watching = False
        elif call.kind == "watch" and outcome.ok:
            self._watching = True
        self._was_served = outcome.kind == "ok"
        if not self._was_served:
            self._move_on()
        elif self.node is self._home:
            self._stay = 1
        return outcome

    def _perform(self, call: Call) -> Outcome:
        try:
            self._client = self._client or self._connect(self.node)
        except unknown_errors(*self._owners) as error:
            return Outcome("failed", why=reason(error))
        try:
            outcome = self._client.outcome(call)
        except unknown_errors(*self._owners) as error:
            return Outcome("unknown", why=reason(error))
        if not isinstance(outcome, Outcome) or outcome.kind not in ("ok", "failed", "unknown"):
            raise TypeError(f"{type(self._client).__name__}.outcome returned {outcome!r}; it must "
                            'return an Outcome of the kind "ok", "failed" or "unknown"')
        return outcome

    def _move_on(self) -> None:
        self.close()
        if self.node is self._home:
            self._left_to_stay, self._stay = self._stay, min(2 * self._stay, _LONGEST_STAY)
        nodes = list(self._nodes)
        position = nodes.index(self.node) if self.node in nodes else -1
        self.node = nodes[(position + 1) % len(nodes)]

    def close(self) -> None:
        """Ends its connection."""
        if self._client is not None:
            with contextlib.suppress(*unknown_errors(*self._owners)):  # it may flush a buffer
                self._client.close()
        self._client = None
        self._watch_lost = self._watch_lost or self._watching
        self._watching = False
