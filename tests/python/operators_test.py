"""What an operator does to a system of unmodified servers, and who watches it."""

import sys

import pytest
import synchrodb as sdb
from simulated_systems_test import SHORT, Redis, simulates
from synchrodb import nemesis, workloads

SETS = sdb.Test(time_limit=3, workload=workloads.set(rate=20))
in_both_worlds = pytest.mark.parametrize("run", [
    pytest.param(lambda test, system: test.on(system), id="real"),
    pytest.param(lambda test, system: test.simulate(1, system=system), marks=simulates,
                 id="simulated")])


@pytest.fixture(autouse=True)
def own_cache(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


class Operated(sdb.Redis):
    def __init__(self):
        super().__init__(options={"appendfsync": "always"})

    @sdb.action
    def compact(self, node):
        node.call("BGREWRITEAOF")

    @sdb.action
    def new_disk(self, node):
        self.replace_disk(node.id)
        self.restart(node.id)

    @sdb.action
    def upgrade(self, node):
        self.terminate(node.id)
        self.version = "2"
        self.restart(node.id)

    def command(self, node):
        return ["sh", "-c", f'echo version {getattr(self, "version", 1)}; exec "$@"', "sh",
                *super().command(node)]


class Growing(sdb.Cluster):
    """Replicas come and go. Clients use the master alone."""

    program = "redis-server"

    def command(self, node):
        master = self.nodes[1]
        return [self.binary, "--bind", node.host, "--port", node.port, "--protected-mode", "no",
                "--repl-diskless-sync-delay", 0,
                *(["--replicaof", master.advertised_host, master.port] * (node is not master))]

    def ready(self, node):
        return node.id == 1 or "master_link_status:up" in node.call("INFO")

    def client(self, node, timeout):
        return super().client(self.nodes[1], timeout)

    @sdb.action
    def replace_replica(self, node):
        self.restart(self.add_node().id)
        self.remove_node(2)


@in_both_worlds
@pytest.mark.parametrize("name, violated", [("compact", ""), ("upgrade", ""), ("new_disk", "set")])
def test_an_action_has_its_effect(run, name, violated):
    done = run(SETS.replace(nemesis=nemesis.action(name, at=1)), Operated())
    assert done.violated == violated and done.verdict != "unknown", done.detail
    assert done.faults["operator-action"]["applied"] == 1
    assert ("version 2" in done.logs["node-1"]) == (name == "upgrade")


@in_both_worlds
def test_an_action_adds_and_removes_members(run):
    done = run(SETS.replace(nemesis=nemesis.action("replace_replica", at=0.5)), Growing(2))
    assert done.ok and done.faults["operator-action"]["applied"] == 1, done.detail
    assert "sync: Finished with success" in done.logs["node-3"]


@simulates
def test_the_swarm_draws_actions_and_the_one_that_matters_is_left_by_shrinking():
    test = SETS.replace(nemesis=nemesis.swarm("operator", "delay"), system=Operated())
    drawn = {seed: [each.action for each in test.plan(seed).faults] for seed in range(40)}
    assert {name for names in drawn.values() for name in names} == {"", *Operated.action_names()}
    runs = (test.simulate(seed) for seed, names in drawn.items()
            if "new_disk" in names and len({*names}) > 2)
    shrunk = next(run for run in runs if run.violated).shrink(max_runs=20)
    assert [each.action for each in shrunk.plan.faults] == ["new_disk"]
    assert "the operator begins new_disk" in shrunk.explain().text


def test_an_action_that_the_system_lacks_is_refused():
    with pytest.raises(sdb.InvalidInput, match="promote.*compact"):
        SETS.replace(nemesis=nemesis.action("promote", at=1), system=Operated()).simulate(1)


@simulates
def test_an_invariant_asks_the_servers_and_a_live_nemesis_sees_them():
    @sdb.invariant(every=0.2)
    def keeps_keys(view):
        return None if view.cluster.nodes[1].call("EXISTS", "kept") else "its key is gone"

    class Formed(Redis):
        def form(self):
            self.nodes[1].call("SET", "kept", 1)

    @sdb.live_nemesis(at=[1])
    def crash_all(view):
        return sdb.FaultAction(fault="crash", parameters={"down-ms": 50},
                               nodes=[node.index for node in view.nodes if node.running])

    test = SHORT.replace(invariants=[keeps_keys], system=Formed())
    assert test.simulate(1).ok
    run = test.replace(live_nemeses=[crash_all]).simulate(1)
    assert run.violated == "keeps-keys" and [each.fault for each in run.plan.faults] == ["crash"]


@simulates
def test_a_client_can_be_killed_and_cut_off():
    faults = (nemesis.crash(at=0.3, targets="client-0", down_ms=100)
              + nemesis.partition("isolate-one", at=0.6, lasting=1.5, targets="client-1"))
    run = SETS.replace(time_limit=6, nemesis=faults).simulate(1, system=Redis())
    assert run.ok and all(run.faults[name]["applied"]
                          for name in ("crash", "partition-isolate-one")), run.detail


@in_both_worlds
def test_a_system_begins_with_its_prepared_files(run):
    class Prepared(Redis):
        def prepare(self, node):
            return ["sh", "-c", f"echo made for n{node.id} >note"]

    done = run(SHORT, Prepared("cat note; sleep 999"))
    assert done.ok and "made for n1" in done.logs["node-1"], done.detail
    assert done.world == "real" or done.plan.machines[-1].prepared


LINES = """
import json, socket, sys
for line in sys.stdin:
    request = json.loads(line)
    host, port = request["address"].rsplit(":", 1)
    words = ["GET", request["key"]] if request["f"] == "read" else [
        "SET", request["key"], request["value"]]
    try:
        with socket.create_connection((host, int(port)), request["timeout"]) as connection:
            connection.sendall(" ".join(words).encode() + b"\\r\\n")
            reply = connection.recv(999).decode().split() or connection.recv(-1)
        value = reply[1] if reply[1:] and "forgets" not in sys.argv else None
        print(json.dumps({"type": "ok", "value": value}), flush=True)
    except (OSError, ValueError) as error:
        print(json.dumps({"type": "info", "error": str(error)}), flush=True)
"""


@in_both_worlds
@pytest.mark.parametrize("words, verdict", [((), "ok"), (("forgets",), "violation")])
def test_a_program_answers_a_workloads_operations_as_json_lines(run, words, verdict):
    class Lines(sdb.JsonLinesClient):
        command = [sys.executable, "-I", "-S", "-c", LINES, *words]
        operations = ["read", "write"]

    class Served(Redis):
        client_type = Lines

    done = run(sdb.Test(time_limit=2, workload=workloads.register(clients=2, rate=20)), Served())
    assert done.verdict == verdict and done.counts["ok"] > 10, done.detail


@pytest.mark.parametrize("script, words", [("echo broken >&2", "(?s)has ended.*broken"),
                                           ("echo hello; sleep 9", "has answered b'hello")])
def test_a_program_that_does_not_speak_json_lines_is_told_so(script, words):
    class Lines(sdb.JsonLinesClient):
        command = ["sh", "-c", script]

    with pytest.raises(sdb.Error, match=words):
        Lines("127.0.0.1:1", timeout=30).read("k", "linearizable")
