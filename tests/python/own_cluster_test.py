"""`Cluster` as a base class: the example, the proxy's faults, bad servers, nothing left behind."""

import contextlib
import re
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import pytest
import synchrodb as sdb
from cluster_test import servers_in
from synchrodb import nemesis
from synchrodb.examples import own_cluster
from synchrodb.examples.own_cluster import Registers
from synchrodb.servers.ports import quiet_ports
from synchrodb.servers.roaming import RoamingClient
from synchrodb.guests.supervisor import MAX_LOG_BYTES
from synchrodb.workloads import Outcome, transaction, watch, write

REGISTER = sdb.Test(nodes=2, time_limit=1, workload=sdb.workloads.register(keys=1, clients=2))

# ---- The example.


def test_the_example_has_about_sixty_lines():
    assert len(Path(own_cluster.__file__).read_text().splitlines()) <= 65


def test_a_partition_shows_the_flaw_of_the_example(tmp_path):
    write_then_read = sdb.generators.phases(
        sdb.generators.sleep(1),
        sdb.generators.reserve(1, sdb.generators.limit(1, {"f": "write", "key": "k", "value": 1}),
                               None),
        sdb.generators.each_client(sdb.generators.limit(1, {"f": "read", "key": "k"})))
    test = REGISTER.replace(time_limit=4, generator=write_then_read,
                            nemesis=nemesis.partition(at=0, lasting=3.5))
    run = test.on(Registers(2, directory=tmp_path / "run"), seed=3)
    assert (run.verdict, run.violated) == ("violation", "linearizability"), run
    assert run.reproduce == "test.on(Registers(2), seed=3)"
    assert servers_in(tmp_path / "run") == []


def test_a_second_run_has_keys_of_its_own():
    with Registers(1) as cluster:
        runs = [REGISTER.replace(nodes=1).on(cluster) for _ in range(2)]
    assert [(run.verdict, bool(run.key_prefix)) for run in runs] == [("ok", False), ("ok", True)]


def test_a_client_that_performs_calls_itself_has_no_second_run_unless_it_names_its_keys():
    class Plain:
        def __init__(self, inner):
            self.inner, self.close = inner, inner.close

        def outcome(self, call):
            if call.commands[0][0] not in ("GET", "SET"):
                raise sdb.Unsupported("only GET and SET")
            return self.inner.outcome(call)

    class Mine(Registers):
        def client(self, node, timeout):
            return Plain(super().client(node, timeout))

    test = REGISTER.replace(nodes=1)
    with Mine(1) as cluster:
        assert test.on(cluster).verdict == "ok"
        with pytest.raises(sdb.Unsupported, match="own_keys: Mine does not answer COMMAND"):
            test.on(cluster)


# ---- The proxy.

RELAY = """
import socket, sys, threading
def serve(connection):
    peers = {}
    for line in connection.makefile():
        verb, *words = line.split()
        if verb == "send":
            host, port = words[0].split(":")
            if port not in peers:
                peers[port] = socket.create_connection((host, int(port)))
            peers[port].sendall(f"note {words[1]}\\n".encode())
            if words[2:]:
                peers.pop(port).close()
            connection.sendall(b"sent\\n")
        else:
            print(words[0], flush=True)
server = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    threading.Thread(target=serve, args=[server.accept()[0]]).start()
"""


class Relays(sdb.Cluster):
    """Each node sends a word to another when told to, and prints the words that it gets. The
    server is the child of a shell, as with a wrapper script."""

    def command(self, node):
        return ["sh", "-c", '"$@"; exit', "sh", sys.executable, "-ISc", RELAY, node.host, node.port]


@pytest.fixture
def relays():
    with Relays(3) as cluster, contextlib.ExitStack() as stack:
        consoles = {}

        def send(source, target, words):
            if source not in consoles:
                node = cluster.nodes[source]
                consoles[source] = stack.enter_context(
                    socket.create_connection((node.host, node.port), timeout=30))
            address = cluster.nodes[target].advertised("client")
            consoles[source].sendall(f"send {address} {words}\n".encode())
            assert consoles[source].recv(16) == b"sent\n"

        def arrives(target, word):
            cluster.wait(lambda: word in cluster.nodes[target].log().split(), f"{word} arrives")

        cluster.send, cluster.arrives = send, arrives
        yield cluster


def test_a_cut_holds_one_direction_of_one_link_until_it_heals(relays):
    relays.send(1, 2, "first")
    relays.arrives(2, "first")
    relays.cut(1, 2)
    relays.send(1, 2, "second")
    relays.send(1, 2, "third")
    for source, target, word in (2, 1, "back"), (1, 3, "aside"), (3, 2, "other"):
        relays.send(source, target, word)
        relays.arrives(target, word)
    node = relays.nodes[2]
    with socket.create_connection((node.advertised_host, node.port)) as client:
        client.sendall(b"note client\n")
        relays.arrives(2, "client")
    assert node.log().split() == ["first", "other", "client"]
    relays.heal()
    relays.arrives(2, "third")
    assert node.log().split()[3:] == ["second", "third"]


def test_a_cut_outlasts_a_restart_and_stops_short_connections_too(relays):
    relays.isolate(1)
    relays.kill(1)
    assert relays.nodes[1].exit_code == -signal.SIGKILL
    relays.restart(1)
    for _ in range(20):  # some are closed before the proxy can ask for their process
        relays.send(1, 2, "leaked close")
    relays.send(1, 2, "held")
    relays.send(3, 2, "other")
    relays.arrives(2, "other")
    time.sleep(0.2)
    assert relays.nodes[2].log().split() == ["other"]
    relays.heal()
    relays.arrives(2, "held")


def test_a_delay_and_a_pause(relays):
    relays.link(1, 2, delay_ms=400)
    began = time.monotonic()
    relays.send(1, 2, "late")
    relays.arrives(2, "late")
    assert time.monotonic() - began >= 0.4
    relays.pause(3)
    relays.send(1, 3, "waiting")
    time.sleep(0.3)
    assert relays.nodes[3].log() == ""
    relays.resume(3)
    relays.arrives(3, "waiting")
    with pytest.raises(sdb.Unsupported, match="Relays cannot have loss: a TCP stream"):
        relays.link(1, 2, loss=0.5)
    with pytest.raises(sdb.Unsupported, match="Relays cannot have clock-offset"):
        relays.clock(1, 5)
    with pytest.raises(sdb.Unsupported, match="Relays does not speak Redis"):
        relays.redis_url()


def test_a_partition_that_the_nodes_bypass_proves_nothing(tmp_path):
    class Direct(Registers):
        def command(self, node):
            return [word.replace(node.advertised_host, node.host) for word in super().command(node)]

    test = REGISTER.replace(time_limit=1.5, nemesis=nemesis.partition(at=0),
                            workload=sdb.workloads.register(keys=1, clients=1),
                            checker=sdb.checkers.stats())
    run = test.on(Direct(2, directory=tmp_path / "run"))
    assert run.verdict == "unknown" and "the network faults had no effect" in run.detail


def test_a_transaction_fails_when_its_watch_was_at_another_node():
    class Flaky:
        def outcome(self, call):
            if call.kind == "write":
                raise TimeoutError("timed out")
            return Outcome("ok", "OK")

        def close(self):
            pass

    visited = []
    client = RoamingClient(lambda node: visited.append(node) or Flaky(), "abc", 2)
    calls = [watch("k"), write("SET", "k", 1), *[transaction(("GET", "k"))] * 2]
    assert [client.outcome(call).kind for call in calls] == ["ok", "unknown", "failed", "ok"]
    assert visited == ["c", "a"]


# ---- Bad servers.


def script(folder, text):
    path = folder / "server"
    path.write_text(text)
    path.chmod(0o755)
    return path


class Program(sdb.Cluster):
    def command(self, node):
        return [self.binary]


def failure(cluster):
    with pytest.raises(sdb.ClusterError) as raised:
        cluster.start()
    assert not cluster.started and servers_in(cluster.folder) == []
    return str(raised.value)


@pytest.mark.parametrize("text, timeout, said", [
    ("#!/bin/sh\necho bad flag; exit 3", 60, ["ended with 3", "bad flag"]),
    ("#!/bin/sh\nkill -SEGV $$", 60, ["ended with -11"]),
    ("#!/bin/sh\nsetsid sleep 600 &", 60, ["ended with 0"]),  # a daemon
    ("#!/bin/sh\nsleep 600", 0.3, ["n1 listens at 127.0.0.2:", "not within 0.3 s"]),
    ("no program", 60, ["n1 cannot start", "Exec format error"]),
], ids=["dies", "crashes", "detaches", "hangs", "is none"])
def test_a_server_that_does_not_come_up(tmp_path, text, timeout, said):
    error = failure(Program(2, script(tmp_path, text), tmp_path / "run", timeout=timeout))
    assert re.search(r"\bn[12] ", error) and [words for words in said if words not in error] == []


def test_a_flood_of_output_is_bounded(tmp_path):
    flood = f"#!/bin/sh\nhead -c {5 * MAX_LOG_BYTES} /dev/zero | tr '\\0' x; echo end; exit 1"
    cluster = Program(1, script(tmp_path, flood), tmp_path / "run")
    error = failure(cluster)
    assert error.endswith("xxend") and len(error) + len(cluster.tails()) < 5000
    assert MAX_LOG_BYTES <= len(cluster.nodes[1].log()) < 2.1 * MAX_LOG_BYTES


@pytest.mark.parametrize("host", ["127.0.0.1", "127.0.0.2"])
def test_a_port_in_use(tmp_path, host):
    [port] = quiet_ports(1)
    with socket.create_server((host, port)):
        error = failure(Relays(1, directory=tmp_path / "run", port=port))
    assert f"n1 cannot have client port {port}: Address already in use" in error


def test_a_server_that_is_killed_from_outside_is_not_convicted(tmp_path):
    cluster = Registers(1, directory=tmp_path / "run")

    def kill(*_):
        cluster.nodes[1].process.send(signal.SIGKILL)

    run = REGISTER.replace(nodes=1, time_limit=60).on(cluster, progress=kill)
    assert run.verdict == "unknown" and "n1 was killed from outside" in run.detail


@pytest.mark.parametrize("how, said", [
    ({"nemesis": nemesis.loss()}, "Registers cannot do this: loss: a TCP stream"),
    ({"nemesis": nemesis.one_way_loss(ppm=5)}, "one-way-loss: .* leave out ppm"),
    ({"nemesis": nemesis.clock(offset_ms=5)}, "clock-offset: .* the C library"),
    ({"nemesis": nemesis.disk("stall")}, "disk-stall: needs the simulator or a LocalCluster"),
    ({"nemesis": nemesis.flip_bits()}, "bit-flip: needs the simulator. They can do delay, link-b"),
    ({"nemesis": nemesis.crash(at=0.5, targets="leader")}, "crash: .* leader_seen_by"),
    ({"workload": sdb.workloads.bank()}, "RegisterClient has no transaction, which 'bank' needs"),
    ({"options": {"pre-vote": 0}}, "options: pre-vote of the test are SynchroDB's"),
])
def test_what_a_system_cannot_have_is_refused_before_it_starts(tmp_path, how, said):
    with pytest.raises(sdb.Unsupported, match=said):
        REGISTER.replace(**how).on(Registers(2, directory=tmp_path))
    assert list(tmp_path.iterdir()) == []


def test_mistakes_in_a_subclass_are_named(tmp_path):
    class Wordy(sdb.Cluster):
        def command(self, node):
            return "sleep 5"

    with pytest.raises(NotImplementedError, match="Cluster must define command"):
        sdb.Cluster(1, directory=tmp_path / "one").start()
    with pytest.raises(TypeError, match="Wordy.command returned 'sleep 5'; it must return a list"):
        Wordy(1, directory=tmp_path / "two").start()


# ---- The tester's end.

TESTER = """
import sys, time, synchrodb as sdb
class Family(sdb.Cluster):
    def command(self, node):
        return ["sh", "-c", 'setsid sleep 600 & "$@"', "sh", sys.executable, "-ISc",
                f"import socket, time; s = socket.create_server({node.host, node.port}); "
                "time.sleep(600)"]
cluster = Family(2, directory=sys.argv[1])
cluster.start()
cluster.pause(2)
print(flush=True)
time.sleep(600)
"""


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM], ids=["KILL", "TERM"])
def test_no_process_outlives_the_tester(tmp_path, eventually, number):
    with subprocess.Popen([sys.executable, "-c", TESTER, tmp_path], stdout=subprocess.PIPE) as it:
        try:
            assert it.stdout.readline() == b"\n"
            # A supervisor, a shell, a daemon and a server each.
            assert len(servers_in(tmp_path)) == 8
        finally:
            it.send_signal(number)
    eventually(lambda: servers_in(tmp_path) == [])
