"""The option `busy-poll-us`."""

import os
import re
import subprocess

import pytest

pytestmark = pytest.mark.skipif(len(os.sched_getaffinity(0)) < 2, reason="nobody polls on one core")


def seconds_polled(node):
    return float(re.search(r"^synchrodb_loop_polling_seconds_total (\S+)",
                           node.cli("cluster", "metrics"), re.M)[1])


def polls_under(node, command, clients):
    before = seconds_polled(node)
    subprocess.run(["redis-benchmark", "-p", str(node.port), "-t", command, "-c", str(clients),
                    "-n", "3000"],
                   check=True, capture_output=True, timeout=120)
    return seconds_polled(node) > before


def test_the_leader_polls_for_many_reads_until_it_is_told_not_to(cluster_of):
    with cluster_of(3) as cluster:
        leader = cluster.nodes[cluster.leader()]
        assert not polls_under(leader, "set", 50)
        assert not polls_under(leader, "get", 4)
        cluster.wait(lambda: polls_under(leader, "get", 50), "the leader polls")
        leader.call("CONFIG", "SET", "busy-poll-us", 0)
        assert not polls_under(leader, "get", 50)
