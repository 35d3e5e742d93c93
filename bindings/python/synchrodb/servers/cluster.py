"""Real servers: the processes of one cluster on this machine, and what can be done to them.

>>> from synchrodb import Test
>>> with LocalCluster(3) as cluster:
...     cluster.kill(cluster.leader())
...     cluster.wait_until_serving()
...     done = Test(nodes=3, time_limit=2).on(cluster)
>>> done.verdict
'ok'

Nodes are named by their ids, from 1, as they call themselves; a plan's index is the id minus 1. No
process outlives the program, however that ends. The folder goes when all ended well, and stays,
with data and logs, when something did not.
"""

from __future__ import annotations

import os
import urllib.parse
from collections.abc import Iterable, Mapping
from typing import Any

from .. import _core
from ..client import Client
from ..forms import NodeOrName, id_of
from .base import START_SECONDS, Cluster, check_integers
from .defaults import ClusterTest, chosen_options
from .ports import is_taken
from .processes import Process
from .real_faults import SUPPORTED
from .resp import ErrorMeanings
from .server import PROBE, ClusterError, Node, find_server, named, server_options


class LocalCluster(Cluster):
    """A cluster of server processes on this machine; see the module's head.

    `nodes`: how many founding members; without it 3, or as many as the test has that starts the
    cluster. `binary`: the server, see `find_server`. `directory`: for
    data and logs, empty or not there yet, and kept; None: a temporary one. `options`: of every
    server, by name, as `synchrodb-server --help` has them: `{"reads": "lease"}`. Without a
    `cluster-secret` among them the nodes get a random one, and `operator-auth no`. `fault_injection`:
    whether links, clocks and disks can be made to fail; a kill -9 is then a power failure too:
    what was not synced is in the process alone. `port`: where node 1 serves Redis clients; node 2
    has the next one, and so on. As with a server's defaults, `Node.rpc_port` is 10000 higher, where
    `synchrodb-cli` looks for it, and `Node.http_port` 20000. Free ports are used where these would
    exceed 65535, for nodes added later, and without `port`. A port that is taken is refused when a
    node starts.

    It starts with `with`, or `start()`. A test that is run on one that has not been started starts
    it, and ends it.

    >>> with LocalCluster(3) as cluster:
    ...     leader, (one, other) = cluster.leader(), cluster.followers()
    ...     cluster.kill(leader)  # kill -9
    ...     cluster.wait_until_serving(one, other)
    ...     print(cluster.leader() in (one, other), cluster.leader_or_none() == leader)
    ...     cluster.restart(leader)
    ...     cluster.wait_until_level()
    ...     print([row["alive"] for row in cluster.status()], sorted(cluster.logs()))
    ...     cluster.terminate(one)  # SIGTERM
    ...     cluster.launch(one)  # does not wait
    ...     cluster.wait_until_serving(one)
    True False
    [True, True, True] ['node-1', 'node-2', 'node-3']

    Faults, until they are healed, and changes of who is a member:

    >>> with LocalCluster(3) as cluster:
    ...     one, other = cluster.followers()
    ...     cluster.link(one, other, delay_ms=20, loss=0.1)
    ...     cluster.cut(other, one)  # one way
    ...     cluster.isolate(one)  # both ways, from everyone
    ...     cluster.clock(one, offset=-3600)
    ...     cluster.disk(one, sync_delay_ms=5)
    ...     cluster.heal()
    ...     cluster.pause(one)
    ...     cluster.resume(one)
    ...     cluster.lose_power(one)  # what was not synced is gone
    ...     cluster.restart(one)
    ...     newcomer = cluster.new_node(4, via=other)
    ...     cluster.add(4, via=other)
    ...     heard = cluster.wait(lambda: newcomer.status().get("role") == "follower", "it votes")
    ...     print(newcomer.acknowledges(), newcomer.status()["role"])
    ...     cluster.remove(4, via=other)
    ...     cluster.forget(4)
    ...     print(sorted(cluster.nodes), cluster.serves(other), "n1" in cluster.tails())
    ...     print("--enable-fault-injection" in cluster.nodes[other].command())
    ...     print(len(cluster.nodes[other].administration().members()))
    True follower
    [1, 2, 3] True True
    True
    3
    """

    #: What its nodes are.
    node_class = Node
    nodes: dict[int, Node]
    gone: dict[int, Node]
    speaks_redis = True
    _poses_as_hosts = False

    def __init__(self, nodes: int | None = None, binary: str | os.PathLike | None = None,
                 directory: str | os.PathLike | None = None,
                 options: Mapping[str, Any] | None = None, *, fault_injection: bool = True,
                 port: int | None = None):
        super().__init__(nodes, binary, directory, options, port=port)
        self.fault_injection = fault_injection
        if fault_injection:
            self.options["enable-fault-injection"] = True

    def _find(self, binary: str | os.PathLike | None) -> str:
        return find_server(binary)

    def _found(self, nodes: int) -> None:
        """Makes the founding members; none of them runs yet."""
        self.nodes = {
            i: self.node_class(self, i, None, None if self._port is None else self._port + i - 1)
            for i in range(1, nodes + 1)}
        self.founders = list(self.nodes.values())

    def unstarted_copy(self, nodes: int, simulated: bool = False) -> LocalCluster:
        made = super().unstarted_copy(nodes, simulated)
        for node_id in made.nodes.keys() & self.nodes.keys():
            made.nodes[node_id].own_options = dict(self.nodes[node_id].own_options)
        if simulated:  # the simulator injects the faults, and the server runs as it is released
            made.fault_injection = True
            made.options.pop("enable-fault-injection", None)
        return made

    # ---- What every `Cluster` defines.

    def command(self, node: Node) -> list[str]:
        """How a node is started, in its folder."""
        return node.command()

    def ready(self, node: Node) -> bool:
        """Whether a write through this node is acknowledged."""
        return node.acknowledges()

    def leader_seen_by(self, node: Node) -> int | None:
        """The leader of group 1, as this node knows it."""
        return _leader_seen_by(node, 1) or None

    def settled(self) -> bool:
        """Always: a node that serves reads what was committed."""
        return True

    def redis_url(self, node_id: NodeOrName | None = None) -> str:
        """A URL by which a Redis client reaches a node; default: the leader.

        >>> with LocalCluster(1, options={"requirepass": "a b"}) as cluster:
        ...     cluster.redis_url()
        'redis://:a%20b@127.0.0.1:...'
        """
        url = super().redis_url(node_id)
        password = urllib.parse.quote(str(named(self.options).get("requirepass", "")), safe="")
        return url.replace("//", f"//:{password}@") if password else url

    # ---- Life and death.

    def _start(self, new: bool) -> None:
        for node_id in self.nodes:
            self.launch(node_id)
        self.bring_up(new)

    def bring_up(self, new: bool) -> None:
        """Waits until each node serves, and the option `groups` is carried out. In the simulator
        the clients begin while slots still move to their groups."""
        self.wait_until_serving(*self.nodes)
        if new and self._groups_option() > 1 and not self.simulated:
            self.wait_for_slots()

    def _launch(self, node: Node) -> None:
        if self.simulated:
            node.process.refuse()
        self._check_can_launch(node)
        # The server refuses it too, but whoever has the port would answer for it until then.
        for kind, port in (("port", node.port), ("RPC port", node.rpc_port),
                           ("HTTP port", node.http_port)):
            if is_taken(port):
                raise ClusterError(
                    f"port: n{node.id} cannot start: {kind} {port} is taken by another "
                    "program, maybe another cluster; choose another `port`, or leave it out for "
                    "free ports")
        node.process = Process(node.command(), node.folder)
        node.process.start()
        node.paused = False

    # ---- Membership.

    def new_node(self, node_id: NodeOrName, via: NodeOrName) -> Node:
        """Another node, started with --join; it is not a member before `add`."""
        node = self.node_class(self, id_of(node_id), ["--join", self._node(via).rpc])
        if self._poses_as_hosts:
            node.pose_as_host()
        # Other threads watch the nodes, and one that does not run yet looks like one that has ended.
        self._launch(node)
        self.nodes[node.id] = node
        return node

    def add(self, node_id: NodeOrName, via: NodeOrName, learner: bool = False,
            timeout: float = 30) -> None:
        """Asks node `via` to make node `node_id` a member."""
        node = self._node(node_id)
        self._node(via).administration(timeout).add(node.id, node.rpc, learner)

    def remove(self, node_id: NodeOrName, via: NodeOrName, timeout: float = 30) -> None:
        """Asks node `via` to have node `node_id` leave; its process goes on."""
        self._node(via).administration(timeout).remove(id_of(node_id))

    def forget(self, node_id: NodeOrName) -> None:
        """Ends a node's process for good."""
        self._node(node_id).process.kill()
        self.gone[id_of(node_id)] = self.nodes.pop(id_of(node_id))

    def transfer_leadership(self, target: NodeOrName = 0, timeout: float = 10) -> int:
        """Has the leader hand over, to `target` (0: whoever is the most up to date); the new
        leader."""
        return self._node(self.leader()).administration(timeout).transfer_leader(id_of(target))

    # ---- Shards. Each asks the node `via`; without it, the leader of group 1.

    def groups(self, via: NodeOrName | None = None) -> list[dict[str, Any]]:
        """Of each Raft group: `group`, `leader`, `voters`, `slots` (pairs of first and last),
        `keys`, `memory_bytes`.

        >>> with LocalCluster(1) as cluster:
        ...     cluster.rebalance(groups=2)
        ...     cluster.move_slots(0, 99, group=2, wait=False)
        ...     cluster.wait_for_slots()
        ...     print([group["slots"] for group in cluster.groups()])
        [[(100, 8191)], [(0, 99), (8192, 16383)]]
        """
        return self._operator(via).shards()["groups"]

    def rebalance(self, groups: int = 0, *, wait: bool = True,
                  via: NodeOrName | None = None) -> None:
        """Founds groups until there are `groups`, and gives all the same number of slots."""
        check_integers(groups=groups)
        if not 0 <= groups <= 1024:
            raise _core.InvalidInput(f"groups: {groups} is outside 1 to 1024: nothing was changed")
        self._operator(via).rebalance(groups)
        if wait:
            self.wait_for_slots()

    def move_slots(self, first: int, last: int, group: int, *, wait: bool = True,
                   via: NodeOrName | None = None) -> None:
        """Moves the slots from `first` to `last`. Refused while others are moving."""
        check_integers(first=first, last=last, group=group)
        if not 0 <= first <= last <= 16383:
            raise _core.InvalidInput("slots are 0 to 16383, the lower one first: nothing was changed")
        if group < 1:
            raise _core.InvalidInput(f"there is no group {group}: nothing was changed")
        self._operator(via).move_slots(first, last, group)
        if wait:
            self.wait_for_slots()

    def set_copies(self, copies: int | None, *, wait: bool = True,
                   via: NodeOrName | None = None) -> None:
        """Keeps each group but the first on so many nodes; None: on all. Each node poses as a host
        of its own.

        >>> with LocalCluster(2, options={"groups": 2}) as cluster:
        ...     cluster.set_copies(1)
        ...     print(sorted(group["voters"] for group in cluster.groups()))
        ...     cluster.drain(2)
        ...     cluster.merge(1)
        ...     print([(group["voters"], group["slots"]) for group in cluster.groups()])
        [[1], [1, 2], [2]]
        [([1, 2], []), ([1], [(0, 16383)]), ([1], [])]
        """
        if copies is not None:
            check_integers(copies=copies)
            if not 1 <= copies <= 7:
                raise _core.InvalidInput(f"copies: {copies} is outside 1 to 7: nothing was changed")
        self._poses_as_hosts = True
        for node in self.nodes.values():
            node.pose_as_host()
        self._operator(via).set_copies(copies or 0)
        if wait:
            self.wait_for_slots()

    def drain(self, node_id: NodeOrName, *, undo: bool = False, wait: bool = True,
              via: NodeOrName | None = None) -> None:
        """Moves all replicas off a node, or with `undo` gives it its share again."""
        self._operator(via).drain(self._node(node_id).id, undo)
        if wait:
            self.wait_for_slots()

    def merge(self, groups: int, *, wait: bool = True, via: NodeOrName | None = None) -> None:
        """Moves all slots into so many groups."""
        check_integers(groups=groups)
        if not 1 <= groups <= 1024:
            raise _core.InvalidInput(f"groups: {groups} is outside 1 to 1024: nothing was changed")
        self._operator(via).merge(groups)
        if wait:
            self.wait_for_slots()

    def recover_group(self, group: int, stopped: Iterable[NodeOrName], *,
                      accept_data_loss: bool = False, empty: bool = False, dry_run: bool = False,
                      via: NodeOrName | None = None, seconds: float = 60) -> list[tuple[int, int]]:
        """Founds a group again that has lost its majority with the `stopped` nodes, which are
        removed for good. Returns the slots that may have lost writes, as pairs of first and last.

        >>> with LocalCluster(3) as cluster:
        ...     cluster.set_copies(1)
        ...     lost, = cluster.groups()[1]["voters"]
        ...     cluster.kill(lost)
        ...     cluster.recover_group(2, [lost], empty=True, accept_data_loss=True,
        ...                           via=lost % 3 + 1)
        [(0, 16383)]
        """
        ids = [id_of(node) for node in stopped]
        for number in (group, *ids):
            check_integers(group_or_node=number)
        told: dict[str, Any] = {}

        def is_done() -> bool:
            told.update(self._operator(via).recover_group(group, ids, empty,
                                                          accept_data_loss, dry_run))
            return bool(dry_run or told["done"])

        if not is_done():
            self.wait(is_done, f"group {group} is founded again", seconds)
        return list(told["slots"])

    def wait_for_slots(self, seconds: float = 60) -> None:
        """Until no running node sees a slot or a replica moving, and each knows the groups of the
        options. ClusterError after `seconds` without progress."""
        left = self._founding_and_moves_left()
        while left > 0:
            self.wait(lambda: self._founding_and_moves_left() != left,  # noqa: B023
                      "groups are founded or slots move", seconds)
            left = self._founding_and_moves_left()

    def _founding_and_moves_left(self) -> int:
        said = [node.administration().shards() for node in self.running()]
        return sum(max(self._groups_option() - len(told["groups"]), 0) + told["slots_to_move"]
                   + told["replicas_to_move"] for told in said)

    def _groups_option(self) -> int:
        # Whatever is not a number is the server's to refuse.
        text = str(self.options.get("groups", 1))
        limited = str(self.options.get("copies", "all")) != "all"  # then group 1 has no slots
        return (int(text) if text.isdecimal() else 1) + limited

    def _operator(self, via: int | None) -> Any:
        return self._node(self.leader() if via is None else via).administration(30)

    # ---- What they say.

    def leader_or_none(self) -> int | None:
        """Whom a majority takes for the leader (of group 1), if that node runs."""
        return self.leader_of(1)

    def leader_of(self, group: int) -> int | None:
        """Whom a majority takes for that group's leader, if that node runs.

        >>> with LocalCluster(1, options={"groups": 2}) as cluster:
        ...     print(cluster.leader_of(2), cluster.leader_of(3))
        1 None
        """
        return self._elected(lambda node: _leader_seen_by(node, group))

    def _replaced(self, leader: Node) -> int:
        if leader.simulated:
            return 0
        try:
            told = leader.administration(1).shards()
        except _core.Error:
            return 0
        needed = {voter for group in told["groups"] if group["slots"] for voter in group["voters"]}
        return sum(state["state"] == "dead" and number not in needed
                   for number, state in told["nodes"].items())

    def wait_until_serving(self, *node_ids: NodeOrName, seconds: float = START_SECONDS) -> None:
        """Until a write through each of these nodes (default: all that run) is acknowledged."""
        for node_id in [*map(id_of, node_ids)] or [node.id for node in self.running()]:
            self.wait(lambda: self.serves(node_id),  # noqa: B023 (waited for at once)
                      f"a write through n{node_id} is acknowledged", seconds)

    def wait_until_level(self, seconds: float = START_SECONDS) -> None:
        """Until the running nodes that hold a group have applied as much as its leader has
        committed now."""
        for group in range(1, len(_placement(self._node(self.leader()))) + 1):
            self._wait_until_level_in(group, seconds)

    def _wait_until_level_in(self, group: int, seconds: float) -> None:
        leader = self.wait(lambda: self.leader_of(group), f"group {group} has a leader", seconds)
        goal = _in_group(self._node(leader).status(), group).get("commit", 0)

        def is_level(node: Node) -> bool:
            if _in_group(node.status(), group).get("applied", -1) >= goal:
                return True
            holders = _placement(self._node(leader))[group - 1]
            return holders is not None and node.id not in holders

        for node in self.running():
            self.wait(lambda: is_level(node),  # noqa: B023
                      f"n{node.id} has applied entry {goal} of group {group}", seconds)

    # ---- Faults; refused by servers without fault injection.

    def disk(self, node_id: NodeOrName, *, sync_delay_ms: int = 0, full: bool = False,
             fail_syncs: bool = False, lie: bool = False) -> None:
        """A slow, full, failing or lying disk; nothing of it: a sound one. A server whose disk is
        full or fails ends at its next write."""
        self._node(node_id).administration().set_disk(sync_delay_ms, full, fail_syncs, lie)

    def lose_power(self, node_id: NodeOrName) -> None:
        """The process ends, and what was not synced is gone."""
        self._node(node_id).administration().lose_power()
        self._node(node_id).process.wait(START_SECONDS)

    # ---- Tests.

    def holds_data(self) -> bool:
        """Whether there is any key but the one that `serves` writes.

        >>> with LocalCluster(1) as cluster:
        ...     before = cluster.holds_data()
        ...     said = cluster.nodes[1].call("SET", "k", "v")
        ...     print(before, cluster.holds_data())
        False True
        """
        if self.simulated:
            return False

        # Not DBSIZE: with `follower-mode moved` it covers only the asked node's slots.
        def answer() -> list[bool]:
            try:
                with Client(addresses(self.running())) as client:
                    return [any(record.key != PROBE.encode()
                                for record in client.scan(keys_only=True))]
            except _core.Error:
                return []

        return self.wait(answer, "a node lists the keys")[0]

    def fault_refusal(self, action: _core.FaultAction) -> str:
        return "" if action.fault in SUPPORTED else "needs the simulator"

    def accept_test(self, test: ClusterTest, plan: _core.Plan) -> None:
        wanted = server_options(chosen_options(test, plan.options))
        if getattr(test.workload, "consistency", None) == "lease":
            wanted["reads"] = "lease"  # a Redis client cannot ask for it
        there = named(self.options)
        missing = {name: value for name, value in wanted.items() if there.get(name) != value}
        if self.started and missing:
            raise _core.InvalidInput(f"options: the cluster was started without {missing}; give "
                                     "them to LocalCluster, or let the test start it")
        if plan.faults and not self.fault_injection:
            raise _core.InvalidInput("nemesis: the cluster has fault_injection=False")
        if not self.started:
            self.options = {**there, **wanted}

    def _error_meanings(self) -> ErrorMeanings:
        return super()._error_meanings()._replace(known=True)

    def changed_settings(self) -> dict[str, str]:
        options, changed = named(self.options), {}
        if self.fault_injection and not self.simulated:
            changed["enable-fault-injection"] = "yes (default no)"
        if not {"cluster-secret", "operator-auth"} & options.keys():
            changed["operator-auth"] = "no (default yes)"
        return changed

    def as_expression(self, nodes: int) -> str:
        return f"synchrodb.LocalCluster({nodes})"


def _in_group(status: dict[str, Any], group: int) -> dict[str, Any]:
    """Empty if the node does not run that group yet."""
    return next((each for each in status["groups"] if each["group"] == group), {})


def _placement(node: Node) -> list[list[int] | None]:
    """For each group the nodes that hold it; None: all do."""
    try:
        told = node.administration().shards()
    except _core.Unsupported:  # a server of the first release, which has one group
        return [None]
    return [group["voters"] if told["copies"] > 0 else None for group in told["groups"]]


def _leader_seen_by(node: Node, group: int) -> int:
    if node.simulated and group == 1:
        return node.leader_by_info(timeout=1)
    if held := _in_group(node.status(timeout=1), group):
        return held["leader"]
    groups = node.administration(1).shards()["groups"]
    return groups[group - 1]["leader"] if 1 <= group <= len(groups) else 0


def addresses(nodes: Iterable[Node]) -> list[str]:
    """RPC addresses, for `synchrodb.Client`.

    >>> addresses([])
    []
    """
    return [node.rpc for node in nodes]
