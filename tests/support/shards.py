"""What the tests of several groups share."""

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from .resp import ReplyError

# One key of each third of the slots.
IN_1, IN_2, IN_3 = "b", "c", "a"


def layout(node):
    return json.loads(node.cli("cluster", "groups", "--json"))


def shards(node):
    """Like `layout`, without starting a process: for conditions that are polled."""
    return node.administration(30).shards()


def settle(cluster, groups=3):
    """Until no slot is moving, and every node sees each group led by another node."""
    def settled():
        seen = [shards(node) for node in cluster.running()]
        leaders = {tuple(group["leader"] for group in one["groups"]) for one in seen}
        return (all(one["slots_to_move"] == 0 for one in seen) and len(leaders) == 1
                and len(set(leaders.pop()) - {0}) == min(groups, len(seen)))
    cluster.wait(settled, "the groups have settled", 60)


def move(node, key, group):
    node.cli("cluster", "move", node.call("CLUSTER", "KEYSLOT", key), group)


def answer(client, words):
    try:
        return client.call(*words)
    except ReplyError as error:
        return str(error)


def slot_counts(cluster):
    return [sum(last - first + 1 for first, last in group["slots"]) for group in cluster.groups()]


@contextmanager
def slow_move(cluster, *words, until_left=16384):
    """The future of `cluster move` at node 1, once it is under way and at most so many slots are
    left."""
    node = cluster.nodes[1]
    for one in cluster.nodes:
        cluster.disk(one, sync_delay_ms=50)
    with ThreadPoolExecutor() as pool:
        moved = pool.submit(node.cli, "cluster", "move", *words, check=False)
        cluster.wait(lambda: 0 < shards(node)["slots_to_move"] <= until_left, "slots are moving")
        yield moved
