#!/usr/bin/env tests/run
"""Libraries of functions, asked of Debian's redis-server and of ours: the same replies; and dumps
of both move to the other. And on three nodes, whoever leads.

usage: functions_test.py SERVER
"""

import itertools

import redis

from beside_redis import BesideRedis
from clients_support import RedisPyTest, main
from function_cases import BODIES, COMMANDS, FUNCTIONS, HEADERS, LIBRARY

SETUP = [["FUNCTION", "FLUSH"], ["FLUSHALL"], ["SET", "number", "1"], ["HSET", "hash", "a", "1"]]
REGISTERS = "redis.register_function('f', function(keys, args) return args end)"


class Functions(BesideRedis):
    def differences(self, calls, protocol="2"):
        connections = [self.connect(port) for port in (self.redis_port, self.port)]
        found = []
        for call in [["HELLO", protocol], *SETUP, *calls]:
            theirs, ours = [connection.call([word.encode() for word in call])
                            for connection in connections]
            if theirs != ours and call[0] != "HELLO":
                found.append(f"{call}\n  redis {theirs}\n  ours  {ours}")
        return found

    def assert_same(self, calls):
        for protocol in ("2", "3"):
            found = self.differences(calls, protocol)
            self.assertEqual(found, [], f"{len(found)}:\n" + "\n".join(found))

    def test_loading(self):
        loads = [["FUNCTION", "LOAD", "REPLACE", "#!lua name=lib\n" + body] for body in BODIES]
        loads += [["FUNCTION", "LOAD", "REPLACE", header + "\n" + REGISTERS] for header in HEADERS]
        loads += [["FUNCTION", "LOAD", header] for header in HEADERS]
        self.assert_same([call for load in loads
                          for call in (load, ["FUNCTION", "LIST", "WITHCODE"])])

    def test_calling(self):
        calls = [["FCALL", name, "1", "number", "5", "x"] for name in FUNCTIONS]
        self.assert_same([["FUNCTION", "LOAD", LIBRARY], *calls, ["GET", "number"]])

    def test_commands(self):
        self.assert_same([["FUNCTION", "LOAD", LIBRARY], *COMMANDS])

    def test_dumps_move_both_ways(self):
        theirs, ours = [redis.Redis(port=port) for port in (self.redis_port, self.port)]
        for source, target in ((theirs, ours), (ours, theirs)):
            for server in (source, target):
                server.function_flush()
            source.function_load(LIBRARY)
            source.function_load("#!lua name=other\n" + REGISTERS)
            target.function_load(
                "#!lua name=mine\nredis.register_function('mine', function() return 1 end)")
            target.function_restore(source.function_dump())
            self.assertEqual(target.fcall("own", 0, "x")[0], b"x")
            self.assertEqual(target.fcall("f", 0, "x"), [b"x"])
            self.assertEqual(target.fcall("mine", 0), 1)

    def test_restoring_by_each_policy(self):
        def library(name, *functions):
            return f"#!lua name={name}\n" + "".join(
                f"redis.register_function('{function}', "
                f"function() return '{name} of {len(functions)}' end)\n"
                for function in functions)

        dumped = [library("lib", "f"), library("other", "g")]
        present = {
            "nothing": [],
            "other names": [library("mine", "h")],
            "a library of that name": [library("lib", "f", "old"), library("mine", "h")],
            "a function of that name": [library("mine", "g", "h")],
            "both": [library("lib", "f", "old"), library("mine", "g", "h")],
            "the function in a library that is replaced": [library("lib", "g", "old")],
        }
        servers = [redis.Redis(port=port) for port in (self.redis_port, self.port)]
        connections = [self.connect(port, strict=True) for port in (self.redis_port, self.port)]

        def load(server, libraries):
            server.function_flush()
            for code in libraries:
                server.function_load(code)

        def restore(server, connection, libraries, *arguments):
            load(server, libraries)
            reply = connection.call([b"FUNCTION", b"RESTORE", *arguments])
            listed = [
                connection.call([b"FUNCTION", b"LIST", b"LIBRARYNAME", name]).count("library_name")
                for name in (b"lib", b"other", b"mine")]
            return reply, listed, connection.calls([[b"FCALL", name, b"0"]
                                                    for name in (b"f", b"g", b"h", b"old")])

        payloads = {}
        for source, server in zip(("redis", "ours"), servers, strict=True):
            load(server, dumped)
            payloads[source] = server.function_dump()
        load(servers[0], [])
        payloads["empty"] = servers[0].function_dump()
        payloads["damaged"] = payloads["redis"].replace(b"lua", b"LUA")
        policies = ([], [b"APPEND"], [b"REPLACE"], [b"FLUSH"], [b"replace"], [b"MERGE"],
                    [b"FLUSH", b"APPEND"])
        for there, payload, policy in itertools.product(present, payloads, policies):
            with self.subTest(there=there, payload=payload, policy=policy):
                theirs, ours = (restore(*side, present[there], payloads[payload], *policy)
                                for side in zip(servers, connections, strict=True))
                self.assertEqual(theirs, ours)


class OnThreeNodes(RedisPyTest):
    def test_what_one_node_was_told_all_know(self):
        self.connect(0).function_load(
            "#!lua name=lib\n"
            "redis.register_function('add', function(keys, args) "
            "return redis.call('incrby', keys[1], args[1]) end)\n"
            "redis.register_function{function_name = 'look', flags = {'no-writes'}, "
            "callback = function(keys)\n"
            "  return redis.call('get', keys[1]) end}")
        for node in range(3):
            self.assertEqual(self.connect(node).fcall("add", 1, "n", 5), 5 * (node + 1))
            self.assertEqual(self.connect(node).fcall_ro("look", 1, "n"), str(5 * (node + 1)))
        survivor = (self.cluster.kill_leader() + 1) % 3
        self.assertEqual(self.connect(survivor).fcall("add", 1, "n", 5), 20)
        self.cluster.heal()
        self.restart_from_snapshots()
        self.assertEqual(self.connect(1).fcall("add", 1, "n", 5), 25)
        self.connect(2).function_delete("lib")
        for node in range(3):
            with self.assertRaisesRegex(redis.ResponseError, "Function not found"):
                self.connect(node).fcall("add", 1, "n", 5)


if __name__ == "__main__":
    main()
