#!/usr/bin/env tests/run
"""The commands that are newer than Redis 7.0, compared with Redis 8 and Valkey 9.

Debian 12 has neither server, so no suite runs this. Where the two disagree, either answer is right.

usage: current_servers_test.py SERVER REDIS_SERVER VALKEY_SERVER
"""

import random
import unittest
from pathlib import Path

from beside_redis import STRICT, volatile_node
from clients_support import main
from support import resp
from support.processes import RedisServer
from support.resp import TextClient

PROGRAMS = []
FAR = "4000000000"  # in seconds, the year 2096
SETUP = ["flushall", "hset h a 1 b 2", f"hexpireat h {FAR} fields 1 b", f"set s v exat {FAR}"]
STATE = ["hmget h a b c", "hmget n a b c", "hpexpiretime h fields 3 a b c", "mget s x y",
         "hpexpiretime n fields 3 a b c", "expiretime s", "expiretime x", "exists h n"]
# As milliseconds, all of these that are valid are in the past.
TIMES = [FAR, "3999999999", "4000000001", "1", "0", "-1", "x", "9223372036854775807"]
FAR_TIMES = [f"exat {FAR}", f"pxat {FAR}000", "exat 1", "ex 0", "px -1", "ex x", "ex"]
OWN_COMMANDS = """
    cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|delslots cluster|delslotsrange
    cluster|flushslots cluster|saveconfig cluster|set-config-epoch cluster|syncslots
    module|load module|loadex module|unload script|debug
    migrate restore-asking psync replconf sync pfdebug pfselftest
"""


def draw_call(draw):
    def some(*choices):
        return [draw.choice(choices) for _ in range(draw.choice([0, 1, 1, 1, 2]))]

    def fields(width=1):
        names = [draw.choice("abc") for _ in range(draw.randint(1, 3))]
        count = len(names) if draw.random() < 0.9 else draw.choice([0, -1, 2, "x"])
        return ["fields", count, *(word for name in names for word in [name, "9"][:width])]

    key = draw.choice("hhhhhns")
    words = draw.choice([
        [draw.choice(["hexpireat", "hpexpireat"]), key, draw.choice(TIMES),
         *some("nx", "xx", "gt", "lt"), *fields()],
        [draw.choice(["hexpire", "hpexpire"]), key, draw.choice(TIMES[4:]), *fields()],
        [draw.choice(["hpersist", "hgetdel", "hexpiretime", "hpexpiretime"]), key, *fields()],
        [draw.choice(["httl", "hpttl"]), key, "fields 2 a c"],
        ["hgetex", key, *some("persist", "keepttl", *FAR_TIMES), *fields()],
        ["hsetex", key, *some("fnx", "fxx"), *some("keepttl", *FAR_TIMES), *fields(2)],
        # Only Valkey has these, and it checks no time if they do not hold.
        ["hsetex", key, *some("nx", "xx"), *some("fnx", "fxx", *FAR_TIMES[:4]), *fields(2)],
        ["msetex", draw.choice([2, 2, 2, 1, 0, 3]), draw.choice("sx"), 1, draw.choice("sy"), 2,
         *some("nx", "xx", "get"), *some("keepttl", *FAR_TIMES)],
        ["delifeq", key, draw.choice("vw")],
        [draw.choice(["hset", "hsetnx", "hincrby", "hincrbyfloat"]), key, draw.choice("abc"), 5],
    ])
    return " ".join(map(str, words))


def ask(connection, *lines):
    return connection.calls([line.encode().split() for line in lines])


class CurrentServers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.ports = [cls.enterClassContext(volatile_node()).nodes[1].port,
                     *(cls.enterClassContext(RedisServer(program=one)).port for one in PROGRAMS)]

    def setUp(self):
        self.all = [TextClient(port, STRICT) for port in self.ports]
        for connection in self.all:
            self.addCleanup(connection.close)
        self.ours, self.redis, self.valkey = self.all

    def test_lacks_only_what_runs_their_own_cluster(self):
        ours, redis, valkey = (set(resp.call(port, "COMMAND", "LIST")) for port in self.ports)
        self.assertEqual((redis & valkey) - ours, set(OWN_COMMANDS.encode().split()))

    def test_rows_of_commands(self):
        for name in ("hexpire hpexpire hexpireat hpexpireat httl hpttl hexpiretime hpexpiretime "
                     "hpersist hgetex hsetex hgetdel msetex delifeq").split():
            rows = [resp.call(port, "COMMAND", "INFO", name)[0] for port in self.ports]
            self.assertIn(rows[0][:8], [row[:8] for row in rows[1:] if row])

    def test_replies_and_effects_of_drawn_calls(self):
        draw = random.Random(1)
        for protocol in (2, 3):
            for connection in self.all:
                ask(connection, f"hello {protocol}")
            for _ in range(2500):
                call = draw_call(draw)
                ours, *theirs = (ask(connection, *SETUP, call, *STATE)[len(SETUP):]
                                 for connection in self.all)
                # A call with several mistakes may be refused for any of them.
                refused = [replies for replies in theirs if replies[0].startswith("-")]
                if theirs[0] != theirs[1] and len(refused) == 2 and ours[0].startswith("-"):
                    ours[0] = refused[0][0]
                with self.subTest(call):
                    self.assertIn(ours, theirs)

    def test_restores_their_dumps(self):
        wide = "x" * 100
        calls = [*SETUP, f"hset n a {wide} b 2", f"hexpireat n {FAR} fields 1 a", "xadd x 1-1 a b",
                 "xgroup create x g 0", "xreadgroup group g c streams x >"]
        reads = [*STATE[:3], STATE[4], "xrange x - +", "xpending x g"]
        # Valkey reads no expiring fields in Redis' encoding, which is ours.
        for origin, target in ((1, 0), (2, 0), (0, 1)):
            ask(self.all[target], "flushall")
            ask(self.all[origin], *calls)
            for key in "hnx":
                dump = resp.call(self.ports[origin], "DUMP", key)
                reply = self.all[target].call([b"RESTORE", key.encode(), b"0", dump])
                self.assertEqual(reply, '+"OK"', (origin, key))
            self.assertEqual(ask(self.all[target], *reads), ask(self.all[origin], *reads))

    def test_functions_move_in_both_directions(self):
        code = (b"#!lua name=l\n"
                b"server.register_function('f', function() return server.call('ping') end)")
        self.valkey.call([b"FUNCTION", b"LOAD", code])
        dump = resp.call(self.ports[2], "FUNCTION", "DUMP")
        self.assertEqual(self.ours.call([b"FUNCTION", b"RESTORE", dump]), '+"OK"')
        self.assertEqual(ask(self.ours, "fcall f 0"), ask(self.valkey, "fcall f 0"))
        self.ours.call([b"FUNCTION", b"LOAD", b"REPLACE", code.replace(b"server", b"redis")])
        for origin, target in ((0, 1), (0, 2), (1, 0)):
            dump = resp.call(self.ports[origin], "FUNCTION", "DUMP")
            reply = self.all[target].call([b"FUNCTION", b"RESTORE", dump, b"FLUSH"])
            self.assertEqual(reply, '+"OK"', (origin, target))


def take_programs(argv):
    PROGRAMS.extend(str(Path(argv.pop(1)).absolute()) for _ in range(2))


if __name__ == "__main__":
    main(take_programs)
