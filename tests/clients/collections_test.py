#!/usr/bin/env tests/run
"""Hashes, sets, lists and sorted sets of redis-py on three nodes: at every node, after a fail-over,
and after all nodes have started again from their snapshots.

usage: collections_test.py SERVER
"""

import redis

from clients_support import RedisPyTest, main

LARGE = 20_000


class Collections(RedisPyTest):
    def fill(self, client):
        client.hset("user:1", mapping={"name": "Ann", "visits": 1})
        client.hincrby("user:1", "visits", 2)
        client.sadd("tags", "a", "b", "c")
        client.rpush("jobs", "one", "two", "three")
        client.zadd("scores", {"ann": 3.5, "bob": 1, "cem": 2})
        client.hset("large", mapping={f"field{i}": i for i in range(LARGE)})
        client.zadd("ranking", {f"player{i}": i for i in range(LARGE)})
        client.rpush("queue", *range(LARGE))
        client.copy("large", "copy")
        client.hset("copy", "field7", "other")

    def check(self, node):
        client = self.connect(node)
        self.assertEqual(client.hgetall("user:1"), {"name": "Ann", "visits": "3"})
        self.assertEqual(client.smembers("tags"), {"a", "b", "c"})
        self.assertEqual(client.lrange("jobs", 0, -1), ["one", "two", "three"])
        self.assertEqual(client.zrange("scores", 0, -1, withscores=True),
                         [("bob", 1), ("cem", 2), ("ann", 3.5)])
        self.assertEqual(client.hgetall("large"), {f"field{i}": str(i) for i in range(LARGE)})
        self.assertEqual(client.hmget("copy", "field7", "field8"), ["other", "8"])
        self.assertEqual(client.zrevrange("ranking", 0, 1),
                         [f"player{LARGE - 1}", f"player{LARGE - 2}"])
        self.assertEqual(client.lrange("queue", LARGE - 3, -1),
                         [str(i) for i in range(LARGE - 3, LARGE)])
        self.assertEqual([client.type(key) for key in ("large", "tags", "queue", "ranking")],
                         ["hash", "set", "list", "zset"])
        self.assertEqual([client.object("encoding", key)
                          for key in ("user:1", "large", "queue", "ranking")],
                         ["listpack", "hashtable", "quicklist", "skiplist"])

    def test_they_outlive_the_leader_and_restarts(self):
        self.fill(self.connect(self.follower()))
        for node in range(3):
            self.check(node)
        survivor = (self.cluster.kill_leader() + 1) % 3
        self.check(survivor)
        self.cluster.heal()
        self.restart_from_snapshots()
        for node in range(3):
            self.check(node)

    def test_a_list_that_is_not_sorted_is_read_backwards_by_desc(self):
        client = self.connect(self.follower())
        for count in (3, LARGE):
            client.rpush(f"list{count}", *range(count))
            self.assertEqual(client.sort(f"list{count}", by="nosort", desc=True, start=1, num=2),
                             [str(count - 2), str(count - 3)])

    def test_the_bound_of_a_range_may_overflow_as_a_score_may_not(self):
        client = self.connect(self.follower())
        client.zadd("scores", {"low": 0, "high": "inf"})
        self.assertEqual(client.zrangebyscore("scores", " 1", "1e400"), ["high"])
        for command in (("ZADD", "scores", "1e400", "a"), ("ZCOUNT", "scores", "1x", 2),
                        ("ZCOUNT", "scores", 0, "nan"), ("ZCOUNT", "scores", 0, "1" * 6000)):
            with self.assertRaisesRegex(redis.ResponseError, "float"):
                client.execute_command(*command)

    def test_what_is_taken_at_random_is_gone_everywhere(self):
        client = self.connect(0)
        client.sadd("lots", *range(1000))
        gone = set(client.spop("lots", 300))
        self.assertEqual(len(gone), 300)
        for node in range(3):
            self.assertEqual(self.connect(node).smembers("lots"),
                             {str(i) for i in range(1000)} - gone)

    def test_a_watched_hash_that_changes_ends_the_transaction(self):
        client, other = self.connect(0), self.connect(1)
        client.hset("h", "f", 1)
        with client.pipeline() as pipeline:
            pipeline.watch("h")
            other.hset("h", "f", 2)
            pipeline.multi()
            pipeline.hset("h", "f", 3)
            with self.assertRaises(redis.WatchError):
                pipeline.execute()
        self.assertEqual(client.hget("h", "f"), "2")


if __name__ == "__main__":
    main()
