"""A backup or an export is whole, current and of one moment, unless a partial one is asked for."""

import itertools
import json
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from support.cluster import Node
from support.processes import free_port
from support.shards import IN_1, IN_3

ClusterOf = Callable[..., Any]
FILLER = {f"filler:{number}": "x" for number in range(3_000)}


def test_a_node_without_a_leader_is_backed_up_only_on_request(cluster_of: ClusterOf,
                                                              tmp_path: Path) -> None:
    file = tmp_path / "backup"
    with cluster_of(3) as cluster:
        last = cluster.nodes[cluster.followers()[0]]
        last.call("SET", "kept", "value")
        assert not json.loads(last.cli("--json", "cluster", "backup", file))["partial"]
        whole = file.read_bytes()
        cluster.kill(*(number for number in cluster.nodes if number != last.id))
        refused = last.cli("cluster", "backup", file, "--replace", check=False)
        assert refused.returncode == 1 and "--allow-stale" in refused.stderr
        assert (list(tmp_path.iterdir()), file.read_bytes()) == ([file], whole)
        last.cli("cluster", "backup", file, "--replace", "--allow-stale")
        assert "PARTIAL: it may lack acknowledged" in last.cli("cluster", "backup-info", file)

    restored = cluster_of(1)
    assert "PARTIAL" in restored.nodes[1].offline("restore", "--from", file).stdout
    with restored:
        assert restored.nodes[1].call("GET", "kept") == b"value"


@contextmanager
def writing(node: Node, commands: Iterator[tuple[Any, ...]]) -> Iterator[None]:
    node.call("MSET", *itertools.chain(*FILLER.items()), timeout=60)
    node.call(*next(commands))
    stop = threading.Event()

    def write() -> None:
        with node.client() as client:
            while not stop.is_set():
                client.call(*next(commands))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        stop.set()
        writer.join()


def equal_pairs() -> Iterator[tuple[Any, ...]]:
    return (("MSET", IN_1, number, IN_3, number) for number in itertools.count())


@pytest.mark.parametrize("groups", [1, 3])
def test_an_export_under_writes_is_of_one_moment(cluster_of: ClusterOf, tmp_path: Path,
                                                 groups: int) -> None:
    file = tmp_path / "dump.rdb"
    with cluster_of(1, groups=groups) as cluster:
        cluster.wait_for_slots()
        node = cluster.nodes[1]
        node.call("FUNCTION", "LOAD",
                  "#!lua name=l\nredis.register_function('f', function() end)")
        with node.client() as other:
            other.call("SELECT", 5)
            other.call("HSET", "profile", "name", "Ada")
            other.call("PEXPIREAT", "profile", 4_000_000_000_000)
            with writing(node, equal_pairs()):
                done = node.cli("--json", "export", file, check=False)
            assert done.returncode == 0 and "exporting a snapshot" in done.stderr, done
            summary = json.loads(done.stdout)
            assert (summary["keys"], summary["libraries"], summary["partial"]) == (
                sum(each("DBSIZE") for each in (node.call, other.call)), 1, False)
            node.call("FLUSHALL")
            node.cli("import", file)
            first, second = node.call("MGET", IN_1, IN_3)
            assert first == second and first is not None
            assert other.call("HGET", "profile", "name") == b"Ada"
            assert other.call("PEXPIRETIME", "profile") == 4_000_000_000_000


def test_without_a_snapshot_an_export_under_writes_fails(cluster_of: ClusterOf,
                                                         tmp_path: Path) -> None:
    file = tmp_path / "dump.rdb"
    file.write_bytes(b"precious")
    with cluster_of(1) as cluster, cluster_of(1) as stranger:
        node = cluster.nodes[1]
        # The value is always the same, so only the key's version tells.
        with writing(node, itertools.repeat(("SET", "flag", "up"))):
            for port, reason in [(free_port(), "cannot reach"),
                                 (stranger.nodes[1].rpc_port, "another cluster")]:
                refused = node.cli("--rpc", f"127.0.0.1:{port}", "export", file, "--replace",
                                   check=False)
                assert refused.returncode == 1 and reason in refused.stderr, refused
                assert (list(tmp_path.iterdir()), file.read_bytes()) == ([file], b"precious")
            assert "PARTIAL" in node.cli("export", file, "--replace", "--allow-writes")
        assert "different moments" in node.cli("import", file, "--dry-run", check=False).stderr


def test_keys_that_expire_during_an_export_are_no_writes(cluster_of: ClusterOf,
                                                         tmp_path: Path) -> None:
    with cluster_of(1) as cluster:
        node = cluster.nodes[1]
        node.call("EVAL", "for i = 1, 3000 do redis.call('SET', 'k' .. i, i, 'PX', 2 * i) end", 0,
                  timeout=60)
        done = node.cli("export", tmp_path / "dump.rdb", check=False)
        assert (done.returncode, done.stderr) == (0, "")
