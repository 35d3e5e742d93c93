"""A leader whose process dies is replaced long before the election timeout."""

import time

import pytest

from support.shards import settle

TIMEOUT_SECONDS = 3


@pytest.mark.parametrize("groups", [1, 6])
def test_service_resumes_before_the_election_timeout(cluster_of, groups):
    with cluster_of(3, groups=groups, lease="none", election_timeout_ms=TIMEOUT_SECONDS * 1000,
                    heartbeat_interval_ms=200) as cluster:
        if groups > 1:
            settle(cluster)
        time.sleep(1.5)  # idle groups fall asleep
        leader, survivor = cluster.leader(), cluster.nodes[cluster.followers()[0]]
        began = time.monotonic()
        cluster.kill(leader)
        assert survivor.call("DBSIZE", timeout=20) == 1  # asks every group
        assert time.monotonic() - began < TIMEOUT_SECONDS - 0.5
