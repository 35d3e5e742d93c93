#!/usr/bin/env tests/run
"""Exit code 0 of synchrodb-cli import holds in the end: evictions, clocks, and the cut-over."""

import signal
import struct
import time

import cli_support
from cli_support import FAILED
from cli_transfer_test import MIB, Isolated, Transfer, calls, rdb, strings, text
from rdb_samples import client, contents, file_of_valkey
from support.wait import wait_until


def fill(server, count, value="v"):
    server("MSET", *(word for i in range(count) for word in (f"key:{i}", value)))


class Evictions(Transfer):
    options = {"maxmemory-policy": "allkeys-lru"}

    def limit(self, size):
        self.do("CONFIG", "SET", "maxmemory", size)
        self.addCleanup(self.do, "CONFIG", "SET", "maxmemory", 0)

    def test_keys_that_later_ones_have_evicted_fail_the_verification(self):
        self.limit(6 * MIB)
        self.do("SET", "unrelated", 1)
        summary = self.imported(self.file(rdb(*strings(600, bytes(16_000)))), code=FAILED)
        self.assertIn("the cluster evicts keys", self.said)
        self.assertEqual(summary["verified"], len(self.do("KEYS", "key:*")))

    def test_a_cut_over_notices_the_eviction_of_idle_keys(self):
        port = self.source()
        fill(client(port).execute_command, 200, bytes(16_000))
        for raised in (False, True):
            self.do("CONFIG", "SET", "maxmemory", 0)
            process = self.follow()
            self.limit(2 * MIB)
            wait_until(lambda: self.do("DBSIZE") < 200)
            if raised:
                self.limit(0)
                self.assertGreater(self.cut_over(process)["written"], 0)
                self.assert_same(contents(self.port), contents(port))
            else:
                self.assertGreater(self.cut_over(process, code=FAILED)["different"], 0)
                self.assertIn("the cluster evicts keys", self.said)


class Clocks(Isolated):
    def skew(self, seconds):
        self.cluster.clock(1, offset=seconds)

    def test_keys_that_expire_need_equal_clocks(self):
        source = client(self.source()).execute_command
        source("SET", "lock", 1, "EX", 240)
        process = self.follow()
        self.skew(-300)
        self.assertIn("behind", self.cut_over(process, code=FAILED)["error"])
        self.clear()
        self.skew(300)
        self.assertIn("ahead of", self.imported(self.url, code=FAILED)["error"])
        self.assertIn("1 key would expire at the wrong time", self.said)
        source("PERSIST", "lock")
        self.assertEqual(self.imported(self.url)["verified"], 1)

    def test_a_file_loses_no_key_to_a_clock_that_is_ahead(self):
        def expiring(seconds):
            at = struct.pack("<q", int(1000 * (time.time() + seconds)))
            return self.file(rdb(b"\xfc" + at + b"\0" + text(b"lock") + text(b"v")))

        self.skew(300)
        self.assertIn("would drop 1 key", self.imported(expiring(240), code=FAILED)["error"])
        self.assertEqual(self.imported(expiring(3000))["verified"], 1)

    def test_a_file_loses_no_field_to_a_clock_that_is_ahead(self):
        def expiring(seconds):
            fields = [(b"stays", b"v", -1), (b"gone", b"v", 1),
                      (b"lock", b"v", int(1000 * (time.time() + seconds)))]
            return self.file(file_of_valkey(locks=fields))

        self.skew(300)
        self.assertIn("would drop 1 key", self.imported(expiring(240), code=FAILED)["error"])
        self.assertEqual(self.imported(expiring(3000))["verified"], 1)


class CutOvers(Transfer):
    def heard(self, words, times=1):
        wait_until(lambda: (self.folder / "said").read_text().count(words) >= times)

    def test_compares_only_what_has_changed(self):
        port = self.source()
        source = client(port).execute_command
        fill(source, 2000)
        process = self.follow()
        source("APPEND", "key:1", "early")
        wait_until(lambda: calls(source, "dump") == 1)  # compared while following
        source("DEL", "key:2")
        source("SET", "late", 1)
        self.do("SET", "key:3", "changed by a client")
        self.do("DEL", "key:4")
        summary = self.cut_over(process)
        self.assertEqual((summary["verified"], summary["written"]), (2000, 2002))
        self.assertEqual(calls(source, "psync"), 1)
        self.assertLess(calls(source, "dump"), 20)
        self.assert_same(contents(self.port), contents(port))

    def test_keeps_what_a_client_has_written_long_before(self):
        source = client(self.source()).execute_command
        source("SET", "key", "old")
        process = self.follow()
        self.do("MSET", "key", "new", "added", 1)
        wait_until(lambda: calls(source, "dump") == 2)
        self.cut_over(process, code=FAILED)
        self.assertEqual(self.do("MGET", "key", "added"), [b"new", b"1"])
        process = self.follow("--mirror")
        client(self.port, 9).execute_command("SET", "elsewhere", 1)
        self.assertEqual(self.cut_over(process)["verified"], 1)
        self.assertEqual(list(contents(self.port)), [(0, b"key")])

    def test_notices_a_clients_key_in_a_database_that_the_source_uses_later(self):
        port = self.source()
        source = client(port).execute_command
        source("SET", "key", 1)
        process = self.follow("--mirror")
        client(self.port, 9).execute_command("SET", "of a client", 1)
        wait_until(lambda: calls(source, "dump") == 1)  # compared in database 0 only
        client(port, 9).execute_command("SET", "of the source", 1)
        self.cut_over(process)
        self.assert_same(contents(self.port), contents(port))

    def test_fails_if_a_key_is_deleted_before_the_second_snapshot(self):
        source = client(self.source()).execute_command
        source("SET", "token", "valid")
        process = self.follow()
        source("SWAPDB", 1, 2)
        self.heard("will compare all keys")
        source("CONFIG", "SET", "repl-diskless-sync-delay", 1000)
        process.send_signal(signal.SIGUSR2)
        wait_until(lambda: b"wait_bgsave" in source("INFO", "replication"))
        source("DEL", "token")
        source("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        self.finished(process, code=FAILED)
        self.assertIn('key "token" of database 0 is in the cluster, but not in', self.said)

    def test_fails_if_a_key_is_deleted_during_the_comparison(self):
        source = client(self.source()).execute_command
        source("MSET", "token", "valid", "price", 5)
        process = self.follow()
        # The cut-over has to rewrite this key, and waits there.
        self.do("DEL", "price")
        self.do("CLIENT", "PAUSE", 30_000, "WRITE")
        process.send_signal(signal.SIGUSR2)
        wait_until(lambda: calls(source, "exec") > 0)
        source("DEL", "token")
        self.do("CLIENT", "UNPAUSE")
        self.assertIn("such as del", self.finished(process, code=FAILED)["error"])

    def test_needs_no_transaction_at_the_source_to_undo_a_clients_change(self):
        source = client(self.source()).execute_command
        source("SET", "key", "theirs")
        source("ACL", "SETUSER", "mover", "on", ">word", "~*",
               *"+info +psync +replconf +select +@read".split())
        self.url = self.url.replace("//", "//mover:word@")
        process = self.follow()
        self.do("SET", "key", "ours")
        self.cut_over(process)
        self.assertIn("compare all keys", self.said)
        self.assertEqual(self.do("GET", "key"), b"theirs")

    def test_goes_on_after_a_broken_link(self):
        port = self.source("--repl-backlog-size", 16384)
        source = client(port).execute_command
        fill(source, 10)
        process = self.follow()

        def while_disconnected(*writes):
            self.caught_up(source)
            process.send_signal(signal.SIGSTOP)
            self.assertEqual(source("CLIENT", "KILL", "TYPE", "replica"), 1)
            source("CLIENT", "KILL", "TYPE", "normal")
            for words in writes:
                source(*words)
            process.send_signal(signal.SIGCONT)

        while_disconnected(("RPUSH", "list", 1), ("DEL", "key:1"))
        self.caught_up(source)
        self.assertIn(b"sync_full:1\r\nsync_partial_ok:1", source("INFO", "stats"))
        self.assert_same(contents(self.port), contents(port))

        beyond_backlog = 40 * [("APPEND", "filler", bytes(16384))]
        while_disconnected(("RPUSH", "list", 2), ("DEL", "key:2"), *beyond_backlog)
        self.heard("Following the source", times=2)
        source("RPUSH", "list", 3)
        self.cut_over(process)
        self.assertNotIn("compare all keys", self.said)
        self.assert_same(contents(self.port), contents(port))

        process = self.follow()
        self.do("SET", "added by a client", 1)
        while_disconnected(*beyond_backlog)
        self.assertIn("1 key that the source lacks", self.finished(process, code=FAILED)["error"])
        self.assertEqual(self.do("EXISTS", "added by a client"), 1)

    def test_fails_if_the_source_is_a_replica_that_has_lost_its_master(self):
        master = self.source("--dbfilename", "master.rdb")
        server = self.server
        replica = client(self.source("--replicaof", "127.0.0.1", master)).execute_command
        wait_until(lambda: b"master_link_status:up" in replica("INFO", "replication"))
        process = self.follow()
        server.kill()
        wait_until(lambda: b"master_link_status:down" in replica("INFO", "replication"))
        self.assertIn("lost its master", self.cut_over(process, code=FAILED)["error"])

    def test_does_not_mirror_a_source_that_has_restarted_empty(self):
        port = self.source()
        client(port).execute_command("SET", "key", 1)
        process = self.follow()
        self.server.kill()
        self.server.start()
        self.assertIn("has restarted", self.finished(process, code=FAILED)["error"])
        self.assertEqual(self.do("GET", "key"), b"1")


if __name__ == "__main__":
    cli_support.main("server")
