"""pytest tests/cluster --server … --cli … --sim …: the binaries of build/release/bin if not said."""

import os
import signal
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
sys.path.append(str(Path(__file__).resolve().parents[1]))

import long_suite  # noqa: E402
from local_cluster import Binaries, LocalCluster  # noqa: E402
from shards_support import settle  # noqa: E402

# Elections as quick as a busy machine permits: most tests want many of them.
QUICK = {"election-timeout-ms": 400, "wal-segment-mb": 1}
# The options that a test may change in the `shared` cluster.
RESTORED = ("client-scope", "follower-mode", "notify-keyspace-events", "pipeline-order")


def pytest_addoption(parser):
    for name in ("server", "cli", "sim"):
        parser.addoption(f"--{name}", default=None)
    parser.addoption("--seed", type=int, default=None, help="of faults and clients")


def pytest_configure(config):
    long_suite.register(config)
    exit_on_sigterm()


def exit_on_sigterm():
    # ctest's time-out and `kill` end a run in good order too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))


@pytest.fixture(scope="session")
def binaries(request):
    return Binaries(*(request.config.getoption(f"--{name}") for name in ("server", "cli", "sim")))


@pytest.fixture
def seed(request):
    """Another in every run; printed with a failure."""
    chosen = request.config.getoption("--seed")
    if chosen is None:
        chosen = int.from_bytes(os.urandom(4), "big")
    print(f"seed: {chosen} (repeat the faults, though not the timing, with --seed {chosen})")
    return chosen


@pytest.fixture(scope="session")
def cluster_of(binaries):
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
