#!/usr/bin/env tests/run
"""Nodes of two architectures form no cluster, and do not take each other's data folders. A backup
moves the data from one to the other.

usage: mixed_test.py SERVER OTHER_SERVER CLI
"""

import sys
import unittest
from pathlib import Path

from support.cluster import Binaries, EmptyCluster
from support.resp import ReplyError

SECONDS = 60


def answer(node, *command):
    try:
        return node.call(*command, timeout=2)
    except (OSError, ReplyError):
        return None


class Mixed(unittest.TestCase):
    def cluster_of(self, *servers):
        """A node of each; none runs yet."""
        cluster = EmptyCluster(len(servers), Binaries(servers[0], CLI))
        self.addCleanup(cluster.close)
        for node, server in zip(cluster.nodes.values(), servers):
            node.program = server
        return cluster

    def test_peers_refuse_each_other_and_say_why(self):
        cluster = self.cluster_of(*SERVERS)
        nodes = cluster.nodes.values()
        for node in nodes:
            cluster.launch(node.id)
        cluster.wait(lambda: all("run all nodes on one architecture" in one.log() for one in nodes),
                     "the refusal is in the logs")
        self.assertEqual([answer(node, "SET", "key", "value") for node in nodes], [None, None])

    def test_a_folder_is_refused_and_its_backup_restored(self):
        for first, second in (SERVERS, SERVERS[::-1]):
            cluster = self.cluster_of(first)
            cluster.start()
            node, backup = cluster.nodes[1], cluster.folder / "backup"
            node.call("SET", "key", "value", timeout=SECONDS)
            node.cli("cluster", "backup", backup)
            cluster.terminate(1)
            node.program = second
            cluster.launch(1)
            self.assertNotEqual(node.process.wait(SECONDS), 0)
            self.assertIn("take a backup there and restore it here", node.log())

            restored = self.cluster_of(second)
            done = restored.nodes[1].offline("restore", "--from", backup)
            self.assertEqual(done.returncode, 0, done.stderr)
            restored.start()
            self.assertEqual(restored.nodes[1].call("GET", "key", timeout=SECONDS), b"value")


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    *SERVERS, CLI = (str(Path(name).resolve(strict=True)) for name in sys.argv[1:4])
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
