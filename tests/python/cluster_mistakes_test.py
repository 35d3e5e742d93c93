"""What becomes of mistakes in a `Cluster` of one's own, in its client, and in its servers."""

import http.client
import inspect
import pickle
import random
import socket
import time

import pytest
import redis
import synchrodb as sdb
from simulated_systems_test import SHORT, Redis, simulates
from synchrodb import nemesis, workloads
from synchrodb.backends.cluster_workload import ClusterInterpreter, Report
from synchrodb.checkers.corruption import workload_verdict
from synchrodb.checkers.outages import recovered
from synchrodb.checkers.stats import stats
from synchrodb.hosting import network
from synchrodb.workloads import Outcome, read, transaction, write
from synchrodb.workloads.interpreter import Interpreter


def client_of(**members):
    return type("Mine", (sdb.KeyValueClient,), members)("127.0.0.1:1", 1)


# ---- Reproductions.


class Modal(sdb.Cluster):
    def __init__(self, nodes=2, mode="good", **more):
        super().__init__(nodes, **more)


class Passing(Modal):
    def __init__(self, *positional, tags=(), **more):
        super().__init__(*positional, **more)


@pytest.mark.parametrize("make, code", [
    (lambda: Modal(mode="nosync", timeout=3), "Modal(2, mode='nosync')"),
    (lambda: Modal(2, "good", options={"a": 1}), "Modal(2, options={'a': 1})"),
    (lambda: Passing(2, "bad", tags={"b", "a"}), "Passing(2, 'bad', tags={'a', 'b'})"),
    (lambda: Redis("true", port=7000), "Redis(beside='true')"),
    (lambda: sdb.RedisCluster(replicas=0), "synchrodb.RedisCluster(3, replicas=0)"),
    (lambda: sdb.RedisSentinel(down_after_ms=5, options={"a": 1}, binary="redis-server"),
     "synchrodb.RedisSentinel(3, binary='redis-server', options={'a': 1}, down_after_ms=5)"),
], ids=range(6))
def test_a_reproduction_has_the_constructors_arguments(make, code):
    cluster = pickle.loads(pickle.dumps(make()))
    assert cluster.as_expression(len(cluster.nodes)) == code
    assert f"system: {code}" in sdb.Test(nodes=len(cluster.nodes), system=cluster).plan(1).needs
    assert "binary" in inspect.signature(sdb.Etcd).parameters


# ---- Outages.


class Wedging(Redis):
    """Its clients get no answer from their second call on, for so many seconds."""

    def __init__(self, seconds, **arguments):
        super().__init__(**arguments)
        self.seconds, self.calls, self.until = seconds, 0, None

    def client(self, node, timeout):
        session = super().client(node, timeout)
        answer = session.outcome

        def outcome(call):
            self.calls += 1
            if self.calls >= 2:
                self.until = self.until or time.monotonic() + self.seconds
                if time.monotonic() < self.until:
                    time.sleep(1)
                    raise TimeoutError
            return answer(call)

        session.outcome = outcome
        return session


READS = sdb.Test(nodes=1, time_limit=1.5, workload=workloads.register(clients=1),
                 generator=sdb.generators.stagger(0.02, lambda: {"f": "read", "key": "k"}))


@simulates
@pytest.mark.parametrize("seconds, verdict", [(999, "violation"), (3, "ok")])
def test_a_simulated_outage_is_a_violation_unless_it_ends(seconds, verdict):
    run = READS.simulate(1, system=Wedging(seconds, timeout=3))
    assert run.verdict == verdict and ("no read was served after" in run.detail) != run.ok


def test_a_real_outage_that_does_not_end_is_a_violation():
    cluster = Wedging(999)
    with cluster:
        cluster.timeout = 1
        run = READS.on(cluster)
    assert run.violated == "liveness" and "no read was served after" in run.detail


def test_failures_that_the_servers_answered_are_no_outage():
    acquire = {"f": "acquire", "value": None}
    interpreter = ClusterInterpreter(workloads.lock(), random.Random(1), lambda: acquire, 1)
    for second in range(20):
        client, _ = interpreter.next(second * 10**9)
        outcome = Outcome("ok", None if second else "OK")
        interpreter.reported(Report(client, outcome, node=1), second * 10**9 + 1)
    assert interpreter.history[-1]["error"] == "held"
    assert not interpreter.stalled and interpreter.outage(recovered=0, patience=1) is None


# ---- Results and errors of clients.


@pytest.mark.parametrize("method, result, call", [
    ("read", b"1", read("GET", "k")), ("write", False, write("SET", "k", 1)),
    ("compare_and_set", None, write("SET", "k", 1, "NX")),
    ("append", "OK", write("APPEND", "k", 1)), ("increment", "1", write("INCR", "k")),
    *(("transaction", result, transaction(("GET", "k")))
      for result in (False, None, [], [1], {"k": "1"}))])
def test_a_result_of_the_wrong_type_names_its_method(method, result, call):
    with pytest.raises(TypeError, match=f"Mine.{method} returned"):
        client_of(**{method: lambda *_: result}).outcome(call)


@pytest.mark.parametrize("error", [http.client.IncompleteRead(b""), redis.TimeoutError(),
                                   redis.ConnectionError(), KeyError()], ids=repr)
def test_errors_of_libraries_mean_unknown(error):
    def fail(*_):
        raise error

    client = client_of(read=fail, write=fail, unknown_errors=(KeyError,))
    assert client.outcome(write("SET", "k", 1)).kind == "unknown"
    assert client.outcome(read("GET", "k")).kind == "failed"

    class Mine(sdb.Cluster):
        client_type, settled, leader_seen_by = type(client), fail, fail

    with pytest.raises(sdb.ClusterError, match="not within 0 s; the last error"):
        Mine(1).wait_until_settled(0)
    with pytest.raises(sdb.Unavailable):
        Mine(1).nodes[1].status()


def test_other_errors_end_the_test():
    with pytest.raises(KeyError):
        client_of(write=lambda *_: {}["k"]).outcome(write("SET", "k", 1))


# ---- Corrupt data.


def verdict_when_reads_return(name, stored):
    workload = getattr(workloads, name)()
    client = client_of(read=lambda *_: stored, write=lambda *_: None, append=lambda *_: None,
                       increment=lambda *_: 1,
                       transaction=lambda _, expected, reads, writes: [stored] * len(reads))
    interpreter = Interpreter(workload, 1, random.Random(1), workload.operations())
    for now in range(21):
        if now == 20:
            interpreter.final_phase(now)
        call = (interpreter.next(now) or (0, None))[1]
        while call is not None:
            call = interpreter.completed(0, client.outcome(call), now)
    return workload_verdict(workload.checker(), interpreter.history)


@pytest.mark.parametrize("name", ["set", "counter", "monotonic", "register", "bank", "list_append",
                                  "multi_register", "queue"])
def test_a_corrupt_value_is_a_violation(name):
    for stored in "1\0\0", "\udcff", "9" * 30, "9" * 5000:
        verdict = verdict_when_reads_return(name, stored)
        assert (verdict.checker, verdict.valid) == ("corrupt-value", False)
        assert verdict.operations and len(verdict.detail.encode()) < 200
    for stored in 2**63 - 1, -2**63 + 1:
        assert verdict_when_reads_return(name, str(stored)).valid is False


def ending(workload, operation, *replies):
    """How an operation ends whose calls get these replies."""
    interpreter = Interpreter(workload, 1, random.Random(1), operation)
    interpreter.next(0)
    for reply in replies:
        interpreter.completed(0, Outcome("ok", reply), 1)
    return interpreter.history[-1]["type"], workload_verdict(None, interpreter.history)


TWO_READS = {"f": "txn", "value": [["r", "l0", None], ["r", "l1", None]]}


@pytest.mark.parametrize("name, operation, replies", [
    ("monotonic", {"f": "inc", "key": "m0"}, ["OK"]),
    ("monotonic", {"f": "inc", "key": "m0"}, [None]),
    ("register", {"f": "read", "key": "k0"}, [["1"]]),
    ("set", {"f": "read"}, [3]),
    ("list_append", TWO_READS, [["1 "]]),
    ("list_append", TWO_READS, ["12"]),
    ("multi_register", {"f": "read", "key": "g0"}, [[]]),
    ("bank", {"f": "read"}, [7]),
    ("bank", {"f": "transfer", "value": {"from": 0, "to": 1, "amount": 1}}, ["OK", None]),
    ("queue", {"f": "dequeue"}, ["OK", ["0", "1"], "OK"])])
def test_a_reply_to_another_command_is_a_violation(name, operation, replies):
    _, verdict = ending(getattr(workloads, name)(), operation, *replies)
    assert (verdict.checker, verdict.valid) == ("corrupt-value", False)


@pytest.mark.parametrize("name, operation", [
    ("list_append", TWO_READS), ("bank", {"f": "read"}),
    ("multi_register", {"f": "read", "key": "g0"}),
    ("multi_register", {"f": "write", "key": "g0", "value": 1})])
def test_a_transaction_may_be_aborted_without_a_watch(name, operation):
    assert ending(getattr(workloads, name)(), operation, None) == ("fail", None)


@simulates
def test_a_corrupt_value_is_shrunk_and_explained():
    class Damaged(Redis):
        def form(self):
            self.nodes[1].call("SET", "c0", "\0\0")

    run = SHORT.replace(nemesis=nemesis.pause(at=0.1, lasting=0.1)).simulate(1, system=Damaged())
    shrunk = run.shrink(max_runs=2)
    assert shrunk.run.violated == "corrupt-value" and not shrunk.plan.faults
    assert "!! clients" in shrunk.explain().text and r"'\x00\x00'" in shrunk.explain().text


# ---- A system that only reads.


def transactions(seconds, part, ending):
    return [{"type": kind, "process": 0, "f": "txn", "value": [part], "time": second * 10**9}
            for second in seconds for kind in ("invoke", ending)]


def test_transactions_that_read_do_not_vouch_for_those_that_write():
    reads = transactions(range(40), ["r", "x", None], "ok")
    early = transactions(range(10), ["append", "x", 1], "ok")
    late = transactions(range(10, 30), ["append", "x", 1], "fail")
    assert stats().check(late + reads).detail == "no txn that writes succeeded, of 20"
    assert stats().check(late).detail == "no txn succeeded, of 20"
    assert stats().check(early + late + reads).valid and recovered(early + reads, 5).valid
    assert "no txn that writes succeeded after 9.0 s" in recovered(early + late + reads, 5).detail


# ---- Code that would never end.


def connection_to(node, request):
    connection = socket.create_connection((node.host, node.port))
    connection.sendall(request)
    return connection


@simulates
def test_a_flood_over_the_network_is_unknown(monkeypatch):
    class Flooding(Redis):
        def form(self):
            self.nodes[1].call("SETRANGE", "big", 200_000, "x")
            self.connection = connection_to(self.nodes[1], b"GET big\r\n")

    monkeypatch.setattr(network, "MAX_UNASKED_BYTES", 100_000)
    run = SHORT.simulate(system=Flooding())
    assert run.verdict == "unknown" and "n1 floods a client" in run.detail


@simulates
def test_a_loop_at_the_end_of_file_is_named(monkeypatch):
    monkeypatch.setattr(sdb.Cluster, "cpu_limit", 1)

    class Spinning(Redis):
        def form(self):
            connection = connection_to(self.nodes[1], b"QUIT\r\n")
            while connection.recv(99) != b"never":
                pass

    with pytest.raises(sdb.ClusterError, match=r"(?s)cluster_mistakes_test.py:\d+.*Raise OSError"):
        SHORT.simulate(system=Spinning())


@simulates
def test_a_wait_without_a_timeout_is_named():
    class Waiting(Redis):
        def ready(self, node):
            return connection_to(node, b"").recv(1)

    with pytest.raises(sdb.ClusterError, match=r"Waiting.ready did not return.*in ready \("):
        SHORT.simulate(system=Waiting(timeout=1))


@simulates
def test_an_endless_loop_of_a_server_ends_at_the_clusters_cpu_limit():
    class Looping(Redis):
        cpu_limit = 0.3

    run = SHORT.simulate(system=Looping("sleep 1; while :; do :; done"))
    assert run.verdict == "unknown" and "300 ms" in run.detail


# ---- Advice.


@simulates
def test_a_start_that_fails_shows_the_whole_log_and_the_last_reply():
    class Never(Redis):
        def ready(self, node):
            return node.call("ECHO", "not yet") == "now"

    with pytest.raises(sdb.ClusterError, match="is ready: not within 1 s") as raised:
        SHORT.simulate(system=Never("seq -f 'line %g' 100; sleep 999", timeout=1))
    said = str(raised.value)
    assert "line 1\n" in said and "line 100" in said and "written in C" not in said
    assert "the last reply, of n1 to ECHO" in said and "not yet" in said


@pytest.mark.parametrize("run", [SHORT.on, pytest.param(
    lambda system: SHORT.simulate(system=system), marks=simulates)], ids=["real", "simulated"])
def test_a_server_that_ends_at_once_and_silently_gets_advice(run, tmp_path, monkeypatch):
    class Daemon(sdb.Cluster):
        def command(self, node):
            return ["true"]

    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    with pytest.raises(sdb.ClusterError, match="(?s)standard error.*in the foreground"):
        run(Daemon())


def test_a_power_outage_is_reported_as_what_it_was():
    test = sdb.Test(nodes=1, time_limit=1, nemesis=nemesis.power_outage(at=0.3))
    assert "outage" not in test.simulate(1).tested
    assert "outage" in test.replace(nemesis=nemesis.crash(at=0.3)).simulate(1).tested
    run = test.on(sdb.Redis(), unsupported="skip")
    assert "the power outage was a SIGKILL" in run.detail and "outage" in run.tested
