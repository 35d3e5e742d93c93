#!/usr/bin/env tests/run
"""Registers read and written through two gRPC servers while leaders and gRPC servers are killed;
the history is judged.

usage: kills_test.py SYNCHRODB_GRPC SERVER CLI SIM
"""

import random
import threading
import time

import grpc

from grpc_support import GrpcServer, main, outcome_of, v1
from support.case import Case
from support.cluster import Binaries, LocalCluster
from support.history import judge
from support.wait import wait_until

KILLS = 3
WRITES_BETWEEN = 300
CLIENTS = 8
KEYS = 3
OPERATIONS_OF_A_KEY = 150
CALL_SECONDS = 2
REPEATS = 5


class Client(threading.Thread):
    """Reads, writes and compare-and-sets, one after the other. Every second client repeats what is
    unknown under its name until there is an answer, at any server; the others record that they do
    not know."""

    def __init__(self, number, databases, stopping, counts):
        super().__init__(daemon=True)
        self.draw = random.Random(number)
        self.databases = databases if number % 4 < 2 else databases[::-1]
        self.events = []
        self.stopping = stopping
        self.counts = counts
        self.named = number % 2 == 0
        self.session = 0
        self.sequence = 0
        self.process = number
        self.failure = None

    def run(self):
        try:
            while not self.stopping.is_set():
                self.step()
        except Exception as failure:  # noqa: BLE001: the test raises it
            self.failure = failure

    def go_elsewhere(self):
        self.databases = self.databases[1:] + self.databases[:1]
        time.sleep(0.02)

    def name(self):
        """For the next write; none if no session can be had now."""
        if not self.named:
            return None
        if self.session == 0:
            try:
                self.session = self.databases[0].OpenSession(
                    v1.OpenSessionRequest(), timeout=CALL_SECONDS).session
            except grpc.RpcError:
                self.go_elsewhere()
                return None
            self.sequence = 0
        self.sequence += 1
        return v1.WriteId(session=self.session, sequence=self.sequence)

    def step(self):
        epoch = self.counts["begun"] // (OPERATIONS_OF_A_KEY * KEYS)
        self.counts["begun"] += 1
        key = f"register:{epoch}:{self.draw.randrange(KEYS)}"
        kind = self.draw.choice(["read", "write", "cas"])
        old, new = self.draw.randrange(5), self.draw.randrange(5)
        value = {"read": None, "write": new, "cas": [old, new]}[kind]
        name = None if kind == "read" else self.name()

        def record(type_, value=value, **more):
            self.events.append({"type": type_, "process": self.process, "f": kind, "key": key,
                                "value": value, "time": time.monotonic_ns(), **more})

        record("invoke")
        outcome, answer = self.ask(kind, key.encode(), old, new, name)
        if outcome == "ok" and kind == "read":
            record("ok", int(answer.record.value) if answer.HasField("record") else None)
        elif outcome == "ok":
            record("ok" if answer.applied else "fail")
        elif outcome == "not-executed" or kind == "read":
            record("fail", error="refused")
        else:
            record("info")
            self.process += CLIENTS  # an operation that may still take effect is a process' last
            self.session = 0
        self.counts[outcome] = self.counts.get(outcome, 0) + 1

    def ask(self, kind, key, old, new, name):
        """(ok, answer), or (not-executed or unknown, None)."""
        unknown = False
        for _ in range(REPEATS if name else 1):
            try:
                return "ok", self.send(kind, key, old, new, name)
            except grpc.RpcError as error:
                self.go_elsewhere()
                # Of the attempts before it, an answer of this one says nothing.
                unknown |= outcome_of(error) != "not-executed"
                if not unknown:
                    return "not-executed", None
                self.counts["repeated"] += 1 if name else 0
        return "unknown", None

    def send(self, kind, key, old, new, name):
        database = self.databases[0]
        if kind == "read":
            return database.Get(v1.GetRequest(key=key), timeout=CALL_SECONDS)
        if kind == "write":
            request = v1.PutRequest(key=key, value=b"%d" % new, id=name)
            return database.Put(request, timeout=CALL_SECONDS)
        request = v1.CompareAndSetRequest(key=key, expected=b"%d" % old, value=b"%d" % new, id=name)
        return database.CompareAndSet(request, timeout=CALL_SECONDS)


class Kills(Case):
    def test_the_history_is_linearizable(self) -> None:
        with LocalCluster(3, fault_injection=False) as cluster:
            nodes = [node.rpc_port for node in cluster.nodes.values()]
            servers = [GrpcServer(self, nodes).started() for _ in range(2)]
            databases = [server.database() for server in servers]
            stopping = threading.Event()
            counts = {"begun": 0, "repeated": 0}
            clients = [Client(i, databases, stopping, counts) for i in range(CLIENTS)]
            for client in clients:
                client.start()
            for kill in range(KILLS):
                self.more(counts, clients)
                leader = cluster.leader()
                cluster.kill(leader)
                self.more(counts, clients)
                cluster.restart(leader)
                # What it was asked and had not answered, the others are asked again.
                server = servers[kill % len(servers)]
                server.end()
                self.more(counts, clients)
                server.started()
            stopping.set()
            for client in clients:
                client.join(60)
                if client.failure:
                    raise client.failure
            events = [event for client in clients for event in client.events]
            verdict, words = judge(Binaries.sim, "cas-register", events,
                                   cluster.folder / "history.jsonl")
            print(counts, verdict)
            self.assertEqual(verdict, "valid", words)
            self.assertGreater(counts["repeated"], 0)

    def more(self, counts, clients):
        goal = counts.get("ok", 0) + WRITES_BETWEEN

        def failures():
            return [client.failure for client in clients if client.failure]

        wait_until(lambda: counts.get("ok", 0) >= goal or failures(), lambda: counts, seconds=60)
        self.assertEqual(failures(), [])


if __name__ == "__main__":
    main("sim")
