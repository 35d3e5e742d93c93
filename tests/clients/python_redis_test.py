#!/usr/bin/env tests/run
"""Debian's python3-redis against a cluster, with its own parser or that of python3-hiredis.

usage: python_redis_test.py SERVER python|hiredis
"""

import threading
import time

import redis
import redis.connection
from redis.cluster import ClusterNode, RedisCluster

from clients_support import ALL_BYTES, FAIL_OVER_SECONDS, MEBIBYTE, ClusterTest, main
from support.wait import wait_until

PARSERS = {
    # redis-py 5 renamed them.
    "python": getattr(redis.connection, "PythonParser", None) or redis.connection._RESP2Parser,
    "hiredis": getattr(redis.connection, "HiredisParser", None) or redis.connection._HiredisParser,
}


class PythonRedis(ClusterTest):
    parser = None  # set by the command line

    def connect(self, node, **options):
        pool = redis.ConnectionPool(
            host="127.0.0.1", port=self.ports[node], parser_class=self.parser,
            socket_timeout=FAIL_OVER_SECONDS, **options)
        client = redis.Redis(connection_pool=pool)
        self.addCleanup(pool.disconnect)
        return client

    def test_every_node_reads_what_every_node_wrote(self):
        clients = [self.connect(node) for node in range(3)]
        for writer, client in enumerate(clients):
            self.assertTrue(client.set(f"from{writer}", f"node {writer}"))
            for reader in clients:
                self.assertEqual(reader.get(f"from{writer}"), f"node {writer}".encode())
        self.assertTrue(all(client.ping() for client in clients))

    def test_strings_and_counters(self):
        client = self.connect(0, decode_responses=True)
        self.assertTrue(client.mset({"a": "1", "b": "two"}))
        self.assertEqual(client.mget("a", "b", "none"), ["1", "two", None])
        self.assertEqual(client.incr("a", 41), 42)
        self.assertEqual(client.decr("a"), 41)
        self.assertEqual(client.incrbyfloat("a", 0.5), 41.5)
        self.assertEqual(client.append("b", "!"), 4)
        self.assertEqual(client.getrange("b", 1, -1), "wo!")
        self.assertIsNone(client.set("a", "x", nx=True))
        self.assertEqual(client.set("a", "x", get=True), "41.5")
        self.assertEqual(client.getdel("a"), "x")
        self.assertEqual(client.delete("a", "b"), 1)
        self.assertEqual(client.exists("a", "b"), 0)

    def test_pipeline(self):
        client = self.connect(self.follower())
        pipeline = client.pipeline(transaction=False)
        for i in range(1000):
            pipeline.set(f"key{i}", i).get(f"key{i}").incr("sum")
        replies = pipeline.execute()
        self.assertEqual(replies[1::3], [str(i).encode() for i in range(1000)])
        self.assertEqual(replies[2::3], list(range(1, 1001)))

    def test_an_error_in_a_pipeline_stays_in_its_place(self):
        pipeline = self.connect(0).pipeline(transaction=False)
        replies = pipeline.set("s", "x").incr("s").get("s").execute(raise_on_error=False)
        self.assertEqual([replies[0], replies[2]], [True, b"x"])
        self.assertIsInstance(replies[1], redis.ResponseError)

    def test_transaction(self):
        for node in range(3):
            client = self.connect(node)
            client.delete("t")
            with client.pipeline() as pipeline:
                self.assertEqual(pipeline.set("t", 1).incr("t").get("t").execute(), [True, 2, b"2"])

    def test_databases(self):
        clients = [self.connect(node, db=node) for node in range(3)]
        for client in clients:
            client.set("same", f"database {client.connection_pool.connection_kwargs['db']}")
            client.set("expires", 1, px=500)
        self.assertEqual([client.get("same") for client in clients], [f"database {i}".encode() for i in range(3)])
        self.assertTrue(clients[1].move("same", 5))
        self.assertEqual([client.exists("same") for client in clients], [1, 0, 1])
        self.assertEqual(self.connect(0, db=5).get("same"), b"database 1")
        with clients[2].pipeline() as pipeline:
            pipeline.watch("same")
            clients[0].set("same", "another")
            pipeline.multi()
            self.assertEqual(pipeline.append("same", "!").get("same").execute(), [11, b"database 2!"])
        clients[0].flushdb()
        wait_until(lambda: set(clients[0].info("keyspace")) == {"db2", "db5"},
                   lambda: clients[0].info("keyspace"), seconds=5)

    def test_watch_conflict(self):
        client, other = self.connect(0), self.connect(1)
        client.set("w", 1)
        with client.pipeline() as pipeline:
            pipeline.watch("w")
            self.assertEqual(pipeline.get("w"), b"1")
            other.set("w", 2)
            pipeline.multi()
            pipeline.set("w", 3)
            with self.assertRaises(redis.WatchError):
                pipeline.execute()
        self.assertEqual(client.get("w"), b"2")

    def test_transactions_that_race_lose_nothing(self):
        def add(node, times):
            client = self.connect(node)

            def step(pipeline):
                value = int(pipeline.get("race") or 0)
                pipeline.multi()
                pipeline.set("race", value + 1)

            for _ in range(times):
                client.transaction(step, "race")

        threads = [threading.Thread(target=add, args=(node, 20)) for node in range(3)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(self.connect(0).get("race"), b"60")

    def test_scan(self):
        client = self.connect(self.follower())
        names = {f"scan:{i}".encode() for i in range(500)}
        client.mset({name: 1 for name in names} | {"other": 1})
        self.assertEqual(set(client.scan_iter("scan:*", count=20)), names)
        self.assertEqual(client.dbsize(), 501)
        self.assertEqual(set(client.scan_iter("other", _type="string")), {b"other"})

    def test_expiry(self):
        client = self.connect(0)
        client.set("e", 1, px=1000)
        self.assertGreater(client.pttl("e"), 0)
        self.assertEqual(client.ttl("none"), -2)
        client.set("stays", 1)
        self.assertEqual(client.ttl("stays"), -1)
        self.assertTrue(client.expire("stays", 1000))
        self.assertTrue(client.persist("stays"))
        time.sleep(1.2)
        self.assertIsNone(client.get("e"))
        self.assertEqual(client.exists("stays"), 1)

    def test_binary_keys_and_values(self):
        client = self.connect(self.follower())
        for value in (b"", ALL_BYTES, b"\r\n$5\r\n", b"\0" * 5):
            client.set(ALL_BYTES, value)
            self.assertEqual(client.get(ALL_BYTES), value)
        self.assertEqual(client.keys(), [ALL_BYTES])

    def test_large_values(self):
        client = self.connect(self.follower())
        for size in (MEBIBYTE, 16 * MEBIBYTE):
            value = ALL_BYTES * (size // 256)
            self.assertTrue(client.set("large", value))
            self.assertEqual(client.strlen("large"), size)
            self.assertTrue(self.connect(self.cluster.leader()).get("large") == value)

    def test_more_values_at_once_than_a_message_holds(self):
        for client in (self.connect(self.cluster.leader()), self.connect(self.follower())):
            value = ALL_BYTES * (16 * MEBIBYTE // 256)
            client.set("large", value)
            pipeline = client.pipeline(transaction=False)
            for _ in range(5):
                pipeline.get("large")
            self.assertTrue(all(got == value for got in pipeline.execute()))
            self.assertTrue(all(got == value for got in client.mget(["large"] * 3)))
            self.assertTrue(all(got == value for got in client.mget(["large"] * 5)))
            transaction = client.pipeline().incr("transactions")
            for _ in range(5):
                transaction.get("large")
            self.assertTrue(all(got == value for got in transaction.execute()[1:]))
        self.assertEqual(client.get("transactions"), b"2")

    def test_a_lock_is_given_back_by_who_has_it(self):
        client = self.connect(self.follower())
        lock = client.lock("lock", timeout=30)
        self.assertTrue(lock.acquire())
        self.assertFalse(client.lock("lock", timeout=30).acquire(blocking=False))
        lock.release()
        self.assertTrue(lock.acquire(blocking=False))
        token = lock.local.token
        with self.assertRaises(redis.exceptions.LockNotOwnedError):
            lock.do_release(b"another")
        # The same without a script.
        self.assertEqual(client.execute_command("DELEX", "lock", "IFEQ", "another"), 0)
        self.assertEqual(client.execute_command("DELEX", "lock", "IFEQ", token), 1)
        self.assertTrue(client.lock("lock", timeout=30).acquire(blocking=False))

    def test_errors(self):
        client = self.connect(0)
        client.set("text", "x")
        for call, message in (
            (lambda: client.incr("text"), "value is not an integer or out of range"),
            (lambda: client.execute_command("NOSUCH", "x"), "unknown command"),
            (lambda: client.execute_command("GET"), "wrong number of arguments"),
            (lambda: client.setrange("text", -1, "y"), "offset is out of range"),
        ):
            with self.assertRaisesRegex(redis.ResponseError, message):
                call()
        self.assertEqual(client.get("text"), b"x")

    def test_about_the_server(self):
        client = self.connect(0, client_name="tester")
        self.assertEqual(client.client_getname(), "tester")
        self.assertTrue(any(c["name"] == "tester" for c in client.client_list()))
        info = client.info()
        self.assertEqual(info["loading"], 0)
        self.assertIn("redis_version", info)
        self.assertEqual(client.config_get("maxmemory"), {"maxmemory": "0"})
        self.assertIn("get", client.command())
        self.assertEqual(client.echo("x"), b"x")
        self.assertLess(abs(client.time()[0] - time.time()), 60)
        self.assertEqual(client.memory_usage("none"), None)
        self.assertTrue(client.config_resetstat())

    def test_statistics_of_keys(self):
        clients = [self.connect(node) for node in range(3)]
        names = ("keyspace_hits", "keyspace_misses", "expired_keys")
        clients[0].set("k", 1)
        for client in clients:
            client.config_resetstat()
            self.assertEqual([client.info("stats")[name] for name in names], [0, 0, 0])
        for client in clients:
            client.mget("k", "k", "none")
        clients[0].set("short", 1, px=1)

        def expired_everywhere():  # a key expires on every node; who evaluates a read is the cluster's business
            stats = [client.info("stats") for client in clients]
            hits, misses, expired = ([one[name] for one in stats] for name in names)
            self.assertEqual([sum(hits), sum(misses)], [6, 3])
            return expired == [1, 1, 1]

        wait_until(expired_everywhere)

    def test_fail_over_behind_a_follower_is_not_noticed(self):
        """Its connection stays, and its increments are applied exactly once each."""
        client = self.connect(self.follower())
        for i in range(1, 301):
            if i == 100:
                self.cluster.kill_leader()
            self.assertEqual(client.incr("count"), i)

    def test_fail_over_of_the_node_it_is_connected_to(self):
        """The library connects again; nothing acknowledged is lost, nothing is applied unasked."""
        leader = self.cluster.leader()
        client = self.connect(leader)
        # Not sooner: a node that is back before the next command causes no error.
        self.count_across(lambda: self.cluster.kill(leader), client,
                          after_first_error=lambda: self.cluster.restart(leader))

    def test_cluster_client_follows_the_leader(self):
        """redis.cluster.RedisCluster finds the leader by CLUSTER SLOTS."""
        start = ClusterNode("127.0.0.1", self.ports[self.follower()])

        def connect():
            # Release 4.3.4 trips over its own lock when it looks again and may ask the dead node, too.
            client = RedisCluster(
                startup_nodes=[start], dynamic_startup_nodes=False, socket_timeout=FAIL_OVER_SECONDS)
            self.addCleanup(client.close)
            return client

        client = connect()
        self.assertEqual(len(client.get_nodes()), 3)
        leader = client.get_node_from_key("count").port
        client = self.count_across(self.cluster.kill_leader, client, connect)
        self.assertNotEqual(client.get_node_from_key("count").port, leader)

    def count_across(self, fail_over, client, connect_again=None, after_first_error=None):
        """Increments until the client, which is returned, has been served for a while after a
        fail-over."""
        acknowledged = unknown = 0
        deadline = time.monotonic() + 2 * FAIL_OVER_SECONDS
        while acknowledged < 200:
            self.assertLess(time.monotonic(), deadline)
            if acknowledged == 100 and fail_over:
                fail_over()
                fail_over = None
            try:
                client.incr("count")
                acknowledged += 1
            except redis.RedisError:
                unknown += 1
                if after_first_error and not fail_over:
                    after_first_error()
                    after_first_error = None
                time.sleep(0.05)
            except IndexError:
                # RedisCluster 4.3.4 goes on taking a node for a replica that leads by now, and
                # stumbles over a cluster without a primary.
                if not connect_again:
                    raise
                unknown += 1
                client = connect_again()
        self.assertGreater(unknown, 0)
        # A cluster client may still ask the dead node now and then.
        value = int(wait_until(lambda: client.get("count"), retry_on=redis.RedisError))
        self.assertGreaterEqual(value, acknowledged, "acknowledged increments are lost")
        self.assertLessEqual(value, acknowledged + unknown, "increments were applied twice")
        return client


def take_arguments(arguments):
    name = arguments.pop(1)
    PythonRedis.parser = PARSERS[name]
    if name == "hiredis" and not redis.connection.HIREDIS_AVAILABLE:
        import hiredis  # must be installed (.ci/setup test); Debian 13 has one that is too old
        print(f"redis-py {redis.__version__} does not use hiredis {hiredis.__version__}")
        raise SystemExit(77)


if __name__ == "__main__":
    main(take_arguments)
