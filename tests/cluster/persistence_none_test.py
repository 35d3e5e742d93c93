"""Nodes with `persistence none` come back empty, and catch up."""

import time

import pytest


def test_a_node_in_memory_comes_back(cluster_of):
    """It has nothing to lose that it promised to keep."""
    with cluster_of(3, persistence="none") as cluster:
        cluster.kill(2)
        cluster.restart(2)
        assert "another data folder" not in "".join(n.log() for n in cluster.nodes.values())


@pytest.mark.parametrize("groups", [1, 3])
def test_nodes_in_memory_keep_the_data_through_a_rolling_restart(cluster_of, groups):
    """A leader must not go on believing that a restarted node has what it had acknowledged."""
    with cluster_of(3, persistence="none", groups=groups) as cluster:
        cluster.nodes[1].call("MSET", "a", 1, "b", 2, "c", 3)
        cluster.wait_until_level()
        for node_id in [*cluster.followers(), cluster.leader()]:
            cluster.terminate(node_id)
            cluster.restart(node_id)
            cluster.wait_until_level(10)
        assert cluster.nodes[1].call("MGET", "a", "b", "c") == [b"1", b"2", b"3"]


def test_a_sole_founder_in_memory_does_not_found_its_groups_again(cluster_of):
    with cluster_of(1, persistence="none", groups=3) as cluster:
        founder = cluster.nodes[1]
        founder.call("MSET", "a", 1, "b", 2, "c", 3)
        for node_id in (2, 3):
            founder.cli("cluster", "add", node_id, cluster.new_node(node_id, via=1).rpc)
        cluster.terminate(1)
        cluster.wait(lambda: {cluster.leader_of(group) for group in (1, 2, 3)} == {2, 3},
                     "both lead")
        first = cluster.leader()
        cluster.cut(5 - first, 1)
        founder.arguments = ["--join", cluster.nodes[first].rpc]
        cluster.launch(1)
        cluster.wait(lambda: founder.log().count("storage/3: recovered") == 2,
                     "it hosts the groups again")
        time.sleep(1.5)  # more than its election timeout
        before, since = founder.log().split("joined a cluster")
        assert "became-leader term=1 " in before and "became-leader term=1 " not in since
        cluster.heal()
        cluster.wait_until_level(10)
        assert cluster.nodes[2].call("MGET", "a", "b", "c") == [b"1", b"2", b"3"]
