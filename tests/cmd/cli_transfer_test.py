#!/usr/bin/env tests/run
"""synchrodb-cli import and export, between real servers.

SOURCE_SERVER names another redis-server or valkey-server to use instead of Debian's.
"""

import gzip
import json
import os
import random
import signal
import struct
import subprocess
import sys
import threading
from pathlib import Path

import redis

import cli_support
import rdb_samples
from cli_support import FAILED, NO_CONNECTION, OK, USAGE, Case
from rdb_samples import FAR_MS, LIBRARY, attempt, client, contents, length, text
from support.cluster import Binaries, LocalCluster
from support.processes import free_port
from support.wait import DEADLINE, wait_until

FILES = Path(__file__).resolve().parents[1] / "fuzz/corpus/rdb_file"
MIB = 1 << 20


def rdb(*records):
    """As saved with `rdbchecksum no`."""
    return b"REDIS0010" + b"".join(records) + b"\xff" + bytes(8)


def strings(count, value=b"v"):
    return [b"\0" + text(b"key:%d" % i) + text(value) for i in range(count)]


def calls(server, command):
    for line in server("INFO", "commandstats").decode().splitlines():
        if line.startswith(f"cmdstat_{command}:"):
            return int(line.split("=")[1].split(",")[0])
    return 0


class Transfer(Case):
    nodes, options = 1, {}

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(LocalCluster(cls.nodes, options=cls.options))

    def setUp(self):
        super().setUp()
        self.environment["TMPDIR"] = str(self.folder)
        self.port = self.cluster.nodes[1].port
        self.do = client(self.port).execute_command
        self.clear()

    def clear(self):
        self.do("FLUSHALL")
        self.do("FUNCTION", "FLUSH")

    def source(self, *options):
        """A server to import from; its port."""
        port = self.redis("--repl-diskless-sync-delay", 0, *options,
                          program=os.environ.get("SOURCE_SERVER", "redis-server"))
        self.url = f"redis://127.0.0.1:{port}"
        return port

    def file(self, data):
        (self.folder / "in.rdb").write_bytes(data)
        return "in.rdb"

    def imported(self, *words, code=OK, **options):
        """The summary. `self.said` has standard error."""
        done = self.run_cli("--json", "-p", self.port, "import", *words, **options)
        self.said = done.stderr.decode()
        self.assertEqual(done.returncode, code, self.said)
        return json.loads(done.stdout)

    def start(self, *words, before=()):
        with open(self.folder / "said", "wb") as said:
            return self.spawn(
                Binaries.cli, *before, "--json", "-p", self.port, "import", *words, stderr=said,
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, env=self.environment)

    def finished(self, process, code=OK):
        output = process.communicate(timeout=2 * DEADLINE)[0]
        self.said = (self.folder / "said").read_text()
        self.assertEqual(process.returncode, code, self.said)
        return json.loads(output)

    def follow(self, *words, before=()):
        process = self.start(self.url, "--follow", *words, before=before)
        wait_until(lambda: process.poll() is not None
                   or f"kill -USR2 {process.pid}" in (self.folder / "said").read_text())
        self.assertIsNone(process.poll(), (self.folder / "said").read_text())
        return process

    def caught_up(self, source):
        """Waits until the import has acknowledged all writes."""
        source("PUBLISH", "channel", "WAIT counts from this connection's last write")
        self.assertEqual(source("WAIT", 1, 1000 * DEADLINE), 1, (self.folder / "said").read_text())

    def cut_over(self, process, code=OK):
        process.send_signal(signal.SIGUSR2)
        return self.finished(process, code)

    def assert_same(self, found, wanted):
        """Names the keys that differ, without values of many megabytes."""
        different = [key for key in {*found, *wanted} if found.get(key) != wanted.get(key)]
        self.assertEqual(different, [])


class Isolated(Transfer):
    """Each test has a cluster of its own, for changes that cannot be undone."""

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        self.cluster = self.enterContext(LocalCluster(self.nodes, options=self.options))
        super().setUp()


class Files(Transfer):
    def test_reads_the_files_of_each_version_and_names_what_it_cannot_hold(self):
        port = self.redis()
        rdb_samples.fill(port)
        wanted = contents(port)
        versions = {
            "redis-6.2": set(), "redis-7.0": set(), "redis-7.4": set(), "valkey-9.1": set(),
            "redis-8.8": {"vectors", "array", "released", "producers"}}
        for version, unsupported in versions.items():
            with self.subTest(version):
                self.clear()
                code = FAILED if unsupported else OK
                summary = self.imported(FILES / f"{version}.rdb", code=code)
                # cli_field_expiry_test.py looks at these two.
                expiring = client(self.port, 2).delete("field expiry", "wide field expiry")
                self.assert_same(contents(self.port), wanted)
                self.assertEqual((summary["verified"], summary["unsupported"]),
                                 (len(wanted) + expiring, len(unsupported)))
                for name in unsupported:
                    self.assertIn(f'cannot import key "{name}" of database 2: ', self.said)
                if version != "redis-6.2":
                    self.assertEqual(self.do("FCALL", "answer", 0), 42)

    def test_passes_over_what_modules_have_saved(self):
        module = length(int("".join(f"{letter:06b}" for letter in range(9)), 2) << 10)
        data = b"\x02\x02\x03" + bytes(4) + b"\x04" + bytes(8) + b"\x05" + text(b"x") + b"\0"
        self.imported(self.file(rdb(
            b"\xf7" + module + data, b"\x07" + text(b"typed") + module + data,
            b"\xf3\x01" + bytes(4) + data + b"\0" + text(b"marked") + text(b"v"),
            *strings(1))), code=FAILED)
        self.assertIn("module ABCDEFGHI keeps outside keys is not imported", self.said)
        self.assertIn('key "typed" of database 0: it has the module type ABCDEFGHI', self.said)
        self.assertIn('key "marked" of database 0: a module has attached metadata', self.said)
        self.assertEqual(self.do("KEYS", "*"), [b"key:0"])

    def test_reads_the_files_of_redis_enterprise_and_keydb(self):
        self.imported(self.file(rdb(*(b"\x6b\x40\x46" + record for record in strings(2)))))
        self.assertEqual(self.do("MGET", "key:0", "key:1"), [b"v", b"v"])
        self.imported(self.file(rdb(
            b"\x02" + text(b"allowed") + length(2) + text(b"owner") + text(b"guest"),
            b"\xfa" + text(b"keydb-subexpire-key") + text(b"guest"),
            b"\xfa" + text(b"keydb-subexpire-when") + text(b"%d" % FAR_MS),
            *strings(3))), code=FAILED)
        self.assertIn('key "allowed" of database 0: members of it have an expiry', self.said)
        self.assertEqual((self.do("EXISTS", "allowed"), self.do("DBSIZE")), (0, 3))

    def test_refuses_a_damaged_file_before_it_writes(self):
        whole = (FILES / "redis-7.0.rdb").read_bytes()
        rng = random.Random(1)
        cases = [(whole[:size], "truncated") for size in (9, 700, len(whole) - 9, len(whole) - 1)]
        for at in [*rng.sample(range(9, len(whole)), 20), len(whole) - 1]:
            cases.append((whole[:at] + bytes([whole[at] ^ 1 << at % 8]) + whole[at + 1:], "in.rdb"))
        cases += [
            (b"", "it is empty"),
            (gzip.compress(whole), "gzip"),
            (whole.replace(b"\n", b"\r\n"), "in.rdb"),
            (whole + b"*1\r\n$5\r\nMULTI\r\n", "append-only"),
            (whole + whole, "bytes follow"),
            (rdb(*strings(9000), b"\x02" + text(b"twice") + length(2) + 2 * text(b"member")),
             'key "twice" of database 0 is damaged'),
            (rdb(*strings(1), b"\x63" + text(b"\x1b[new")),
             r'key "\x1b[new" of database 0 has the unknown encoding 99'),
            (rdb(b"\x6c" + length(1000), *strings(1)), "the unknown opcode 108"),
        ]
        for data, reason in cases:
            self.imported(self.file(data), code=USAGE)
            self.assertIn(reason, self.said)
            self.assertIn("Nothing was written", self.said)
        self.assertEqual((contents(self.port), self.do("FUNCTION", "LIST")), ({}, []))

    def test_overwrites_only_when_told_to(self):
        file = FILES / "redis-7.0.rdb"
        self.do("MSET", "hash", "mine", "unrelated", "stays")
        before = contents(self.port)
        self.imported(file, code=FAILED)
        self.assertIn('key "hash" of database 0 has another value', self.said)
        self.assertEqual((contents(self.port), self.do("FUNCTION", "LIST")), (before, []))
        self.imported(file, "--replace")
        self.assertEqual(self.do("HGET", "hash", "a"), b"1")
        self.assertEqual(self.do("GET", "unrelated"), b"stays")
        self.assertEqual(self.imported(file)["written"], 0)

    def test_tells_every_kind_of_difference(self):
        file = FILES / "redis-7.0.rdb"
        self.imported(file)
        changes = [
            ("SETBIT", "compressed", 7, 1), ("LMOVE", "long list", "long list", "LEFT", "RIGHT"),
            ("SADD", "set", "c"), ("HSET", "wide hash", "a", 2), ("ZINCRBY", "scores", 1, "a"),
            ("XACK", "stream", "busy", "2-2"), ("XGROUP SETID", "no entries", "group", "1-1"),
            ("PERSIST", "list"), ("PEXPIREAT", "hash", FAR_MS + 5000), ("EXPIRE", "int16", 1000)]
        for change in changes:
            self.do(*change)
        self.do("FUNCTION", "LOAD", "REPLACE", LIBRARY.replace(b"42", b"0"))
        self.imported(file, code=FAILED)
        for change in changes:
            self.assertIn(f'key "{change[1]}" of database 0 has another', self.said)
        self.assertIn("library samples has other code", self.said)
        self.assertEqual(self.imported(file, "--replace")["written"], len(changes))
        self.assertEqual(self.do("FCALL", "answer", 0), 42)

    def test_the_verification_fails_if_the_cluster_holds_something_else(self):
        twice = rdb(b"\0" + text(b"key") + text(b"1"), b"\0" + text(b"key") + text(b"2"))
        self.assertEqual(self.imported(self.file(twice), code=FAILED)["different"], 1)
        self.assertIn('key "key" of database 0 has another value', self.said)

    def test_skips_expired_keys_and_names_what_exceeds_a_limit(self):
        self.do("SET", "old", "mine")
        summary = self.imported("-", "--replace", code=FAILED, stdin=rdb(
            b"\xfc" + struct.pack("<q", 1000) + b"\0" + text(b"old") + text(b"v"),
            b"\x01" + text(b"wide") + length(1) + text(bytes(32 * MIB)),
            b"\xf5" + text(b"#!lua name=broken\nerror()"),
            *strings(1), b"\xfe\x10", *strings(1)))
        self.assertEqual((summary["verified"], summary["expired"], summary["unsupported"]),
                         (1, 1, 2))
        self.assertIn('key "wide" of database 0: an element is larger', self.said)
        self.assertIn('key "key:0" of database 16: there are only', self.said)
        self.assertIn("cannot import the function library broken", self.said)
        self.assertEqual(self.do("MGET", "old", "key:0"), [b"mine", b"v"])

    def test_resumes_after_an_interrupt(self):
        count = 60_000
        process = self.start(self.file(rdb(*strings(count))))
        wait_until(lambda: self.do("DBSIZE") > 0)
        self.cluster.pause(1)
        process.send_signal(signal.SIGINT)
        try:
            self.finished(process, code=130)
        finally:
            self.cluster.resume(1)
        self.assertIn("To resume, repeat the command.", self.said)
        summary = self.imported("in.rdb")
        self.assertLess(summary["written"], count)
        self.assertEqual((summary["verified"], self.do("DBSIZE")), (count, count))

    def test_stops_when_the_cluster_is_full(self):
        self.do("CONFIG", "SET", "maxmemory", MIB)
        self.addCleanup(self.do, "CONFIG", "SET", "maxmemory", 0)
        for data in (b"\0" + text(b"large") + text(bytes(20 * MIB)),
                     b"".join(strings(200, bytes(MIB // 16)))):
            self.assertIn("OOM", self.imported(self.file(rdb(data)), code=FAILED)["error"])
            self.assertEqual(self.do("KEYS", "[ls]*"), [])

    def test_memory_is_less_than_the_file_or_its_largest_key(self):
        string = random.Random(2).randbytes(MIB) * 80
        self.file(rdb(b"\0" + text(b"string") + text(string)))
        # A child's peak starts at its parent's, so a small process has to be the parent.
        measure = ("import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True);"
                   "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)")
        for words in (["import", "in.rdb"], ["export", "out.rdb"]):
            output = subprocess.check_output(
                [sys.executable, "-c", measure, Binaries.cli, "-p", str(self.port), *words],
                cwd=self.folder, env=self.environment, timeout=2 * DEADLINE)
            self.assertLess(1024 * int(output.split()[-1]), 60 * MIB, words)
        self.assertTrue(string in (self.folder / "out.rdb").read_bytes())

    def test_says_what_is_wrong_with_the_command(self):
        file, port = FILES / "redis-7.0.rdb", self.source()
        for words, code, reason in [
                (["localhost:6379"], USAGE, "redis://HOST:PORT"),
                ([self.folder], USAGE, "Is a directory"),
                ([file, "--follow"], USAGE, "need a running server"),
                ([self.url + "/3"], USAGE, "all databases"),
                (["redis://:secret%@127.0.0.1"], USAGE, "%25"),
                ([f"redis://127.0.0.1:{self.port}"], USAGE, "is a SynchroDB node"),
                ([f"redis://127.0.0.1:{free_port()}"], NO_CONNECTION, "no connection to")]:
            self.assertIn(reason, self.imported(*words, code=code)["error"])
            self.assertNotIn("secret", self.said)
        self.assertIn("not a SynchroDB", self.complaint("-p", port, "import", file, code=USAGE))
        self.assertIn("Checked 25 keys", self.cli("-p", free_port(), "import", file, "--dry-run"))
        self.do("CONFIG", "SET", "follower-mode", "moved")
        self.addCleanup(self.do, "CONFIG", "SET", "follower-mode", "forward")
        self.assertIn("follower-mode forward", self.imported(file, code=FAILED)["error"])

    def test_export_writes_what_redis_loads(self):
        self.imported(FILES / "redis-7.0.rdb")
        wanted = contents(self.port)
        summary = json.loads(self.cli("--json", "-p", self.port, "export", "out.rdb"))
        self.assertEqual((summary["keys"], summary["libraries"]), (len(wanted), 1))
        port = self.source("--dbfilename", "out.rdb", "--sanitize-dump-payload", "yes")
        loaded = client(port)
        wait_until(lambda: b"loading:0" in loaded.execute_command("INFO", "persistence"))
        self.assert_same(contents(port), wanted)
        self.assertEqual(loaded.execute_command("FCALL", "answer", 0), 42)

    def test_export_replaces_a_file_only_when_told_to_and_complete(self):
        file = self.folder / self.file(b"precious")
        self.assertIn("--replace", self.complaint("-p", self.port, "export", file, code=USAGE))
        self.complaint("-p", free_port(), "export", file, "--replace", code=NO_CONNECTION)
        self.assertEqual((list(self.folder.iterdir()), file.read_bytes()), ([file], b"precious"))
        self.cli("-p", self.port, "export", file, "--replace")
        self.assertEqual(self.imported(file)["keys"], 0)


class Servers(Transfer):
    def test_copies_a_server_with_or_without_its_disk(self):
        # Each of these policies adds a hint of its own to every key.
        for diskless, policy in (("yes", "allkeys-lru"), ("no", "allkeys-lfu")):
            self.clear()
            port = self.source("--repl-diskless-sync", diskless, "--maxmemory-policy", policy)
            rdb_samples.fill(port)
            self.imported(self.url)
            self.assert_same(contents(self.port), contents(port))

    def test_presents_a_password_a_user_and_a_certificate(self):
        certificate, key = self.certificate()
        secure = free_port()
        port = self.source("--requirepass", "p@ss/", "--tls-port", secure, "--tls-cert-file",
                           certificate, "--tls-key-file", key, "--tls-ca-cert-file", certificate)
        source = client(port, password="p@ss/").execute_command
        source("SET", "key", 1)
        source("ACL", "SETUSER", "mover", "on", ">word", "+info", "+psync", "+replconf")
        self.assertIn("NOAUTH", self.imported(self.url, code=FAILED)["error"])
        self.imported(self.url, SYNCHRODB_SOURCE_PASSWORD="p@ss/")
        self.imported(f"redis://:p%40ss%2F@127.0.0.1:{port}")
        self.imported(f"rediss://mover:word@localhost:{secure}", "--source-cacert", certificate,
                      "--source-cert", certificate, "--source-key", key)
        self.assertEqual(self.do("GET", "key"), b"1")
        source("ACL", "SETUSER", "mover", "-psync")
        self.imported(f"redis://mover:word@127.0.0.1:{port}", code=FAILED)
        self.assertIn("import an RDB file", self.said)

    def test_copies_keys_that_take_many_commands(self):
        port = self.source()
        source = client(port).execute_command
        rng = random.Random(3)
        words = [rng.randbytes(4000) for _ in range(1200)]
        source("SET", "string", bytes(33 * MIB))
        source("RPUSH", "list", *words)
        source("SADD", "set", *words)
        source("HSET", "hash", *words)
        source("ZADD", "scores", *(part for word in words for part in (rng.random(), word)))
        source("ZADD", "scores", "-inf", "least")
        rdb_samples.fill_streams(source)
        for i in range(20):
            source("XADD", "stream", f"200-{i}", *words[60 * i:60 * (i + 1)])
        source("PEXPIREAT", "set", FAR_MS)
        self.imported(self.url)
        self.assert_same(contents(self.port), contents(port))

    def test_fails_if_the_source_is_written_to_but_not_if_its_keys_expire(self):
        source = client(self.source()).execute_command
        source("MSET", "key", 1, "brief", 1)

        def import_while(meanwhile, code):
            self.clear()
            self.do("CLIENT", "PAUSE", 1000 * DEADLINE, "WRITE")
            process = self.start(self.url)
            wait_until(lambda: b"state=online" in source("INFO", "replication"))
            meanwhile()
            self.do("CLIENT", "UNPAUSE")
            summary = self.finished(process, code)
            wait_until(lambda: b"connected_slaves:0" in source("INFO", "replication"))
            return summary

        source("PEXPIRE", "brief", 600)
        import_while(lambda: wait_until(lambda: source("EXISTS", "brief") == 0), OK)
        summary = import_while(lambda: source("DEL", "key"), FAILED)
        self.assertIn("writes since its snapshot", summary["error"])
        self.assertIn("--mirror", self.said)
        self.assertEqual(self.imported(self.url, "--mirror")["deleted"], 1)
        self.assertEqual(contents(self.port), {})

    def test_follows_until_the_cut_over(self):
        port = self.source()
        source = client(port).execute_command
        source("SET", "flushed", 1)
        process = self.follow()
        self.caught_up(source)  # an earlier FLUSHALL would cancel the snapshot
        source("FLUSHALL")
        rdb_samples.fill(port)
        source("EVAL", "redis.call('spop', KEYS[1]) redis.call('incrbyfloat', KEYS[2], 0.5)", 2,
               "set", "int16")
        source("MOVE", "wide hash", 3)
        source("COPY", "scores", "copy", "DB", 4)
        source("SWAPDB", 1, 3)
        source("SETRANGE", "too long to replay", 1, bytes(32 * MIB))
        # Newer servers have these, and the cluster has not.
        for words in [("HSETEX", "hash", "FIELDS", 1, "c", 3), ("HINCRBYFLOAT", "hash", "c", 0.5),
                      ("HGETDEL", "hash", "FIELDS", 1, "a"), ("MSETEX", 2, "m", 1, "n", 2),
                      ("XACKDEL", "stream", "busy", "IDS", 1, "3-0")]:
            attempt(client(port), *words)
        self.caught_up(source)
        self.assert_same(contents(self.port), contents(port))
        unsupported = rdb_samples.fill_unsupported(port)
        summary = self.cut_over(process, code=FAILED if unsupported else OK)
        self.assertEqual(summary["unsupported"], len(unsupported))
        self.assert_same(contents(self.port), contents(port, set(range(16)) - {2}))

    def test_follows_correctly_while_far_behind(self):
        port = self.source()
        source = client(port).execute_command
        process = self.follow()
        source("RPUSH", "numbers", 2, 1)
        source("SET", "session", 1, "EX", 1000)
        self.caught_up(source)
        process.send_signal(signal.SIGSTOP)
        self.do("DEL", "session")  # as if it expired here before the next command arrives
        source("PEXPIREAT", "session", FAR_MS)
        # SORT makes the import copy its keys. The copies hold these later writes already.
        source("SORT", "numbers", "STORE", "sorted")
        source("EVAL", "for i = 1, 9000 do redis.call('rpush', KEYS[1], i) end", 1, "sorted")
        source("LMOVE", "sorted", "other", "LEFT", "LEFT")
        source("SWAPDB", 0, 1)
        process.send_signal(signal.SIGCONT)
        self.caught_up(source)
        self.assert_same(contents(self.port), contents(port))
        client(self.port, 1).execute_command("LPOP", "sorted")
        self.assertEqual(self.cut_over(process)["written"], 1)
        self.assert_same(contents(self.port), contents(port))

    def test_follows_a_replica(self):
        master = self.source("--dbfilename", "master.rdb")
        source = client(master, 5).execute_command
        replica = client(self.source("--replicaof", "127.0.0.1", master)).execute_command
        wait_until(lambda: b"master_link_status:up" in replica("INFO", "replication"))
        source("SET", "before", 1)
        self.assertEqual(source("WAIT", 1, 1000 * DEADLINE), 1)
        process = self.follow()
        source("SET", "after", 1)  # no SELECT precedes it
        wait_until(lambda: client(self.port, 5).execute_command("EXISTS", "after"))
        self.assertEqual(self.cut_over(process)["verified"], 2)

    def test_a_cut_over_keeps_what_clients_have_written_to_the_cluster(self):
        source = client(self.source()).execute_command
        source("SET", "key", "old")
        process = self.follow()
        self.do("MSET", "key", "new", "added", 1)
        self.cut_over(process, code=FAILED)
        self.assertIn('key "added" of database 0 is in the cluster, but not in', self.said)
        self.imported(self.url, "--follow", "--replace", code=FAILED)
        self.assertEqual(self.do("MGET", "key", "added"), [b"new", b"1"])
        self.cut_over(self.follow("--mirror"))
        self.assertEqual(self.do("MGET", "key", "added"), [b"old", None])

    def test_enter_cuts_over_and_the_end_of_the_source_does_not(self):
        client(self.source()).execute_command("SET", "key", 1)
        terminal = cli_support.Terminal(self, "-p", self.port, "import", self.url, "--follow")
        terminal.expect("press Enter")
        terminal.expect("following: 0 writes applied")
        terminal.type("\n")
        terminal.expect("Verified 1 key")
        self.assertEqual(terminal.expect_end(), OK)
        process = self.follow(before=["--timeout", 2])
        self.server.kill()
        self.assertIn("replication stream", self.finished(process, code=NO_CONNECTION)["error"])
        self.assertEqual(self.do("GET", "key"), b"1")


class Groups(Transfer):
    nodes, options = 3, {"groups": 3}

    def test_follows_a_busy_source_while_nodes_die(self):
        port = self.source()
        rdb_samples.fill(port)
        source = client(port).execute_command
        source("SET", "large", bytes(9 * MIB))
        stop = threading.Event()

        def write():
            rng = random.Random(4)
            while not stop.wait(0.002):
                a, b = rng.sample(range(40), 2)
                source(*rng.choice([("INCR", f"n{a}"), ("RPUSH", f"l{a}", b), ("DEL", f"n{a}"),
                                    *3 * [("APPEND", f"s{a}", b)],
                                    ("LMOVE", f"l{a}", f"l{b}", "LEFT", "RIGHT")]))

        writer = threading.Thread(target=write)
        writer.start()
        try:
            process = self.follow()
            for node in (2, 1):  # the import talks to node 1
                self.cluster.kill(node)
                self.cluster.launch(node)
                wait_until(lambda: self.serves(node))
        finally:
            stop.set()
            writer.join()
        self.caught_up(source)
        self.assert_same(contents(self.port), contents(port))
        self.cut_over(process)
        self.assertIn("trying again", self.said)
        self.cli("-p", self.cluster.nodes[3].port, "export", "out.rdb")
        self.clear()
        self.imported("out.rdb")
        self.assert_same(contents(self.port), contents(port))

    def serves(self, node):
        try:
            return client(self.cluster.nodes[node].port).execute_command("DBSIZE") >= 0
        except redis.RedisError:
            return False


if __name__ == "__main__":
    cli_support.main("server")
