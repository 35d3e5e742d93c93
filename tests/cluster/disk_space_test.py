"""Real disks that run out of space: nodes say so, give up what does not fit, and go on."""

import contextlib
import errno
import json
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from support.cluster import LocalCluster, Node
from support.health import ask, await_healthy
from support.resp import ReplyError

MIB = 1 << 20
VALUE = b"v" * 50_000
ClusterOf = Callable[..., LocalCluster]


@contextlib.contextmanager
def on_own_disks(cluster: LocalCluster) -> Iterator[LocalCluster]:
    """Starts the cluster with a file system of 64 MiB for each node."""
    with contextlib.ExitStack() as stack:
        for node in cluster.nodes.values():
            node.data.mkdir(parents=True)
            if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", node.data],
                              capture_output=True, check=False).returncode != 0:
                pytest.skip("no right to mount a tmpfs")
            stack.callback(shutil.rmtree, node.folder, ignore_errors=True)
            stack.callback(subprocess.run, ["umount", "-l", node.data], check=False)
        yield stack.enter_context(cluster)


def leave_free(node: Node, size: int) -> None:
    """Another program takes the rest. The node may write meanwhile, so it takes it in pieces."""
    with open(node.data / "filler", "ab", buffering=0) as filler:
        while (spare := shutil.disk_usage(node.data).free - size) > 0:
            try:
                filler.write(bytes(min(spare, MIB)))
            except OSError as error:
                assert error.errno == errno.ENOSPC


def give_back(node: Node) -> None:
    (node.data / "filler").unlink(missing_ok=True)


def fill(node: Node, count: int) -> None:
    link = node.client()
    for number in range(count):
        assert link.call("SET", f"key{number}", VALUE) == "OK"


def log_bytes(node: Node) -> int:
    return int(node.call("INFO", "replication").partition(b"repl_backlog_size:")[2].split()[0])


def health(node: Node) -> Any:
    return json.loads(node.cli("cluster", "health", "--json", check=False).stdout)


def problem(node: Node, kind: str) -> str:
    return "".join(one["text"] for one in health(node)["problems"] if one["kind"] == kind)


def test_a_lone_node_outlasts_a_full_disk(cluster_of: ClusterOf, tmp_path: Path) -> None:
    with on_own_disks(cluster_of(1, fault_injection=False)) as cluster:
        node = cluster.nodes[1]
        fill(node, 60)
        assert node.metric("disk_total_bytes") == 64 * MIB
        assert f"disk_total_bytes:{64 * MIB}".encode() in node.call("INFO", "persistence")
        assert health(node)["verdict"] == "healthy"
        assert " MiB at node 1" in health(node)["notes"][-1]

        leave_free(node, 2 * MIB)
        cluster.wait(lambda: node.metric("disk_free_bytes") <= 2 * MIB, "the gauge has followed")
        assert "short of disk space" in problem(node, "full-disks")
        refused = node.cli("cluster", "backup", tmp_path / "backup", check=False)
        assert refused.returncode != 0 and "no room for a snapshot" in refused.stderr
        assert "group 1 does not fit" in problem(node, "full-disks")
        assert node.call("SET", "after", "the backup") == "OK"

        node.call("CONFIG", "SET", "command-timeout-ms", 1000)
        acknowledged = []
        with contextlib.suppress(ReplyError, OSError):
            for number in range(200):
                node.call("SET", f"more{number}", VALUE)
                acknowledged.append(f"more{number}")
        with pytest.raises(ReplyError, match="disk is full"):
            node.call("SET", "one", "more")
        assert node.call("GET", "key0") == VALUE

        for _ in range(2):
            cluster.kill(1)
            leave_free(node, 0)
            cluster.launch(1)
            cluster.wait(lambda: cluster.ready(node), "it has started on a full disk", 60)
            assert node.call("EXISTS", *acknowledged) == len(acknowledged)

        give_back(node)
        fill(node, 30)
        node.cli("cluster", "backup", tmp_path / "backup")
        cluster.wait(lambda: health(node)["verdict"] == "healthy", "it is healthy again")


def test_health_says_why_a_node_does_not_finish_its_start(cluster_of: ClusterOf) -> None:
    with on_own_disks(cluster_of(1, fault_injection=False)) as cluster:
        node = cluster.nodes[1]
        cluster.kill(1)
        (node.data / "ballast").unlink()
        leave_free(node, 0)
        cluster.launch(1)
        cluster.wait(lambda: "disk is full" in node.log(), "it waits for room")
        answer = ask(node, "health")
        assert answer["verdict"] == "unknown"
        assert [(one["kind"], one["nodes"]) for one in answer["problems"]] == [
            ("unready-nodes", [1])]
        assert "is recovering: its disk is full" in answer["problems"][0]["text"]
        give_back(node)
        await_healthy(cluster)


def test_a_snapshot_that_does_not_fit_waits_for_room(cluster_of: ClusterOf) -> None:
    with on_own_disks(cluster_of(3, fault_injection=False, compaction_tail=0)) as cluster:
        behind = cluster.nodes[cluster.followers()[0]]
        leader = cluster.nodes[cluster.leader()]
        cluster.kill(behind.id)
        fill(leader, 120)
        for node in cluster.running():
            node.cli("cluster", "snapshot")
        # A leader keeps its log for a while for a follower that it has just heard from.
        cluster.wait(lambda: log_bytes(leader) < MIB, "only the snapshot is left")
        leave_free(behind, 4 * MIB)
        cluster.launch(behind.id)
        cluster.wait(lambda: "group 1 does not fit" in problem(leader, "full-disks"),
                     "health names the copy", 60)
        assert behind.alive and not list(behind.data.glob("staging-*"))
        give_back(behind)
        cluster.wait(lambda: health(leader)["verdict"] == "healthy", "it has caught up", 60)


def test_copies_that_fit_no_disk_wait_for_room(cluster_of: ClusterOf) -> None:
    options = {"groups": 3, "copies": 2, "repair_after_ms": 1000}
    with on_own_disks(cluster_of(3, fault_injection=False, **options)) as cluster:
        first = cluster.nodes[1]
        cluster.wait_for_slots()
        fill(first, 180)

        def all_have_noticed() -> bool:
            for node in cluster.nodes.values():
                leave_free(node, 6 * MIB)  # again, since a snapshot may have made room
            return "nodes 1, 2, 3" in problem(first, "full-disks")

        cluster.wait(all_have_noticed, "all have noticed")
        refused = first.cli("cluster", "drain", 3, check=False)
        assert refused.returncode != 0 and "disk space" in refused.stderr

        give_back(first)
        give_back(cluster.nodes[2])
        cluster.wait(lambda: "node 3 is" in problem(first, "full-disks"), "two have room again")
        first.cli("cluster", "drain", 3)
        assert first.call("EXISTS", *(f"key{number}" for number in range(180))) == 180
