"""Scripts under a limit on the address space, replies that are refused, and moves near maxmemory.

usage: memory_test.py SERVER CLI
"""

import json
import re
from concurrent.futures import ThreadPoolExecutor

from edge_support import ClientCase
from support.case import Case, Server, main
from support.resp import ReplyError, encode
from support.wait import DEADLINE, wait_until

MIB = 1 << 20
# With two groups, the first has the one tag and the second the other.
LOWER, UPPER = "{b}", "{t}"


def limited(case, limit, *options):
    return Server(case, *options, wrapper=["prlimit", "--core=0", limit])


class AddressLimit(Case):
    ADDRESSES = """
        local keys, seen = {}, {}
        for i = 1, 50 do keys[{}] = i end
        for key, i in pairs(keys) do seen[#seen + 1] = tostring(key) .. '=' .. i end
        return seen"""

    def test_scripts_see_the_same_addresses_as_without_a_limit(self):
        expected = self.server().client().call("EVAL", self.ADDRESSES, 0)
        for limit in (f"--as={900 * MIB}", f"--data={900 * MIB}"):
            client = limited(self, limit).started().client()
            self.assertEqual(client.call("EVAL", self.ADDRESSES, 0), expected)
            self.assertIn("needs more than 128 MiB", client.error(
                "EVAL", "local t = {} for i = 1, 200 do t[i] = string.rep('x', 2^20) .. i end", 0))

    def test_a_server_without_room_for_scripts_names_the_limit(self):
        self.assertRegex(limited(self, f"--as={300 * MIB}").refuses(), "ulimit -v.* 300 MiB")
        self.assertRegex(limited(self, f"--data={100 * MIB}").refuses(), "ulimit -d.* 100 MiB")

    def test_the_scripts_of_many_groups_share_one_interpreter(self):
        server = limited(self, f"--as={900 * MIB}").started()
        server.cli("cluster", "split", 12)
        slow = "for i = 1, 1e6 do end return redis.call('incr', KEYS[1])"

        def count(number):
            client = server.client()
            return [client.call("EVAL", slow, 1, f"counter:{number}") for _ in range(3)]
        with ThreadPoolExecutor(24) as pool:
            self.assertEqual(list(pool.map(count, range(24))), [[1, 2, 3]] * 24)

    def test_a_script_cannot_catch_a_failed_allocation(self):
        server = limited(self, f"--as={700 * MIB}", "--maxmemory", "10gb").started()
        client = server.client()
        with self.assertRaises(ConnectionError):
            client.call("EVAL", "local fits = pcall(redis.call, 'setrange', 'big', ARGV[1], 'x') "
                        "return redis.call('set', 'fits', tostring(fits))", 0, 500 * MIB)
        server.process.wait(DEADLINE)
        self.assertIn("out of memory during a script", server.log())

    def test_without_maxmemory_no_request_takes_more_than_the_process_may_have(self):
        server = limited(self, f"--as={700 * MIB}").started()
        client = server.client()
        client.call("SET", "big", "x" * 4 * MIB)
        self.assertRegex(client.error("SETRANGE", "huge", 500 * MIB, "x"), "^OOM")
        self.assertRegex(client.error(
            "EVAL", "for i = 1, 200 do redis.pcall('copy', 'big', i) end", 0), "^OOM")
        self.assertIn("too large for a script", client.error(
            "EVAL", "return redis.call('mget', unpack(ARGV))", 0, *["big"] * 250))
        self.assertEqual(client.call("EXISTS", "big", "huge", 1), 1)


class OneEntry(Case):
    @staticmethod
    def replies_to(client, commands):
        """As `pipeline`, with the text of an error in its place."""
        client.send(b"".join(encode(*words) for words in commands))
        replies = []
        for _ in commands:
            try:
                replies.append(client.reply())
            except ReplyError as error:
                replies.append(str(error))
        return replies

    def test_copies_end_at_maxmemory_in_a_pipeline_and_undo_a_transaction(self):
        for groups in (1, 2):
            server = self.server("--maxmemory", "20mb", "--groups", groups)
            wait_until(lambda server=server, groups=groups: all(
                group["slots"] for group in
                json.loads(server.cli("cluster", "groups", "--json"))["groups"][:groups]),
                "each group has slots")
            client = server.client()
            client.call("SET", UPPER, "x" * 2 * MIB)
            copies = [("COPY", UPPER, f"{UPPER}{number}") for number in range(40)]
            aborted = self.replies_to(client, [("MULTI",), ("INCR", LOWER), *copies, ("EXEC",)])[-1]
            self.assertRegex(aborted, "^EXECABORT .* OOM")
            self.assertEqual(client.call("EXISTS", LOWER, UPPER + "0"), 0)

            mixed = [words for copy in copies for words in (copy, ("DEL", LOWER))]
            replies = self.replies_to(client, mixed)[::2]
            self.assertIn(replies.count(1), range(6, 12))
            self.assertRegex(replies[-1], "^OOM")

    def test_followers_do_not_build_the_replies_of_a_transaction(self):
        nodes = self.cluster(3, "--command-timeout-ms", 100_000)
        leader = self.leader_of(nodes)
        client = leader.client(timeout=120)
        value = b"v" * MIB
        client.call("HSET", "page", "body", value)
        replies = client.pipeline([("MULTI",), *[("HGET", "page", "body")] * 150,
                                   ("INCR", "views"), ("EXEC",)])[-1]
        self.assertTrue(replies == [value] * 150 + [1])
        client.pipeline([("MULTI",), *[("HVALS", "page")] * 600])
        self.assertIn("too large for a script or a transaction", client.error("EXEC"))
        client.call("SET", "last", 1)
        for node in nodes:
            if node is not leader:
                reader = node.client()
                reader.call("READONLY")
                wait_until(lambda reader=reader: reader.call("GET", "last"), "it has caught up")
                self.assertLess(node.peak_mib(), 150)


class RepeatedValues(Case):
    VALUE = b"v" * MIB

    def filled(self):
        server = self.server()
        client = server.client()
        client.call("SET", "text", self.VALUE)
        client.call("HSET", "hash", "field", self.VALUE)
        client.call("SADD", "set", self.VALUE)
        client.call("ZADD", "sorted", 1, self.VALUE)
        client.call("XADD", "stream", "1-1", "field", self.VALUE)
        return server, client

    @staticmethod
    def repeating(client, times):
        client.call("DEL", "list")
        client.call("RPUSH", "list", *["text"] * times)
        return [("MGET", *["text"] * times), ("HMGET", "hash", *["field"] * times),
                ("SRANDMEMBER", "set", -times), ("HRANDFIELD", "hash", -times, "WITHVALUES"),
                ("ZRANDMEMBER", "sorted", -times, "WITHSCORES"),
                ("SORT_RO", "list", "BY", "nosort", "GET", "*"),
                ("SORT", "list", "BY", "*", "ALPHA", "GET", "*"),
                ("XREAD", "STREAMS", *["stream"] * times, *["0"] * times)]

    def test_too_large_a_reply_is_refused_before_it_is_made(self):
        server, client = self.filled()
        for command in self.repeating(client, 1100):
            with self.subTest(command[0]):
                self.assertIn("larger than 1 GiB", client.error(*command))
                self.assertIn("larger than 1 GiB", client.error(
                    "EVAL", "return redis.call(unpack(ARGV))", 0, *command))
                self.assertLess(server.peak_mib(), 150)
        client.send(encode("MULTI") + encode("INCR", "n") + encode("MGET", *["text"] * 1100)
                    + encode("EXEC"))
        self.assertEqual([client.line() for _ in range(5)][3:], [b"*2", b":1"])
        self.assertIn(b"larger than 1 GiB", client.line())
        self.assertLess(server.peak_mib(), 150)

    def test_a_reply_that_was_measured_first_is_whole(self):
        _, client = self.filled()

        def values_in(reply):
            return sum(map(values_in, reply)) if isinstance(reply, list) else reply == self.VALUE
        for command in self.repeating(client, 20):
            with self.subTest(command[0]):
                self.assertEqual(values_in(client.call(*command)), 20)
        client.call("CONFIG", "RESETSTAT")
        client.call("MGET", *["text"] * 20)
        self.assertIn(b"keyspace_hits:20\r", client.call("INFO", "stats"))

    def test_a_pipeline_may_ask_for_more_than_a_batch_holds(self):
        _, client = self.filled()
        client.send(encode("GET", "text") * 70)
        self.assertTrue(all(client.reply() == self.VALUE for _ in range(70)))

    def test_the_parts_of_a_read_over_groups_are_added_up_first(self):
        server = self.server()
        server.cli("cluster", "split", 2)
        client = server.client()
        self.assertEqual([client.call("CLUSTER", "KEYSLOT", tag) // 8192 for tag in (LOWER, UPPER)],
                         [0, 1])
        client.call("MSET", LOWER, self.VALUE, UPPER, b"w" * MIB)
        self.assertIn("larger than 1 GiB", client.error("MGET", *[LOWER, UPPER] * 600))
        client.call("RPUSH", LOWER + "list", self.VALUE)
        client.call("MULTI")
        for command in [("LRANGE", LOWER + "list", 0, -1), ("GET", UPPER)] * 600:
            client.call(*command)
        self.assertIn("larger than 1 GiB", client.error("EXEC"))
        self.assertLess(server.peak_mib(), 150)
        for times in (10, 20):  # too large to be fetched unmeasured: together, and each
            self.assertTrue(client.call("MGET", *[LOWER, UPPER] * times)
                            == [self.VALUE, b"w" * MIB] * times)


class Moves(ClientCase):
    def limit_memory(self, server, factor):
        groups = json.loads(server.cli("cluster", "groups", "--json"))["groups"]
        server.client().call("CONFIG", "SET", "maxmemory",
                             int(factor * sum(group["memory_bytes"] for group in groups)))

    def test_a_slot_that_does_not_fit_is_refused_with_what_it_needs(self):
        server = self.server()
        client = server.client()
        client.call("SELECT", 3)
        for number in range(20):
            client.call("HSET", UPPER + "hash", number, "v" * 500_000)
        self.limit_memory(server, 1.5)
        slot = client.call("CLUSTER", "KEYSLOT", UPPER)
        said = server.cli_error("cluster", "split", 2)
        self.assertRegex(said, rf"slot {slot} needs 1[0-3]\.\d MiB .*nothing was changed")
        self.assertEqual(len(json.loads(server.cli("cluster", "groups", "--json"))["groups"]), 1)

        enough = float(re.search(r"at least (\S+) MiB", said).group(1))
        client.call("CONFIG", "SET", "maxmemory", int((enough + 0.1) * MIB))
        with self.steady(server, longest=10):
            server.cli("cluster", "split", 2)
        self.limit_memory(server, 1.5)
        self.assertIn(f"slot {slot} needs", server.cli_error("cluster", "move", slot, 1))
        server.cli("cluster", "move", f"8192-{slot - 1}", 1)

    def test_many_slots_move_in_steps_that_fit(self):
        server = self.server()
        server.cli("cluster", "split", 2)
        client = server.client()
        tags = [tag for tag in range(1500) if client.call("CLUSTER", "KEYSLOT", tag) < 500]
        for tag in tags:
            client.call("SET", tag, "v" * 500_000)
        self.limit_memory(server, 1.3)

        def write_until(done):
            while not done():
                client.call("SET", UPPER, 1)
                client.call("SET", LOWER, 1)
        with ThreadPoolExecutor() as pool:
            moved = pool.submit(server.cli, "cluster", "move", "0-499", 2, "--json")
            write_until(moved.done)
        self.assertEqual(json.loads(moved.result())["groups"][1]["slots"][0], [0, 499])
        self.assertEqual(client.call("EXISTS", *tags), len(tags))


if __name__ == "__main__":
    main()
