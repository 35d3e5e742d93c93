"""Clusters of releases, with users and limited copies (tests/data/server): today's servers start on
their folders and their backups, answer as the release did, and go on."""

import json
import re
import shutil
import tarfile
from pathlib import Path

import pytest

from backup_test import restore
from support.released_cluster import answers, placement

FIXTURES = Path(__file__).resolve().parents[1] / "data/server"
VERSIONS = sorted(path.parent.name for path in FIXTURES.glob("*/cluster.json"))
assert {"0.3.0", "0.4.0"} <= set(VERSIONS)
ADMIN = ["AUTH", "admin", "admin-secret"]


@pytest.fixture(params=VERSIONS)
def sample(request):
    return FIXTURES / request.param


@pytest.fixture
def contents(sample):
    return json.loads((sample / "cluster.json").read_text())


def unpack(sample, contents, cluster, folder):
    """The ports of the recording may belong to other programs, so the folders get the new ones."""
    moved = {old: new for node in cluster.nodes.values()
             for old, new in zip(contents["addresses"][str(node.id)], (node.rpc, node.address))}
    with tarfile.open(sample / "cluster.tar.gz") as tar:
        tar.extractall(folder)
    for node in cluster.nodes.values():
        shutil.copytree(folder / str(node.id), node.data)
        file = node.data / "addresses"
        file.write_text(re.sub(r"127\.0\.0\.1:\d+", lambda old: moved[old[0]], file.read_text()))


def check(node, recorded):
    for connection in recorded:
        commands = [words for words, _ in connection]
        assert [list(pair) for pair in zip(commands, answers(node, commands))] == connection


def test_the_folders_of_a_cluster(cluster_of, sample, contents, tmp_path):
    cluster = cluster_of(len(contents["addresses"]), **contents["options"])
    unpack(sample, contents, cluster, tmp_path)
    first = cluster.nodes[1]
    released = first.identity()
    with cluster:
        for node in cluster.nodes.values():
            check(node, contents["folders"])
        assert placement(first) == contents["placement"]

        # The drained node gets snapshots that this version has written of the release's data.
        cluster.wait(lambda: first.identity()["storage-format"] != released["storage-format"],
                     "the feature level has risen")
        cluster.drain(4, undo=True)
        assert len(cluster.nodes[4].status()["groups"]) > 1
        for node in cluster.nodes.values():
            node.cli("cluster", "snapshot")
        cluster.kill(*cluster.nodes)
        for node_id in cluster.nodes:
            cluster.launch(node_id)
        cluster.wait_until_serving()
        check(cluster.nodes[4], contents["folders"])
        assert answers(first, [ADMIN, ["ACL", "DELUSER", "late"]]) == ["OK", 1]
        assert first.identity()["cluster"] == released["cluster"]
        assert not any("damaged" in node.log() for node in cluster.nodes.values())


@pytest.mark.parametrize("keeps_groups", [True, False])
def test_the_backup_of_a_cluster(cluster_of, sample, contents, keeps_groups):
    cluster = cluster_of(3, **contents["options"]) if keeps_groups else cluster_of(1)
    restore(cluster, sample / "cluster-backup")
    with cluster:
        for node in cluster.nodes.values():
            check(node, contents["backup"])
        groups = len(contents["placement"]["groups"]) if keeps_groups else 1
        assert len(cluster.groups()) == groups
