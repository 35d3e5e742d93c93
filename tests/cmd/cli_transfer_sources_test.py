#!/usr/bin/env tests/run
"""synchrodb-cli import from an append-only folder, a Redis Cluster and a managed service."""

import contextlib
import shutil
import time

import cli_support
import rdb_samples
from cli_support import FAILED, NO_CONNECTION, USAGE
from cli_transfer_test import Transfer, calls, rdb, strings
from rdb_samples import FAR_MS, LIBRARY, client, contents
from redis_cluster import RedisCluster
from support.wait import DEADLINE, wait_until


def commands(*lines):
    return b"".join(
        b"*%d\r\n" % len(line.split())
        + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in line.encode().split())
        for line in lines)


class Held(Transfer):
    def import_while(self, meanwhile, *words, code):
        """Runs `meanwhile` after the import has read its source, and before it has written."""
        self.clear()
        self.do("CLIENT", "PAUSE", 1000 * DEADLINE, "WRITE")
        try:
            self.do("CONFIG", "RESETSTAT")
            process = self.start(*words)
            # It counts the 16 databases to compare the clocks, and again just before it writes.
            wait_until(lambda: calls(self.do, "dbsize") > 16)
            meanwhile()
        finally:
            self.do("CLIENT", "UNPAUSE")
        return self.finished(process, code)


class AppendOnlyFolders(Held):
    def written_folder(self, base, increments):
        folder = self.folder / "written"
        folder.mkdir(exist_ok=True)
        (folder / "a.aof.manifest").write_text(
            'file a.aof.0.gone seq 1 type h\nfile "a.aof.1.base" seq 1 type b\n'
            "file a.aof.1.incr seq 1 type i\n")
        (folder / "a.aof.1.base").write_bytes(base)
        (folder / "a.aof.1.incr").write_bytes(increments)
        return folder

    def test_imports_what_redis_would_load(self):
        for preamble in ("yes", "no"):
            self.clear()
            options = ("--appendonly", "yes", "--appenddirname", preamble, "--appendfsync", "no",
                       "--aof-use-rdb-preamble", preamble, "--aof-timestamp-enabled", "yes")
            port = self.source(*options)
            source = client(port).execute_command
            rdb_samples.fill(port)
            client(port, 7).execute_command("SET", "flushed", 1)
            source("BGREWRITEAOF")
            wait_until(lambda: b"aof_rewrite_in_progress:0" in source("INFO", "persistence"))
            client(port, 7).execute_command("FLUSHDB")
            for words in [
                    ("DEL", "empty"), ("INCRBYFLOAT", "int8", 0.5), ("SPOP", "set"),
                    ("RENAME", "hash", "renamed"), ("MOVE", "wide hash", 3), ("SWAPDB", 1, 3),
                    ("SUNIONSTORE", "union", "integers", "wide set"), ("PFADD", "counter", "d"),
                    ("XADD", "stream", "MAXLEN", "~", 10, "LIMIT", 500, "*", "a", 1),
                    ("XREADGROUP", "GROUP", "busy", "eve", "COUNT", 2, "STREAMS", "stream", ">"),
                    ("EVAL", "redis.call('rpush', KEYS[1], 1) redis.call('lpop', KEYS[1])", 1,
                     "long list"),
                    ("EVAL", "redis.call('set', KEYS[1], 1, 'px', 50)"
                     "redis.call('persist', KEYS[1])", 1, "prolonged"),
                    ("FUNCTION", "LOAD", "REPLACE", LIBRARY.replace(b"42", b"43"))]:
                source(*words)
            time.sleep(0.1)  # the first expiry of "prolonged" passes
            base, = (self.folder / preamble).glob("*.base.*")
            self.server.kill()
            self.imported(preamble)
            port = self.source(*options)
            wait_until(lambda: b"loading:0\r\nasync" in client(port).execute_command("INFO"))
            self.assert_same(contents(self.port), contents(port))
            self.assertEqual(self.do("FCALL", "answer", 0), 43)
            idle_ms = [entry[2] for entry in self.do("XPENDING", "stream", "busy", "-", "+", 9)]
            self.assertLess(max(idle_ms), 10_000 * DEADLINE)
            self.assertEqual(self.imported(base)["written"], 0)

    def test_refuses_a_base_without_its_manifest(self):
        source = client(self.source("--appendonly", "yes")).execute_command
        source("SET", "key", 1)
        base, = (self.folder / "appendonlydir").glob("*.base.rdb")
        shutil.copy(base, self.folder / "base.rdb")
        self.assertIn("import the folder", self.imported("base.rdb", code=USAGE)["error"])
        (self.folder / "alone.manifest").write_text("file base.rdb seq 1 type b\n")
        self.assertEqual(self.imported("alone.manifest")["keys"], 0)

    def test_ignores_another_programs_manifest_beside_a_file(self):
        (self.folder / "in.rdb.manifest").write_text('{"sha256": "00"}\n')
        self.assertEqual(self.imported(self.file(rdb(*strings(2))))["verified"], 2)

    def test_replays_commands_behind_the_base_and_those_that_read_other_keys(self):
        self.imported(self.written_folder(
            rdb(*strings(3)) + commands("RPUSH numbers 2 1"),
            commands("SORT numbers GET key:* STORE sorted", "SET gone 1 PXAT 1000")))
        self.assertEqual((self.do("LRANGE", "sorted", 0, -1), self.do("DBSIZE")), ([b"v", b"v"], 5))
        self.clear()
        self.imported(self.written_folder(rdb(*strings(3)), commands("FLUSHALL", "SET new 1")))
        self.assertEqual(self.do("KEYS", "*"), [b"new"])

    def test_names_the_keys_of_commands_that_it_cannot_replay(self):
        summary = self.imported(self.written_folder(rdb(*strings(3)), commands(
            "JSON.SET key:0 $ 1", "RENAME key:0 moved", "LPUSH key:1 a", "SELECT 16", "SET far 1")),
            code=FAILED)
        self.assertEqual((summary["unsupported"], self.do("KEYS", "*")), (4, [b"key:2"]))
        self.assertIn("cannot replay the command json.set", self.said)
        self.assertIn('key "key:1" of database 0: its command lpush fails: WRONGTYPE', self.said)

    def test_names_a_key_whose_expiry_is_a_duration(self):
        summary = self.imported(self.written_folder(commands(
            "SET a 1 EX 1000", "SET b 1", "PEXPIRE b 1000000", "SET ex px"), b""), code=FAILED)
        self.assertEqual((summary["unsupported"], self.do("KEYS", "*")), (2, [b"ex"]))

    def test_refuses_a_damaged_folder_before_it_writes(self):
        whole = commands("SET a 1", "SET b 2")
        for increments, reason in [
                (whole[:-1], "truncated"), (whole[:-5], "truncated"), (whole + b"\0", "damaged"),
                (whole + commands("MULTI", "SET c 3"), "truncated"),
                (whole.replace(b"$1", b"$2", 1), "damaged"), (b"*-1\r\n", "damaged")]:
            folder = self.written_folder(rdb(*strings(1)), increments)
            self.assertIn(reason, self.imported(folder, code=USAGE)["error"])
        (folder / "a.aof.1.incr").unlink()
        self.assertIn("a.aof.1.incr", self.imported(folder, code=USAGE)["error"])
        (folder / "a.aof.manifest").write_text("file ../in.rdb seq 1 type b\n")
        self.assertIn("line 1 is malformed", self.imported(folder, code=USAGE)["error"])
        self.assertEqual(self.do("DBSIZE"), 0)

    def test_fails_if_the_folder_grows_meanwhile(self):
        folder = self.written_folder(rdb(*strings(1)), b"")

        def append():
            with open(folder / "a.aof.1.incr", "ab") as file:
                file.write(commands("DEL key:0"))

        self.assertIn("has written", self.import_while(append, folder, code=FAILED)["error"])


class ManagedServices(Held):
    def service(self):
        return self.source(*(word for name in ("PSYNC", "SYNC", "REPLCONF", "CONFIG")
                             for word in ("--rename-command", name, "")))

    def test_scans_a_server_that_refuses_replicas(self):
        port = self.service()
        rdb_samples.fill(port)
        source = client(port).execute_command
        source("MSET", *(f"key:{i // 2}" for i in range(2000)))
        source("SET", "large", bytes(range(256)) * 20_000)
        wanted = contents(port)
        self.assertEqual(self.imported(self.url)["verified"], len(wanted))
        self.assertIn("reading it with SCAN", self.said)
        self.assert_same(contents(self.port), wanted)
        self.assertEqual(self.do("FCALL", "answer", 0), 42)
        source("DEL", "key:1")
        self.assertEqual(self.imported(self.url, "--mirror")["deleted"], 1)
        self.assertIn("--follow needs", self.imported(self.url, "--follow", code=FAILED)["error"])

    def test_fails_if_the_server_is_written_to(self):
        source = client(self.service()).execute_command
        source("MSET", "changed", 1, "deleted", 1, "prolonged", 1)
        for words in [("INCR", "changed"), ("DEL", "deleted"), ("SET", "added", 1),
                      ("PEXPIREAT", "prolonged", FAR_MS)]:
            summary = self.import_while(lambda: source(*words), self.url, code=FAILED)
            self.assertIn(f'since its scan, such as to key "{words[1]}"', summary["error"])


class RedisClusters(Held):
    def filled(self):
        source = RedisCluster(self)
        for i in range(60):
            source.do("RPUSH", f"list:{i}", i)
            source.do("SET", f"text:{i}", i, "PXAT", FAR_MS)
        return source

    def until_equal(self, source):
        def equal():
            with contextlib.suppress(KeyError):  # a key has gone while it was read
                return contents(self.port, [0]) == source.contents()

        wait_until(equal)

    def test_imports_all_masters_from_one_address(self):
        source = self.filled()
        for node in source.nodes:
            node("FUNCTION", "LOAD", LIBRARY)
        for words in ([], ["--scan"]):
            self.clear()
            summary = self.imported(self.url, *words)
            self.assertEqual((summary["verified"], summary["libraries"]), (120, 1))
            self.assert_same(contents(self.port), source.contents())
        self.assertEqual(self.imported(f"redis://127.0.0.1:{source.ports[1]}")["written"], 0)
        self.do("SET", "extra", 1)
        client(self.port, 3).execute_command("SET", "extra", 1)
        self.assertEqual(self.imported(self.url, "--mirror")["deleted"], 2)
        self.clear()
        self.assertEqual(self.imported(self.url, "--shard")["verified"], source.nodes[0]("DBSIZE"))

        source.nodes[1]("FUNCTION", "LOAD", "REPLACE", LIBRARY.replace(b"42", b"0"))
        source.nodes[1]("ACL", "SETUSER", "ada", "on", ">word")
        for node in source.nodes:
            node("ACL", "SETUSER", "bob", "on", ">word", "+@slow")
        summary = self.imported(self.url, "--replace", "--users", code=FAILED)
        self.assertEqual((summary["users"], summary["refused_users"]), (2, 1))
        self.assertIn("library samples: the masters of the source have different code", self.said)
        self.assertIn('user "ada": the masters of the source differ', self.said)

        source.begin_move("text:1")
        self.assertIn("is migrating", self.imported(self.url, code=FAILED)["error"])
        source.finish_move("text:1")

        def move_an_empty_slot():
            source.begin_move("absent")
            source.finish_move("absent")

        summary = self.import_while(move_an_empty_slot, self.url, code=FAILED)
        self.assertIn("has moved from", summary["error"])
        source.nodes[1]("CLUSTER", "DELSLOTSRANGE", 16380, 16383)
        self.assertIn("no master for 4 slots, such as 16380 to 16383",
                      self.imported(self.url, code=FAILED)["error"])

    def test_imports_each_master_in_turn_as_a_user_that_may_only_replicate(self):
        source = self.filled()
        for node in source.nodes:
            node("ACL", "SETUSER", "mover", "on", ">word", "+info", "+psync", "+replconf")
        for port in source.ports:
            url = f"redis://mover:word@127.0.0.1:{port}"
            self.assertIn("--shard", self.imported(url, code=FAILED)["error"])
            self.assertIn("Nothing was written", self.said)
            self.assertTrue(self.imported(url, "--shard")["one_shard"])
        self.assertIn("CLUSTER NODES", self.imported(url, "--mirror", code=FAILED)["error"])
        self.assert_same(contents(self.port), source.contents())
        self.assertNotIn("one_shard", self.imported(self.url))
        source.processes[1].kill()
        self.assertIn("--shard", self.imported(self.url, code=NO_CONNECTION)["error"])

    def test_follows_through_a_resharding_a_flush_and_a_fail_over(self):
        source = self.filled()
        replica = source.add_node()
        source.await_agreement()
        replica("CLUSTER", "REPLICATE", source.id(0))
        process = self.follow()
        for i in range(60):
            source.do("RPUSH", f"list:{i}", 7)
            source.do("SORT", f"list:{i}", "STORE", f"{{list:{i}}}sorted")
            source.do("DEL", f"text:{i // 2}")
        self.until_equal(source)

        source.begin_move("list:1")
        source.finish_move("list:1")
        source.nodes[1]("FLUSHALL")
        source.do("RPUSH", "list:1", "moved")
        wait_until(lambda: (self.folder / "said").read_text().count("Following the source") > 1)
        self.until_equal(source)

        wait_until(lambda: b"master_link_status:up" in replica("INFO", "replication")
                   and replica("DBSIZE") == source.nodes[0]("DBSIZE"))
        wait_until(lambda: sorted(entry[:2] for entry in replica("CLUSTER", "SLOTS"))
                   == sorted(entry[:2] for entry in source.nodes[0]("CLUSTER", "SLOTS")))
        source.processes[0].kill()
        replica("CLUSTER", "FAILOVER", "TAKEOVER")
        source.owners = {slot: owner or 2 for slot, owner in source.owners.items()}
        wait_until(lambda: b"cluster_state:ok" in replica("CLUSTER", "INFO"))
        for i in range(60):
            source.do("SET", f"after:{i}", i)
        self.cut_over(process)
        self.assert_same(contents(self.port), source.contents())


if __name__ == "__main__":
    cli_support.main("server")
