"""Commands that are large or take long: others are served meanwhile, no leader is lost over them,
and what is too large is refused before it has been sent."""

import select
import socket
import threading
import time
from pathlib import Path

from edge_support import ClientCase
from long_suite import long
from support.case import Server, main
from support.processes import free_ports
from support.resp import Client, ReplyError, encode
from support.wait import wait_until

MIB = 1 << 20
LIMIT = 32 * MIB  # of a command


def page_faults(server):
    """Minor ones, of the loop's thread."""
    stat = Path(f"/proc/{server.process.pid}/task/{server.process.pid}/stat").read_text()
    return int(stat.rpartition(")")[2].split()[7])


class TooLarge(ClientCase):
    def refused(self, client, announced, rest, words):
        """Refused at the announcement; the connection goes on behind the rest."""
        client.send(announced)
        with self.assertRaisesRegex(ReplyError, words):
            client.reply()
        client.send(rest)
        self.assertEqual(client.call("ECHO", "next"), b"next")

    def test_a_value_is_refused_where_it_is_announced(self):
        server = self.server()
        with self.steady(server, longest=20):  # a busy machine takes its time
            client = server.client()
            for size in (LIMIT + 1, 3 * LIMIT):
                self.refused(client, b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n" % size,
                             b"x" * size + b"\r\n",
                             f"invalid bulk length: {size} bytes of at most {LIMIT}")
            # Together with its key it is too large.
            size = LIMIT - 3
            self.refused(client, b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n" % size,
                         b"x" * size + b"\r\n", "the request is too large")
            self.assertIsNone(client.call("GET", "k"))
            size = LIMIT - 100
            self.assertEqual(client.call("SET", "k", b"x" * size), "OK")
            self.assertEqual(client.call("STRLEN", "k"), size)

    def test_a_client_that_sends_all_before_it_reads(self):
        client = self.server().client()
        pairs = [b"$1\r\na\r\n$1\r\nb\r\n"] * 600_000
        client.send(b"*1200001\r\n$4\r\nMSET\r\n" + b"".join(pairs) + encode("PING"))
        with self.assertRaisesRegex(ReplyError, "1200001 arguments of at most 1048576"):
            client.reply()
        self.assertEqual(client.reply(), "PONG")
        self.assertIsNone(client.call("GET", "a"))

    def test_a_transaction_that_lacks_a_command_is_not_executed(self):
        client = self.server().client()
        client.call("MULTI")
        client.call("SET", "a", "1")
        self.assertIn("too large", client.error("SET", "b", "x" * (LIMIT - 1)))
        self.assertIn("EXECABORT", client.error("EXEC"))
        self.assertIsNone(client.call("GET", "a"))

    def test_the_reason_arrives_although_much_is_unread(self):
        """A connection that is closed with input unread is reset, and takes the reply with it."""
        server = self.server()
        with Client(server.port) as client:
            client.send(b"*x\r\n" + b"x" * (8 * MIB))
            self.assertEqual(client.rest(), b"-ERR Protocol error: invalid multibulk length\r\n")

    def test_a_configuration_that_promises_more_goes_on_working(self):
        server = self.server("--proto-max-bulk-len", "512mb")
        client = server.client()
        self.assertEqual(client.call("CONFIG", "GET", "proto-max-bulk-len")[1], b"536870912")
        size = 2 * LIMIT
        self.refused(client, b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n" % size, b"x" * size + b"\r\n",
                     "the request is too large")


class SlowWay:
    """Stands before a node's port, and passes so many bytes a second on, each way."""

    def __init__(self, case, port, bytes_per_second):
        self.port = port
        self.rate = bytes_per_second
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.ends = [self.listener]
        case.addCleanup(self.close)
        self.start(self.accept)

    @staticmethod
    def start(work, *arguments):
        threading.Thread(target=work, args=arguments, daemon=True).start()

    def accept(self):
        try:
            while True:
                near = self.listener.accept()[0]
                self.ends.append(near)
                try:
                    far = socket.create_connection(("127.0.0.1", self.port))
                except ConnectionRefusedError:  # the node does not listen yet
                    near.close()
                    continue
                self.ends.append(far)
                for end in (near, far):
                    end.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
                    end.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 16)
                self.start(self.pass_on, near, far)
                self.start(self.pass_on, far, near)
        except OSError:
            pass

    def pass_on(self, source, target):
        try:
            while got := source.recv(1 << 15):
                time.sleep(len(got) / self.rate)
                target.sendall(got)
        except OSError:
            pass
        for end in (source, target):
            end.close()

    def close(self):
        for end in self.ends:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
            end.close()


class LongWork(ClientCase):
    def term(self, nodes):
        return max(node.metric("raft_term") for node in nodes)

    def test_no_leader_is_lost_over_it(self):
        nodes = self.cluster(3)
        leader = self.leader_of(nodes)
        client = leader.client(timeout=60)
        term = self.term(nodes)
        with self.steady(leader, longest=20):
            for size in (5, 20, 30):
                self.assertEqual(client.call("SET", "large", b"x" * (size * MIB)), "OK")
                self.assertEqual(client.call("STRLEN", "large"), size * MIB)
            for begin in range(0, 300_000, 100_000):
                keys = range(begin, begin + 100_000)
                self.assertEqual(client.call("MSET", *(w for n in keys for w in (f"k{n}", n))),
                                 "OK")
            self.assertGreaterEqual(len(client.call("KEYS", "*")), 300_000)
            self.assertEqual(client.call("DEL", *(f"k{n}" for n in range(300_000))), 300_000)
            self.assertEqual(client.call("FLUSHALL"), "OK")
        self.assertEqual(self.term(nodes), term)

    def test_a_follower_gives_large_replies_that_contain_the_last_write(self):
        nodes = self.cluster(3)
        leader = self.leader_of(nodes)
        writer = leader.client(timeout=60)
        client = next(node for node in nodes if node is not leader).client(timeout=60)
        elements = [b"%d" % n for n in range(40_002)]
        writer.call("RPUSH", "list", *range(40_000))
        writer.call("RPUSH", "list", 40_000)
        self.assertEqual(client.call("LRANGE", "list", 0, -1), elements[:-1])
        for command in (["MULTI"], ["RPUSH", "list", 40_001], ["LRANGE", "list", 0, -1]):
            client.call(*command)
        self.assertEqual(client.call("EXEC"), [40_002, elements])
        self.assertEqual(client.call("LPOP", "list", 20_000), elements[:20_000])
        self.assertEqual(writer.call("LLEN", "list"), 20_002)
        self.assertEqual(client.call("BLMPOP", 0, 1, "list", "LEFT", "COUNT", 30_000),
                         [b"list", elements[20_000:]])

    @long
    def test_a_blocking_pop_at_a_follower_gets_more_than_fits_a_frame(self):
        nodes = self.cluster(3, "--command-timeout-ms", "60000")
        leader = self.leader_of(nodes)
        client = next(node for node in nodes if node is not leader).client(timeout=60)
        elements = [bytes([n]) * MIB for n in range(70)]
        for element in elements:
            client.call("RPUSH", "list", element)
        popped = client.call("BLMPOP", 0, 1, "list", "LEFT", "COUNT", 99)
        self.assertTrue(popped == [b"list", elements])

    def test_messages_between_nodes_reuse_their_memory(self):
        nodes = self.cluster(3)
        leader = self.leader_of(nodes)
        client = next(node for node in nodes if node is not leader).client(timeout=60)
        if b"mem_allocator:jemalloc" not in client.call("INFO", "memory"):
            self.skipTest("a sanitizer brings its own allocator")
        pages, calls = 25, 400
        before = page_faults(leader)
        for _ in range(calls):  # the leader executes a script, and sends its reply to the follower
            reply = client.call("EVAL", "return string.rep('x', ARGV[1])", 0, pages * 4096)
            self.assertEqual(len(reply), pages * 4096)
        self.assertLess(page_faults(leader) - before, calls * pages / 4)

    def test_other_keys_are_served_during_a_long_command(self):
        server = self.server()
        slow, other = server.client(timeout=120), server.client(timeout=120)
        slow.send(encode("EVAL_RO", "for i = 1, 1e8 do end", 0))
        served = 0
        while not select.select([slow.socket], [], [], 0)[0]:
            served += 1
            self.assertEqual(other.call("INCR", "count"), served)
            self.assertEqual(other.call("GET", "count"), b"%d" % served)
        self.assertIsNone(slow.reply())
        self.assertGreater(served, 3)
        self.assertEqual(other.call("INCR", "count"), served + 1)

    def test_a_job_queue_goes_on_during_a_long_command(self):
        server = self.server()
        slow, producer, worker = (server.client(timeout=120) for _ in range(3))
        slow.send(encode("EVAL_RO", "for i = 1, 1e8 do end", 0))
        enqueue = ("redis.call('publish', 'news', ARGV[1]) "
                   "return redis.call('rpush', 'jobs', ARGV[1])")
        served = 0
        while not select.select([slow.socket], [], [], 0)[0]:
            served += 1
            self.assertIsNone(worker.call("BLPOP", "jobs", 0.001))
            worker.send(encode("BLPOP", "jobs", 0))
            self.assertEqual(producer.call("EVAL", enqueue, 0, served), 1)
            self.assertEqual(worker.reply(), [b"jobs", b"%d" % served])
        self.assertGreater(served, 3)

    def test_a_message_during_a_long_command_reaches_who_had_subscribed(self):
        server = self.server()
        slow, publisher, early, late = (server.client(timeout=120) for _ in range(4))
        early.call("SUBSCRIBE", "news")
        slow.send(encode("EVAL_RO", "for i = 1, 1e8 do end", 0))
        publisher.call("SET", "key", "by now the script runs")
        self.assertEqual(publisher.call("PUBLISH", "news", "first"), 1)
        late.send(encode("SUBSCRIBE", "news"))
        self.assertEqual(early.call("UNSUBSCRIBE"), [b"message", b"news", b"first"])
        self.assertEqual(late.reply(), [b"subscribe", b"news", 1])
        publisher.call("PUBLISH", "news", "second")
        self.assertEqual(late.reply(), [b"message", b"news", b"second"])

    @long
    def test_a_follower_delivers_a_message_before_it_ends_a_subscription(self):
        nodes = self.cluster(3)
        leader = self.leader_of(nodes)
        follower = next(node for node in nodes if node is not leader)
        slow, publisher, subscriber = (node.client(timeout=120)
                                       for node in (leader, follower, follower))
        for part in range(3):
            slow.call("EVAL", "for i = 1, 1e5 do redis.call('zadd', 'big', i, ARGV[1] .. i) end", 0,
                      f"{part}:")
        slow.send(encode("ZUNIONSTORE", "copy", 2, "big", "big"))
        over = False
        while not over:
            over = bool(select.select([slow.socket], [], [], 0.05)[0])
            subscriber.call("SUBSCRIBE", "news")
            self.assertEqual(publisher.call("PUBLISH", "news", "text"), 1)
            self.assertEqual(subscriber.call("UNSUBSCRIBE"), [b"message", b"news", b"text"])
            self.assertEqual(subscriber.reply(), [b"unsubscribe", b"news", 0])

    def test_a_follower_asks_only_once_for_a_slow_read(self):
        nodes = self.cluster(3, "--command-timeout-ms", "100000")
        leader = self.leader_of(nodes)
        client = next(node for node in nodes if node is not leader).client(timeout=120)
        client.call("EVAL_RO",
                    "redis.call('get', 'absent') local n = 0 for i = 1, 1.1e8 do n = n % 7 end", 0)
        self.assertIn(b"keyspace_misses:1\r", leader.client().call("INFO", "stats"))

    def test_watch_takes_time_in_proportion_to_its_keys(self):
        client = self.server().client(timeout=30)  # to compare each with each takes minutes
        self.assertEqual(client.call("WATCH", *range(400_000)), "OK")
        client.call("SET", 399_999, "changed")
        client.call("MULTI")
        self.assertIsNone(client.call("EXEC"))

    def test_a_large_entry_over_a_slow_way(self):
        """It takes longer than an election timeout, and all else that is sent waits behind it."""
        ports = [free_ports(4) for _ in range(3)]
        ways = [SlowWay(self, each[1], 1_500_000) for each in ports]
        members = ",".join(f"{i + 1}={way.address}" for i, way in enumerate(ways))
        nodes = [Server(self, "--initial-cluster", members, "--advertise-rpc-port",
                        ways[i].address.split(":")[1], node=i + 1, ports=ports[i]).start()
                 for i in range(3)]
        for node in nodes:
            node.await_ready()
        leader = self.leader_of(nodes)
        term = self.term(nodes)
        begin = time.monotonic()
        self.assertEqual(leader.client().call("SET", "large", b"x" * 4_000_000), "OK")
        self.assertGreater(time.monotonic() - begin, 1)
        self.assertEqual(self.term(nodes), term)

    def test_writes_wait_for_room_rather_than_being_refused(self):
        nodes = self.cluster(3)
        leader = self.leader_of(nodes)
        failures = []

        def write(name, size):
            try:
                with Client(leader.port, timeout=60) as client:
                    for _ in range(3):
                        client.call("SET", name, b"x" * size)
            except (ReplyError, OSError) as error:
                failures.append((name, error))

        sizes = [20 * MIB, 17 * MIB, 9 * MIB] + [10] * 10
        writers = [threading.Thread(target=write, args=(f"key{i}", size))
                   for i, size in enumerate(sizes)]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join()
        self.assertEqual(failures, [])

    def test_nobody_sees_half_a_command(self):
        server = self.server()
        client = server.client(timeout=60)
        keys = [f"k{n}" for n in range(100_000)]
        seen = set()
        stop = threading.Event()

        def look():
            with Client(server.port) as other:
                while not stop.is_set():
                    seen.add(tuple(other.call("MGET", keys[0], keys[50_000], keys[-1])))

        looking = threading.Thread(target=look)
        looking.start()
        try:
            for value in range(4):
                client.call("MSET", *(word for key in keys for word in (key, value)))
            client.call("DEL", *keys)
        finally:
            stop.set()
            looking.join()
        self.assertGreater(len(seen), 1)
        self.assertTrue(all(len(set(values)) == 1 for values in seen), seen)


class Memory(ClientCase):
    def test_the_log_in_memory_is_bounded_in_bytes(self):
        server = self.server()
        client = server.client(timeout=60)
        for _ in range(80):
            client.call("SET", "key", b"x" * (4 * MIB))
        wait_until(lambda: server.resident_kib() < 200 * 1024,
                   lambda: f"{server.resident_kib()} KiB are resident")

    def test_sessions_do_not_keep_large_replies(self):
        nodes = self.cluster(3)
        leader = self.leader_of(nodes)
        workers = [node.client(timeout=60) for node in nodes for _ in range(3)]
        for worker in workers:
            worker.send(encode("BLPOP", "jobs", 0))
        producer = leader.client(timeout=60)
        for _ in workers:
            producer.call("RPUSH", "jobs", b"x" * MIB)
        for worker in workers:
            self.assertEqual(len(worker.reply()[1]), MIB)
        for node in nodes:
            node.client().call("SET", "key", b"x" * MIB)
            self.assertEqual(len(node.client().call("GETDEL", "key")), MIB)
        wait_until(lambda: leader.metric("memory_bytes") < MIB,
                   lambda: f"an empty database holds {leader.metric('memory_bytes')} bytes")

    def test_flushall_gives_the_memory_back_to_an_idle_node(self):
        server = self.server()
        client = server.client(timeout=60)
        before = server.resident_kib()
        for begin in range(0, 400_000, 50_000):
            client.call("MSET", *(word for n in range(begin, begin + 50_000)
                                  for word in (f"key:{n}", "x" * 100)))
        full = server.resident_kib()
        client.call("FLUSHALL")
        wait_until(lambda: server.resident_kib() < (before + full) / 2,  # the log stays
                   lambda: f"{before} KiB at first, {full} full, {server.resident_kib()} now")


if __name__ == "__main__":
    main()
