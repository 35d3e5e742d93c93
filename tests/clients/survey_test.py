#!/usr/bin/env tests/run
"""Our replies against Redis', over the wire: what was recorded from Debian's redis-server
(tests/data/kv, tests/data/net), and random arguments to every command that both have, live.

usage: survey_test.py SERVER
"""

import random
import re
from pathlib import Path

from beside_redis import BesideRedis
from clients_support import main
from long_suite import long
from support.resp import encode

DATA = Path(__file__).resolve().parents[1] / "data"
SEED = 20241


def arguments_of(line):
    return [re.sub(rb"\\x(..)", lambda code: bytes([int(code[1], 16)]), word.encode())
            for word in re.findall(r'"([^"]*)"', line)]


def in_order(argv, reply):
    """KEYS has none."""
    if argv[0].upper() == b"KEYS" and reply.startswith("[") and len(reply) > 2:
        return "[" + ", ".join(sorted(reply[1:-1].split(", "))) + "]"
    return reply


class Survey(BesideRedis):
    # ---- What was recorded.

    def replay(self, path, least, unlike=lambda argv: False):
        differences, compared = [], 0
        lines = iter((DATA / path).read_text().splitlines())
        for line in lines:
            if line == "reset":
                connections = {name: self.connect(self.port) for name in "AB"}
                connections["A"].call([b"FLUSHALL"])
                continue
            expected = next(lines)[2:]
            argv = [self.filled(word, connections) for word in arguments_of(line)]
            connection = connections[line[0]]
            connection.send(encode(*argv))
            reply = "none" if expected == "none" else in_order(argv, connection.read())
            if argv[0].upper() == b"HELLO":
                reply = re.sub(r'"id"(, |: ):\d+', r'"id"\1:0', reply)
            compared += 1
            if reply != expected and not unlike(argv):
                differences.append(f"{line}\n  redis {expected}\n  ours  {reply}")
        self.assertGreater(compared, least)
        self.assertEqual(differences, [], "\n".join(differences[:50]))

    def filled(self, word, connections):
        found = re.fullmatch(rb"@(id|addr):([AB])", word)
        if not found:
            return word
        connection = connections[found[2].decode()]
        return (connection.id if found[1] == b"id" else connection.address).encode()

    def test_recorded_cases_of_the_keyspace(self):
        self.replay("kv/explicit.txt", 500)

    def test_recorded_random_commands(self):
        self.replay("kv/random.txt", 5000)

    def test_recorded_cases_of_connections_and_the_server(self):
        # A log's index is not an offset in bytes.
        self.replay("net/standalone.txt", 500, unlike=lambda argv: argv[0] == b"role")

    # ---- Where we are smaller than Redis.

    def test_what_is_too_large_is_refused_and_the_connection_lives(self):
        connection = self.connect(self.port)
        large = bytes(66 << 20)
        self.assertIn("invalid bulk length: 69206016 bytes of at most 33554432",
                      connection.call([b"SET", b"k", large]))
        connection.call([b"MULTI"])
        for name in (b"a", b"b", b"c", b"d"):
            self.assertEqual(connection.call([b"SET", name, large[:16 << 20]]), '+"QUEUED"')
        self.assertRegex(connection.call([b"EXEC"]), "^-.ERR the request is too large")
        self.assertEqual(connection.call([b"EXISTS", b"k", b"a"]), ":0")

    # ---- Every command that both have, live.

    # Their replies tell of the server, of time or of chance; or they end it; or they wait for ever.
    UNLIKE = set("""acl bgrewriteaof bgsave client cluster command config debug dump failover function hello info
        lastsave latency lolwut memory module monitor object psync pubsub quit randomkey readonly readwrite
        replconf replicaof reset role save script shutdown slaveof slowlog sync time wait asking
        auth subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe scan
        blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin""".split())
    WORDS = [b"k", b"text", b"number", b"none", b"", b"0", b"1", b"-1", b"10", b"3.5", b"x", b"nx", b"XX", b"get",
             b"ex", b"PX", b"exat", b"keepttl", b"persist", b"100", b"100000", b"gt", b"LT", b"replace", b"db", b"*",
             b"t*", b"async", b"sync", b"9223372036854775807", b"-9223372036854775808", b"IDX", b"withmatchlen", b"\xff\0"]

    def test_every_command_that_both_have(self):
        self.compare_every_command(cases_per_command=6)

    @long
    def test_every_command_with_many_random_cases(self):
        self.compare_every_command(cases_per_command=30)

    def compare_every_command(self, cases_per_command):
        ours, theirs = self.connect(self.port), self.connect(self.redis_port)
        names = self.command_names(ours) & self.command_names(theirs) - self.UNLIKE
        self.assertGreater(len(names), 45)
        rng = random.Random(SEED)
        differences = []
        for protocol in (b"2", b"3"):
            for connection in (ours, theirs):
                connection.call([b"HELLO", protocol])
            for name in sorted(names):
                for _ in range(cases_per_command):
                    argv = [name.encode()] + rng.choices(self.WORDS, k=rng.choice([0, 1, 1, 2, 2, 3, 3, 4, 5]))
                    if name in ("zrank", "zrevrank") and len(argv) == 4:
                        continue  # the place of WITHSCORE, which Redis 7.0 lacks
                    case = [[b"DISCARD"], [b"UNWATCH"], [b"FLUSHALL"],
                            [b"MSET", b"text", b"hello", b"number", b"10", b"k", b"v"],
                            [b"EXPIRE", b"text", b"5000"], argv, *self.state()]
                    answers = [self.normal(argv, c.calls(case)[3:]) for c in (theirs, ours)]
                    if answers[0] != answers[1]:
                        differences.append(f"{argv}\n  redis {answers[0]}\n  ours  {answers[1]}")
        self.assertEqual(differences, [], f"{len(differences)}:\n" + "\n".join(differences[:40]))

    @staticmethod
    def command_names(connection):
        return set(re.findall(r'"([a-z]+)"', connection.call([b"COMMAND", b"LIST"])))

    @staticmethod
    def state():
        """What tells whether a command did the same."""
        return [[b"MGET", b"k", b"text", b"number", b"none", b"", b"x", b"1", b"\xff\0"],
                [b"TTL", b"text"], [b"TTL", b"k"], [b"DBSIZE"]]

    @staticmethod
    def normal(argv, replies):
        """Times are rounded: the servers are asked one after the other."""
        replies = [in_order(argv, reply) for reply in replies]
        return [re.sub(r":(\d{4,})\b", lambda n: ":~" + n[1][:max(2, len(n[1]) - 4)], reply)
                if argv[0] in (b"ttl", b"pttl", b"expiretime", b"pexpiretime") or place >= 3 else reply
                for place, reply in enumerate(replies)]


if __name__ == "__main__":
    main()
