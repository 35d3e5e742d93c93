#!/usr/bin/env tests/run
"""synchrodb-cli import and export of hashes whose fields expire.

Debian's Redis has no such fields, so the sources are files.
"""

import time
from pathlib import Path

import cli_support
from cli_support import FAILED, OK, Case
from rdb_samples import FAR_MS, client, file_of_valkey
from support.cluster import LocalCluster

FILES = Path(__file__).resolve().parents[1] / "fuzz/corpus/rdb_file"


class FieldExpiry(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(LocalCluster(1))

    def setUp(self):
        super().setUp()
        self.port = self.cluster.nodes[1].port
        self.do = client(self.port).execute_command
        self.do("FLUSHALL")

    def transfer(self, *words, code=OK):
        done = self.run_cli("-p", self.port, *words)
        self.assertEqual(done.returncode, code, done.stderr.decode())
        return done.stderr.decode()

    def import_hashes(self, code=OK, **hashes):
        (self.folder / "in.rdb").write_bytes(file_of_valkey(**hashes))
        return self.transfer("import", "in.rdb", code=code)

    def fields(self, key):
        names = sorted(self.do("HKEYS", key))
        return list(zip(names, self.do("HMGET", key, *names),
                        self.do("HPEXPIRETIME", key, "FIELDS", len(names), *names)))

    def test_imports_what_redis_and_valkey_have_saved(self):
        do = client(self.port, 2).execute_command
        for version, code in (("redis-7.4", OK), ("valkey-9.1", OK), ("redis-8.8", FAILED)):
            with self.subTest(version):
                self.do("FLUSHALL")
                said = self.transfer("import", FILES / f"{version}.rdb", code=code)
                for key in ("field expiry", "wide field expiry"):
                    self.assertNotIn(key, said)
                    self.assertEqual(do("HPEXPIRETIME", key, "FIELDS", 1, "f"), [FAR_MS])

    def test_fields_that_expire_before_or_during_the_import_are_no_failure(self):
        now_ms = int(time.time() * 1000)
        soon = [(b"%d" % i, b"v", now_ms + i) for i in range(-100, 900)]
        self.import_hashes(some=[(b"stays", b"v", -1), *soon], all=soon, old=soon[:50])
        time.sleep(max(0, now_ms / 1000 + 1 - time.time()))
        self.assertEqual(self.do("KEYS", "*"), [b"some"])
        self.assertEqual(self.fields("some"), [(b"stays", b"v", -1)])

    def test_info_counts_expired_fields_and_no_expired_key(self):
        self.do("CONFIG", "RESETSTAT")
        self.do("HSETEX", "all", "PX", 1, "FIELDS", 2, "a", 1, "b", 2)
        self.do("HSET", "some", "stays", 1, "goes", 2)
        self.do("HPEXPIRE", "some", 1, "FIELDS", 1, "goes")
        time.sleep(0.01)
        self.assertEqual(self.do("HLEN", "some"), 1)
        self.assertIn(b"expired_subkeys:3\r\nexpired_keys:0\r\n", self.do("INFO", "stats"))

    def test_another_expiry_of_a_field_is_a_difference(self):
        self.import_hashes(h=[(b"f", b"v", FAR_MS)])
        self.import_hashes(h=[(b"f", b"v", FAR_MS)])
        for expiry in (FAR_MS + 5000, -1):
            self.assertIn('"h"', self.import_hashes(h=[(b"f", b"v", expiry)], code=FAILED))

    def test_a_large_hash_survives_import_and_both_kinds_of_export(self):
        wanted = [(b"%04d" % i, b"v" * 5000, FAR_MS + i if i % 3 else -1) for i in range(1000)]
        self.import_hashes(large=wanted)
        self.assertTrue(self.fields("large") == wanted)
        for magic, options in ((b"REDIS", []), (b"VALKEY", ["--valkey"])):
            self.transfer("export", "out.rdb", "--replace", *options)
            self.assertTrue((self.folder / "out.rdb").read_bytes().startswith(magic))
            self.do("FLUSHALL")
            self.transfer("import", "out.rdb")
            self.assertTrue(self.fields("large") == wanted)


if __name__ == "__main__":
    cli_support.main("server")
