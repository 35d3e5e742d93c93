"""An application's processes, services and machines on one network, without Redis."""

import os
import socket
import socketserver
import sys
import time
from pathlib import Path

import pytest
import synchrodb as sdb
from synchrodb import nemesis
from synchrodb.guests import traced
from synchrodb.guests.programs import name_of
from synchrodb.hosting import prepared

pytestmark = [pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable()),
              pytest.mark.filterwarnings("error::synchrodb.NotRepeatable")]

#: It answers each line with the number of lines in its journal. `sync` makes them durable.
JOURNAL = """
import os, socketserver, sys, time
print("journal: booting", flush=True)
if "fragile" in sys.argv and os.path.exists("data/journal"):
    sys.exit("journal: cannot read my own file")
serves_at = time.time() + 8 * ("slow" in sys.argv and os.path.exists("data/journal"))
journal = open("data/journal" if os.path.isdir("data") else "/dev/shm/journal", "a+b", 0)
class Session(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile if time.time() > serves_at else ():
            if line != b"count\\n":
                journal.write(line)
            if "sync" in sys.argv:
                os.fsync(journal.fileno())
            journal.seek(0)
            self.wfile.write(b"%d\\n" % journal.read().count(b"\\n"))
socketserver.ThreadingTCPServer.daemon_threads = True
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 7000), Session).serve_forever()
"""


@pytest.fixture(autouse=True)
def own_folders(tmp_path, monkeypatch):
    (tmp_path / "work").mkdir()
    monkeypatch.chdir(tmp_path / "work")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


def journal(*words, **how):
    return sdb.Machine([sys.executable, "-I", "-S", "-c", JOURNAL, *words], name="db", **how)


def ask(line, host="db", timeout=30):
    with socket.create_connection((host, 7000), timeout) as connection:
        connection.sendall(line.encode() + b"\n")
        if not (reply := connection.recv(99)):
            raise ConnectionError("no reply")
        return int(reply)


def write_five():
    for number in range(5):
        ask(f"entry-{number}")
    time.sleep(2)


def has_five():
    assert ask("count") == 5, "entries are missing"


def timed():
    for _ in range(20):
        began = time.monotonic()
        try:
            ask("count")
            print("took", time.monotonic() - began)
        except OSError as error:
            print("failed", type(error).__name__)
        time.sleep(0.1)


def simulate(faults=None, seed=1, **parts):
    app = sdb.App(**{"machines": [journal()], **parts})
    return sdb.Test(workload=app, nemesis=faults).simulate(seed)


def printed(run, word):
    return [event.text.split()[1] for event in run.events
            if event.kind == "output" and event.text.startswith(word)]


# ---- The network.


def test_a_test_without_redis_starts_none_lists_none_of_its_faults_and_passes():
    from synchrodb.report import report  # the processes import this file, and need no matplotlib

    app = sdb.App(machines=[journal()], processes=[write_five], check=has_five)
    done = sdb.campaign(sdb.Test(workload=app, nemesis=nemesis.app_swarm("app-pause")), range(2))
    assert done.verdict == "ok" and done[0].run.plan.nodes == 0
    assert not any(word in str(done) for word in ("leader", "Redis", "sentinel"))
    assert "db" in report(sdb.Store("store").save(done[0].run).path)


def test_the_seed_draws_the_latency_of_a_connection_to_a_machine():
    one, again, other = (printed(simulate(seed=seed, processes=[timed]), "took")
                         for seed in (1, 1, 2))
    assert one == again != other and all(0.0005 < float(each) < 0.02 for each in one + other)


@pytest.mark.parametrize("faults", [
    nemesis.partition("isolate-one", at=0.5, lasting=1.2, targets="db"),
    nemesis.partition("isolate-one", at=0.5, lasting=1.2, targets="process"),
    nemesis.pause(at=0.5, lasting=1.2, targets="machine"),
    nemesis.delay(at=0.5, lasting=1, mean_us=900_000),
    nemesis.connection_stall(at=0.5, lasting=0.5, ppm=1_000_000, stall_ms=1_200)], ids=repr)
def test_a_fault_holds_up_a_connection_to_a_machine(faults):
    run = simulate(faults, processes=[timed])
    took = [float(each) for each in printed(run, "took")]
    assert run.ok and len(took) == 20 and max(took) > 0.5 and max(took[:4]) < 0.02, run.detail
    assert [each["applied"] > 0 for each in run.faults.values()].count(True) >= 1


def test_a_fault_counts_as_struck_only_where_it_has_hit_something():
    def resets(at):
        run = simulate(nemesis.connection_reset(at=at, lasting=0.5, ppm=1_000_000),
                       processes=[lambda: (time.sleep(1), timed())])
        return run.faults["connection-reset"]["applied"] > 0, bool(printed(run, "failed"))

    assert (resets(0.1), resets(1.5)) == ((False, False), (True, True))


def test_a_name_that_no_machine_has_is_refused_with_those_that_exist():
    with pytest.raises(sdb.InvalidInput, match="dbb.*db"):
        simulate(nemesis.crash(at=1, targets="dbb"), processes=[timed])


@pytest.mark.parametrize("host", ["counter", "proxy"])
def test_the_setup_and_the_check_reach_a_service(host):
    def counter():
        lines = []

        class Session(socketserver.StreamRequestHandler):
            def handle(self):
                lines.extend({self.rfile.readline()} - {b"count\n"})
                self.wfile.write(b"%d" % len(lines))

        socketserver.TCPServer(("", 7000), Session).serve_forever()

    def audit():
        assert ask("count", host) == 2

    def add():
        ask("one more", host)

    relay = """if True:
        import socket
        for client, _ in iter(socket.create_server(("", 7000)).accept, None):
            with client, socket.create_connection(("counter", 7000)) as server:
                server.sendall(client.recv(99))
                client.sendall(server.recv(99))"""
    machines = [sdb.Machine([sys.executable, "-c", relay], name="proxy")] * (host == "proxy")
    run = simulate(machines=machines, services=[counter], setup=add, processes=[add], check=audit)
    assert run.ok, run.detail


# ---- Machines that stop.


def test_the_default_faults_restart_only_a_machine_with_a_data_folder():
    def aimed(machine):
        test = sdb.Test(workload=sdb.App(machines=[machine], processes=[timed]),
                        nemesis=nemesis.app_swarm())
        return {each.fault for seed in range(60) for each in test.plan(seed).faults
                if each.target in ("db", "all")}

    without = aimed(journal())
    assert without >= {"connection-reset", "connection-stall", "pause-clock-running", "delay"}
    assert aimed(journal(data="data")) - without == {"crash", "restart"}


@pytest.mark.parametrize("words, power_loss, loses", [
    ((), True, True), ((), False, False), (("sync",), True, False)])
def test_a_loss_of_power_takes_what_a_machine_has_not_synced(words, power_loss, loses):
    runs = [simulate(nemesis.crash(at=1, targets="db", power_loss=power_loss), seed,
                     machines=[journal(*words, data="data")], processes=[write_five],
                     check=has_five) for seed in range(3)]
    assert {run.violated for run in runs} - {""} == ({"app-assertion"} if loses else set())
    assert not Path("data").exists()


def test_the_explanation_names_who_answered_and_what_the_power_took_and_folds_the_boot():
    faults = nemesis.crash(at=1, targets="db") + nemesis.pause(at=0.5, lasting=0.1, targets="db")
    runs = (simulate(faults, seed, machines=[journal(data="data")], processes=[write_five],
                     check=has_five) for seed in range(9))
    shrunk = next(run for run in runs if run.violated).shrink(max_runs=8)
    text = shrunk.explain().text
    assert [each.fault for each in shrunk.plan.faults] == ["crash"]
    assert "entry-4 -> 5  (db)" in text and "booting" not in text
    assert "the loss of power takes" in text and "bytes of data/journal" in text
    assert shrunk.run.logs["db"].count("booting") == 2


def test_a_machine_that_does_not_recover_is_not_the_applications_failure():
    run = simulate(nemesis.restart(at=0.5, targets="db"), check=has_five,
                   machines=[journal("fragile", data="data")],
                   processes=[lambda: (time.sleep(0.6), write_five())])
    assert (run.verdict, run.cause) == ("unknown", "db did not recover from a fault")
    assert "cannot read my own file" in run.detail


def test_a_machine_that_listens_long_before_it_serves_gets_its_time():
    run = simulate(nemesis.restart(at=1.9, targets="db"), processes=[write_five], check=has_five,
                   machines=[journal("slow", data="data")])
    assert run.ok, run.detail


def test_the_end_of_the_faults_brings_back_the_power():
    run = simulate(nemesis.crash(at=1, targets="service", down_ms=300_000), check=has_five,
                   setup=write_five, services=[lambda: time.sleep(9_999)])
    assert run.ok, run.detail


def test_a_machine_that_does_not_start_shows_its_whole_log():
    run = simulate(machines=[sdb.Machine(["sh", "-c", "seq -f 'line %g' 100; exit 3"], name="db")],
                   processes=[timed])
    assert run.cause == "db did not start" and "line 1\n" in run.detail and "line 100" in run.detail


@pytest.mark.parametrize("faults, survives", [(nemesis.nothing(), True),
                                              (nemesis.first_boot(), False)])
def test_disks_are_synced_before_the_faults_unless_the_first_boot_is_to_be_struck(faults, survives):
    runs = [simulate(faults + nemesis.crash(at=0.1, targets="db"), seed, setup=write_five,
                     machines=[journal(data="data")], check=has_five,
                     processes=[lambda: time.sleep(1)]) for seed in range(3)]
    assert all(run.ok for run in runs) == survives


# ---- A prepared state.


def test_prepared_files_are_made_once_named_in_the_plan_and_made_again_after_a_change(
        tmp_path, monkeypatch):
    made, make = [], prepared._made
    monkeypatch.setattr(prepared, "_made", lambda *how: made.append(1) or make(*how))
    (lines := tmp_path / "lines").write_text("line\n" * 5)
    machine = journal(data="data", prepare=["cp", lines, "data/journal"])
    test = sdb.Test(workload=sdb.App(machines=[machine], processes=[has_five]))
    first = test.simulate(1)
    prepared._in_memory.clear()
    second = test.simulate(2)
    digest = first.plan.machines[1].prepared
    assert first.ok and second.ok and len(made) == 1, first.detail
    assert digest and digest == second.plan.machines[1].prepared and digest in first.plan.to_json()

    lines.write_text("line\n" * 4)
    replayed = test.simulate(plan=first.plan)
    assert replayed.violated == "app-assertion" and len(made) == 2
    assert f"the plan was saved with the prepared files {digest}" in replayed.detail


def test_a_damaged_cache_is_made_again():
    machine = journal(data="data", prepare=["sh", "-c", "seq 5 >data/journal"])
    first = simulate(machines=[machine], processes=[has_five])
    [file] = prepared.cache_folder().iterdir()
    os.truncate(file, file.stat().st_size // 2)
    prepared._in_memory.clear()
    assert first.ok and simulate(machines=[machine], processes=[has_five]).digest == first.digest


@pytest.mark.parametrize("script, words", [("echo no room >&2; exit 4", "(?s)status 4.*no room"),
                                           ("sleep 99999", "does not end")])
def test_a_prepare_command_that_fails_is_named(script, words):
    with pytest.raises(sdb.Error, match=words):
        simulate(machines=[journal(data="data", prepare=["sh", "-c", script])], processes=[timed])


# ---- The operator.


def test_an_action_is_drawn_by_the_swarm_stands_in_the_plan_and_shrinks():
    def migrate():
        ask("an entry of the operator")

    app = sdb.App(machines=[journal()], processes=[write_five], actions=[migrate], check=has_five)
    test = sdb.Test(workload=app, nemesis=nemesis.app_swarm("cluster"))
    seed = next(seed for seed in range(50) if len(
        {each.fault for each in test.plan(seed).faults} | {"operator-action"}) == len(
            {each.fault for each in test.plan(seed).faults}) > 1)
    shrunk = test.simulate(seed).shrink(max_runs=12)
    assert [(each.fault, each.action) for each in shrunk.plan.faults] == [
        ("operator-action", "migrate")]
    assert "the operator runs migrate" in shrunk.explain().text
    with pytest.raises(sdb.InvalidInput, match="migrat.*migrate"):
        test.replace(nemesis=nemesis.action("migrat", at=1)).simulate(1)


def test_an_invariant_asks_a_machine_and_a_live_nemesis_strikes_one():
    @sdb.invariant(every=0.5)
    def keeps_entries(view):
        return "the journal is empty" if ask("count", timeout=0.2) == 0 else None

    @sdb.live_nemesis(at=[1])
    def kill_the_machines(view):
        return [sdb.FaultAction(fault="crash", target=each.name)
                for each in view.machines.values() if each.role == "machine" and each.running]

    app = sdb.App(machines=[journal()], processes=[lambda: (write_five(), time.sleep(9))])
    test = sdb.Test(workload=app, invariants=[keeps_entries])
    assert test.simulate(1).ok
    run = test.replace(live_nemeses=[kill_the_machines]).simulate(1)
    assert run.violated == "keeps-entries" and run.plan.faults[0].target == "db"
    assert run.again().digest == run.digest


def outage_test(action, check=None, faults=nemesis.nothing()):
    return simulate(nemesis.action(name_of(action), at=1) + faults, actions=[action], check=check,
                    machines=[journal(data="data")], processes=[write_five])


def test_an_action_is_judged_also_after_the_processes_have_ended():
    def late():
        time.sleep(5)
        raise AssertionError("too late")

    def endless():
        while True:
            time.sleep(9)

    assert outage_test(late).violated == "app-assertion"
    assert outage_test(endless).cause.startswith("the action endless did not end")


@pytest.mark.parametrize("is_down, status, violated, struck", [
    (True, 0, "", 0), (False, 0, "", 1), (False, 1, "app-exit", 0)])
def test_a_command_as_an_action_is_excused_by_an_outage_alone(is_down, status, violated, struck):
    script = f"exec 3<>/dev/tcp/db/7000 && echo count >&3 && read <&3 && exit {status}"
    run = outage_test(sdb.Program("bash", "-c", script),
                      faults=nemesis.crash(at=0.5 if is_down else 1.5, targets="db", down_ms=2000,
                                           power_loss=False))
    assert run.violated == violated and run.verdict != "unknown", run.detail
    assert violated or run.faults["operator-action"]["applied"] == struck


def test_an_invariant_that_never_returns_has_checked_nothing():
    @sdb.invariant(every=0.5)
    def waits(view):
        socket.create_connection(("db", 7000)).recv(1)

    app = sdb.App(machines=[journal()], processes=[write_five])
    run = sdb.Test(workload=app, invariants=[waits]).simulate(1)
    assert run.cause.endswith("never got an answer")
