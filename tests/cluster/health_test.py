"""A node that cannot help a quorum says so: at /readyz, in its log, its metrics and its status."""

import json
import shutil
import signal
import threading
import time

import pytest

from support.resp import ReplyError


def said_of(node, by):
    nodes = json.loads(by.cli("cluster", "status", "--json"))["nodes"]
    return next(row.get("not_ready", "") for row in nodes if row["node"] == node.id)


def leader_and_followers(cluster):
    cluster.wait(lambda: all(node.ready() for node in cluster.running()), "all nodes are ready")
    return [cluster.nodes[node_id] for node_id in (cluster.leader(), *cluster.followers())]


@pytest.mark.parametrize("by_snapshot", [True, False])
def test_a_node_is_ready_only_once_it_has_caught_up(cluster_of, by_snapshot):
    with cluster_of(3, compaction_tail=0 if by_snapshot else 128, snapshot_chunk_kb=16,
                    max_inflight_bytes=65536, max_bytes_per_message=16384) as cluster:
        leader, late, _ = leader_and_followers(cluster)
        cluster.kill(late.id)
        for n in range(150):
            leader.call("SET", f"key{n}", "v" * 10_000)
        time.sleep(0.5)  # an election timeout: it counts as absent
        leader.call("SAVE")
        cluster.link(leader.id, late.id, delay_ms=80)
        cluster.restart(late.id)
        cluster.wait(lambda: "catching up" in late.http("/readyz")[1], "it says what it lacks")
        assert "catching up" in said_of(late, by=leader)
        assert late.metric("ready") == 0
        cluster.wait(late.ready, "it is ready", 30)
        assert late.status()["keys"] == leader.status()["keys"]
        assert late.metric("snapshots_installed_total") == by_snapshot
        assert said_of(late, by=leader) == ""


def test_a_distant_follower_stays_ready_under_load(cluster_of):
    with cluster_of(3) as cluster:
        leader, distant, _ = leader_and_followers(cluster)
        cluster.link(leader.id, distant.id, delay_ms=100)
        cluster.disk(distant.id, sync_delay_ms=100)
        end = time.monotonic() + 3

        def write():
            client = leader.client()
            while time.monotonic() < end:
                client.call("INCR", "load")

        writers = [threading.Thread(target=write) for _ in range(4)]
        for writer in writers:
            writer.start()
        answers = set()
        while time.monotonic() < end:
            answers.add(distant.http("/readyz"))
            time.sleep(0.02)
        for writer in writers:
            writer.join()
        assert answers == {(200, "ready\n")}


def test_a_leader_whose_disk_hangs_hands_over_and_says_so(cluster_of):
    with cluster_of(3) as cluster:
        hung, other, _ = leader_and_followers(cluster)
        cluster.disk(hung.id, sync_delay_ms=60_000)
        other.call("SET", "meanwhile", 1)
        cluster.wait(lambda: "the disk has not finished" in hung.log(), "its log says so", 15)
        status, why = hung.http("/readyz")
        assert status == 503 and "disk" in why
        assert "disk" in said_of(hung, by=other)
        assert hung.metric("disk_pending_sync_seconds") > 1
        assert hung.metric("raft_is_leader") == 0
        assert other.call("INCR", "meanwhile") == 2
        cluster.kill(hung.id)


def test_a_folder_that_was_put_back_is_mended_and_reported(cluster_of, tmp_path):
    with cluster_of(3) as cluster:
        leader, restored, third = leader_and_followers(cluster)
        # As a snapshot of the volume does. A copy from before a restart would be kept out.
        cluster.pause(restored.id)
        shutil.copytree(restored.data, tmp_path / "copy")
        cluster.resume(restored.id)
        for n in range(20):
            leader.call("RPUSH", "acknowledged", n)
        assert leader.client().call("WAIT", 2, 10_000) == 2
        cluster.wait_until_level()
        cluster.kill(restored.id)
        shutil.rmtree(restored.data)
        shutil.copytree(tmp_path / "copy", restored.data)
        cluster.restart(restored.id)
        cluster.wait(restored.ready, "it is mended")
        assert "lost entries that it had acknowledged" in restored.log()
        assert restored.metric("rollbacks_total") == 1
        cluster.kill(third.id)
        assert leader.call("RPUSH", "acknowledged", "last") == 21


def peak_bytes(node):
    with open(f"/proc/{node.process.pid}/status") as status:
        return next(int(line.split()[1]) << 10 for line in status if line.startswith("VmHWM"))


@pytest.mark.parametrize("command", ["SET", "HSET one"])
def test_catching_up_by_snapshot_does_not_hold_the_data_twice(cluster_of, command):
    with cluster_of(3, fault_injection=False, compaction_tail=0,
                    election_timeout_ms=800) as cluster:
        leader, late, _ = leader_and_followers(cluster)
        client = leader.client()
        for n in range(320):
            client.call(*command.split(), f"key{n}", bytes([n % 256]) * 200_000)
        cluster.wait_until_level()
        late.call("SAVE", timeout=30)
        cluster.kill(late.id)
        cluster.restart(late.id)
        cluster.wait(late.ready, "it has restarted")
        plain = peak_bytes(late)
        cluster.kill(late.id)
        time.sleep(1)  # it counts as absent
        client.call("SET", "missed", 1)
        client.call("SAVE")
        cluster.restart(late.id)
        cluster.wait(late.ready, "it has caught up", 60)
        assert late.metric("snapshots_installed_total") == 1
        assert peak_bytes(late) < 1.5 * plain


def test_subscribers_of_a_removed_node_are_closed_and_refused(cluster_of):
    with cluster_of(3) as cluster:
        leader, removed, _ = leader_and_followers(cluster)
        subscriber = removed.client()
        subscriber.call("PSUBSCRIBE", "news.*")
        cluster.remove(removed.id, via=leader.id)
        cluster.wait(lambda: b"cmd=psubscribe" not in removed.call("CLIENT", "LIST"),
                     "it is closed")
        with pytest.raises(ReplyError, match="not a member"):
            removed.call("SUBSCRIBE", "news")
        assert "not a member" in removed.http("/readyz")[1]


@pytest.mark.parametrize("groups", [1, 64])
def test_wait_counts_the_same_at_every_node(cluster_of, groups):
    with cluster_of(3, groups=groups) as cluster:
        cluster.wait(lambda: len(cluster.groups()) == groups, "the groups are founded")
        cluster.wait_for_slots()
        leader, follower, third = leader_and_followers(cluster)
        for node in (leader, follower, third):
            client = node.client()
            client.call("MSET", "a", 1, "b", 2, "c", 3)
            assert client.call("WAIT", 2, 10_000) == 2
        cluster.kill(third.id)
        cluster.wait_until_serving()
        client = follower.client()
        client.call("SET", "a", 4)
        began = time.monotonic()
        assert client.call("WAIT", 2, 300) == 1
        assert time.monotonic() - began >= 0.3


def test_nodes_that_forward_show_cluster_clients_one_master(sharded):
    for node in sharded.nodes.values():
        assert [slots[:2] for slots in node.call("CLUSTER", "SLOTS")] == [[0, 16383]]
        assert node.call("CLUSTER", "NODES").count(b"master") == 1
        node.call("CONFIG", "SET", "follower-mode", "moved")
        assert len(node.call("CLUSTER", "SLOTS")) == 3


def test_the_log_file_is_opened_again_on_sighup(cluster_of, tmp_path):
    log = tmp_path / "server.log"
    with cluster_of(1, logfile=str(log), log_format="json") as cluster:
        log.rename(tmp_path / "rotated")
        cluster.nodes[1].process.send(signal.SIGHUP)
        cluster.wait(lambda: log.exists() and log.read_text().endswith("\n"), "there is a new file")
        assert "SIGHUP" in [json.loads(line) for line in log.read_text().splitlines()][0]["event"]


def test_the_metrics_are_utf8_whatever_errors_scripts_return(cluster_of):
    with cluster_of(1) as cluster:
        node = cluster.nodes[1]
        for word in (b"ID\xfe", b"ID\xff", "Ärger".encode()):
            with pytest.raises(ReplyError):
                node.call("EVAL", "return redis.error_reply(ARGV[1] .. ' failed')", 0, word)
        status, page = node.http("/metrics?name=any")
        assert status == 200
        assert 'synchrodb_error_replies_total{error="ID\ufffd"} 2' in page
        assert 'synchrodb_error_replies_total{error="Ärger"} 1' in page
