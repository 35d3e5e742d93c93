"""What an operator does to a cluster: the methods that its class marks, and what they can use."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from typing import Any, TypeVar

from ..forms import NodeOrName
from .node_group import NodeGroup
from .server import ClusterError

#: So many nodes can join a cluster in one run.
SPARES = 4
_MARK = "synchrodb_action"

_Method = TypeVar("_Method", bound=Callable[..., Any])


def action(method: _Method) -> _Method:
    """Marks a method `(self, node)` of a `Cluster` as something that an operator does, such as to
    promote, to compact or to upgrade. It is then a fault: `nemesis.action(name)` asks for it,
    `nemesis.swarm()` draws it, and it shrinks. An `OSError` or a `ClusterError` means that the
    servers did not let it end, as is to be expected under other faults.

    >>> from synchrodb import Redis
    >>> class Rewriting(Redis):
    ...     @action
    ...     def rewrite(self, node):
    ...         node.call("BGREWRITEAOF")
    >>> Rewriting.action_names()
    ('rewrite',)
    """
    if not callable(method):
        raise TypeError(f"action: must mark a method, not {method!r}")
    setattr(method, _MARK, True)
    return method


class Operated(NodeGroup):
    """The part of a `Cluster` that changes its members and their disks."""

    gone: dict[int, Any]
    spares: dict[int, Any]
    stopped: set[int]
    kill: Callable[..., None]

    @classmethod
    def action_names(cls) -> tuple[str, ...]:
        """The methods that are marked with `action`."""
        return tuple(name for name in dir(cls) if hasattr(getattr(cls, name, None), _MARK))

    def add_node(self) -> Any:
        """Makes a further node one of `nodes`, and returns it. It runs after `restart(node.id)`.

        >>> from synchrodb import Redis
        >>> class Moving(Redis):
        ...     @action
        ...     def move(self, node):
        ...         self.restart(self.add_node().id)
        ...         self.replace_disk(node.id)
        ...         self.remove_node(node.id)
        >>> with Moving() as cluster:
        ...     cluster.move(cluster.nodes[1])
        ...     list(cluster.nodes), list(cluster.gone)
        ([2], [1])
        """
        if not self.spares:
            raise ClusterError(f"no node is left to add: a cluster with actions has {SPARES}")
        node = self.spares.pop(min(self.spares))
        self._open_ports(node)
        self.stopped.add(node.id)
        self.nodes[node.id] = node
        return node

    def remove_node(self, node_id: NodeOrName) -> None:
        """Kills a node, which is then no longer one of `nodes`."""
        node = self._node(node_id)
        self.kill(node.id)
        self.gone[node.id] = self.nodes.pop(node.id)

    def replace_disk(self, node_id: NodeOrName) -> None:
        """Kills a node, and gives it an empty disk. Its next start is like its first."""
        node = self._node(node_id)
        self.kill(node.id)
        if node.simulated:
            node.process.wipe()
        else:
            shutil.rmtree(node.folder, ignore_errors=True)

    def _open_ports(self, node: Any) -> None:
        """Lets the other nodes reach a new one."""
        raise NotImplementedError
