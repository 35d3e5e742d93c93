#!/usr/bin/env tests/run
"""Commands that wait: beside those of Debian's redis-server, and by workers on three nodes whose
leader dies.

usage: blocking_test.py SERVER
"""

import collections
import resource
import selectors
import socket
import threading
import time

import redis

from beside_redis import BesideRedis
from clients_support import FAIL_OVER_SECONDS, ClusterTest, main
from support.resp import TextClient, encode
from support.wait import wait_until

# What waits, what others do then, and what all keys hold in the end. A word with @ is its client's
# id.
CASES = [
    ("BLPOP q 0", ["RPUSH q a b c"]),
    ("BRPOP none q 0", ["RPUSH q a b c"]),
    ("BLPOP q none 0", ["LPUSH q a b c"]),
    ("BLMOVE q r LEFT RIGHT 0", ["RPUSH r x", "RPUSH q a b"]),
    ("BLMOVE q q LEFT RIGHT 0", ["RPUSH q a b"]),
    ("BLMOVE q r LEFT RIGHT 0", ["SET r text", "RPUSH q a b"]),
    ("BRPOPLPUSH q r 0", ["RPUSH q a b"]),
    ("BLMPOP 0 2 none q LEFT COUNT 2", ["RPUSH q a b c"]),
    ("BLMPOP 0 1 q RIGHT", ["RPUSH q a b c"]),
    ("BZPOPMIN none z 0", ["ZADD z 2.5 b 1 a 3 c"]),
    ("BZPOPMAX z 0", ["ZADD z 2.5 b 1 a 3.25 c"]),
    ("BZMPOP 0 2 none z MIN COUNT 2", ["ZADD z 2.5 b 1 a 3 c"]),
    ("BZMPOP 0 1 z MAX", ["ZINCRBY z 2.5 b"]),
    # However the element comes.
    ("BLPOP q 0", ["RPUSH other a", "RENAME other q"]),
    ("BLPOP q 0", ["RPUSH other a", "COPY other q"]),
    ("BZPOPMIN z 0", ["ZADD other 1 a 2 b", "ZUNIONSTORE z 1 other"]),
    ("BZPOPMIN z 0", ["ZADD other 1 a 2 b", "ZRANGESTORE z other 1 1"]),
    ("BLPOP q 0", ["RPUSH other a b", "LMOVE other q LEFT LEFT"]),
    ("BLPOP q 0", ["MULTI", "RPUSH q a", "RPUSH q b", "LPUSH q c", "EXEC"]),
    # And what brings none.
    ("BLPOP q 0", ["MULTI", "RPUSH q a", "LPOP q", "EXEC", "RPUSH q b"]),
    ("BLPOP q 0", ["SET q text", "DEL q", "ZADD q 1 a", "DEL q", "RPUSH q b"]),
    ("BLPOP q 0", ["RPUSHX q a", "CLIENT UNBLOCK @"]),
    ("BLPOP q 0", ["CLIENT UNBLOCK @ TIMEOUT"]),
    ("BLMOVE q r LEFT LEFT 0", ["CLIENT UNBLOCK @ ERROR"]),
]
# The same for who reads streams: s has an entry that group g has been given, and t has none.
STREAMS = ["XADD s 1-1 a 1", "XGROUP CREATE s g $", "XGROUP CREATE t g $ MKSTREAM"]
READERS = [
    ("XREAD BLOCK 0 STREAMS s $", ["XADD s 2-1 b 2"]),
    ("XREAD BLOCK 60000 STREAMS none s t 0 1-1 $", ["XADD t 2-1 b 2"]),
    ("XREAD BLOCK 0 STREAMS q $", ["XADD q 2-1 b 2"]),
    ("XREAD BLOCK 0 STREAMS s 5", ["XADD s 2-1 b 2", "XADD s 6-1 c 3"]),
    ("XREAD BLOCK 0 STREAMS s $", ["MULTI", "XADD s 2-1 b 2", "XADD s 3-1 c 3", "EXEC"]),
    ("XREAD COUNT 2 BLOCK 0 STREAMS s $",
     ["MULTI", "XADD s 2-1 b 2", "XADD s 3-1 c 3", "XADD s 4-1 d 4", "EXEC"]),
    ("XREAD BLOCK 0 STREAMS s $", ["DEL s", "XADD s 1-0 b 2", "XADD s 2-1 c 3"]),
    ("XREAD BLOCK 0 STREAMS s $", ["SET s text", "DEL s", "XADD s 2-1 b 2"]),
    ("XREAD BLOCK 0 STREAMS q $", ["RENAME s q"]),
    ("XREAD BLOCK 0 STREAMS s $", ["CLIENT UNBLOCK @"]),
    ("XREAD BLOCK 0 STREAMS s $", ["CLIENT UNBLOCK @ ERROR"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["XADD s 2-1 b 2"]),
    ("XREADGROUP GROUP g c BLOCK 60000 NOACK STREAMS s t > >", ["XADD t 2-1 b 2"]),
    ("XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS s >",
     ["MULTI", "XADD s 2-1 b 2", "XADD s 3-1 c 3", "EXEC"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >",
     ["MULTI", "XADD s 2-1 b 2", "XREADGROUP GROUP g other STREAMS s >", "EXEC", "XADD s 3-1 c 3"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["XGROUP DELCONSUMER s g c", "XADD s 2-1 b 2"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["XGROUP DESTROY s g"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["DEL s"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["SET s text"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["FLUSHALL"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["CLIENT UNBLOCK @"]),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", ["CLIENT UNBLOCK @ ERROR"]),
]
# These are answered at once, or soon.
AT_ONCE = [
    "BLPOP q 0.01", "BRPOP q r 0.01", "BLMOVE q r LEFT LEFT 0.01", "BRPOPLPUSH q r 0.01",
    "BLMPOP 0.01 1 q LEFT", "BZPOPMIN z 0.01", "BZPOPMAX z 0.01", "BZMPOP 0.01 1 z MIN",
    "BLPOP full 0", "BLPOP q full 0", "BLPOP text full 0", "BLPOP full text 0", "BZPOPMIN full 0",
    "BLMOVE full text LEFT LEFT 0", "BLPOP q -1", "BLPOP q x", "BLPOP q inf", "BLPOP q nan",
    "BLPOP q 1e300", "BLPOP q 1e16", "BLMPOP x 1 q LEFT", "BLMPOP x 0 q LEFT", "BLMPOP 0 1 q UP",
    "BLMPOP 0 1 full LEFT COUNT 0", "BLMOVE q r UP LEFT x", "BLMOVE text r LEFT LEFT x",
    "BZMPOP 0 1 z UP", "BLPOP q", "BLMOVE q r LEFT LEFT", "BZMPOP 0 2 z MIN", "MULTI", "BLPOP q 0",
    "BLMOVE q r LEFT LEFT 0", "BLMPOP 0 1 q LEFT",
    "BZPOPMIN z 0", "BLPOP full 0", "BRPOPLPUSH q r 0", "EXEC",
    "XREAD BLOCK 10 STREAMS s $", "XREAD BLOCK 0 STREAMS s t 0 0", "XREAD BLOCK 0 STREAMS text $",
    "XREAD BLOCK -1 STREAMS s $", "XREAD BLOCK 0.5 STREAMS s $", "XREAD BLOCK 0 STREAMS s >",
    "XREADGROUP GROUP g c BLOCK 10 STREAMS s >", "XREADGROUP GROUP g c BLOCK 0 STREAMS s 0",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS s t > 0", "XREADGROUP GROUP none c BLOCK 0 STREAMS s >",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS q >", "XREADGROUP GROUP g c BLOCK 0 STREAMS s $",
    "MULTI", "XREAD BLOCK 0 STREAMS s $", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "EXEC",
]
LOOKS = [
    *(look for key in ("q", "r", "z", "other", "full")
      for look in (f"LRANGE {key} 0 -1", f"ZRANGE {key} 0 -1 WITHSCORES")),
    *(look for key in ("s", "t")
      for look in (f"XRANGE {key} - +", f"XINFO GROUPS {key}", f"XPENDING {key} g")),
]


def words(call):
    return [word.encode() for word in call.split()]


class BesideRedisTest(BesideRedis):
    def setUp(self):
        for port in (self.port, self.redis_port):
            self.connect(port).call([b"FLUSHALL"])
        # Otherwise Redis ends a wait 100 ms late.
        self.connect(self.redis_port).call(words("CONFIG SET hz 500"))

    def wait_until_blocked(self, connection, clients):
        """Until so many wait; a command that waits is not answered with that."""
        wait_until(lambda: f"blocked_clients:{clients}" in connection.call([b"INFO", b"clients"]))

    def converse(self, port, protocol, waiting, others):
        waiter, other = self.connect(port, strict=True), self.connect(port, strict=True)
        for connection in (waiter, other):
            connection.call([b"HELLO", protocol])
        other.calls([words(call) for call in ("FLUSHALL", *STREAMS)])
        # What is sent behind it is answered after it.
        waiter.send(encode(*words(waiting)) + encode(b"ECHO", b"behind"))
        self.wait_until_blocked(other, 1)
        replies = [other.call(words(call.replace("@", waiter.id))) for call in others]
        told = [waiter.read(), waiter.read()]
        self.wait_until_blocked(other, 0)
        return told, replies, other.calls([words(look) for look in LOOKS])

    def test_who_waits_is_answered_as_by_redis(self):
        for protocol in (b"2", b"3"):
            for waiting, others in CASES + READERS:
                with self.subTest(waiting=waiting, others=others, protocol=protocol):
                    theirs, ours = (self.converse(port, protocol, waiting, others)
                                    for port in (self.redis_port, self.port))
                    self.assertEqual(theirs, ours)

    def test_what_need_not_wait_is_answered_as_by_redis(self):
        for protocol in (b"2", b"3"):
            answers = []
            for port in (self.redis_port, self.port):
                connection = self.connect(port, strict=True)
                connection.call([b"HELLO", protocol])
                connection.calls([words(call) for call in
                                  ("FLUSHALL", "SET text x", "RPUSH full a b c d e f g h i j",
                                   *STREAMS)])
                answers.append([connection.call(words(call)) for call in AT_ONCE])
            for call, theirs, ours in zip(AT_ONCE, *answers):
                with self.subTest(call=call, protocol=protocol):
                    self.assertEqual(theirs, ours)

    def test_who_has_waited_longest_goes_first_and_who_left_gets_nothing(self):
        for port in (self.redis_port, self.port):
            other = self.connect(port)
            waiters = [self.connect(port) for _ in range(5)]
            for number, waiter in enumerate(waiters):
                waiter.send(encode(b"BLPOP", b"q", b"0"))
                self.wait_until_blocked(other, number + 1)
            waiters[1].close()
            self.wait_until_blocked(other, 4)
            other.call([b"CLIENT", b"KILL", b"ID", waiters[3].id.encode()])
            self.wait_until_blocked(other, 3)
            other.call([b"RPUSH", b"q", b"a", b"b", b"c", b"d"])
            self.assertEqual([waiters[i].read() for i in (0, 2, 4)],
                             ['["q", "a"]', '["q", "b"]', '["q", "c"]'])
            self.assertEqual(other.call([b"LRANGE", b"q", b"0", b"-1"]), '["d"]')


class Workers(ClusterTest):
    """Jobs are done once each, whatever becomes of the leader."""

    JOBS = 600

    def setUp(self):
        super().setUp()
        self.done = collections.Counter()
        self.lock = threading.Lock()
        self.failures = []

    def connect(self, node):
        return redis.Redis(port=self.ports[node], decode_responses=True,
                           socket_timeout=2 * FAIL_OVER_SECONDS)

    def finish(self, job):
        with self.lock:
            self.done[job] += 1

    def count(self):
        with self.lock:
            return len(self.done)

    def start(self, work, *arguments):
        def run():
            try:
                work(*arguments)
            except Exception as error:  # told by the test
                self.failures.append(error)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def push(self, node, jobs):
        client = self.connect(node)
        for job in jobs:
            client.rpush("jobs", job)

    def take(self, node):
        """At most once: what a client had when it died is gone with it. This one does not die."""
        client = self.connect(node)
        while (found := client.blpop(["urgent", "jobs"], timeout=0)) != ("urgent", "stop"):
            self.finish(found[1])

    def take_safely(self, number, node):
        """What it has taken is in a list of its own until it is done, so it may lose its node."""
        mine = f"doing:{number}"
        seen = set()
        while True:
            client = self.connect(node)
            try:
                for job in client.lrange(mine, 0, -1):
                    if job not in seen:
                        self.finish(job)
                    client.lrem(mine, 1, job)
                while (job := client.blmove("jobs", mine, 0, "LEFT", "RIGHT")) != "stop":
                    seen.add(job)
                    self.finish(job)
                    client.lrem(mine, 1, job)
                return
            except (redis.ConnectionError, redis.TimeoutError):
                node = (node + 1) % len(self.ports)
                time.sleep(0.05)

    def test_jobs_are_done_once_while_leaders_die(self):
        leader = self.cluster.leader()
        alive = [node for node in range(3) if node != leader]
        takers = [self.start(self.take, node) for node in alive * 2]
        movers = [self.start(self.take_safely, number, node)
                  for number, node in enumerate([leader, leader, *alive])]
        pushers = [self.start(self.push, node, [f"{node}-{i}" for i in range(self.JOBS // 2)])
                   for node in alive]
        wait_until(lambda: self.count() >= self.JOBS / 4 or self.failures, seconds=120)
        self.cluster.kill_leader()
        for thread in pushers:
            thread.join(2 * FAIL_OVER_SECONDS)
        wait_until(lambda: self.count() >= self.JOBS or self.failures, "all jobs are done")
        client = self.connect(alive[0])
        client.rpush("urgent", *["stop"] * len(takers))
        for thread in takers:
            thread.join(FAIL_OVER_SECONDS)
        client.rpush("jobs", *["stop"] * len(movers))
        for thread in movers:
            thread.join(FAIL_OVER_SECONDS)
        self.assertEqual(self.failures, [])
        self.assertEqual([thread for thread in [*takers, *movers] if thread.is_alive()], [])
        self.assertEqual(len(self.done), self.JOBS)
        self.assertEqual([job for job, times in self.done.items() if times != 1], [])

    def test_a_leader_that_stops_sends_its_clients_away_and_the_others_wait_on(self):
        leader = self.cluster.leader()
        waiting = [socket.create_connection(("127.0.0.1", port), FAIL_OVER_SECONDS)
                   for port in self.ports]
        for node, one in enumerate(waiting):
            self.addCleanup(one.close)
            one.sendall(encode(b"BLPOP", b"q", b"0"))
            wait_until(lambda: self.connect(node).info("clients")["blocked_clients"])
        self.cluster.nodes[leader].process.stop()
        told = waiting.pop(leader).makefile("rb").read()
        self.assertRegex(told, rb"^-UNBLOCKED [^\r]*\r\n$")
        client = self.connect((leader + 1) % 3)
        client.rpush("q", "a", "b", "c")
        self.assertEqual({one.recv(100).split(b"\r\n")[4] for one in waiting}, {b"a", b"b"})
        self.assertEqual(client.lrange("q", 0, -1), ["c"])

    def line_up(self, nodes):
        """One waiter at each of these nodes, each clearly later than the one before."""
        waiters = []
        for place, node in enumerate(nodes):
            waiter, observer = TextClient(self.ports[node]), self.connect(node)
            self.addCleanup(waiter.close)
            waiter.send(encode(b"BLPOP", b"q", b"0"))
            waiters.append(waiter)
            count = nodes[:place + 1].count(node)
            wait_until(lambda: observer.info("clients")["blocked_clients"] >= count)
            self.let_waiters_reach_the_leader([node], seconds=0.2)
        return waiters

    def let_waiters_reach_the_leader(self, nodes, seconds):
        """No node shows the leader's queue. Writes go the same way, and are slow when the machine
        or a disk is."""
        clients = [self.connect(node) for node in nodes]
        for _ in range(4):
            for client in clients:
                client.incr("meanwhile")
            time.sleep(seconds / 4)

    def assert_served_in_order(self, waiters, node):
        """By single elements, and by several at once."""
        client = self.connect(node)
        client.rpush("q", 0)
        client.rpush("q", 1)
        client.rpush("q", *range(2, len(waiters)), "left")
        self.assertEqual([waiter.read() for waiter in waiters],
                         [f'["q", "{i}"]' for i in range(len(waiters))])
        self.assertEqual(client.lrange("q", 0, -1), ["left"])

    def test_who_has_waited_longest_goes_first_at_whichever_node(self):
        leader = self.cluster.leader()
        waiters = self.line_up([(leader + step) % 3 for step in (1, 2, 0, 2, 1, 0)])
        self.assert_served_in_order(waiters, self.follower())

    def test_who_has_waited_longest_goes_first_under_the_next_leader(self):
        leader = self.cluster.leader()
        one, other = (leader + 1) % 3, (leader + 2) % 3
        # Whichever of the two leads next, its own waiters are back first, and some have waited
        # less.
        waiters = self.line_up([one, other, leader, other, one, other, one])
        self.cluster.kill(leader)
        del waiters[2]  # it went with its node, and takes nothing
        self.let_waiters_reach_the_leader([one, other], seconds=1)
        self.assert_served_in_order(waiters, one)

    def test_thousands_wait_at_all_nodes(self):
        count = 2000
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        sockets = [socket.create_connection(("127.0.0.1", self.ports[i % 3]), 30)
                   for i in range(count)]
        for one in sockets:
            self.addCleanup(one.close)
            one.sendall(encode(b"BLPOP", b"q", b"0"))
        clients = [self.connect(node) for node in range(3)]
        wait_until(lambda: sum(one.info("clients")["blocked_clients"] for one in clients) >= count)
        clients[0].rpush("q", *range(count + 1))
        selector = selectors.DefaultSelector()
        for one in sockets:
            selector.register(one, selectors.EVENT_READ)
        replies = {}
        while len(replies) < count:
            ready = selector.select(FAIL_OVER_SECONDS)
            self.assertTrue(ready, f"only {len(replies)} were served")
            for key, _ in ready:
                replies[key.fileobj] = key.fileobj.recv(100)
                selector.unregister(key.fileobj)
        elements = {int(reply.split(b"\r\n")[4]) for reply in replies.values()}
        self.assertEqual(elements, set(range(count)))
        self.assertEqual(clients[0].lrange("q", 0, -1), [str(count)])


if __name__ == "__main__":
    main()
