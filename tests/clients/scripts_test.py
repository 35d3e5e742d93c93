#!/usr/bin/env tests/run
"""Lua scripts, asked of Debian's redis-server and of ours: the same replies, and the same keys
afterwards. And on three nodes, as applications send them.

usage: scripts_test.py SERVER
"""

import hashlib
import re
import threading

import redis

from beside_redis import BesideRedis
from clients_support import RedisPyTest, main
from script_cases import ALL, SETUP

KEYS = ["text", "number", "hash", "list", "zset", "set", "k", "window", "lock1", "rlflx:1",
        "bull:id", "bull:active"]

SHA = hashlib.sha1(b"return 'known'").hexdigest()
# What is no script, or not quite; and those who only read.
COMMANDS = [
    ["EVAL", "return 1"], ["EVAL", "return 1", "x"], ["EVAL", "return 1", "-1"],
    ["EVAL", "return 1", "1"], ["EVAL", "return KEYS[1]", "1", "a", "b"], ["EVAL", "", "0"],
    ["EVALSHA", SHA, "0"], ["EVALSHA", "x", "0"], ["EVALSHA_RO", SHA, "0"],
    ["SCRIPT", "EXISTS", SHA, "x"], ["SCRIPT", "LOAD", "return 'known'"],
    ["SCRIPT", "EXISTS", SHA, SHA.upper(), "x"], ["EVALSHA", SHA, "0"],
    ["EVALSHA", SHA.upper(), "0"],
    ["EVALSHA_RO", SHA, "0"], ["SCRIPT", "LOAD", "return ("], ["SCRIPT", "LOAD"],
    ["SCRIPT", "EXISTS"], ["SCRIPT"], ["SCRIPT", "KILL"], ["SCRIPT", "NOSUCH"],
    ["SCRIPT", "FLUSH", "x"], ["SCRIPT", "FLUSH", "ASYNC"],
    ["EVALSHA", SHA, "0"], ["SCRIPT", "FLUSH", "SYNC"], ["SCRIPT", "FLUSH"],
    ["EVAL_RO", "return redis.call('get', 'text')", "0"],
    ["EVAL_RO", "return redis.call('set', 'text', 1)", "0"],
    ["EVAL_RO", "return redis.pcall('del', 'text')", "0"], ["EVAL", "#!lua\nreturn 1", "0"],
    ["EVAL", "#!lua flags=no-writes\nreturn redis.call('set', 'text', 1)", "0"],
    ["EVAL", "#!lua flags=no-writes,allow-oom\nreturn redis.call('get', 'text')", "0"],
    ["EVAL", "#!lua flags=nosuch\nreturn 1", "0"], ["EVAL", "#!lua nosuch=1\nreturn 1", "0"],
    ["EVAL", "#!python\nreturn 1", "0"], ["EVAL", "#!lua", "0"],
    ["EVAL", "#!lua\n\nerror('third')", "0"],
]


def state():
    """What tells what the keys hold."""
    return [call for key in KEYS for call in (
        ["TYPE", key], ["GET", key], ["HGETALL", key], ["LRANGE", key, "0", "-1"],
        ["ZRANGE", key, "0", "-1"])]


def encoded(call):
    return [word if isinstance(word, bytes) else str(word).encode() for word in call]


class Scripts(BesideRedis):
    def ask(self, connection, script, keys, arguments):
        # What a script does to cjson's options stays in Redis until its interpreter is made anew.
        case = [["FLUSHALL"], ["SCRIPT", "FLUSH"], *SETUP,
                ["EVAL", script, len(keys), *keys, *arguments], *state()]
        replies = connection.calls([encoded(call) for call in case])[2 + len(SETUP):]
        return [re.sub(r"(table|function|thread): 0x[0-9a-f]+", r"\1", replies[0]), *replies[1:]]

    def test_every_script(self):
        ours, theirs = self.connect(self.port), self.connect(self.redis_port)
        differences = []
        for protocol in (b"2", b"3"):
            for connection in (ours, theirs):
                connection.call([b"HELLO", protocol])
            for script, keys, arguments in ALL:
                answers = [self.ask(connection, script, keys, arguments)
                           for connection in (theirs, ours)]
                if answers[0] == answers[1]:
                    continue
                own, redis_ = next(pair for pair in zip(*reversed(answers)) if pair[0] != pair[1])
                differences.append(f"{script}\n  redis {redis_[:300]}\n  ours  {own[:300]}")
        self.assertEqual(differences, [], f"{len(differences)}:\n" + "\n".join(differences))

    def test_their_commands(self):
        ours, theirs = self.connect(self.port), self.connect(self.redis_port)
        differences = []
        for call in [["SCRIPT", "FLUSH"], *SETUP, *COMMANDS]:
            replies = [connection.call(encoded(call)) for connection in (theirs, ours)]
            if replies[0] != replies[1]:
                differences.append(f"{call}\n  redis {replies[0]}\n  ours  {replies[1]}")
        self.assertEqual(differences, [], f"{len(differences)}:\n" + "\n".join(differences))


class OnThreeNodes(RedisPyTest):
    def test_what_one_node_was_told_all_know(self):
        sha = self.connect(0).script_load("return redis.call('incrby', KEYS[1], ARGV[1])")
        for node in range(3):
            self.assertEqual(self.connect(node).evalsha(sha, 1, "n", 5), 5 * (node + 1))
        survivor = (self.cluster.kill_leader() + 1) % 3
        self.assertEqual(self.connect(survivor).evalsha(sha, 1, "n", 5), 20)
        self.cluster.heal()
        self.restart_from_snapshots()
        self.assertEqual(self.connect(1).evalsha(sha, 1, "n", 5), 25)
        self.assertEqual(self.connect(2).script_exists(sha), [True])

    def test_locks_of_redis_py_exclude(self):
        # What two holders at once would lose.
        clients = [self.connect(node % 3) for node in range(4)]
        clients[0].set("total", 0)

        def add(client):
            for _ in range(10):
                with client.lock("lock", timeout=60, sleep=0.005):
                    client.set("total", int(client.get("total")) + 1)

        threads = [threading.Thread(target=add, args=[client]) for client in clients]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(clients[0].get("total"), "40")

    def test_a_script_that_never_ends_does(self):
        client, other = self.connect(0), self.connect(1)
        with self.assertRaisesRegex(redis.ResponseError, "needs more than 250 million steps"):
            client.eval("redis.call('set', KEYS[1], 1) while true do end", 1, "k")
        self.assertIsNone(other.get("k"))


if __name__ == "__main__":
    main()
