"""The command `synchrodb`, and the forms of seeds, faults and nodes that all entries share."""

import json
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import hypothesis
import pytest
import synchrodb as sdb
from maelstrom_test import make
from synchrodb import nemesis, strategies
from synchrodb.__main__ import main
from synchrodb.analysis.diagram import diagram
from synchrodb.cli import programs
from synchrodb.examples import maelstrom_node
from synchrodb.forms import seeds_of
from synchrodb.installation import own_program
from synchrodb.protocol import Protocol, answer, ask
from synchrodb.workloads import Workload, completed

COMMAND = own_program("synchrodb")
QUICK = sdb.Test(nodes=3, time_limit=2)
FAILING = """
import synchrodb as sdb
from synchrodb.examples.multi_paxos import Clients

class Forgetful(sdb.Protocol):
    def on_restart(self):
        assert False, "restarted"

test = sdb.Test(nodes=3, time_limit=10, protocol=Forgetful, workload=Clients())
"""


def shell(line, folder, path=os.defpath):
    """As a user who has set nothing but, perhaps, PATH."""
    return subprocess.run(line, shell=True, cwd=folder, env={"PATH": path}, text=True,
                          capture_output=True, timeout=200, check=False)


# ---- The command.

def test_the_help_fits_a_screen_and_names_every_command(tmp_path, capsys):
    lines = shell(f"{COMMAND} --help", tmp_path).stdout.splitlines()
    assert len(lines) < 24 and max(map(len, lines)) <= 80
    listed = [line.split()[0] for line in lines if line.startswith("  ") and line[2] != "-"]
    with pytest.raises(SystemExit):
        main(["nonsense"])
    known = capsys.readouterr().err.partition("choose from ")[2]
    assert listed == [word.strip("',)") for word in known.split()]
    assert main([]) == 2 and capsys.readouterr().err.splitlines() == lines


def test_the_help_and_the_version_load_no_library(python):
    loaded = python("import contextlib, sys\nfrom synchrodb.__main__ import main\n"
                    "for word in '--help', '--version':\n"
                    "    with contextlib.suppress(SystemExit): main([word])\n"
                    "print(*sys.modules)").split()
    assert not {"numpy", "synchrodb.test", "synchrodb._net", "synchrodb.nemesis"} & {*loaded}


@pytest.mark.parametrize("start", [[COMMAND], [sys.executable, "-m", "synchrodb"]],
                         ids=["script", "module"])
@pytest.mark.parametrize("name, words", [("sim", ["list", "workloads"]), ("sim", ["run"]),
                                         ("server", ["--version"]), ("cli", ["--help"])])
def test_a_program_gets_its_arguments_and_gives_its_exit_code(start, name, words):
    ours, direct = (subprocess.run([*each, *words], capture_output=True, timeout=60, check=False)
                    for each in ([*start, name], [own_program(f"synchrodb-{name}")]))
    assert (ours.returncode, ours.stdout) == (direct.returncode, direct.stdout)
    assert ours.stdout or ours.returncode == 2


@pytest.mark.parametrize("name", programs.PROGRAMS)
def test_an_absent_program_is_one_line(name, monkeypatch, capsys):
    monkeypatch.setattr(programs, "own_program", lambda _: None)
    monkeypatch.setenv("PATH", "")
    assert main([name, "--help"]) == 2
    [line] = capsys.readouterr().err.splitlines()
    assert f"synchrodb-{name}" in line and "`make build`" in line


def test_the_command_of_a_prefix_finds_its_package(tmp_path):
    prefix = tmp_path / "a prefix"
    (prefix / "lib/synchrodb").mkdir(parents=True)
    (prefix / "lib/synchrodb/python").symlink_to(Path(sdb.__file__).parents[1])
    (prefix / "bin").mkdir()
    shutil.copy(COMMAND, prefix / "bin")
    (tmp_path / "link").symlink_to(prefix / "bin/synchrodb")
    assert shell("./link --version", tmp_path).stdout == f"synchrodb {sdb.__version__}\n"


@pytest.mark.parametrize("is_on_path", [True, False])
def test_a_printed_command_repeats_the_failure_in_the_users_shell(is_on_path, tmp_path):
    (tmp_path / "mine.py").write_text(FAILING)
    start, path = (("synchrodb", f"{COMMAND.parent}:{os.defpath}") if is_on_path
                   else (shlex.quote(str(COMMAND)), os.defpath))
    done = shell(f"{start} run mine.py --faults crash --seeds =1 --jobs 1", tmp_path, path)
    line = done.stdout.partition("reproduce: ")[2].partition("\n")[0]
    assert line == f"{start} run mine.py --seed 1 --faults=crash", done
    again = shell(line, tmp_path, path)
    assert again.returncode == 1 and "restarted" in again.stdout, again


# ---- Seeds.

@pytest.mark.parametrize("text, seeds", [("2", [0, 1]), ("3..5", [3, 4]), ("=7", [7])])
def test_seeds_mean_the_same_everywhere(text, seeds):
    rows = subprocess.check_output([COMMAND, "sim", "campaign", "--seeds", text, "--time", "1s",
                                    "--jobs", "1", "--json", "--quiet"], timeout=100).splitlines()
    assert sorted(json.loads(row)["seed"] for row in rows[:-1]) == seeds == [*seeds_of(text)]


def test_python_takes_a_count_and_a_text():
    assert sorted(each.seed for each in sdb.campaign(QUICK, 2, jobs=1)) == [0, 1]
    run = QUICK.simulate()
    assert [each.digest for each in run.branch(1, "=7")] == [run.branch(1, [7])[0].digest]


@pytest.mark.parametrize("wrong", ["x", "5..2", "-3", "0", "", "=", 0, -1, [-1], [1 << 64]])
def test_seeds_that_make_no_sense(wrong):
    with pytest.raises(sdb.InvalidInput, match="seeds: "):
        seeds_of(wrong)


# ---- Faults.

def test_faults_mean_the_same_everywhere():
    words = nemesis.swarm("crash", "partition")
    assert QUICK.replace(nemesis="crash, partition").nemesis == words
    assert nemesis.swarm("crash,partition") == words
    assert sdb.PlanShape(faults="crash,partition").faults == words.families
    assert sdb.protocol.plan_for(1, faults="crash,loss") == sdb.protocol.plan_for(
        1, faults=["crash", "loss"])
    assert QUICK.replace(nemesis="none").nemesis is None
    for wrong in "crash,rain", "crash,none", "":
        with pytest.raises(sdb.InvalidInput, match="faults: "):
            QUICK.replace(nemesis=wrong)


@hypothesis.settings(deadline=None, derandomize=True)
@hypothesis.given(strategies.faults(families="clock,disk,partition"))
def test_hypothesis_takes_the_same_words_and_stays_within_the_budget(action):
    [row] = (row for row in sdb.fault_table() if row["name"] == action.fault)
    assert row["family"] in ("clock", "disk") or action.fault.startswith("partition-")


def test_an_application_takes_the_same_words():
    assert nemesis.app_swarm("crash,partition").names == (
        "crash", "partition-isolate-leader", "partition-isolate-one")
    assert nemesis.app_swarm("all") == nemesis.app_swarm("cluster", "connection", "app")
    assert nemesis.app_swarm("none") == nemesis.nothing()
    with pytest.raises(sdb.InvalidInput, match="'disk' is none of"):
        nemesis.app_swarm("disk")


def test_the_command_for_maelstrom_takes_the_same_words(capsys):
    assert main(["maelstrom", "-w", "broadcast", maelstrom_node.__file__, "--node-count=2",
                 "--time-limit=5", "--seed=1", "--faults=loss,duplication", "--no-store"]) == 0
    struck = capsys.readouterr().out.partition("faults that struck: ")[2].partition("\n")[0]
    assert "loss" in struck and "duplication" in struck


# ---- Nodes.

@pytest.mark.parametrize("by_name, by_index", [
    (nemesis.crash(random=0.2, targets="n2"), nemesis.crash(random=0.2, targets=1)),
    (nemesis.pause(targets="n1,n3"), nemesis.pause(targets=[0, 2])),
    (nemesis.link_bias(targets=["n1", 1], peer="n3"), nemesis.link_bias(targets=[0, 1], peer=2)),
    (nemesis.partition(sides=[["n1"], [1, "n3"]]), nemesis.partition(sides=[[0], [1, 2]])),
    (nemesis.partition(links=[("n3", "n1")]), nemesis.partition(links=[(2, 0)])),
    (nemesis.aim(nemesis.crash(random=0.2, targets="n3"), on="became-leader"),
     nemesis.aim(nemesis.crash(random=0.2, targets=2), on="became-leader"))], ids=repr)
def test_a_name_gives_the_plan_of_its_index(by_name, by_index):
    plan = QUICK.replace(nemesis=by_name).plan(3)
    assert plan.faults and plan == QUICK.replace(nemesis=by_index).plan(3)


@pytest.mark.parametrize("faults, words", [
    (nemesis.crash(targets="n0"), "n0: no such node; the first is n1"),
    (nemesis.crash(targets="n4"), "n4: no such node; the last is n3"),
    (nemesis.partition(sides=[["n1"], [0]]), "no node twice"),
    (nemesis.partition(links=[("n2", 1)]), "two different nodes")], ids=repr)
def test_a_name_that_makes_no_sense(faults, words):
    with pytest.raises(sdb.InvalidInput, match=words):
        QUICK.replace(nemesis=faults)


def test_a_simulated_cluster_and_a_view_take_names():
    with sdb.SimulatedCluster(3) as cluster:
        cluster.strike("pause-clock-running", target="n2", lasting=1)
        cluster.strike("crash", nodes=["n3"], down_ms=100)
    assert [action.nodes for action in cluster.run.plan.faults] == [(1,), (2,)]
    seen = []
    watch = sdb.invariant(every=1)(lambda view: seen.append((view.keys("n3"), view.keys(2))))
    assert QUICK.replace(invariants=[watch], time_limit=4).simulate().ok
    assert any(named for named, _ in seen) and all(named == other for named, other in seen)


def test_a_real_cluster_takes_names():
    with sdb.LocalCluster(1) as cluster:
        assert cluster.redis_url("n1") == cluster.redis_url(1)
        cluster.kill("n1")
        assert not cluster.nodes[1].alive
        cluster.restart("n1")
        assert [*cluster.logs()] == ["node-1"] and cluster.tails().startswith("-- n1 ")
        with pytest.raises(sdb.InvalidInput, match="no node 'n2', but n1"):
            cluster.kill("n2")


class AsksN1(Workload):
    name, rate, clients = "asks", 5, 1

    def operations(self):
        return lambda: {"f": "ask"}

    def invoke(self, op):
        outcome = yield ask({"type": "echo", "echo": 1}, node="n1")
        return completed(op, outcome, value=answer(outcome))


def test_a_protocol_is_asked_and_blamed_by_name():
    class Passes(Protocol):
        def on_client(self, request, message):
            self.send("n3", self.node)

        def on_message(self, sender, message):
            assert False, f"{self.node} heard of {message}"

    run = QUICK.replace(protocol=Passes, workload=AsksN1()).simulate()
    assert run.detail.startswith("n3 raised AssertionError: 2 heard of 0")
    assert "What n3 had last heard" in run.explain().text and "(node" not in run.explain().text


def test_maelstroms_nodes_keep_their_ids_in_arguments_and_output():
    test = make("flawed.py", "n1-is-mute", workload=sdb.maelstrom.echo(clients=1), nodes=2)
    test = test.replace(nemesis=nemesis.pause(at=0.5, lasting=0.2, targets="n0"))
    run = test.simulate(1)
    assert [action.nodes for action in run.plan.faults] == [(0,)]
    story = run.explain()
    assert "for 0.200000 s on n0" in story.text and "n2" not in story.text
    assert [lane["name"] for lane in diagram(run)["lanes"]][:2] == ["n0", "n1"] == [*run.logs]
    assert ">n0</td>" in run.plan._repr_html_()
    assert [label.get_text() for label in sdb.plot.roles(run).get_yticklabels()] == ["n0", "n1"]
    asked = test.replace(workload=AsksN1(), nemesis=None).simulate(1)
    assert asked.counts["ok"] == 0  # n1 is the mute one
    with pytest.raises(sdb.InvalidInput, match="n2: no such node; the last is n1"):
        test.replace(nemesis=nemesis.crash(targets="n2"))
