#!/usr/bin/python3
"""Nodes of two architectures form no cluster, and do not take each other's data folders. A backup
moves the data from one to the other.

usage: mixed_test.py SERVER OTHER_SERVER CLI
"""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench/peers"))
from processes import Process, free_ports, wait_until  # noqa: E402
from servers import synchrodb_command  # noqa: E402
from wire import ServerError, resp_call  # noqa: E402

SECONDS = 60


def answer(port, *command):
    try:
        return resp_call(port, *command)
    except (OSError, ServerError):
        return None


class Mixed(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ports, self.rpc, self.http = free_ports(2), free_ports(2), free_ports(2)

    def start(self, server, folder, node=1, members=1):
        cluster = ",".join(f"{i + 1}=127.0.0.1:{self.rpc[i]}" for i in range(members))
        ports = (ports[node - 1] for ports in (self.ports, self.rpc, self.http))
        process = Process(synchrodb_command(server, node, *ports, cluster), self.folder / folder)
        self.addCleanup(process.stop)
        process.start()
        return process

    def write_and_stop(self, server, folder):
        process = self.start(server, folder)
        wait_until(lambda: answer(self.ports[0], "SET", "key", "value"), SECONDS, "a write")
        subprocess.run([CLI, "-p", str(self.ports[0]), "--rpc-port", str(self.rpc[0]), "cluster",
                        "backup", self.folder / folder / "backup"], check=True, capture_output=True)
        process.stop()

    def test_peers_refuse_each_other_and_say_why(self):
        nodes = [self.start(server, str(node), node, members=2)
                 for node, server in enumerate(SERVERS, 1)]
        for node in nodes:
            wait_until(lambda log=node.log: "run all nodes on one architecture" in log.read_text(),
                       SECONDS, "the refusal is in the log")
        self.assertEqual([answer(port, "SET", "key", "value") for port in self.ports], [None, None])

    def test_a_folder_is_refused_and_its_backup_restored(self):
        for name, (first, second) in {"there": SERVERS, "back": SERVERS[::-1]}.items():
            self.write_and_stop(first, name)
            refusing = self.start(second, name)
            self.assertNotEqual(refusing.wait(SECONDS), 0)
            self.assertIn("take a backup there and restore it here", refusing.log.read_text())

            restored = self.folder / f"{name}-restored"
            restored.mkdir()
            subprocess.run(
                [second, "restore", "--from", self.folder / name / "backup", "--node-id", "1",
                 "--dir", restored / "data", "--rpc-port", str(self.rpc[0]), "--initial-cluster",
                 f"1=127.0.0.1:{self.rpc[0]}"], check=True, capture_output=True)
            process = self.start(second, restored.name)
            wait_until(lambda: answer(self.ports[0], "GET", "key") == b"value", SECONDS, "the key")
            process.stop()


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    *SERVERS, CLI = (str(Path(name).resolve(strict=True)) for name in sys.argv[1:4])
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
