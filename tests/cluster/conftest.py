"""The clusters of these tests; support/fixtures.py has the options."""

import pytest

import long_suite
from support.cluster import LocalCluster
from support.fixtures import QUICK, binaries, exit_on_sigterm, pytest_addoption, seed  # noqa: F401
from support.shards import settle

# The options that a test may change in the `shared` cluster.
RESTORED = ("client-scope", "follower-mode", "notify-keyspace-events", "pipeline-order")


def pytest_configure(config):
    long_suite.register(config)
    exit_on_sigterm()


@pytest.fixture(scope="session")
def cluster_of(binaries):  # noqa: F811
    def make(nodes, fault_injection=True, **options):
        named = {name.replace("_", "-"): value for name, value in options.items()}
        return LocalCluster(nodes, binaries, {**QUICK, **named}, fault_injection)

    return make


@pytest.fixture
def sharded(cluster_of):
    """Three nodes, each the leader of one group."""
    with cluster_of(3, groups=3) as cluster:
        settle(cluster)
        yield cluster


@pytest.fixture(scope="module")
def _founded_once(cluster_of):
    """A sharded cluster, and what it was like when it was new."""
    with cluster_of(3, groups=3) as cluster:
        settle(cluster)
        yield cluster, cluster.groups(), cluster.nodes[1].call("CONFIG", "GET", *RESTORED)


@pytest.fixture
def shared(_founded_once):
    """Like `sharded`, but one cluster serves all tests of a file that inject no faults. Each finds
    it flushed, and with the slots and the options in RESTORED as they were at first."""
    cluster, groups, options = _founded_once
    for node in cluster.nodes.values():
        node.call("CONFIG", "SET", *options)
    cluster.nodes[1].call("FLUSHALL", timeout=30)
    cluster.wait_for_slots()
    for group in groups:
        cluster.move_slots(*group["slots"][0], group["group"])
    settle(cluster)
    cluster.wait_until_serving()  # writes the one key that a new cluster has
    cluster.wait_until_level()
    return cluster
