"""Name servers that are slow or down: tests/net/name_server.cc, which $NAME_SERVER_LIBRARY names.

usage: names_test.py SERVER CLI
"""

import signal
import subprocess

from support.case import Case, Server, main
from support.cluster import Binaries
from support.name_server import NameServer
from support.processes import free_ports
from support.wait import DEADLINE, wait_until


class Names(Case):
    def setUp(self):
        super().setUp()
        self.names = NameServer(self.folder)

    def pair(self):
        ports = [free_ports(4) for _ in range(2)]
        members = ",".join(f"{i + 1}=node{i + 1}.test:{ports[i][1]}" for i in range(2))
        nodes = [Server(self, "--initial-cluster", members, node=i + 1, ports=ports[i],
                        environment=self.names.environment).start() for i in range(2)]
        for node in nodes:
            node.await_ready()
        return nodes

    def cli(self, *words):
        return subprocess.run([Binaries.cli, *map(str, words)], capture_output=True, text=True,
                              env=self.names.environment, timeout=DEADLINE, check=False)

    def test_a_cluster_restarts_although_lookups_outlast_the_connect_timeout(self):
        nodes = self.pair()
        for node in nodes:
            node.end()
        self.names.answer("127.0.0.1", after_ms=5300)
        for node in nodes:
            node.start()
        nodes[0].await_ready()
        self.assertRegex(nodes[0].log(), r"DNS lookup of node2\.test:\d+ is slow")

    def test_the_last_address_is_used_until_the_name_is_denied(self):
        stays, restarts = self.pair()
        self.names.answer("down")
        restarts.end()
        wait_until(lambda: "its last known address is used" in stays.log(), stays.log)
        restarts.started()
        self.assertIn("no name server answers", restarts.log())
        self.assert_serves(restarts)
        self.names.answer("unknown")
        restarts.end()
        wait_until(lambda: "no such host" in stays.log(), stays.log)

    def test_a_node_answers_and_stops_while_a_lookup_hangs(self):
        stays, restarts = self.pair()
        self.names.answer("127.0.0.1", after_ms=2000 * DEADLINE)
        restarts.end()
        wait_until(lambda: "is slow" in stays.log(), stays.log)
        stays.get("/healthz")
        stays.process.send(signal.SIGTERM)
        self.assertEqual(stays.process.wait(DEADLINE), 0)

    def test_the_addresses_of_a_name_are_tried_in_turn(self):
        node = self.server("--bind", "127.0.0.1")
        for addresses, served in (("127.0.0.2,127.0.0.1", True), ("127.0.0.2,127.0.0.3", False)):
            self.names.answer(addresses)
            done = self.cli("-h", "node.test", "-p", node.port, "PING")
            self.assertEqual(done.returncode == 0, served, done.stderr)
            self.assertEqual("Connection refused" in done.stderr, not served, done.stderr)

    def test_a_lookup_does_not_count_against_the_timeout_of_the_command_line(self):
        node = self.server()
        self.names.answer("127.0.0.1", after_ms=1200)
        at = ("-h", "node.test", "-p", node.port, "--rpc-port", node.rpc_port,
              "--connect-timeout", 1)
        for words in (["PING"], ["cluster", "groups"]):
            done = self.cli(*at, *words)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stderr, r"DNS lookup of node\.test:\d+ is slow")


if __name__ == "__main__":
    main()
