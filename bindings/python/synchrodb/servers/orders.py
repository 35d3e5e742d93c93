"""What a workload's client on a cluster is told to do, and what it reports."""

from __future__ import annotations

import time
from typing import NamedTuple

from ..workloads.base import Call, Outcome
from .node import BaseNode
from .roaming import RoamingClient


class Order(NamedTuple):
    """What a client does next. Without a call it closes its connection, and reports nothing.

    `begins`: whether the call is its operation's first. `node`: where it must go; None: the client
    chooses. `delay`: seconds to wait first.
    """

    call: Call | None
    begins: bool = False
    node: BaseNode | None = None
    delay: float = 0


class Report(NamedTuple):
    """How a client's call has ended, and the id of the node that it went to."""

    client: int
    outcome: Outcome
    node: int


def carry_out(order: Order, client: int, session: RoamingClient) -> Report | None:
    """Runs in the client's own thread or process."""
    if order.call is None:
        session.close()
        return None
    if order.delay:
        time.sleep(order.delay)
    if order.node is not None:
        session.go_to(order.node)
    elif order.begins:
        session.begin_operation()
    node = session.node
    return Report(client, session.outcome(order.call), node.id)
