#!/usr/bin/env tests/run
"""synchrodb-cli watch, at a real server."""

import json
import subprocess

import cli_support
from cli_support import NO_CONNECTION, USAGE, Case
from support.cluster import Binaries, EmptyCluster
from support.processes import free_port


class Watch(Case):
    def setUp(self):
        super().setUp()
        node = self.enterContext(EmptyCluster(1)).nodes[1]
        self.port, self.rpc = node.port, node.rpc_port
        self.cli("-p", self.port, "set", "first", "1")

    def watch(self, *words):
        """The lines that a watch prints, until it is told to stop."""
        watch = subprocess.Popen(
            [Binaries.cli, "--json", "-p", str(self.port), "--rpc-port", str(self.rpc), "watch",
             *words], stdout=subprocess.PIPE, env=self.environment, text=True)
        self.addCleanup(watch.stdout.close)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        return watch.stdout

    def test_prints_what_happens_to_the_keys_of_the_prefix(self):
        self.cli("-p", self.port, "set", "user:1", "Ada")
        lines = self.watch("user:", "--from", "1")
        self.assertEqual(json.loads(lines.readline())["value"], "Ada")
        # It follows: what comes is not in the past any more.
        self.cli("-p", self.port, "set", "other", "x")
        self.cli("-p", self.port, "del", "user:1")
        self.cli("-p", self.port, "-x", "set", "user:2", stdin=b"a\xff")
        self.cli("-p", self.port, "flushall")
        told = [json.loads(lines.readline()) for _ in range(3)]
        self.assertEqual([line["change"] for line in told], ["deleted", "put", "cleared"])
        self.assertEqual(told[0]["key"], "user:1")
        self.assertEqual(told[1]["value"], {"base64": "Yf8="})
        indexes = [line["index"] for line in told]
        self.assertEqual(indexes, sorted(set(indexes)))

    def test_misses_no_write_that_takes_longer_than_its_signs_of_life(self):
        lines = self.watch("", "--from", "1")
        self.assertEqual(json.loads(lines.readline())["key"], "first")
        slow = "local n = 0 for i = 1, 1e8 do n = n % 7 end redis.call('set', 'slow', 1)"
        self.cli("-p", self.port, "eval", slow, "0")
        self.cli("-p", self.port, "set", "last", "1")
        self.assertEqual(json.loads(lines.readline())["key"], "slow")

    def test_a_collection_is_not_called_a_large_value(self):
        self.cli("-p", self.port, "hset", "h", "a", "1")
        watch = self.spawn(Binaries.cli, "-p", self.port, "--rpc-port", self.rpc, "watch", "h",
                           "--from", "1", stdout=subprocess.PIPE, env=self.environment, text=True)
        self.assertIn("put h (a collection", watch.stdout.readline())

    def test_in_capitals_it_is_redis_command(self):
        self.assertEqual(self.cli("-p", self.port, "WATCH", "k").strip(), "OK")


class Misuse(Case):
    def test_needs_a_prefix(self):
        self.assertIn(b"PREFIX", self.run_cli("watch").stderr)
        self.cli("watch", code=USAGE)

    def test_says_that_nobody_is_there(self):
        finished = self.run_cli("--connect-timeout", "0.3", "--rpc", f"127.0.0.1:{free_port()}",
                                "watch", "x")
        self.assertEqual(finished.returncode, NO_CONNECTION)
        self.assertIn(b"nobody answers", finished.stderr)


if __name__ == "__main__":
    cli_support.main("server")
