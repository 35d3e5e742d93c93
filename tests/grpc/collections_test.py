#!/usr/bin/env tests/run
"""Hashes, lists, sets and sorted sets of synchrodb_v1.proto: what each operation does, alone and in
transactions, how it refuses, and that a leader's death changes nothing of that.

usage: collections_test.py SYNCHRODB_GRPC SERVER CLI
"""

import itertools
import math
import threading

import grpc

from grpc_support import GrpcCase, GrpcServer, main, v1
from support.case import Case
from support.wait import wait_until

Code = grpc.StatusCode
REFUSED = "not-executed"


def operation(key, **what):
    """operation(b"k", list_pop={"count": 2})"""
    return v1.Operation(key=key, **what)


def pairs(fields):
    return [(field.name, field.value) for field in fields]


def scores(members):
    return [(member.name, member.score) for member in members]


class Collections(GrpcCase):
    def write(self, key, **what):
        request = v1.TransactRequest(operations=[operation(key, **what)])
        answer = self.database.Transact(request, timeout=30)
        self.assertTrue(answer.applied)
        return answer.results[0]

    def read(self, key, **what):
        request = v1.ReadRequest(operations=[operation(key, **what)])
        return self.database.Read(request, timeout=30).results[0]

    def test_an_idle_session_does_not_keep_a_large_answer(self) -> None:
        job = b"x" * (1 << 20)
        self.write(b"jobs", list_push={"elements": [job]})
        self.assertTrue(self.write(b"jobs", list_pop={"count": 1}).elements == [job])
        wait_until(lambda: self.node.metric("memory_bytes") < len(job), "the memory is freed")
        self.assertEqual(self.write(b"jobs", list_push={"elements": [b"next"]}).size, 1)

    def test_hashes(self) -> None:
        name, born = {"name": b"name", "value": b"Ada"}, {"name": b"born", "value": b"1815"}
        done = self.write(b"h", hash_set={"fields": [name, born]})
        self.assertEqual((done.changed, done.size, done.found), (2, 2, True))
        got = self.read(b"h", hash_get={"names": [b"born", b"none", b"name"]})
        self.assertEqual(pairs(got.fields), [(b"born", b"1815"), (b"name", b"Ada")])
        self.assertEqual(got.record.version, done.record.version)
        self.assertEqual(pairs(self.write(b"h", hash_increment={"name": b"born", "by": 37}).fields),
                         [(b"born", b"1852")])
        self.assertEqual(
            pairs(self.write(b"h", hash_increment={"name": b"x", "by_real": 0.1}).fields),
            [(b"x", b"0.1")])
        self.assertEqual(self.write(b"h", hash_delete={"names": [b"x", b"y"]}).changed, 1)
        self.assertEqual(dict(pairs(self.read(b"h", hash_page={}).fields)),
                         {b"name": b"Ada", b"born": b"1852"})

    def test_lists(self) -> None:
        self.write(b"l", list_push={"elements": [b"b", b"c", b"d"]})
        self.assertEqual(self.write(b"l", list_push={"elements": [b"a"], "at_head": True}).size, 4)
        self.assertEqual(self.read(b"l", list_get={"start": -2, "limit": 9}).elements, [b"c", b"d"])
        self.assertEqual(self.write(b"l", list_pop={}).elements, [b"a"])
        self.assertEqual(self.write(b"l", list_move={"to": b"m", "from_tail": True}).elements,
                         [b"d"])
        self.assertEqual(self.write(b"l", list_remove={"element": b"b"}).changed, 1)
        self.assertEqual(self.write(b"l", list_trim={"start": 0, "keep": 5}).size, 1)
        last = self.write(b"l", list_pop={"count": 5})
        self.assertEqual((last.elements, last.found, last.size), ([b"c"], False, 0))

    def test_sets(self) -> None:
        self.assertEqual(self.write(b"s", set_add={"members": [b"a", b"b"]}).changed, 2)
        self.write(b"t", set_add={"members": [b"b", b"c"]})
        self.assertEqual(self.read(b"s", set_has={"members": [b"b", b"c"]}).elements, [b"b"])
        how = v1.Operation.SetCombine
        for combination, members in [(how.HOW_UNION, {b"a", b"b", b"c"}),
                                     (how.HOW_INTERSECTION, {b"b"}), (how.HOW_DIFFERENCE, {b"a"})]:
            self.write(b"u", set_combine={"how": combination, "keys": [b"s", b"t"]})
            self.assertEqual(set(self.read(b"u", set_page={}).elements), members)
        self.assertEqual(self.write(b"u", set_pop={}).elements, [b"a"])
        self.assertEqual(self.write(b"s", set_remove={"members": [b"a", b"z"]}).size, 1)

    def test_sorted_sets(self) -> None:
        ranking = [{"name": b"a", "score": 1}, {"name": b"b", "score": 2.5},
                   {"name": b"c", "score": math.inf}]
        self.assertEqual(self.write(b"z", sorted_set_add={"members": ranking}).changed, 3)
        higher = v1.Operation.SortedSetAdd.ONLY_HIGHER
        worse = {"members": [{"name": b"a", "score": 0}], "only": higher}
        self.assertEqual(self.write(b"z", sorted_set_add=worse).changed, 0)
        self.assertEqual(
            scores(self.write(b"z", sorted_set_increment={"member": b"a", "by": 3}).members),
            [(b"a", 4)])
        best = self.read(b"z", sorted_set_range={"descending": True, "limit": 2})
        self.assertEqual(scores(best.members), [(b"c", math.inf), (b"a", 4)])
        middle = self.read(b"z",
                           sorted_set_range={"scores": {"min": 2.5, "max": 4, "above_min": True}})
        self.assertEqual(scores(middle.members), [(b"a", 4)])
        rank = self.read(b"z",
                         sorted_set_get={"members": [b"a", b"none"], "descending": True}).members
        self.assertEqual([(member.name, member.rank) for member in rank], [(b"a", 1)])
        self.assertEqual(self.write(b"z", sorted_set_remove_range={"scores": {"max": 3}}).changed,
                         1)
        self.assertEqual(scores(self.write(b"z", sorted_set_pop={"highest": True}).members),
                         [(b"c", math.inf)])
        self.assertEqual(self.write(b"z", sorted_set_remove={"members": [b"a"]}).size, 0)

    def test_large_ones_are_read_in_pages(self) -> None:
        names = [b"member:%d" % i for i in range(25_000)]
        for at in range(0, len(names), 10_000):
            self.write(b"s", set_add={"members": names[at:at + 10_000]})
            self.write(b"l", list_push={"elements": names[at:at + 10_000]})
        found, cursor, pages = [], 0, 0
        while pages == 0 or cursor != 0:
            page = self.read(b"s", set_page={"cursor": cursor, "limit": 5_000})
            found += page.elements
            cursor, pages = page.cursor, pages + 1
        self.assertGreaterEqual(pages, 5)
        self.assertEqual((len(found), set(found)), (len(names), set(names)))
        rest = self.read(b"l", list_get={"start": 20_000, "limit": 10_000})
        self.assertEqual(rest.elements, names[20_000:])

    def test_keys_of_all_types_expire(self) -> None:
        self.write(b"l", list_push={"elements": [b"a"]})
        self.assertTrue(self.write(b"l", expire={"expiry": {"after_ms": 60_000}}).found)
        self.assertGreater(self.database.Get(v1.GetRequest(key=b"l")).record.expires_at_ms, 0)
        self.assertTrue(self.write(b"l", expire={}).found)
        self.assertFalse(
            self.database.Get(v1.GetRequest(key=b"l")).record.HasField("expires_at_ms"))
        self.assertTrue(self.write(b"l", expire={"expiry": {"at_ms": 1}}).found)
        self.assertFalse(self.database.Get(v1.GetRequest(key=b"l")).HasField("record"))

    def test_operations_combine_under_conditions(self) -> None:
        stock = {"fields": [{"name": b"apples", "value": b"5"}]}
        seen = self.write(b"stock", hash_set=stock).record.version
        unchanged = v1.KeyCondition(key=b"stock", condition=v1.Condition(version=seen))
        order = v1.TransactRequest(conditions=[unchanged], operations=[
            operation(b"stock", hash_increment={"name": b"apples", "by": -2}),
            operation(b"orders", list_push={"elements": [b"two apples"]}),
            operation(b"last", put={"value": b"two apples"})])
        done = self.database.Transact(order)
        self.assertEqual(pairs(done.results[0].fields), [(b"apples", b"3")])
        self.assertEqual(len({result.record.version for result in done.results}), 1)
        self.assertEqual(self.database.Transact(order), v1.TransactResponse())
        self.assertEqual(self.read(b"orders", list_get={}).size, 1)

    def test_a_named_write_is_applied_once(self) -> None:
        session = self.database.OpenSession(v1.OpenSessionRequest()).session
        self.write(b"jobs", list_push={"elements": [b"a", b"b"]})
        take = v1.TransactRequest(operations=[operation(b"jobs", list_pop={})],
                                  id=v1.WriteId(session=session, sequence=1))
        first = self.database.Transact(take)
        self.assertEqual(first.results[0].elements, [b"a"])
        self.assertEqual(self.server.database().Transact(take), first)
        self.assertEqual(self.read(b"jobs", list_get={}).elements, [b"b"])


class WhatCannotBeDone(GrpcCase):
    def transact(self, *operations):
        return self.failure(self.database.Transact, v1.TransactRequest(operations=operations))

    def test_another_type_is_refused_and_nothing_changed(self) -> None:
        self.database.Put(v1.PutRequest(key=b"text", value=b"hello"))
        add = operation(b"text", set_add={"members": [b"a"]})
        code, outcome, said = self.transact(add)
        self.assertEqual((code, outcome), (Code.FAILED_PRECONDITION, REFUSED))
        self.assertIn("WRONGTYPE", said)
        read = v1.ReadRequest(operations=[operation(b"text", get={}),
                                          operation(b"text", list_get={})])
        self.assertEqual(self.failure(self.database.Read, read)[:2],
                         (Code.FAILED_PRECONDITION, REFUSED))
        # Among others, it is the only one that is not done.
        words = {"fields": [{"name": b"a", "value": b"word"}]}
        done = self.database.Transact(v1.TransactRequest(operations=[
            add, operation(b"h", hash_set=words),
            operation(b"h", hash_increment={"name": b"a", "by": 1})]))
        reasons = [result.refusal.reason for result in done.results]
        self.assertEqual(reasons, [v1.OperationRefusal.REASON_WRONG_TYPE, 0,
                                   v1.OperationRefusal.REASON_NOT_A_NUMBER])
        self.assertEqual(self.database.Get(v1.GetRequest(key=b"text")).record.value, b"hello")

    def test_bad_input_is_refused_in_words(self) -> None:
        nan = {"members": [{"name": b"a", "score": math.nan}]}
        for asked, words in [
            (operation(b"", set_add={"members": [b"a"]}), "key"),
            (operation(b"k", set_add={}), "names no elements"),
            (operation(b"k", set_add={"members": [b"a"] * 10_001}), "more than 10000"),
            (operation(b"k", set_add={"members": [b"a" * (8 << 20)]}), "more than"),
            (operation(b"k", set_pop={"count": 1 << 31}), "more than 10000"),
            (operation(b"k", sorted_set_add=nan), "not a number"),
            (operation(b"k", sorted_set_add={"only": 7, "members": [{"name": b"a"}]}), "only"),
            (operation(b"k", set_combine={"how": 7, "keys": [b"a"]}), "how"),
            (operation(b"k", hash_increment={"name": b"a"}), "how much"),
            (operation(b"k", hash_increment={"name": b"a", "by_real": math.inf}), "infinite"),
            (operation(b"k", list_trim={}), "delete the key"),
            (operation(b"k", expire={"expiry": {"keep": True}}), "expiry"),
            (v1.Operation(key=b"k"), "does not say"),
        ]:
            code, outcome, said = self.transact(asked)
            self.assertEqual((code, outcome), (Code.INVALID_ARGUMENT, REFUSED), said)
            self.assertIn(words, said)
        write = v1.ReadRequest(operations=[operation(b"k", list_pop={})])
        self.assertEqual(self.failure(self.database.Read, write)[0], Code.INVALID_ARGUMENT)
        self.assertFalse(self.database.Get(v1.GetRequest(key=b"k")).HasField("record"))

    def test_fields_of_a_newer_schema_are_not_passed_over(self) -> None:
        field_99 = b"\x98\x06\x01"
        newer = v1.Operation.ListPop.FromString(field_99)
        self.assertEqual(self.transact(v1.Operation(key=b"k", list_pop=newer))[:2],
                         (Code.UNIMPLEMENTED, REFUSED))


class Cluster(Case):
    """Workers move jobs from list to list while leaders are killed: none is lost, none is done
    twice."""

    JOBS = 600

    def test_workers_lose_nothing_when_leaders_die(self) -> None:
        nodes = self.cluster(3)
        server = GrpcServer(self, [node.rpc_port for node in nodes]).started()
        database = server.database()
        names = [b"%d" % i for i in range(self.JOBS)]
        database.Transact(v1.TransactRequest(
            operations=[operation(b"jobs", list_push={"elements": names})]))
        failures = []
        workers = [threading.Thread(target=self.work, args=(server.database(), failures))
                   for _ in range(4)]
        for worker in workers:
            worker.start()
        for kill in range(2):
            goal = (kill + 1) * self.JOBS // 4
            wait_until(lambda: self.look(database)[0].size >= goal, server.log)
            leader = self.leader_of(nodes)
            leader.end()
            leader.started()
        for worker in workers:
            worker.join(60)
        self.assertEqual(failures, [])
        moved, tried = self.look(database)
        self.assertEqual(sorted(moved.elements, key=int), names)
        self.assertEqual(tried.fields[0].value, b"%d" % (self.JOBS + len(workers)))

    def look(self, database):
        read = v1.ReadRequest(operations=[operation(b"done", list_get={"limit": self.JOBS}),
                                          operation(b"count", hash_get={"names": [b"tried"]})])
        return self.again(lambda: database.Read(read, timeout=5)).results

    def work(self, database, failures):
        """Until there are no jobs."""
        operations = [operation(b"jobs", list_move={"to": b"done"}),
                      operation(b"count", hash_increment={"name": b"tried", "by": 1})]
        try:
            session = self.again(
                lambda: database.OpenSession(v1.OpenSessionRequest(), timeout=5)).session
            for sequence in itertools.count(1):
                take = v1.TransactRequest(
                    operations=operations, id=v1.WriteId(session=session, sequence=sequence))
                moved, _ = self.again(lambda take=take: database.Transact(take, timeout=5)).results
                if not moved.elements:
                    return
        except Exception as failure:  # noqa: BLE001: the test raises it
            failures.append(failure)

    @staticmethod
    def again(call):
        """As the documentation has it: a named write, or a read, is sent until it is answered."""
        def attempt():
            try:
                return [call()]
            except grpc.RpcError as error:
                if error.code() not in (Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED):
                    raise
                return None

        return wait_until(attempt, "the call is answered", seconds=60)[0]


if __name__ == "__main__":
    main()
