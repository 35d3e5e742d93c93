#!/usr/bin/env tests/run
"""The typed API of a cluster that is split into several groups, and whose slots move.

usage: shards_test.py SYNCHRODB_GRPC SERVER CLI
"""

import binascii
import itertools
import json
import signal
import threading

import grpc

from grpc_support import GrpcCase, GrpcServer, main, v1
from support.case import Case
from support.wait import DEADLINE, wait_until

CODES = grpc.StatusCode
# One in each third of the slots.
KEYS = (b"b", b"c", b"a")


def slot_of(key):
    return binascii.crc_hqx(key, 0) % 16384


def increment(key):
    return v1.Operation(key=key, hash_increment={"name": b"n", "by": 1})


def get(key):
    return v1.Operation(key=key, get={})


def changes_of(watch):
    """Each change with its message."""
    for message in watch:
        assert not message.missed
        for change in message.changes:
            yield change, message


class Shards(Case):
    failure = GrpcCase.failure

    def setUp(self):
        super().setUp()
        self.nodes = self.cluster(3)
        self.leader_of(self.nodes)
        # Each asks a node of its own, so that what one has learnt is news to the others.
        self.databases = [GrpcServer(self, [node.rpc_port]).started().database()
                          for node in self.nodes]
        self.database = self.databases[0]

    def split(self):
        self.nodes[0].cli("cluster", "split", "3")

    def move(self, key, group):
        self.nodes[1].cli("cluster", "move", str(slot_of(key)), str(group))

    def open_session(self):
        return self.database.OpenSession(v1.OpenSessionRequest(), timeout=DEADLINE).session

    def put(self, key, value):
        return self.database.Put(v1.PutRequest(key=key, value=value), timeout=DEADLINE).version

    def watch(self, database, after=None):
        watch = database.Watch(v1.WatchRequest(after=after), timeout=4 * DEADLINE)
        self.addCleanup(watch.cancel)
        return watch

    def entries(self):
        """In the logs of all groups."""
        since = next(self.database.Scan(v1.ScanRequest(limit=1), timeout=DEADLINE)).since
        return since.index + sum(since.others)

    def fill_hash(self, key, mebibytes):
        with self.nodes[0].client() as client:
            for field in range(mebibytes * 16):
                client.call("HSET", key, b"%d" % field, bytes(64 << 10))

    def memory_bytes(self):
        groups = json.loads(self.nodes[0].cli("cluster", "groups", "--json"))["groups"]
        return sum(group["memory_bytes"] for group in groups)

    def counts(self, database, request):
        answer = database.Transact(request, timeout=DEADLINE)
        return [int(result.fields[0].value) for result in answer.results]

    def test_a_named_write_counts_once_wherever_its_keys_go(self):
        session = self.open_session()

        def write(sequence, *keys):
            return v1.TransactRequest(operations=map(increment, keys),
                                      id=v1.WriteId(session=session, sequence=sequence))

        self.assertEqual(self.counts(self.database, write(1, *KEYS)), [1, 1, 1])
        self.split()
        steps = [(write(1, *KEYS), [1, 1, 1]), (write(2, b"a"), [2]), (write(3, b"c"), [2]),
                 (write(4, *KEYS), [2, 3, 3]), (write(9, b"b"), [3])]
        for (request, expected), group in zip(steps, itertools.cycle((2, 1, 3))):
            self.assertEqual(self.counts(self.database, request), expected)
            self.move(request.operations[0].key, group)
            for database in self.databases:
                self.assertEqual(self.counts(database, request), expected)
        for database in self.databases:
            self.assertEqual(self.failure(database.Transact, write(8, b"a"))[:2],
                             (CODES.FAILED_PRECONDITION, "not-executed"))

        self.assertEqual(self.counts(self.database, write(10, b"a")), [4])
        self.databases[1].CloseSession(v1.CloseSessionRequest(session=session), timeout=DEADLINE)
        for database in self.databases:
            code, _, why = self.failure(database.Transact, write(11, b"a"))
            self.assertEqual(code, CODES.FAILED_PRECONDITION)
            self.assertIn("SESSIONEXPIRED", why)

    def test_a_transaction_over_groups_tells_the_versions_that_its_keys_have(self):
        self.split()
        for _ in range(20):  # the first group's log gets ahead of the coordinator's
            before = self.put(b"b", b"old")
        request = v1.TransactRequest(
            conditions=[v1.KeyCondition(key=b"b", condition={"version": before})],
            operations=[v1.Operation(key=key, put={"value": b"new"}) for key in KEYS])
        told = [result.record.version
                for result in self.database.Transact(request, timeout=DEADLINE).results]
        self.assertGreater(told[0], before)
        read = self.databases[1].Read(v1.ReadRequest(operations=map(get, KEYS)), timeout=DEADLINE)
        self.assertEqual([(result.record.value, result.record.version) for result in read.results],
                         [(b"new", version) for version in told])
        self.assertFalse(self.database.Transact(request, timeout=DEADLINE).applied)

    def test_a_watch_sees_each_write_in_order_through_a_split_moves_and_a_change_of_server(self):
        watch = self.watch(self.databases[1])
        next(watch)
        written, stop = {key: [] for key in KEYS}, threading.Event()

        def write():
            for value, key in enumerate(itertools.cycle(KEYS)):
                written[key].append((b"%d" % value, self.put(key, b"%d" % value)))
                if stop.wait(0.002):
                    return

        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.split()
            for key, group in itertools.product(KEYS, (3, 1, 2)):
                self.move(key, group)
        finally:
            stop.set()
            writer.join()

        seen, left = {key: [] for key in KEYS}, sum(map(len, written.values()))
        self.assertGreater(left, 30)
        for database in itertools.cycle(self.databases):
            message = next(message for message in watch if message.changes or message.missed)
            self.assertFalse(message.missed)
            for change in message.changes:
                seen[change.put.key].append((change.put.value, change.version))
            left -= len(message.changes)
            if left <= 0:
                break
            watch.cancel()
            watch = self.watch(database, message.position)
        self.assertEqual(seen, written)

    def test_a_scan_gives_each_key_once_while_slots_move_and_a_watch_follows_it(self):
        keys = [b"key:%d" % i for i in range(300)]
        puts = [v1.Operation(key=key, put={"value": key}) for key in keys]
        self.database.Transact(v1.TransactRequest(operations=puts), timeout=DEADLINE)
        self.split()
        found, place = [], None
        for turn in itertools.count():
            request = v1.ScanRequest(limit=70, **{"from": place})
            pages = list(self.databases[turn % 3].Scan(request, timeout=DEADLINE))
            found += [(record.key, record.value) for page in pages for record in page.records]
            if turn == 0:
                self.put(keys[0], keys[0])
            if not pages[-1].HasField("next"):
                break
            place = pages[-1].next
            self.nodes[0].cli("cluster", "move", f"{turn * 3000}-{turn * 3000 + 3500}", "2")
        self.assertEqual(sorted(found), sorted(zip(keys, keys)))

        self.database.Delete(v1.DeleteRequest(key=keys[0]), timeout=DEADLINE)
        changes = changes_of(self.watch(self.databases[2], pages[-1].since))
        self.assertEqual(next(changes)[0].put.key, keys[0])
        self.assertEqual(next(changes)[0].deleted, keys[0])

    def test_a_write_without_a_name_takes_one_entry_whichever_group_came_before(self):
        self.split()
        for key in KEYS * 2:  # the server learns where they are
            self.put(key, b"x")
        before = self.entries()
        for key in KEYS * 50:
            self.put(key, b"x")
        self.assertIn(self.entries() - before, range(150, 200))

    def test_a_read_over_groups_takes_no_entry(self):
        self.split()
        versions = [self.put(key, key) for key in KEYS]
        before = self.entries()
        for _ in range(20):
            read = self.database.Read(v1.ReadRequest(operations=map(get, KEYS)), timeout=DEADLINE)
            self.assertEqual([result.record.version for result in read.results], versions)
        self.assertLess(self.entries() - before, 20)  # locks would take 100

    def test_no_idle_session_keeps_the_keys_of_a_large_transaction(self):
        self.split()
        self.fill_hash(b"b", 4)
        request = v1.TransactRequest(operations=map(increment, KEYS))
        self.assertEqual(self.counts(self.database, request), [1, 1, 1])
        self.databases[1].Delete(v1.DeleteRequest(key=b"b"), timeout=DEADLINE)
        wait_until(lambda: self.memory_bytes() < 1 << 20, lambda: f"{self.memory_bytes()} bytes")

    def test_a_write_that_is_too_large_is_unknown_while_an_earlier_attempt_is_on_its_way(self):
        self.split()
        self.fill_hash(b"b", 9)
        request = v1.TransactRequest(operations=map(increment, KEYS))
        self.assertEqual(self.failure(self.database.Transact, request)[1], "not-executed")
        stalled = self.leader_of(self.nodes)  # a server stays with the leader
        others = [node.rpc_port for node in self.nodes if node is not stalled]
        database = GrpcServer(self, [stalled.rpc_port, *others]).started().database()
        database.Put(v1.PutRequest(key=b"b{b}", value=b"opens a session"), timeout=DEADLINE)
        stalled.process.send(signal.SIGSTOP)
        self.addCleanup(stalled.process.send, signal.SIGCONT)
        self.assertEqual(self.failure(database.Transact, request)[1], "unknown")

    def test_a_read_of_a_large_key_that_keeps_changing_is_not_invalid(self):
        self.split()
        self.fill_hash(b"b", 9)
        stop = threading.Event()

        def write(client):
            while not stop.is_set():
                client.call("HINCRBY", "b", "n", "1")

        for node in self.nodes:
            writer = threading.Thread(target=write, args=(node.client(),))
            writer.start()
            self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        read = v1.ReadRequest(operations=[v1.Operation(key=key, hash_get={}) for key in KEYS])
        for _ in range(5):
            try:
                self.database.Read(read, timeout=1)
            except grpc.RpcError as error:
                self.assertNotEqual(error.code(), CODES.INVALID_ARGUMENT, error.details())

    def test_a_position_that_the_cluster_has_not_reached_is_told_as_missed(self):
        self.split()
        now = next(self.database.Scan(v1.ScanRequest(limit=1), timeout=DEADLINE)).since
        far = 10**6  # as a position from before a restore may be
        for after in (v1.Position(index=far, others=now.others),
                      v1.Position(index=now.index, others=[far, now.others[1]]),
                      v1.Position(index=now.index, others=[*now.others, far])):
            watch = self.watch(self.database, after)
            next(watch)
            self.assertTrue(next(watch).missed)
            for key in KEYS:
                self.put(key, b"x")
            changes = itertools.islice(changes_of(watch), len(KEYS))
            self.assertCountEqual([change.put.key for change, _ in changes], KEYS)

    def test_a_flush_is_told_as_missed(self):
        self.split()
        self.put(b"a", b"1")
        watch = self.watch(self.database)
        next(watch)
        with self.nodes[0].client() as client:
            self.assertEqual(client.call("FLUSHALL"), "OK")
        message = next(message for message in watch if message.changes or message.missed)
        self.assertTrue(message.missed)

    def test_a_position_that_nobody_told_is_refused(self):
        request = v1.WatchRequest(after=v1.Position(index=1, others=[1] * 1024))
        watch = self.database.Watch(request, timeout=DEADLINE)
        with self.assertRaises(grpc.RpcError) as raised:
            next(watch)  # no message says that it has begun
        self.assertEqual(raised.exception.code(), CODES.INVALID_ARGUMENT)


if __name__ == "__main__":
    main()
