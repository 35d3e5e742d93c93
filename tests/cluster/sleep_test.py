"""Many idle groups on real servers: they fall silent, and still fail over and catch up."""

import time

import pytest

from support.shards import shards

GROUPS = 200


def leaders(node):
    return [group["leader"] for group in shards(node)["groups"]]


def keys_at(node):
    """By its own replicas: asking for them wakes no group."""
    return sum(group["keys"] for group in shards(node)["groups"])


def messages_sent(node):
    return node.metric("peer_messages_sent_total")


def await_sleep(cluster):
    """Awake, each group would have a node send 12 messages a second or more."""
    def quiet():
        before = [messages_sent(node) for node in cluster.running()]
        time.sleep(1)
        return all(messages_sent(node) - sent < GROUPS
                   for node, sent in zip(cluster.running(), before))
    cluster.wait(quiet, "the groups sleep", 60)


@pytest.fixture(scope="module")
def founded(cluster_of):
    with cluster_of(3, groups=GROUPS) as cluster:  # which waits until the slots are spread
        yield cluster


@pytest.fixture
def sleeping(founded):
    await_sleep(founded)
    return founded


def test_sleeping_groups_outlive_a_node_and_bring_it_up_to_date(sleeping):
    survivor = sleeping.nodes[2]
    sleeping.kill(1)
    sleeping.wait(lambda: set(leaders(survivor)) <= {2, 3}, "every group has another leader")
    before = keys_at(survivor)
    for number in range(300):
        assert survivor.call("SET", f"key{number}", number) == "OK"
    await_sleep(sleeping)
    sleeping.restart(1)
    sleeping.wait(lambda: keys_at(sleeping.nodes[1]) >= before + 300, "the node has caught up", 60)

    # Back within an election timeout: its node lives, but it leads nothing any more.
    await_sleep(sleeping)
    sleeping.kill(3)
    sleeping.restart(3)
    sleeping.wait(lambda: 0 not in leaders(sleeping.nodes[3]), "every group is led again", 60)
    values = [survivor.call("GET", f"key{number}") for number in range(300)]
    assert values == [b"%d" % n for n in range(300)]


def test_keys_expire_and_are_flushed_in_groups_that_slept(sleeping):
    node = sleeping.nodes[1]
    before = keys_at(node)
    for number in range(20):
        node.call("SET", f"brief{number}", 1, "PX", 1500)
        assert 500 < node.call("PTTL", f"brief{number}") <= 1500
    sleeping.wait(lambda: all(keys_at(one) == before for one in sleeping.running()),
                  "the keys have expired")
    node.call("MSET", *[word for number in range(50) for word in (f"key{number}", 1)])
    await_sleep(sleeping)
    assert node.call("FLUSHALL", timeout=30) == "OK"
    assert node.call("DBSIZE", timeout=30) == 0
