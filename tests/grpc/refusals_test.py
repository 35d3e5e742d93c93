#!/usr/bin/env tests/run
"""Calls that cannot succeed end at once, with a status that is not retried.

usage: refusals_test.py SYNCHRODB_GRPC SERVER CLI
"""

import itertools
import time

import grpc

from grpc_support import GrpcCase, main, v1
from support.wait import DEADLINE

CODES = grpc.StatusCode
MIB = 1 << 20


class OneGroup(GrpcCase):
    def writes(self, **name):
        """One of each shape. With three groups, a, b and c are in different ones."""
        def transact(*operations):
            return self.database.Transact, v1.TransactRequest(operations=operations, **name)
        return {
            "put": (self.database.Put, v1.PutRequest(key=b"a", value=b"1", **name)),
            "push": transact(v1.Operation(key=b"b", list_push={"elements": [b"1"]})),
            "spread": transact(v1.Operation(key=b"a", put={"value": b"2"}),
                               v1.Operation(key=b"c", put={"value": b"2"})),
            "delete": (self.database.Delete, v1.DeleteRequest(key=b"c", **name))}

    def name(self):
        session = self.database.OpenSession(v1.OpenSessionRequest(), timeout=DEADLINE).session
        return v1.WriteId(session=session, sequence=1)

    def test_a_write_above_maxmemory_is_refused_at_once(self):
        self.node.client().call("CONFIG", "SET", "maxmemory", 1)
        for shape, named in itertools.product(("put", "push", "spread"), (False, True)):
            with self.subTest(shape=shape, named=named):
                begin = time.monotonic()
                code, outcome, words = self.failure(
                    *self.writes(id=self.name() if named else None)[shape])
                self.assertEqual((code, outcome), (CODES.RESOURCE_EXHAUSTED, "not-executed"))
                self.assertIn("maxmemory", words)
                self.assertLess(time.monotonic() - begin, 3)
        self.database.Delete(v1.DeleteRequest(key=b"a"), timeout=DEADLINE)

    def test_a_write_under_the_name_of_another_is_invalid(self):
        for first, second in itertools.permutations(self.writes(), 2):
            with self.subTest(first=first, second=second):
                writes = self.writes(id=self.name())
                call, request = writes[first]
                answer = call(request, timeout=DEADLINE)
                code, outcome, words = self.failure(*writes[second], timeout=3)
                self.assertEqual((code, outcome), (CODES.INVALID_ARGUMENT, "not-executed"))
                self.assertIn("another write", words)
                self.assertEqual(call(request, timeout=DEADLINE), answer)

    def test_too_large_a_read_is_refused_before_its_answer_is_made(self):
        client = self.node.client()
        client.call("SET", "text", "v" * 4 * MIB)
        client.call("HSET", "hash", "field", "v" * MIB)
        for operations in ([v1.Operation(key=b"text", get={})] * 200,
                           [v1.Operation(key=b"hash", hash_get={"names": [b"field"] * 800})]):
            code, _, words = self.failure(self.database.Read, v1.ReadRequest(operations=operations))
            self.assertEqual(code, CODES.INVALID_ARGUMENT)
            self.assertIn("more than 64 MiB", words)
        self.assertLess(self.node.peak_mib(), 200)

    def test_a_get_answers_with_a_value_beyond_the_limit_of_a_read(self):
        self.node.client().call("SETRANGE", "long", 65 * MIB, "x")
        answer = self.database.Get(v1.GetRequest(key=b"long"), timeout=DEADLINE)
        self.assertEqual(len(answer.record.value), 65 * MIB + 1)


class ThreeGroups(OneGroup):
    def setUp(self):
        super().setUp()
        self.node.cli("cluster", "split", 3)


if __name__ == "__main__":
    main()
