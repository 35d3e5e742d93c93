"""PostgreSQL, SQLite, ZooKeeper, RabbitMQ, MongoDB and etcd's watches, and `synchrodb test`.

The gate has SQLite and etcd. The others are long, and skipped where they are not installed.
"""

import contextlib
import json
import re
import shlex
import signal
import socket
import sqlite3
import subprocess
import sys

import pytest
import synchrodb as sdb
from simulated_systems_test import simulates
from synchrodb import nemesis, workloads
from synchrodb.__main__ import main
from synchrodb.systems.etcd_client import EtcdClient

OUTAGE = nemesis.power_outage(at=3)


def installed(kind, *arguments, **named):
    try:
        return kind(*arguments, **named)
    except sdb.NotFound as missing:
        pytest.skip(str(missing))


def causes(test, seeds, system):
    return set(sdb.campaign(test, range(seeds), system=system, watchdog=1800).causes)


def first_cause(test, system, seeds=20):
    runs = (test.simulate(seed, system=system) for seed in range(seeds))
    return next((run.cause or run.violated for run in runs if run.violated), None)


# ---- Transactions over DB-API.


class FileClient(sdb.SqlClient):
    placeholder, isolations = "?", {"serializable": "BEGIN"}

    def connect(self):
        return sqlite3.connect(self.address, timeout=0, isolation_level=None)

    def is_conflict(self, error):
        return "locked" in str(error)


@pytest.fixture
def two_clients(tmp_path):
    one, other = (FileClient(str(tmp_path / "db"), timeout=0.05) for _ in range(2))
    one.execute("PRAGMA journal_mode = wal")
    one.execute(one.TABLE)
    with contextlib.closing(one), contextlib.closing(other):
        yield one, other


def test_a_watch_begins_a_transaction_that_a_conflict_aborts(two_clients):
    one, other = two_clients
    assert one.outcome(workloads.watch("k")).ok
    assert one.outcome(workloads.read("GET", "k")).reply is None
    assert other.outcome(workloads.write("SET", "k", "theirs")).ok
    assert one.outcome(workloads.read("GET", "k")).reply is None
    assert one.outcome(workloads.transaction(("SET", "k", "mine"))) == ("ok", None, "")
    again = workloads.transaction(("APPEND", "k", "!"), ("GET", "k"), ("DEL", "k"), ("INCR", "n"))
    assert one.outcome(again).reply == [None, "theirs!", 1, 1]
    assert other.outcome(workloads.read("MGET", "k", "n")).reply == [None, "1"]


def test_some_transactions_pause_between_their_commands(two_clients, monkeypatch):
    pauses = []
    monkeypatch.setattr("time.sleep", pauses.append)
    for number in range(100):
        assert two_clients[0].outcome(workloads.transaction(("SET", "k", number), ("GET", "k"))).ok
    assert 15 < len(pauses) < 50 and 0.002 <= min(pauses) < 0.01 and 0.1 < max(pauses) <= 0.256


@pytest.mark.parametrize("broken, kind", [("write", "failed"), ("commit", "unknown")])
def test_only_an_error_of_the_commit_leaves_a_transaction_open(two_clients, broken, kind):
    def fail(*_):
        raise ConnectionResetError

    setattr(two_clients[0], broken, fail)
    assert two_clients[0].outcome(workloads.transaction(("SET", "k", "v"))).kind == kind


@pytest.mark.parametrize("workload, refusal", [
    (workloads.bank(isolation="read-committed"), "has no read-committed, but serializable"),
    (workloads.broker(), "has no publish, which 'broker' needs")])
def test_what_a_client_lacks_is_refused(workload, refusal):
    with pytest.raises(sdb.Unsupported, match=refusal):
        FileClient.check_workload(workload)


def test_the_simulated_store_refuses_a_workload_with_methods():
    with pytest.raises(sdb.Unsupported, match="'lease' needs a system whose client has acquire"):
        sdb.Test(workload=workloads.lease()).simulate(0)


# ---- The swarm.


class Tuned(sdb.Sqlite):
    def knobs(self):
        return {("cache_size", "page_size"): [(7, 1024)], "synchronous": ("extra",)}

    def form(self):
        super().form()
        with contextlib.closing(self.client(self.nodes[1], 5)) as client:
            assert client.execute("PRAGMA cache_size") == [[self.options.get("cache_size", -2000)]]
        if "cache_size" in self.options:
            raise sdb.ClusterError("the knob has arrived")


@simulates
def test_a_swarm_turns_the_knobs_that_the_user_has_left_alone():
    test = sdb.Test(time_limit=2, nemesis=nemesis.swarm("knobs"), workload=workloads.set(rate=5),
                    system=Tuned(options={"synchronous": "full"}))
    drawn = [[json.loads(each.action) for each in test.plan(seed).faults] for seed in range(20)]
    turned = [{"cache_size": 7, "page_size": 1024}]
    assert all(each in ([], turned) for each in drawn)
    assert test.simulate(drawn.index([])).verdict == "ok"
    for run in test.simulate, lambda seed: test.on(Tuned(options={"synchronous": "full"}), seed):
        with pytest.raises(sdb.ClusterError, match="the knob has arrived"):
            run(drawn.index(turned))


@simulates
@pytest.mark.parametrize("options, least, most", [({}, 0, 0.3), ({"burst": 20}, 0.5, 1)])
def test_in_a_long_burst_an_operation_begins_when_another_ends(options, least, most):
    test = sdb.Test(time_limit=8, workload=workloads.set(rate=40), system=sdb.Sqlite())
    history = test.simulate(plan=test.plan(0).replace(options=options)).history
    ends = {event["time"] for event in history if event["type"] == "ok"}
    begins = [event["time"] for event in history if event["type"] == "invoke"]
    assert least <= sum(time in ends for time in begins) / len(begins) <= most


class Talker(sdb.Cluster):
    """Logs three kinds of lines, one of them again and again, and then renames a file."""

    def command(self, node):
        return [sys.executable, "-I", "-S", "-c", f"""if True:
            import os, socket, time
            listener = socket.create_server(("{node.host}", {node.port}))
            if not os.path.exists("data/said"):
                open("data/said", "w").close()
                for line in "tick 1", "tick 2a", "elected", "tick 3", "saved", "tick 4":
                    time.sleep(0.3)
                    print(line, flush=True)
                time.sleep(0.3)
                os.rename("data/said", "data/moved")
            time.sleep(1000)"""]


class Idle(workloads.Workload):
    def operations(self):
        return None

    def invoke(self, op):
        yield


@simulates
@pytest.mark.parametrize("moment, skip, last", [
    ("logged", 0, "tick 1"), ("logged", 1, "elected"), ("logged", 2, "saved"),
    ("file-changed", 0, "tick 4")])
def test_an_ambush_waits_for_news(moment, skip, last):
    test = sdb.Test(nodes=1, time_limit=6, workload=Idle(), system=Talker(1))
    crash = sdb.FaultAction(fault="crash", at=0.1, on=moment, target="there",
                            parameters={"skip": skip, "power-loss": 0})
    events = test.simulate(plan=test.plan(0).replace(faults=[crash])).machine_events
    stop = next(at for at, each in enumerate(events) if each.kind == "stopped")
    assert [each.text for each in events[:stop] if each.kind == "output"][-1] == last
    assert events[stop].time < 2.2e9


class Overwriter(sdb.Cluster):
    """Saves a file in place, at once after it has opened it, and ends if it finds it empty."""

    def command(self, node):
        return [sys.executable, "-I", "-S", "-c", f"""if True:
            import os, socket, time
            listener = socket.create_server(("{node.host}", {node.port}))
            assert not os.path.exists("data/state") or open("data/state").read()
            while True:
                time.sleep(0.5)
                os.write(os.open("data/state", os.O_WRONLY | os.O_CREAT | os.O_TRUNC), b"x")"""]


@simulates
@pytest.mark.parametrize("at, on, violated", [
    (0.1, "file-changed", "node-exit"), (0.7, "file-changed", "node-exit"), (0.7, "", "")])
def test_an_ambush_strikes_before_the_write_to_a_new_or_emptied_file(at, on, violated):
    test = sdb.Test(nodes=1, time_limit=6, workload=Idle(), system=Overwriter(1))
    crash = sdb.FaultAction(fault="crash", at=at, on=on, target="there" if on else "all",
                            parameters={"power-loss": 0, "down-ms": 100})
    assert test.simulate(plan=test.plan(0).replace(faults=[crash])).violated == violated


# ---- The command.


def said(capsys, *words):
    code = main(["test", *map(str, words)])
    return code, "".join(capsys.readouterr())


@simulates
def test_the_command_explains_each_cause_and_its_commands_repeat_it(capsys, tmp_path):
    code, text = said(capsys, "sqlite", "--workload", "set", "--option", "synchronous=normal",
                      "--option", "journal_mode=wal", "--faults", "crash", "--time-limit", 4,
                      "--seeds", 4, "--shrink-for", 1, "--store", tmp_path)
    assert code == 1 and re.search(r"^ +\d+  set$", text, re.MULTILINE), text
    assert "shrunk from" in text and "Violation of set" in text and "** crash of n1" in text
    assert any(str(page) in text for page in tmp_path.glob("*/*/explanation.html"))
    for command in re.findall(r"synchrodb test (.*)", text):
        assert said(capsys, *shlex.split(command), "--no-store")[0] == 1


@simulates
def test_the_command_goes_on_after_an_interruption(capsys, tmp_path, eventually):
    words = ["sqlite", "--time-limit=2", "--faults=none", "--jobs=1", f"--store={tmp_path}"]

    def seeds():
        return [json.loads(line)["seed"] for path in tmp_path.glob("*.jsonl")
                for line in path.read_text().split("\n")[1:-1]]

    with subprocess.Popen([sys.executable, "-m", "synchrodb", "test", *words, "--for=10m"],
                          stdout=subprocess.PIPE, text=True) as process:
        eventually(seeds, seconds=120)
        process.send_signal(signal.SIGINT)
        assert "add --resume" in process.communicate()[0] and process.returncode == 130
    before = seeds()
    code, text = said(capsys, *words, "--for=2s", "--resume")
    assert code == 0 and f"ok: {len(seeds())} seeds" in text
    assert seeds() == list(range(len(seeds()))) and len(seeds()) > len(before)


@simulates
def test_the_command_takes_a_class_of_ones_own_in_both_worlds(capsys, tmp_path):
    (tmp_path / "mine.py").write_text("import synchrodb\nclass Mine(synchrodb.Sqlite):\n    pass\n")
    for world in "simulator", "local":
        code, text = said(capsys, f"{tmp_path}/mine.py:Mine", "--seed=0", "--time-limit=2",
                          "--faults=none", "--no-store", "--on", world)
        assert code == 0 and text.startswith("ok: seed 0"), text


@pytest.mark.parametrize("words, error", [
    ("oracle", "oracle: is none of etcd, "), ("no.py:X", "no.py: no such file"),
    ("sqlite --workload set --isolation serializable", "set: has no isolation, but rate"),
    ("sqlite --isolation weak", "isolation: 'weak' is none of"),
    ("sqlite --workload watch", "SQLite has no change"), ("sqlite --nodes 3", "SQLite has one"),
    ("sqlite --with keys=many", "keys must be a number"), ("sqlite --option x", "not NAME=VALUE"),
    ("sqlite --for soon", "--for"), ("sqlite --on local", "needs one run")])
def test_the_command_refuses_bad_input(capsys, words, error):
    code, text = said(capsys, *words.split(), "--no-store")
    assert code == 2 and error in text


# ---- The systems.


@simulates
@pytest.mark.parametrize("workload", [workloads.list_append, workloads.bank,
                                      workloads.cas_register])
def test_sqlite_passes_the_swarm(workload):
    test = sdb.Test(time_limit=8, workload=workload(rate=20), nemesis=nemesis.swarm())
    assert test.simulate(1, system=sdb.Sqlite()).verdict == "ok"


@simulates
def test_etcd_keeps_its_leases():
    test = sdb.Test(time_limit=6, workload=workloads.lease(rate=20), system=installed(sdb.Etcd, 1))
    run = test.simulate(0)
    assert run.verdict == "ok" and run.checked.facts["acquired"] > 3


def test_progress_that_overtakes_the_creation_of_a_watch_does_not_cover_it():
    event = {"kv": {"key": "cGs=", "mod_revision": 8}}
    results = [{"header": {"revision": "8"}, "watch_id": "-1"},
               {"header": {"revision": "7"}, "created": True},
               {"header": {"revision": "8"}, "events": [event]},
               {"header": {"revision": "9"}, "watch_id": "-1"}]
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = EtcdClient(f"127.0.0.1:{server.getsockname()[1]}", 5)
        client.watch("p", 8, progress=True)
        with server.accept()[0], server.accept()[0] as stream, contextlib.closing(client):
            stream.sendall(b"".join(b"%s\n" % json.dumps({"result": each}).encode()
                                    for each in results))
            assert [each[:2] for each in client.responses("p", 0.5)] == [
                (8, [(8, "k", "")]), (9, [])]


#: For each system: a workload, the faults that show its unsafe options, those, and their cause.
SYSTEMS = {
    "postgres": (sdb.Postgres, 3, workloads.set(rate=20),
                 nemesis.partition(sides=[["n1"], ["n2", "n3"]], at=1, lasting=3)
                 + nemesis.action("fail_over", at=3), {"synchronous_standby_names": ""}, "set"),
    "sqlite": (sdb.Sqlite, 1, workloads.set(rate=20), OUTAGE, {"synchronous": "normal"}, "set"),
    "etcd": (sdb.Etcd, 3, workloads.set(rate=20), OUTAGE, {"unsafe-no-fsync": True}, "set"),
    "zookeeper": (sdb.ZooKeeper, 3, workloads.set(rate=20), OUTAGE, {"forceSync": "no"}, "set"),
    "mongodb": (sdb.MongoDB, 3, workloads.set(rate=20),
                nemesis.partition("isolate-leader", at=0.5, lasting=14), {"w": 1}, "set"),
    "rabbitmq": (sdb.RabbitMQ, 1, workloads.broker(rate=20), OUTAGE, {"durable": False},
                 "broker: lost")}


@simulates
@pytest.mark.long
@pytest.mark.parametrize("name", SYSTEMS)
def test_only_the_documented_unsafe_setting_is_convicted(name):
    kind, nodes, workload, faults, options, cause = SYSTEMS[name]
    test = sdb.Test(time_limit=22 if kind is sdb.MongoDB else 8, workload=workload, nemesis=faults)
    assert first_cause(test, installed(kind, nodes, options=options), seeds=5) == cause
    assert causes(test, 2, kind(nodes)) == set()


@pytest.mark.long
@pytest.mark.parametrize("name", SYSTEMS)
def test_each_system_runs_on_real_processes(name):
    kind, nodes, workload, *_ = SYSTEMS[name]
    test = sdb.Test(time_limit=10, workload=workload, nemesis=nemesis.crash(at=2))
    assert test.on(installed(kind, nodes, timeout=120)).verdict == "ok"


@simulates
@pytest.mark.long
@pytest.mark.parametrize("isolation, expect, cause", [
    ("read-committed", None, None), ("read-committed", "snapshot-isolation", "G-single"),
    ("repeatable-read", None, None), ("repeatable-read", "serializable", "G2-item"),
    ("serializable", None, None)])
def test_each_level_of_postgresql_has_the_anomalies_that_it_documents(isolation, expect, cause):
    test = sdb.Test(time_limit=10, workload=workloads.list_append(
        rate=60, isolation=isolation, expect=expect, writes_per_key=16))
    run = test.simulate(0, system=installed(sdb.Postgres, 1))
    assert cause in run.checked.facts["anomalies"] if cause else run.verdict == "ok"


@simulates
@pytest.mark.long
@pytest.mark.parametrize("name", [name for name in SYSTEMS if SYSTEMS[name][0].action_names()])
def test_each_action_of_the_operator_ends_and_loses_nothing(name):
    kind, nodes, workload, *_ = SYSTEMS[name]
    faults = [nemesis.action(each, at=1) for each in kind.action_names()]
    test = sdb.Test(time_limit=6, workload=workload, nemesis=sum(faults, nemesis.nothing()))
    run = test.simulate(0, system=installed(kind, 3 if kind is sdb.RabbitMQ else nodes))
    assert run.verdict == "ok"
    said = {each.text for each in run.machine_events if each.kind == "fault"}
    assert said >= {f"{each} is done" for each in kind.action_names()}
