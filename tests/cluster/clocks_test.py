"""Keys expire in time, whatever a leader's clock says for a moment."""

import time


def ask(cluster, *words):
    return cluster.nodes[cluster.leader()].call(*words)


def wait_until_gone(cluster, key, seconds):
    begin = time.monotonic()
    cluster.wait(lambda: ask(cluster, "GET", key) is None, f"{key} has expired")
    taken = time.monotonic() - begin
    assert taken < seconds, f"{key} lived {taken:.1f} s"


def check_expiry(cluster):
    """A key that is set now lives as long as it was told."""
    begin = time.monotonic()
    ask(cluster, "SET", "short", "v", "PX", "2000")
    left = ask(cluster, "PTTL", "short")
    assert 0 < left <= 2000 or time.monotonic() - begin > 1.5, left
    wait_until_gone(cluster, "short", 10)
    assert time.monotonic() - begin > 1.8


def test_a_clock_that_is_wrong_for_a_moment_changes_nothing(cluster_of):
    with cluster_of(3) as cluster:
        leader = cluster.leader()
        ask(cluster, "SET", "session", "v", "EX", "600")
        for hours in (24, -24):
            cluster.clock(leader, offset=hours * 3600)
            check_expiry(cluster)
            warnings = cluster.logs()[f"node-{leader}"].count("clock is far from the time")
            assert warnings > 0
            cluster.clock(leader, offset=0)
            check_expiry(cluster)
        assert ask(cluster, "GET", "session") == b"v"
        assert abs(ask(cluster, "EXPIRETIME", "session") - 600 - time.time()) < 60
        cluster.transfer_leadership()
        check_expiry(cluster)
        ids = list(cluster.nodes)
        cluster.terminate(*ids)
        for node in ids:
            cluster.launch(node)
        cluster.wait_until_serving()
        check_expiry(cluster)
        assert ask(cluster, "GET", "session") == b"v"


def test_time_left_runs_while_nobody_writes(cluster_of):
    with cluster_of(3) as cluster:
        ask(cluster, "SET", "k", "v", "EX", "100")
        time.sleep(0.5)
        client = cluster.nodes[cluster.leader()].client(timeout=10)

        def applied():
            info = client.call("INFO", "replication").decode()
            return int(info.split("synchrodb_applied_index:")[1].split()[0])

        before, entries, begin = client.call("PTTL", "k"), applied(), time.monotonic()
        time.sleep(2)
        after, passed = client.call("PTTL", "k"), (time.monotonic() - begin) * 1000
        assert 1800 <= before - after <= passed * 1.1 + 50, (before, after, passed)
        assert applied() == entries, "an idle cluster has written"
        client.close()
