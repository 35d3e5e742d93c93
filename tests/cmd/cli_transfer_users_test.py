#!/usr/bin/env tests/run
"""synchrodb-cli import --users, and the rights that import and export need without it."""

import redis

import cli_support
import rdb_samples
from cli_support import FAILED, USAGE
from cli_transfer_test import FILES, Isolated
from rdb_samples import client, contents


class Users(Isolated):
    def login(self, port, name):
        return client(port, username=name, password=f"{name}-word").execute_command

    def test_resets_and_compares_the_users_after_the_data(self):
        port = self.source()
        source = client(port).execute_command
        source("MSET", "app:1", 1, "salaries", 2)
        users = {
            "admin": "~* &* +@all",
            "reports": ">second %R~sales:* &news:* +@read -keys +select|0 (~log:* +append)",
            "careful": "~* +@all -@dangerous +config|get",
            "retired": "off ~* +get",
            "default": "~app:* +@read +@connection"}
        for name, rules in users.items():
            source("ACL", "SETUSER", name, "reset", "on", f">{name}-word", *rules.split())
        self.do("ACL", "SETUSER", "reports", "on", ">old", "~*", "+@all")
        self.do("ACL", "SETUSER", "local", "on", ">local-word", "+ping")
        url = f"redis://admin:admin-word@127.0.0.1:{port}"
        summary = self.imported(url, "--users")
        self.assertEqual((summary["verified"], summary["users"]), (2, len(users)))
        self.assertIn('user "local" is only in the cluster', self.said)

        with self.assertRaises(redis.AuthenticationError):
            client(self.port).execute_command("GET", "app:1")
        for name, password in [("reports", "old"), ("retired", "retired-word")]:
            with self.assertRaisesRegex(redis.RedisError, "invalid username-password"):
                client(self.port, username=name, password=password).execute_command("PING")
        ours, theirs = self.login(self.port, "admin"), self.login(port, "admin")
        self.assertEqual(set(ours("ACL", "USERS")), {*theirs("ACL", "USERS"), b"local"})
        calls = ["GET app:1", "GET salaries", "GET sales:1", "SET sales:1 1", "KEYS *", "SELECT 0",
                 "SELECT 1", "APPEND log:1 a", "FLUSHALL", "CONFIG GET a", "CONFIG SET a b",
                 "PUBLISH news:1 a", "PUBLISH other a", "CLIENT ID"]
        for name in users:
            for call in calls:
                words = ("ACL", "DRYRUN", name, *call.split())
                self.assertEqual(ours(*words) == b"OK", theirs(*words) == b"OK", words)

        self.cli("-p", self.port, "--user", "admin", "-a", "admin-word", "import", url, "--users",
                 "--mirror")
        self.assertEqual(set(ours("ACL", "USERS")), set(theirs("ACL", "USERS")))

    def test_a_denied_command_gets_no_substitute(self):
        source = client(self.source()).execute_command
        for name, rules in [("reader", "~* +@read"), ("sessions", "~* +@all -keys -scan -del"),
                            ("selected", "(~* +@read -scan)"), ("appender", "~* +@all -hdel")]:
            source("ACL", "SETUSER", name, "on", f">{name}-word", *rules.split())
        source("SET", "session:secret", 1)
        self.imported(self.url, "--users")
        scan = ("SYNCHRODB.SCAN", 0, "", "", 10)
        self.assertIn("session:secret", str(self.login(self.port, "reader")(*scan)))
        denied = [("sessions", scan), ("selected", scan), ("sessions", ("DELEX", "session:secret"))]
        expire_field = ("HEXPIRE", "audit", 0, "FIELDS", 1, "entry")
        if source("COMMAND", "INFO", "hexpire") == [None]:  # else the source allows it too
            denied.append(("appender", expire_field))
        for name, words in denied:
            with self.assertRaises(redis.exceptions.NoPermissionError):
                self.login(self.port, name)(*words)

    def test_names_a_user_that_is_refused_and_does_not_leave_default_open(self):
        port = self.source()
        source = client(port).execute_command
        source("SET", "salaries", 1)
        patterns = [f"~{i}:" + 1000 * "x" for i in range(70)]  # beyond the limit of 64 KiB
        source("ACL", "SETUSER", "wide", "on", ">wide-word", *patterns, "+get")
        source("ACL", "SETUSER", "default", ">default-word", "resetkeys", *patterns)
        summary = self.imported(f"redis://:default-word@127.0.0.1:{port}", "--users", code=FAILED)
        self.assertEqual((summary["users"], summary["refused_users"]), (0, 2))
        self.assertIn('cannot import the user "wide": ERR', self.said)
        with self.assertRaises(redis.AuthenticationError):
            client(self.port).execute_command("GET", "salaries")
        self.assertEqual(self.login(self.port, "default")("ACL", "USERS"), [b"default"])

    def test_a_requirepass_stays_unless_the_source_closes_default(self):
        source = client(self.source()).execute_command
        self.do("CONFIG", "SET", "requirepass", "word")
        self.imported(self.url, "--users", code=FAILED, SYNCHRODB_PASSWORD="word")
        self.assertIn("would open the cluster", self.said)

        source("ACL", "SETUSER", "admin", "on", ">admin-word", "~*", "+@all")
        source("ACL", "SETUSER", "default", "off")
        self.imported(self.url.replace("//", "//admin:admin-word@"), "--users",
                      SYNCHRODB_PASSWORD="word")
        with self.assertRaisesRegex(redis.RedisError, "invalid username-password"):
            client(self.port, password="word").execute_command("PING")

    def test_does_not_reopen_a_closed_cluster(self):
        source = client(self.source()).execute_command
        source("ACL", "SETUSER", "guest", "on", "nopass", "~*", "+@all")
        source("ACL", "SETUSER", "clerk", "on", ">clerk-word", "+ping")
        self.do("ACL", "SETUSER", "admin", "on", ">admin-word", "~*", "+@all")
        admin = self.login(self.port, "admin")
        for closing in ("-@all", "off", ">word"):
            admin("ACL", "SETUSER", "default", *"reset on nopass ~* &* +@all".split(), closing)
            before = admin("ACL", "GETUSER", "default")
            done = self.run_cli("-p", self.port, "--user", "admin", "-a", "admin-word", "import",
                                self.url, "--users")
            self.assertEqual((done.returncode, done.stderr.count(b"would open")), (FAILED, 2))
            self.assertEqual(admin("ACL", "GETUSER", "default"), before)
            self.assertEqual(admin("ACL", "USERS"), [b"admin", b"clerk", b"default"])

    def test_warns_if_the_cluster_stays_open(self):
        client(self.source()).execute_command("ACL", "SETUSER", "guest", "on", "nopass", "+ping")
        self.assertEqual(self.imported(self.url, "--users")["users"], 2)
        self.assertIn("anybody can log in", self.said)

    def test_changes_no_user_unless_the_data_is_complete(self):
        source = client(self.source()).execute_command
        source("SET", "key", "theirs")
        source("ACL", "SETUSER", "mover", "on", ">word", "+info", "+psync", "+replconf")
        self.do("SET", "key", "ours")
        self.imported(self.url, "--users", code=FAILED)
        self.imported(self.url.replace("//", "//mover:word@"), "--users", "--replace", code=FAILED)
        self.assertIn("Nothing was written", self.said)
        self.imported(FILES / "redis-7.0.rdb", "--users", code=USAGE)
        self.assertEqual(self.do("ACL", "USERS"), [b"default"])

    def test_the_commands_in_the_manual_suffice_without_users(self):
        port = self.source()
        rdb_samples.fill(port)
        source = client(port).execute_command
        source("SET", "large", bytes(range(256)) * 20_000)
        source("ACL", "SETUSER", "mover", "on", ">word", "~*", *(
            "+info +psync +replconf +select +exists +dump +pexpiretime +multi +exec "
            "+command|getkeys +function|list").split())
        self.do("ACL", "SETUSER", "mover", "on", ">word", "~*", *(
            "+info +time +@read +@write +select +multi +exec +function|dump +client|tracking "
            "+ping -@admin").split())
        self.do("ACL", "SETUSER", "nightly", "on", ">word", "%R~*",
                *"+info +select +dbsize +scan +dump +pexpiretime +function|dump".split())
        self.url = self.url.replace("//", "//mover:word@")
        process = self.follow(before=["--user", "mover", "-a", "word"])
        source("SORT", "integers", "STORE", "sorted")
        source("FUNCTION", "DELETE", "samples")
        self.cut_over(process)
        self.assertNotIn("compare all keys", self.said)
        wanted = contents(port)
        self.assert_same(contents(self.port), wanted)
        self.assertIn(f"Exported {len(wanted)} keys", self.cli(
            "-p", self.port, "--user", "nightly", "-a", "word", "export", "out.rdb"))

        self.do("ACL", "SETUSER", "mover", "-client|tracking")
        self.cut_over(self.follow(before=["--user", "mover", "-a", "word"]))
        self.assertIn("compare all keys, because the cluster refuses CLIENT TRACKING", self.said)


if __name__ == "__main__":
    cli_support.main("server")
