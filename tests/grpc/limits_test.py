#!/usr/bin/env tests/run
"""Clients that ask for too much, or read too slowly: memory stays bounded, others are served, and
what is refused is told so.

usage: limits_test.py SYNCHRODB_GRPC SERVER CLI
"""

import contextlib
import signal
import socket
import time

import grpc

from grpc_support import GrpcCase, GrpcServer, main, outcome_of, v1
from support.wait import wait_until

MEBIBYTE = 1 << 20


class Limits(GrpcCase):
    def limited(self, *options):
        server = GrpcServer(self, [self.node.rpc_port], *options).started()
        return server, server.database()

    @contextlib.contextmanager
    def paused_node(self):
        self.node.process.send(signal.SIGSTOP)
        try:
            yield
        finally:
            self.node.process.send(signal.SIGCONT)

    def fill(self, count, size):
        for i in range(count):
            self.database.Put(v1.PutRequest(key=b"large:%d" % i, value=bytes([i]) * size))

    def test_a_flood_of_calls_is_refused_beyond_the_limit(self) -> None:
        server, database = self.limited("--max-calls", 100)
        with self.paused_node():
            calls = [database.Put.future(v1.PutRequest(key=b"k%d" % i, value=b"1"), timeout=60)
                     for i in range(400)]
            wait_until(lambda: sum(call.done() for call in calls) >= 300, server.log)
        ends = [call.exception() for call in calls]
        refused = [error for error in ends if error is not None]
        self.assertEqual({(error.code(), outcome_of(error)) for error in refused},
                         {(grpc.StatusCode.RESOURCE_EXHAUSTED, "not-executed")})
        self.assertGreaterEqual(len(refused), 300)
        there = [i for i in range(400)
                 if database.Get(v1.GetRequest(key=b"k%d" % i)).HasField("record")]
        self.assertEqual(there, [i for i, error in enumerate(ends) if error is None])

    def test_cancelled_calls_are_released_and_do_not_delay_a_shutdown(self) -> None:
        server, database = self.limited("--call-timeout-ms", 60000)

        def cancel_calls_under_way():
            calls = [database.Put.future(v1.PutRequest(key=b"k%d" % i), timeout=60)
                     for i in range(100)]
            calls += [database.Scan(v1.ScanRequest(), timeout=60) for _ in range(20)]
            calls += [database.Watch(v1.WatchRequest(), timeout=60) for _ in range(20)]
            wait_until(lambda: server.metric("grpc_calls") == len(calls), server.log)
            for call in calls:
                call.cancel()

        with self.paused_node():
            cancel_calls_under_way()
            wait_until(lambda: server.metric("grpc_calls") == 0, server.log)
            cancel_calls_under_way()
            server.process.send(signal.SIGTERM)
            self.assertEqual(server.process.wait(30), 0, server.log())

    def test_a_request_beyond_the_memory_limit_is_refused(self) -> None:
        server, database = self.limited("--max-memory", "32mb", "--call-timeout-ms", 60000)
        request = v1.PutRequest(key=b"k", value=bytes(MEBIBYTE))
        calls = []
        with self.paused_node():
            # One by one, so that gRPC's own quota for what it is receiving plays no part.
            for _ in range(31):
                calls.append(database.Put.future(request, timeout=60))
                wait_until(lambda: server.metric("grpc_calls") == len(calls), server.log)
            self.assertEqual(self.failure(database.Put, request)[:2],
                             (grpc.StatusCode.RESOURCE_EXHAUSTED, "not-executed"))
        self.assertTrue(all(call.result().applied for call in calls))

    def test_a_flood_of_large_requests_stays_within_the_memory_limit(self) -> None:
        server, database = self.limited("--max-memory", "32mb", "--call-timeout-ms", 60000)
        before = server.resident_kib()
        with self.paused_node():
            calls = [database.Put.future(
                v1.PutRequest(key=b"k%d" % i, value=bytes(4 * MEBIBYTE)), timeout=60)
                for i in range(60)]
            wait_until(lambda: sum(not call.done() for call in calls) <= 8, server.log)
            codes = {call.code() for call in calls if call.done()}
            grown = server.resident_kib() - before
        # gRPC sheds what it cannot buffer: it resets streams, or closes their connection.
        self.assertLessEqual(codes,
                             {grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.UNAVAILABLE})
        # A request under way is there up to four times: in both protocols, read and written.
        self.assertLess(grown, 4 * 32 * 1024 + 64 * 1024)
        wait_until(lambda: all(call.done() for call in calls), server.log)
        self.assertTrue(server.database().Put(v1.PutRequest(key=b"k", value=b"1"),
                                              timeout=30).applied)

    def test_scans_and_watches_that_nobody_reads_hold_little(self) -> None:
        server, database = self.limited()
        self.fill(60, MEBIBYTE)
        database.Get(v1.GetRequest(key=b"large:0"))
        before = server.resident_kib()
        scans = [server.database().Scan(v1.ScanRequest(), timeout=120) for _ in range(20)]
        watches = [server.database().Watch(v1.WatchRequest(), timeout=120) for _ in range(20)]
        for stream in scans + watches:
            next(stream)
        self.fill(60, MEBIBYTE // 2)
        time.sleep(1)
        self.assertLess(server.resident_kib() - before, 300 * 1024)  # all of it would be 2.4 GB
        # Who reads on is told all that there is, or that it is too late.
        keys = {record.key for page in scans[0] for record in page.records}
        self.assertGreater(len(keys), 50)
        told, missed = 0, False
        for message in watches[0]:
            told += len(message.changes)
            missed |= message.missed
            if missed or told == 60:
                break
        self.assertTrue(database.Put(v1.PutRequest(key=b"k", value=b"1"), timeout=5).applied)

    def test_watches_are_limited(self) -> None:
        server, database = self.limited("--max-watches", 3)
        watches = [database.Watch(v1.WatchRequest(), timeout=60) for _ in range(3)]
        for watch in watches:
            next(watch)
        self.assertEqual(self.failure(database.Watch, v1.WatchRequest())[0],
                         grpc.StatusCode.RESOURCE_EXHAUSTED)
        watches[0].cancel()
        wait_until(lambda: server.metric("grpc_watches") == 2, server.log)
        next(database.Watch(v1.WatchRequest(), timeout=60))

    def test_idle_connections_and_noise_harm_nobody(self) -> None:
        before = self.server.resident_kib()
        connections = []
        for i in range(500):
            one = socket.create_connection(("127.0.0.1", self.server.port))
            self.addCleanup(one.close)
            if i % 2:
                one.sendall(bytes(range(256)) * 8)
            connections.append(one)
        for _ in range(20):
            self.assertTrue(self.database.Put(v1.PutRequest(key=b"k", value=b"1"),
                                              timeout=5).applied)
        self.assertLess(self.server.resident_kib() - before, 200 * 1024)
        self.assertTrue(self.server.process.running)


if __name__ == "__main__":
    main()
