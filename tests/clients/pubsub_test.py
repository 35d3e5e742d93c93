#!/usr/bin/env tests/run
"""Pub/sub: the same conversation with Debian's redis-server and with ours; then redis-py on three
nodes.

usage: pubsub_test.py SERVER
"""

import threading
import time

from beside_redis import BesideRedis
from clients_support import FAIL_OVER_SECONDS, RedisPyTest, main

# (connection, command) or (connection, number of messages that it must have got by now).
CONVERSATION = [
    (0, "SUBSCRIBE news other"), (0, 1), (0, "PSUBSCRIBE n* ?ews"), (0, 1),
    (1, "PUBLISH news first"), (0, 3), (1, "PUBLISH other second"), (0, 1),
    (1, "PUBLISH nobody third"), (0, 1), (1, "PUBLISH silence x"),
    (0, "SSUBSCRIBE shard"), (1, "SPUBLISH shard fourth"), (0, 1), (1, "PUBLISH shard x"),
    (1, "PUBSUB NUMSUB news other none"), (1, "PUBSUB NUMPAT"), (1, "PUBSUB CHANNELS o*"),
    (1, "PUBSUB SHARDCHANNELS"), (1, "PUBSUB SHARDNUMSUB shard"), (1, "PUBSUB NUMSUB"),
    (1, "PUBSUB NONE"),
    (0, "PING"), (0, "PING text"), (0, "GET k"), (0, "SUBSCRIBE"), (0, "NONE"),
    (0, "UNSUBSCRIBE news"), (0, "UNSUBSCRIBE other"), (0, "UNSUBSCRIBE"), (0, "PUNSUBSCRIBE n*"),
    (0, "PUNSUBSCRIBE ?ews"), (0, "SUNSUBSCRIBE shard"), (0, "SUNSUBSCRIBE"), (0, "GET k"),
    (0, "SUBSCRIBE again"),
    (0, "RESET"), (1, "PUBLISH again x"), (0, "GET k"),
]


class SameAsRedis(BesideRedis):
    def converse(self, port, hello):
        connections = [self.connect(port) for _ in range(2)]
        told = [connections[0].call(["HELLO", "3"])[:1]] if hello else []
        for who, what in CONVERSATION:
            if isinstance(what, str):
                told.append((what, connections[who].call(what.split())))
            else:
                told.append(sorted(connections[who].read() for _ in range(what)))
        return told

    def test_one_conversation_in_both_protocols(self):
        for hello in (False, True):
            for ours, theirs in zip(self.converse(self.port, hello),
                                    self.converse(self.redis_port, hello)):
                self.assertEqual(ours, theirs)


class ThreeNodes(RedisPyTest):
    def listen(self, node, *channels):
        listener = self.connect(node).pubsub()
        self.addCleanup(listener.close)
        listener.subscribe(*channels)
        for _ in channels:
            self.assertEqual(listener.get_message(timeout=FAIL_OVER_SECONDS)["type"], "subscribe")
        return listener

    def take(self, listener, count):
        heard = []
        deadline = time.monotonic() + FAIL_OVER_SECONDS
        while len(heard) < count and time.monotonic() < deadline:
            message = listener.get_message(timeout=1)
            if message is not None:
                heard.append(message["data"])
        return heard

    def test_all_nodes_hear_all_messages_in_one_order(self):
        listeners = [self.listen(node, "news") for node in range(3)]

        def publish(node):
            client = self.connect(node)
            for i in range(100):
                client.publish("news", f"{node}:{i}")

        threads = [threading.Thread(target=publish, args=(node,)) for node in range(3)]
        for thread in threads:
            thread.start()
        heard = [self.take(listener, 300) for listener in listeners]
        for thread in threads:
            thread.join()
        self.assertEqual(len(heard[0]), 300)
        self.assertEqual(heard[1], heard[0])
        self.assertEqual(heard[2], heard[0])
        for node in range(3):
            self.assertEqual([m for m in heard[0] if m.startswith(f"{node}:")],
                             [f"{node}:{i}" for i in range(100)])

    def test_a_new_leader_loses_no_message(self):
        leader = self.cluster.leader()
        others = [node for node in range(3) if node != leader]
        listeners = [self.listen(node, "news") for node in others]
        client = self.connect(others[0])
        for i in range(100):
            if i == 50:
                self.cluster.kill(leader)
            client.publish("news", i)
        for listener in listeners:
            self.assertEqual(self.take(listener, 100), [str(i) for i in range(100)])

    def test_a_message_comes_soon_on_a_quiet_cluster(self):
        listener = self.listen(self.follower(), "news")
        client = self.connect(self.cluster.leader())
        waits = []
        for i in range(20):
            begin = time.monotonic()
            client.publish("news", i)
            self.assertEqual(self.take(listener, 1), [str(i)])
            waits.append(time.monotonic() - begin)
            time.sleep(0.02)
        self.assertLess(min(waits), 0.02, "followers learn of a message before the next heartbeat")

    def test_who_does_not_read_is_closed_and_holds_up_nobody(self):
        idle = self.connect(0)
        connection = idle.connection_pool.get_connection("SUBSCRIBE")
        connection.send_command("SUBSCRIBE", "flood")
        listener = self.listen(0, "flood")
        client = self.connect(0)
        text = "x" * 1_000_000
        for _ in range(60):
            client.publish("flood", text)
            self.assertEqual(self.take(listener, 1), [text])
        self.assertEqual(client.pubsub_numsub("flood"), [("flood", 1)])


if __name__ == "__main__":
    main()
