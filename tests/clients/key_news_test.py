#!/usr/bin/env tests/run
"""Keyspace notifications and client-side caching: the same events and the same conversations with
Debian's redis-server and with ours; then on three nodes, where the write is asked of one node and
another one tells.

usage: key_news_test.py SERVER
"""

import os
import random
import signal
import threading
import time

from beside_redis import BesideRedis
from clients_support import ClusterTest, main
from data_calls import LEFT_OUT, MISSING, SETUP, Caller, documented
from support.resp import TextClient
from support.wait import wait_until

SEED = 7014
CASES_PER_COMMAND = 6
END = "__key-end"  # a channel that the listener's pattern matches

# (connection, command), or (connection, number of messages that come then), as in pubsub_test.py.
# Connection 0 keeps, 1 writes, 2 listens for 0.
KEEPS = [
    (1, "MSET a 1 b 2 c 3"), (0, "HELLO 3"), (0, "CLIENT TRACKING ON"), (0, "GET a"),
    (0, "MGET b none"), (1, "SET a 2"), (0, 1), (1, "SET a 3"), (1, "DEL b"), (0, 1),
    (1, "SET none 1"), (0, 1), (0, "CLIENT TRACKINGINFO"), (0, "GET a"), (0, "INCR a"), (0, 1),
    (0, "MULTI"), (0, "GET c"), (0, "SET c 4"), (0, "EXEC"), (0, 1),
    (0, "GET a"), (1, "FLUSHALL"), (0, 1), (0, "SET p 1 PX 20"), (0, "GET p"), (0, 1),
    (0, "CLIENT TRACKING OFF"), (0, "CLIENT TRACKINGINFO"),
    (0, "CLIENT TRACKING ON NOLOOP"), (0, "MGET a b"), (0, "SET a 5"), (1, "SET b 5"), (0, 1),
    (0, "CLIENT TRACKING OFF"), (0, "CLIENT TRACKING ON OPTIN"), (0, "GET a"),
    (0, "CLIENT CACHING YES"), (0, "GET b"), (1, "MSET a 6 b 6"), (0, 1), (0, "CLIENT CACHING YES"),
    (0, "MULTI"), (0, "GET a"), (0, "EXEC"), (1, "SET a 7"), (0, 1), (0, "CLIENT CACHING NO"),
    (0, "CLIENT TRACKING OFF"), (0, "CLIENT TRACKING ON OPTOUT"), (0, "CLIENT CACHING NO"),
    (0, "GET a"), (0, "GET b"), (1, "MSET a 8 b 8"), (0, 1), (0, "CLIENT TRACKING OFF"),
    (0, "CLIENT TRACKING ON BCAST PREFIX user: PREFIX x"), (1, "MSET user:1 1 other 1 user:2 1"),
    (0, 1), (0, "CLIENT TRACKING ON BCAST PREFIX y"), (0, "CLIENT TRACKINGINFO"), (1, "SET y1 1"),
    (0, 1), (0, "CLIENT TRACKING ON BCAST PREFIX use"), (0, "CLIENT TRACKING ON"),
    (0, "CLIENT TRACKING ON BCAST OPTIN"), (0, "CLIENT TRACKING OFF"),
    (0, "CLIENT TRACKING ON PREFIX a"), (0, "CLIENT TRACKING ON OPTIN OPTOUT"),
    (0, "CLIENT TRACKING ON NONE"), (0, "CLIENT TRACKING MAYBE"), (0, "CLIENT TRACKING"),
    (0, "CLIENT CACHING YES"),
    (0, "CLIENT TRACKING ON REDIRECT 999999"), (0, "CLIENT TRACKING ON REDIRECT x"),
]
REDIRECTS = [
    (2, "SUBSCRIBE __redis__:invalidate"), (0, "CLIENT TRACKING ON REDIRECT {2}"),
    (1, "MSET a 1 b 2"), (0, "MGET a b"), (1, "SET b 3"), (2, 1), (0, "GET b"), (1, "FLUSHDB"),
    (2, 1), (0, "CLIENT TRACKING OFF"), (0, "CLIENT TRACKING ON BCAST REDIRECT {2}"),
    (1, "SET k v"), (2, 1), (2, "UNSUBSCRIBE"), (1, "SET k w"), (2, "PING"),
]


class SameAsRedis(BesideRedis):
    def test_events_of_every_command(self):
        docs = {name: described for name, described in documented(self.redis_port).items()
                if name.split("|")[0] not in LEFT_OUT | MISSING}
        sides = [self.listen(self.redis_port), self.listen(self.port)]
        # Otherwise a wait of a millisecond takes a hundred.
        sides[0][0].call([b"CONFIG", b"SET", b"hz", b"500"])
        differences = []
        told = 0
        for name in sorted(docs):
            caller = Caller(random.Random(f"{SEED} {name}"), name, docs[name])
            for argv in [caller.call() for _ in range(CASES_PER_COMMAND)]:
                theirs, ours = (self.events_of(*side, argv) for side in sides)
                told += len(theirs)
                if theirs != ours:
                    differences.append(f"{argv}\n  redis {theirs}\n  ours  {ours}")
        self.assertGreater(told, 300)
        self.assertEqual(differences, [], f"{len(differences)}:\n" + "\n".join(differences[:60]))

    def listen(self, port):
        client, listener = self.connect(port), self.connect(port)
        client.call([b"CONFIG", b"SET", b"notify-keyspace-events", b"KEAn"])
        listener.call([b"PSUBSCRIBE", b"__key*"])
        return client, listener

    @staticmethod
    def events_of(client, listener, argv):
        end = ["PUBLISH", END, "x"]
        calls = [["FLUSHALL"], *SETUP, end, argv, end]
        client.calls([[word.encode() for word in call] for call in calls])
        heard = [[], []]
        for events in heard:
            while END not in (message := listener.read()):
                events.append(message.removeprefix('["pmessage", "__key*", '))
        return heard[1]

    def converse(self, port, conversation):
        connections = [self.connect(port) for _ in range(3)]
        told = []
        for who, what in conversation:
            if isinstance(what, str):
                argv = what.format(*(connection.id for connection in connections)).split()
                reply = connections[who].call(argv)
                told.append((what, reply if argv[0] != "HELLO" else reply[:1]))
            else:
                told += [connections[who].read() for _ in range(what)]
        return told

    def test_conversations_about_what_a_client_keeps(self):
        for conversation in (KEEPS, REDIRECTS):
            for ours, theirs in zip(self.converse(self.port, conversation),
                                    self.converse(self.redis_port, conversation)):
                self.assertEqual(ours, theirs)

    def test_a_key_that_is_missed(self):
        for port in (self.port, self.redis_port):
            client, listener = self.listen(port)
            client.call([b"CONFIG", b"SET", b"notify-keyspace-events", b"Em"])
            client.calls([[b"SET", b"there", b"1"], [b"MGET", b"there", b"gone"]])
            self.assertEqual(listener.read(),
                             '["pmessage", "__key*", "__keyevent@0__:keymiss", "gone"]')


class Keeper(TextClient):
    """A client that keeps what it reads until it is told to forget it."""

    def __init__(self, port):
        self.kept = {}
        self.forgot_all = 0
        super().__init__(port)
        self.call([b"HELLO", b"3"])
        self.call([b"CLIENT", b"TRACKING", b"ON"])

    def read(self):
        while self.peek() == b">":
            self.take_news()
        return super().read()

    def take_news(self):
        news = super().read()
        if news == '["invalidate", nil]':
            self.kept.clear()
            self.forgot_all += 1
        else:
            self.kept.pop(news.split('"')[3], None)  # all may have been forgotten just before

    def get(self, key):
        if key not in self.kept:
            value = self.call([b"GET", key.encode()])
            self.kept[key] = value
        return self.kept[key]

    def listen_until(self, reached):
        def heard():
            self.call([b"PING"])  # pushes are read on the way to a reply
            return reached()

        wait_until(heard, "what is kept is invalidated")


class ThreeNodes(ClusterTest):
    def connect(self, node, kind=TextClient):
        connection = kind(self.ports[node])
        self.addCleanup(connection.close)
        return connection

    def test_events_come_at_any_node_in_the_order_of_the_log(self):
        listeners = [self.connect(node) for node in range(3)]
        listeners[0].call([b"CONFIG", b"SET", b"notify-keyspace-events", b"E$x"])
        for listener in listeners:
            listener.call([b"PSUBSCRIBE", b"__key*"])
        writers = [self.connect(node) for node in range(3)]
        for i in range(30):
            writers[i % 3].call([b"SET", b"k%d" % i, b"v"])
        writers[0].call([b"PSETEX", b"soon", b"20", b"v"])
        expected = [f"k{i}" for i in range(30)] + ["soon", "soon"]
        for listener in listeners:
            self.assertEqual([listener.read().split('"')[-2] for _ in expected], expected)

    def test_nothing_that_is_kept_stays_stale_while_the_leader_dies(self):
        keys = [f"n{i}" for i in range(5)]
        leader = self.cluster.leader()
        others = [node for node in range(3) if node != leader]
        over = threading.Event()

        def write():
            rng = random.Random(SEED)
            client = self.connect(others[0])
            while not over.is_set():
                client.call([b"INCR", rng.choice(keys).encode()])

        writer = threading.Thread(target=write)
        writer.start()
        keepers = [self.connect(node, Keeper) for node in others]
        end = time.monotonic() + 4
        asked = 0
        killed = False
        try:
            while time.monotonic() < end or not killed:
                if not killed and time.monotonic() > end - 2:
                    self.cluster.kill(leader)
                    killed = True
                for keeper in keepers:
                    for key in keys:
                        keeper.get(key)
                        asked += 1
                    keeper.call([b"PING"])
        finally:
            over.set()
            writer.join()
        self.assertGreater(asked, 100)
        now = {key: self.connect(others[0]).call([b"GET", key.encode()]) for key in keys}
        for keeper in keepers:
            keeper.listen_until(lambda: all(now[key] == kept for key, kept in keeper.kept.items()))

    def test_what_a_client_has_just_written_elsewhere_is_kept_once_read(self):
        """The node that is asked may not have applied that yet."""
        keeper = self.connect(self.follower(), Keeper)
        writer = self.connect(self.cluster.leader())
        # A follower that lags has yet to tell of the flush before this test.
        keeper.get("k")
        writer.call([b"SET", b"k", b"x"])
        keeper.listen_until(lambda: "k" not in keeper.kept)
        for i in range(100):
            writer.call([b"SET", b"k", b"%d" % i])
            self.assertEqual(keeper.get("k"), f'"{i}"')
            keeper.call([b"PING"])
            self.assertIn("k", keeper.kept, "of what it has read itself a client is not told")
            writer.call([b"SET", b"k", b"x"])
            keeper.listen_until(lambda: "k" not in keeper.kept)

    def test_a_node_that_has_missed_changes_makes_its_clients_forget(self):
        node = self.follower()
        others = [other for other in range(3) if other != node]
        writer = self.connect(others[0])
        writer.call([b"SET", b"k", b"1"])
        keeper, listener = self.connect(node, Keeper), self.connect(node)
        listener.call([b"SUBSCRIBE", b"news"])
        keeper.get("k")
        pid = self.cluster.nodes[node].process.pid
        os.kill(pid, signal.SIGSTOP)
        try:
            for i in range(500):
                writer.call([b"SET", b"k", b"%d" % i])
            time.sleep(1)  # an election timeout: the leader keeps nothing for it any more
            for other in others:
                self.connect(other).call([b"SAVE"])  # the entries are forgotten with it
        finally:
            os.kill(pid, signal.SIGCONT)
        keeper.listen_until(lambda: keeper.forgot_all > 0)
        self.assertEqual(listener.read(), "closed", "it has got its state from another node")
        self.assertEqual(keeper.get("k"), '"499"')

    def test_a_node_that_is_cut_off_makes_its_clients_forget(self):
        self.connect(0).call([b"SET", b"k", b"1"])
        keeper = self.connect(0, Keeper)
        keeper.get("k")
        for node in (1, 2):
            self.cluster.kill(node)
        keeper.listen_until(lambda: keeper.forgot_all > 0)
        self.assertEqual(keeper.kept, {})


if __name__ == "__main__":
    main()
