"""What the tests of Redis clients share: three server processes, and the end of their leader."""

import os
import signal
import subprocess
import sys
import unittest

import redis

import long_suite
from balancer import Balancer
from support.cluster import Binaries, EmptyCluster, IndexedCluster

FAIL_OVER_SECONDS = 30  # what a loaded machine may need; an idle one needs one or two

ALL_BYTES = bytes(range(256))
MEBIBYTE = 1024 * 1024

# A machine that does other things meanwhile takes seconds for 16 MiB.
OPTIONS = {"command-timeout-ms": 30000, "loglevel": "debug", "compaction-tail": 0}


def reset(cluster):
    """Makes it whole and empty."""
    cluster.heal()
    cluster.nodes[0].call("FLUSHALL", timeout=FAIL_OVER_SECONDS)


class ClusterTest(unittest.TestCase):
    """One cluster for all tests of a class; each test finds it whole and empty. Nodes are counted
    from 0."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = IndexedCluster(cls.enterClassContext(EmptyCluster(3, options=OPTIONS)))
        cls.ports = cls.cluster.ports

    def setUp(self):
        reset(self.cluster)

    def follower(self):
        """A node that does not lead."""
        return (self.cluster.leader() + 1) % len(self.ports)


class RedisPyTest(ClusterTest):
    """Its clients are those of redis-py."""

    def connect(self, node):
        client = redis.Redis(port=self.ports[node], decode_responses=True,
                             socket_timeout=FAIL_OVER_SECONDS)
        self.addCleanup(client.close)
        return client

    def restart_from_snapshots(self):
        """All nodes die, and have what they hold from snapshots afterwards."""
        for node in range(3):
            self.connect(node).save()
        for node in range(3):
            self.cluster.kill(node)
        self.cluster.heal()


def converse(cluster, command):
    """Runs a test that is another program; returns its exit code.

    The ports are in its environment. It asks on its standard output, a line with @ in front, and is
    answered on its standard input, when it is done: leader, kill NODE, restart NODE, pause NODE,
    resume NODE, reset, balancer NODE (the port of a new one that prefers this node). What else it
    says is for people.
    """
    def restart(node):
        cluster.restart(int(node))
        cluster.wait_until_serving(int(node))

    def send(number):
        return lambda node: cluster.nodes[int(node)].process.send(number)

    words = {"leader": cluster.leader, "kill": lambda node: cluster.kill(int(node)),
             "restart": restart, "reset": lambda: reset(cluster),
             "pause": send(signal.SIGSTOP), "resume": send(signal.SIGCONT),
             "balancer": lambda node: Balancer(cluster.ports, first=int(node)).port}
    environment = os.environ | {"CLUSTER_PORTS": ",".join(str(port) for port in cluster.ports)}
    program = subprocess.Popen(
        command, env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    with program:
        for line in program.stdout:
            if not line.startswith("@"):
                print(line, end="", flush=True)
                continue
            word, *arguments = line[1:].split()
            answer = words[word](*arguments)
            program.stdin.write(f"{'done' if answer is None else answer}\n")
            program.stdin.flush()
    return program.returncode


def main(take_arguments=None):
    """usage: TEST SERVER [arguments of the test] [unittest options]"""
    Binaries.take_arguments("server")
    if take_arguments:
        take_arguments(sys.argv)
    long_suite.main()
