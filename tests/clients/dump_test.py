#!/usr/bin/env tests/run
"""DUMP and RESTORE: values move between Debian's redis-server and ours, in both directions.

usage: dump_test.py SERVER
"""

import re

from beside_redis import BesideRedis
from clients_support import main
from support import resp
from support.wait import DEADLINE

LONG = "x" * 70
COMMANDS = [
    ["SET", "text", "hello"], ["SET", "number", "-1234567"], ["SET", "long", "abc" * 5000],
    ["SET", "empty", ""],
    ["RPUSH", "list", "a", "-5", "300", "70000", "9223372036854775807", LONG, ""],
    ["RPUSH", "longlist", *map(str, range(3000)), "y" * 20_000],
    # Around the lengths at which Redis writes them with another byte.
    *[["RPUSH", "edges", "z" * size] for size in range(16_370, 16_385)],
    *[["XADD", "edgy", f"{size}-1", "a", "z" * size] for size in range(16_370, 16_385)],
    ["XADD", "far", "1-1", "a", "b"], ["XADD", "far", "18446744073709551614-1", "a", "b"],
    ["SADD", "integers", "5", "-70000", "3"], ["SADD", "set", "a", "b", "5"],
    ["SADD", "longset", *map(str, range(-700, 900))], ["HSET", "hash", "a", "1", "b", LONG],
    ["HSET", "longhash", *(word for i in range(600) for word in (f"f{i}", str(i)))],
    ["ZADD", "zset", "1", "a", "-2.5", "b", "inf", "c"],
    ["ZADD", "longzset", *(w for i in range(300) for w in (str(i / 7), f"m{i}"))],
    *[["XADD", "stream", f"{i}-{i % 3}", "a", str(i), *(["b", LONG] if i % 7 else [])]
      for i in range(1, 350)],
    ["XDEL", "stream", "5-2", "120-0"], ["XGROUP", "CREATE", "stream", "g", "0"],
    ["XREADGROUP", "GROUP", "g", "ann", "COUNT", "150", "STREAMS", "stream", ">"],
    ["XREADGROUP", "GROUP", "g", "bob", "COUNT", "10", "STREAMS", "stream", ">"],
    ["XACK", "stream", "g", "7-1"], ["XGROUP", "CREATE", "stream", "h", "$"],
    ["XADD", "emptied", "1-1", "a", "b"], ["XDEL", "emptied", "1-1"],
]
KEYS = sorted({command[2] if command[0] in ("XGROUP", "XREADGROUP") else command[1]
               for command in COMMANDS} - {"GROUP", "g"})


class Dumps(BesideRedis):
    def setUp(self):
        self.ours, self.theirs = self.connect(self.port), self.connect(self.redis_port)

    def ask(self, connection, *argv):
        return connection.call([word if isinstance(word, bytes) else str(word).encode()
                                for word in argv])

    def dump(self, port, key):
        """The bytes themselves, which a connection's text cannot give back."""
        return resp.call(port, "DUMP", key, timeout=DEADLINE)

    def contents(self, connection, key):
        kind = self.ask(connection, "TYPE", key)
        if kind == '+"stream"':
            facts = self.ask(connection, "XINFO", "STREAM", key, "FULL", "COUNT", "0")
            return [re.sub(r'"radix-tree-\w+", :\d+', "", facts),
                    self.ask(connection, "XPENDING", key, "g", "-", "+", "1000").count("ann")]
        reply = {'+"string"': ["GET", key], '+"list"': ["LRANGE", key, 0, -1],
                 '+"set"': ["SORT", key, "ALPHA"],
                 '+"hash"': ["HGETALL", key], '+"zset"': ["ZRANGE", key, 0, -1, "WITHSCORES"]}[kind]
        told = self.ask(connection, *reply)
        return [kind, sorted(told.strip("[]").split(", ")) if kind == '+"hash"' else told]

    def move(self, origin, origin_port, target):
        for connection in (origin, target):
            self.ask(connection, "FLUSHALL")
        for command in COMMANDS:
            self.assertFalse(self.ask(origin, *command).startswith("-"), command)
        for key in KEYS:
            dump = self.dump(origin_port, key)
            self.assertEqual(self.ask(target, "RESTORE", key, 0, dump), '+"OK"', key)
            self.assertEqual(self.contents(target, key), self.contents(origin, key), key)

    def test_ours_takes_what_redis_dumps(self):
        self.move(self.theirs, self.redis_port, self.ours)

    def test_redis_takes_what_ours_dumps(self):
        self.move(self.ours, self.port, self.theirs)

    def test_counts_of_many_elements_are_the_same(self):
        for connection in (self.ours, self.theirs):
            self.ask(connection, "FLUSHALL")
        for size in (10, 300, 2000, 20_000):
            for connection in (self.ours, self.theirs):
                self.ask(connection, "PFADD", f"counted{size}", *range(size))
                self.ask(connection, "PFMERGE", "all", f"counted{size}")
            for key in (f"counted{size}", "all"):
                self.assertEqual(self.ask(self.ours, "PFCOUNT", key),
                                 self.ask(self.theirs, "PFCOUNT", key), size)
            self.ask(self.ours, "RESTORE", "moved", 0, self.dump(self.redis_port, f"counted{size}"),
                     "REPLACE")
            self.assertEqual(self.ask(self.ours, "PFADD", "moved", *range(size)), ":0")

    def test_redis_migrates_its_keys(self):
        for connection in (self.ours, self.theirs):
            self.ask(connection, "FLUSHALL")
        for command in COMMANDS:
            self.ask(self.theirs, *command)
        self.ask(self.theirs, "EXPIRE", "list", 5000)
        self.assertEqual(self.ask(self.theirs, "MIGRATE", "127.0.0.1", self.port, "", 0, 10000,
                                  "COPY", "REPLACE", "KEYS", *KEYS), '+"OK"')
        for key in KEYS:
            self.assertEqual(self.contents(self.ours, key), self.contents(self.theirs, key), key)
        self.assertGreater(int(self.ask(self.ours, "TTL", "list")[1:]), 4000)

    def test_options_and_errors(self):
        self.ask(self.theirs, "SET", "k", "v")
        dump = self.dump(self.redis_port, "k")
        damaged = dump[:3] + b"?" + dump[4:]
        for connection in (self.ours, self.theirs):
            self.ask(connection, "FLUSHALL")
        for argv in (["k", 0, dump], ["k", 0, dump], ["k", 0, dump, "REPLACE"],
                     ["k", 100000, dump, "REPLACE"],
                     ["k", -1, dump, "REPLACE"], ["k", "x", dump, "REPLACE"], ["j", 0, damaged],
                     ["j", 0, b""], ["j", 0, dump[:-1]], ["j", 1, dump, "ABSTTL"],
                     ["j", 0, dump, "FREQ", 300], ["j", 0, dump, "IDLETIME", 5],
                     ["i", 4102444800000, dump, "ABSTTL"], ["h", 0, dump, "NONE"]):
            replies = [self.ask(connection, "RESTORE", *argv)
                       for connection in (self.ours, self.theirs)]
            self.assertEqual(*replies, argv)
        for argv in (["KEYS", "*"], ["GET", "k"], ["PEXPIRETIME", "i"], ["DUMP", "none"]):
            replies = ["".join(sorted(self.ask(connection, *argv)))
                       for connection in (self.ours, self.theirs)]
            self.assertEqual(*replies, argv)


if __name__ == "__main__":
    main()
