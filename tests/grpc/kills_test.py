#!/usr/bin/env tests/run
"""Registers read and written through two gRPC servers while leaders and gRPC servers are killed;
the history is judged.

usage: kills_test.py SYNCHRODB_GRPC SERVER CLI SIM
"""

import random
import tempfile
import threading
import time
import unittest
from pathlib import Path

import grpc

from cluster.history import History, judge
from grpc_support import GrpcServer, main, outcome_of, v1
from support.cluster import Binaries, LocalCluster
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

    def __init__(self, number, databases, history, stopping, counts):
        super().__init__(daemon=True)
        self.draw = random.Random(number)
        self.databases = databases if number % 4 < 2 else databases[::-1]
        self.history = history
        self.stopping = stopping
        self.counts = counts
        self.named = number % 2 == 0
        self.session = 0
        self.sequence = 0
        self.process = history.new_process()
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
        self.history.invoke(self.process, kind, [key, value])
        outcome, answer = self.ask(kind, key.encode(), old, new, name)
        if outcome == "ok" and kind == "read":
            found = int(answer.record.value) if answer.HasField("record") else None
            self.history.ok(self.process, kind, [key, found])
        elif outcome == "ok":
            record = self.history.ok if answer.applied else self.history.fail
            record(self.process, kind, [key, value])
        elif outcome == "not-executed" or kind == "read":
            self.history.refused(self.process, kind, [key, value])
        else:
            self.history.info(self.process, kind, [key, value])
            self.process = self.history.new_process()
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


class Kills(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="synchrodb-grpc-kills-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def test_the_history_is_linearizable(self) -> None:
        with LocalCluster(3, fault_injection=False) as cluster:
            nodes = [node.rpc_port for node in cluster.nodes.values()]
            servers = [GrpcServer(self, nodes).started() for _ in range(2)]
            databases = [server.database() for server in servers]
            history, stopping = History("cas-register"), threading.Event()
            counts = {"begun": 0, "repeated": 0}
            clients = [Client(i, databases, history, stopping, counts) for i in range(CLIENTS)]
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
            path = self.folder / "history.jsonl"
            history.write(path)
            verdict, words = judge(Binaries.sim, path)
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
