#!/usr/bin/env tests/run
"""Each call of synchrodb_v1.proto, with Python's gRPC: what it does, and how it refuses.

usage: database_test.py SYNCHRODB_GRPC SERVER CLI
"""

import signal
import threading
import time

import grpc

from grpc_support import GrpcCase, GrpcServer, main, outcome_of, v1
from support.case import Case
from support.wait import wait_until

Code = grpc.StatusCode
# The health protocol is spelled in bytes, so that the tests do not share the server's schema of it.
HEALTH = {b"\x08\x01": "serving", b"\x08\x02": "not serving", b"\x08\x03": "unknown service"}


def health_request(service):
    return b"\x0a" + bytes([len(service)]) + service if service else b""


class Keys(GrpcCase):
    def put(self, key, value, **more):
        return self.database.Put(v1.PutRequest(key=key, value=value, **more))

    def value(self, key):
        answer = self.database.Get(v1.GetRequest(key=key))
        return answer.record.value if answer.HasField("record") else None

    def test_what_is_put_is_got_and_deleted(self) -> None:
        every_byte = bytes(range(256))
        put = self.put(every_byte, every_byte)
        self.assertTrue(put.applied)
        for consistency in v1.Consistency.values():
            got = self.database.Get(v1.GetRequest(key=every_byte, consistency=consistency)).record
            self.assertEqual((got.key, got.value, got.version),
                             (every_byte, every_byte, put.version))
            self.assertFalse(got.HasField("expires_at_ms"))
        self.assertEqual(self.database.Delete(v1.DeleteRequest(key=every_byte)),
                         v1.DeleteResponse(applied=True, existed=True))
        self.assertEqual(self.database.Delete(v1.DeleteRequest(key=every_byte)),
                         v1.DeleteResponse(applied=True))
        self.assertIsNone(self.value(every_byte))

    def test_conditions_decide(self) -> None:
        version = self.put(b"k", b"1").version
        holds = [{"exists": True}, {"value": b"1"}, {"version": version}]
        fails = [{"exists": False}, {"value": b"2"}, {"version": version + 1}, {"version": 0}]
        for condition in fails:
            self.assertEqual(self.put(b"k", b"x", condition=v1.Condition(**condition)),
                             v1.PutResponse(), condition)
            self.assertEqual(
                self.database.Delete(v1.DeleteRequest(key=b"k",
                                                      condition=v1.Condition(**condition))),
                v1.DeleteResponse(), condition)
        for condition in holds:
            transaction = v1.TransactRequest(
                conditions=[v1.KeyCondition(key=b"k", condition=v1.Condition(**condition))])
            self.assertTrue(self.database.Transact(transaction).applied, condition)
        self.assertEqual(self.value(b"k"), b"1")

    def test_compare_and_set(self) -> None:
        def swap(**change):
            return self.database.CompareAndSet(v1.CompareAndSetRequest(key=b"k", **change)).applied

        self.assertFalse(swap(expected=b"", value=b"x"))  # empty is not absent
        self.assertTrue(swap(value=b""))
        self.assertFalse(swap(value=b"x"))
        self.assertTrue(swap(expected=b"", value=b"2"))
        self.assertEqual(self.value(b"k"), b"2")
        self.assertTrue(swap(expected=b"2"))
        self.assertIsNone(self.value(b"k"))

    def test_a_transaction_is_all_or_nothing(self) -> None:
        operations = [
            v1.Operation(key=b"a", put=v1.Operation.Put(value=b"1")),
            v1.Operation(key=b"a", get=v1.Operation.Get()),
            v1.Operation(key=b"b", delete=v1.Operation.Delete()),
        ]
        done = self.database.Transact(v1.TransactRequest(operations=operations))
        self.assertTrue(done.applied)
        put, got, deleted = done.results
        self.assertEqual((got.found, got.record.value, got.record.version),
                         (True, b"1", put.record.version))
        self.assertFalse(deleted.found)
        absent = v1.KeyCondition(key=b"a", condition=v1.Condition(exists=False))
        refused = self.database.Transact(v1.TransactRequest(
            conditions=[absent], operations=[v1.Operation(key=b"a", delete=v1.Operation.Delete())]))
        self.assertEqual(refused, v1.TransactResponse())
        self.assertEqual(self.value(b"a"), b"1")

    def test_keys_expire(self) -> None:
        self.put(b"k", b"1", expiry=v1.Expiry(after_ms=60_000))
        at = self.database.Get(v1.GetRequest(key=b"k")).record.expires_at_ms
        self.assertAlmostEqual(at, (time.time() + 60) * 1000, delta=30_000)
        self.put(b"k", b"2", expiry=v1.Expiry(keep=True))
        self.assertEqual(self.database.Get(v1.GetRequest(key=b"k")).record.expires_at_ms, at)
        self.put(b"k", b"3", expiry=v1.Expiry(at_ms=1))
        self.assertIsNone(self.value(b"k"))

    def test_a_repeated_write_is_applied_once(self) -> None:
        session = self.database.OpenSession(v1.OpenSessionRequest()).session
        request = v1.CompareAndSetRequest(
            key=b"k", value=b"1", id=v1.WriteId(session=session, sequence=1))
        first = self.database.CompareAndSet(request)
        other = self.server.database()  # as after a lost connection
        self.assertTrue(first.applied)
        self.assertEqual(other.CompareAndSet(request), first)
        # Without the name, it is another write, and the key is there.
        request.ClearField("id")
        self.assertFalse(other.CompareAndSet(request).applied)

    def test_sessions_say_when_they_cannot_tell(self) -> None:
        session = self.database.OpenSession(v1.OpenSessionRequest()).session

        def write(sequence):
            return v1.PutRequest(key=b"k", value=b"1",
                                 id=v1.WriteId(session=session, sequence=sequence))

        self.database.Put(write(2))
        self.assertEqual(self.failure(self.database.Put, write(1))[:2],
                         (Code.FAILED_PRECONDITION, "not-executed"))
        for _ in range(2):
            self.database.CloseSession(v1.CloseSessionRequest(session=session))
        self.assertEqual(self.failure(self.database.Put, write(3))[:2],
                         (Code.FAILED_PRECONDITION, "not-executed"))


class BadInput(GrpcCase):
    def test_is_refused_in_words(self) -> None:
        half = v1.WriteId(session=1)
        for call, request, words in [
            (self.database.Get, v1.GetRequest(), "key"),
            (self.database.Get, v1.GetRequest(key=b"k" * 65_537), "key"),
            (self.database.Get, v1.GetRequest(key=b"k", consistency=7), "consistency"),
            (self.database.Put, v1.PutRequest(key=b"k", value=b"v" * (8 << 20)), "more than"),
            (self.database.Put, v1.PutRequest(key=b"k", id=half), "sequence"),
            (self.database.Put, v1.PutRequest(key=b"k", expiry=v1.Expiry(after_ms=0)), "expiry"),
            (self.database.Transact, v1.TransactRequest(operations=[v1.Operation(key=b"k")]),
             "get"),
            (self.database.CloseSession, v1.CloseSessionRequest(), "session"),
            (self.database.Scan, v1.ScanRequest(consistency=7), "consistency"),
        ]:
            code, outcome, said = self.failure(call, request)
            self.assertEqual((code, outcome), (Code.INVALID_ARGUMENT, "not-executed"), said)
            self.assertIn(words, said)

    def test_a_message_that_is_too_large_ends_that_call_alone(self) -> None:
        code, _, said = self.failure(self.database.Put,
                                     v1.PutRequest(key=b"k", value=b"v" * (10 << 20)))
        self.assertEqual(code, Code.RESOURCE_EXHAUSTED, said)
        self.assertFalse(self.database.Get(v1.GetRequest(key=b"k")).HasField("record"))

    def test_fields_of_a_newer_schema_are_not_passed_over(self) -> None:
        """A condition that an old server does not know would otherwise be none."""
        field_99 = b"\x98\x06\x01"
        for method, request in [
            ("Put", v1.PutRequest(key=b"k", value=b"1").SerializeToString() + field_99),
            ("Put", v1.PutRequest(key=b"k", value=b"1").SerializeToString()
             + b"\x22\x03" + field_99),  # within the condition
            ("Delete", v1.DeleteRequest(key=b"k").SerializeToString() + field_99),
        ]:
            call = self.server.channel().unary_unary(f"/synchrodb.v1.Database/{method}")
            code, outcome, said = self.failure(call, request)
            self.assertEqual((code, outcome), (Code.UNIMPLEMENTED, "not-executed"), said)
            self.assertIn("field 99", said)
        self.assertFalse(self.database.Get(v1.GetRequest(key=b"k")).HasField("record"))

    def test_what_is_no_message_is_refused(self) -> None:
        call = self.server.channel().unary_unary("/synchrodb.v1.Database/Put")
        self.assertIn(self.failure(call, b"\xff\xff\xff")[0], (Code.INTERNAL, Code.UNIMPLEMENTED))
        call = self.server.channel().unary_unary("/synchrodb.v1.Database/Explode")
        self.assertEqual(self.failure(call, b"")[0], Code.UNIMPLEMENTED)


class Scans(GrpcCase):
    def setUp(self) -> None:
        super().setUp()
        self.keys = {b"user:%d" % i for i in range(2500)}
        batch = sorted(self.keys)
        for at in range(0, len(batch), 1000):
            self.database.Transact(v1.TransactRequest(operations=[
                v1.Operation(key=key, put=v1.Operation.Put(value=key * 10))
                for key in batch[at:at + 1000]]))
        self.database.Put(v1.PutRequest(key=b"other", value=b"1"))

    def test_gives_each_key_of_the_range_once(self) -> None:
        users = v1.KeyRange(prefix=b"user:")
        pages = list(self.database.Scan(v1.ScanRequest(range=users)))
        records = [record for page in pages for record in page.records]
        self.assertEqual(len(records), len(self.keys))
        self.assertEqual({record.key for record in records}, self.keys)
        self.assertEqual({record.value for record in records}, {key * 10 for key in self.keys})
        self.assertGreater(len(pages), 1)
        self.assertFalse(pages[-1].HasField("next"))
        between = v1.KeyRange(between=v1.KeyRange.Between(**{"from": b"user:0", "to": b"user:1"}))
        found = [record
                 for page in self.database.Scan(v1.ScanRequest(range=between, keys_only=True))
                 for record in page.records]
        self.assertEqual([(record.key, record.value) for record in found], [(b"user:0", b"")])

    def test_goes_on_where_it_was_cut(self) -> None:
        request = v1.ScanRequest(range=v1.KeyRange(prefix=b"user:"), keys_only=True, limit=400)
        found, streams = [], 0
        while True:
            streams += 1
            last = None
            for last in self.server.database().Scan(request):
                found += [record.key for record in last.records]
            if not last.HasField("next"):
                break
            getattr(request, "from").CopyFrom(last.next)
        self.assertGreaterEqual(streams, 6)
        self.assertEqual((len(found), set(found)), (len(self.keys), self.keys))

    def test_leads_to_a_watch_without_a_gap(self) -> None:
        since = None
        for page in self.database.Scan(v1.ScanRequest(range=v1.KeyRange(prefix=b"user:"))):
            since = page.since
        self.database.Put(v1.PutRequest(key=b"user:late", value=b"1"))
        watch = self.database.Watch(
            v1.WatchRequest(range=v1.KeyRange(prefix=b"user:"), after=since), timeout=30)
        told = [change.put.key for change in next_changes(watch)[0]]
        watch.cancel()
        self.assertEqual(told[-1], b"user:late")


def next_changes(watch):
    """(changes, position) of the next message that has some."""
    for message in watch:
        if message.changes or message.missed:
            return list(message.changes), message.position
    raise AssertionError("the watch has ended")


class Watches(GrpcCase):
    def test_tells_every_change_and_goes_on_after_a_position(self) -> None:
        watch = self.database.Watch(v1.WatchRequest(range=v1.KeyRange(prefix=b"w")), timeout=60)
        begun = next(watch)
        self.assertEqual((len(begun.changes), begun.missed), (0, False))
        version = self.database.Put(v1.PutRequest(key=b"w1", value=b"1")).version
        self.database.Put(v1.PutRequest(key=b"x", value=b"1"))
        changes, position = next_changes(watch)
        self.assertEqual([(c.put.key, c.put.value, c.version) for c in changes],
                         [(b"w1", b"1", version)])
        watch.cancel()
        self.database.Delete(v1.DeleteRequest(key=b"w1"))
        self.database.Put(v1.PutRequest(key=b"w2", value=b"2" * (2 << 20)))
        again = self.server.database().Watch(
            v1.WatchRequest(range=v1.KeyRange(prefix=b"w"), after=position), timeout=60)
        told = []
        while len(told) < 2:
            told += next_changes(again)[0]
        self.assertEqual(told[0].deleted, b"w1")
        self.assertEqual((told[1].put.key, told[1].put.value, told[1].value_omitted),
                         (b"w2", b"", True))
        again.cancel()

    def test_a_quiet_one_gives_signs_of_life_whose_positions_grow(self) -> None:
        watch = self.database.Watch(v1.WatchRequest(range=v1.KeyRange(prefix=b"w")), timeout=60)
        first = next(watch)
        self.database.Put(v1.PutRequest(key=b"x", value=b"1"))
        begin = time.monotonic()
        second = next(watch)
        self.assertLess(time.monotonic() - begin, 5)
        self.assertEqual(len(second.changes), 0)
        self.assertGreater(second.position.index, first.position.index)
        watch.cancel()

    def test_says_when_changes_were_missed(self) -> None:
        for i in range(12):
            self.database.Put(v1.PutRequest(key=b"w", value=bytes([i]) * (1 << 20)))
        watch = self.database.Watch(
            v1.WatchRequest(after=v1.Position(index=1)), timeout=60)
        while not (message := next(watch)).missed:
            self.assertFalse(message.changes)
            self.assertEqual(message.position.index, 1)  # to resume from it must not skip the gap
        watch.cancel()

    def test_one_entry_with_much_in_it_comes_in_messages_of_the_usual_size(self) -> None:
        usual = self.server.database(max_receive_message_length=4 << 20)
        watch = usual.Watch(v1.WatchRequest(range=v1.KeyRange(prefix=b"w")), timeout=60)
        begun = next(watch)
        self.database.Transact(v1.TransactRequest(operations=[
            v1.Operation(key=b"w%d" % i, put=v1.Operation.Put(value=bytes(1 << 20)))
            for i in range(7)]))
        keys, positions = [], []
        while len(keys) < 7:
            changes, position = next_changes(watch)
            keys += [change.put.key for change in changes]
            positions.append(position.index)
        watch.cancel()
        self.assertEqual(keys, [b"w%d" % i for i in range(7)])
        # Who is cut off in the middle of it is told all of it again.
        self.assertGreater(len(positions), 1)
        self.assertTrue(all(p < positions[-1] for p in positions[:-1]), positions)
        self.assertGreaterEqual(positions[0], begun.position.index)


class Unreachable(GrpcCase):
    """What is said while the cluster does not answer."""

    def test_a_call_that_was_never_sent_is_no_unknown_one(self) -> None:
        self.node.end()
        put = v1.PutRequest(key=b"k", value=b"1")
        begin = time.monotonic()
        code, outcome, _ = self.failure(self.database.Put, put, timeout=2)
        self.assertLess(time.monotonic() - begin, 2.5)
        # The first may have been sent on the connection that then broke.
        self.assertIn((code, outcome), [(Code.UNAVAILABLE, "not-executed"),
                                        (Code.DEADLINE_EXCEEDED, "unknown")])
        code, outcome, _ = self.failure(self.database.Put, put, timeout=2)
        self.assertEqual((code, outcome), (Code.UNAVAILABLE, "not-executed"))
        wait_until(lambda: not self.server.ready(), "/readyz says no")
        self.node.started()
        wait_until(self.server.ready, self.server.log)
        self.assertTrue(self.database.Put(put, timeout=30).applied)

    def test_a_write_without_an_answer_is_unknown(self) -> None:
        """The node stands still: it may have got the write, and may yet execute it."""
        self.database.Put(v1.PutRequest(key=b"k", value=b"0"))
        self.node.process.send(19)  # SIGSTOP
        self.addCleanup(self.node.process.send, 18)
        code, outcome, _ = self.failure(
            self.database.Put, v1.PutRequest(key=b"k", value=b"1"), timeout=1)
        self.assertEqual((code, outcome), (Code.DEADLINE_EXCEEDED, "unknown"))

    def test_a_cancelled_call_holds_nothing(self) -> None:
        self.database.Put(v1.PutRequest(key=b"k", value=b"0"))
        self.node.process.send(19)
        try:
            calls = [self.database.Put.future(v1.PutRequest(key=b"k", value=b"1"))
                     for _ in range(50)]
            wait_until(lambda: self.server.metric("grpc_calls") == 50, self.server.log)
            for call in calls:
                call.cancel()
            wait_until(lambda: self.server.metric("grpc_calls") == 0, self.server.log, seconds=5)
        finally:
            self.node.process.send(18)
        self.assertTrue(self.database.Put(v1.PutRequest(key=b"k", value=b"2"), timeout=30).applied)


class Routing(Case):
    def test_calls_move_to_the_leader_and_follow_it(self) -> None:
        nodes = self.cluster(3)
        first = self.leader_of(nodes)
        followers = [node for node in nodes if node is not first]
        ports = [node.rpc_port for node in (*followers, first)]
        database = GrpcServer(self, ports).started().database()
        database.Put(v1.PutRequest(key=b"key", value=b"value"), timeout=30)

        def asked_node_leads():
            """A stale read is answered by the node that the server is connected to."""
            leader = self.leader_of(nodes)
            before = leader.metric("key_hits_total")
            database.Get(v1.GetRequest(key=b"key", consistency=v1.CONSISTENCY_STALE), timeout=30)
            return leader.metric("key_hits_total") > before

        wait_until(asked_node_leads, "calls go to the leader")
        first.cli("cluster", "transfer-leader", nodes.index(followers[1]) + 1)
        wait_until(followers[1].leads, "the leadership is transferred")
        wait_until(asked_node_leads, "calls go to the new leader")


class Operation(GrpcCase):
    def health(self, service=b""):
        check = self.server.channel().unary_unary("/grpc.health.v1.Health/Check")
        return HEALTH[check(health_request(service), timeout=30)]

    def watch_health(self, service=b""):
        watch = self.server.channel().unary_stream("/grpc.health.v1.Health/Watch")
        return map(HEALTH.get, watch(health_request(service), timeout=60))

    def test_health_follows_the_cluster(self) -> None:
        for service in (b"", b"synchrodb.v1.Database"):
            self.assertEqual(self.health(service), "serving")
        self.node.end()
        wait_until(lambda: self.health() == "not serving", self.server.log)

    def test_a_health_watch_reports_each_change(self) -> None:
        watch = self.watch_health(b"synchrodb.v1.Database")
        self.assertEqual(next(watch), "serving")
        self.node.end()
        self.assertEqual(next(watch), "not serving")

    def test_the_health_of_another_service_is_unknown(self) -> None:
        check = self.server.channel().unary_unary("/grpc.health.v1.Health/Check")
        self.assertEqual(self.failure(check, health_request(b"other"))[0], Code.NOT_FOUND)
        self.assertEqual(next(self.watch_health(b"other")), "unknown service")

    def test_health_needs_no_password(self) -> None:
        node = Case.server(self, "--requirepass", "open sesame")
        self.server = GrpcServer(self, [node.rpc_port], "--requirepass", "open sesame").started()
        self.assertEqual(self.failure(self.server.database().Get, v1.GetRequest(key=b"k"))[0],
                         Code.UNAUTHENTICATED)
        self.assertEqual(self.health(), "serving")
        self.assertEqual(next(self.watch_health()), "serving")

    def test_health_watches_have_a_limit_of_their_own(self) -> None:
        self.server = GrpcServer(self, [self.node.rpc_port], "--max-calls", 2).started()
        database = self.server.database()
        watches = [database.Watch(v1.WatchRequest(), timeout=60) for _ in range(2)]
        for watch in watches:
            next(watch)
        self.assertEqual(self.failure(database.Get, v1.GetRequest(key=b"k"))[0],
                         Code.RESOURCE_EXHAUSTED)
        health_watches = [self.watch_health() for _ in range(2)]
        self.assertEqual([next(watch) for watch in health_watches], ["serving"] * 2)
        one_more = self.server.channel().unary_stream("/grpc.health.v1.Health/Watch")
        self.assertEqual(self.failure(one_more, b"")[0], Code.RESOURCE_EXHAUSTED)
        self.assertEqual(self.health(), "serving")

    def test_a_health_watch_reports_the_shutdown_and_ends(self) -> None:
        watch = self.watch_health()
        self.assertEqual(next(watch), "serving")
        self.server.process.send(signal.SIGTERM)
        self.assertEqual(next(watch), "not serving")
        with self.assertRaises(grpc.RpcError) as ended:
            next(watch)
        self.assertEqual((ended.exception.code(), ended.exception.details()),
                         (Code.UNAVAILABLE, "the server shuts down"))
        self.assertEqual(self.server.process.wait(30), 0, self.server.log())

    def test_unknown_methods_and_malformed_requests_leave_every_method_serving(self) -> None:
        channel = self.server.channel()
        unknown = channel.unary_unary("/synchrodb.v1.Database/Guess")
        get = channel.unary_unary("/synchrodb.v1.Database/Get")
        scan = channel.unary_stream("/synchrodb.v1.Database/Scan")
        for _ in range(20):  # more than the calls that a method awaits at once
            self.assertEqual(self.failure(unknown, b"")[0], Code.UNIMPLEMENTED)
            self.assertEqual(self.failure(get, b"\x0a\x7f")[0], Code.INTERNAL)
            self.assertEqual(self.failure(scan, b"\x0a\x7f")[0], Code.INTERNAL)
        self.database.Put(v1.PutRequest(key=b"k", value=b"1"), timeout=30)
        self.assertEqual(self.database.Get(v1.GetRequest(key=b"k"), timeout=30).record.value, b"1")
        self.assertEqual(len(next(self.database.Scan(v1.ScanRequest(), timeout=30)).records), 1)

    def test_metrics_count_calls(self) -> None:
        self.database.Get(v1.GetRequest(key=b"k"))
        self.failure(self.database.Get, v1.GetRequest())
        text = self.server.get("/metrics")
        self.assertIn('synchrodb_grpc_calls_total{method="Get",code="OK"} 1', text)
        self.assertIn('synchrodb_grpc_calls_total{method="Get",code="INVALID_ARGUMENT"} 1', text)
        self.assertEqual(self.server.metric("grpc_serving"), 1)

    def test_a_stop_answers_what_is_under_way_and_sends_watches_elsewhere(self) -> None:
        watch = self.database.Watch(v1.WatchRequest(), timeout=60)
        next(watch)
        failures, writes, stopping = [], [], threading.Event()

        def write():
            while not stopping.is_set():
                try:
                    self.database.Put(v1.PutRequest(key=b"k", value=b"1"), timeout=30)
                    writes.append(1)
                except grpc.RpcError as error:
                    failures.append((error.code(), outcome_of(error)))
                    return

        threads = [threading.Thread(target=write) for _ in range(4)]
        for thread in threads:
            thread.start()
        wait_until(lambda: len(writes) > 20, self.server.log)
        self.server.process.send(signal.SIGTERM)
        for thread in threads:
            thread.join(30)
        self.assertEqual(self.server.process.wait(30), 0, self.server.log())
        # Every write has its answer: the last one of each client is refused, and says so.
        self.assertEqual(failures, [(Code.UNAVAILABLE, "not-executed")] * len(threads))
        with self.assertRaises(grpc.RpcError) as ended:
            for _ in watch:
                pass
        self.assertEqual(ended.exception.code(), Code.UNAVAILABLE)
        self.assertIn("stopped", self.server.log())


if __name__ == "__main__":
    main()
