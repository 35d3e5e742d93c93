"""Every import path of the released versions works, with its names, in each way of using it."""

import importlib
import json
import pickle
import re
import subprocess
import sys
from pathlib import Path

import pytest
import synchrodb as sdb
from synchrodb._aliases import MOVED
from synchrodb.exploration.fingerprints import fingerprint

LIST = (Path(__file__).resolve().parents[1] / "data/python_names.txt").read_text()
RELEASED = {module: names.split()
            for module, names in re.findall(r"^([\w.]+):(.*(?:\n .*)*)", LIST, re.MULTILINE)}


def test_the_list_is_whole_and_has_every_alias():
    assert len(RELEASED) >= 200 and "simulate" in RELEASED["synchrodb.run"]
    assert {f"synchrodb.{old}" for old in MOVED} <= RELEASED.keys()


@pytest.mark.parametrize("path", RELEASED)
def test_a_module_has_its_names(path):
    module = importlib.import_module(path)
    assert [name for name in RELEASED[path] if not hasattr(module, name)] == []


@pytest.mark.parametrize("old", MOVED)
def test_an_old_path_gives_the_module_itself(old):
    module = importlib.import_module(f"synchrodb.{old}")
    assert module is sys.modules[f"synchrodb.{MOVED[old]}"]
    assert module.__spec__.name == module.__name__ == f"synchrodb.{MOVED[old]}"


@pytest.mark.parametrize("code", [
    "import synchrodb.run; it = synchrodb.run.Run",
    "import synchrodb.run as module; it = module.Run",
    "from synchrodb.run import Run as it",
    "from synchrodb.run import *; it = Run",
    "from synchrodb import run; it = run.Run",
    "import synchrodb; it = synchrodb.run.Run",
    "import synchrodb; it = synchrodb.travel.Run",
    "import synchrodb; synchrodb.report.diagram.page; it = synchrodb.Run",
])
def test_each_form_works_in_a_new_process(python, code):
    assert python(f"{code}\nimport synchrodb; print(it is synchrodb.Run)") == "True\n"


def test_other_paths_stay_unknown():
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("synchrodb.runn")
    assert not hasattr(sdb, "runn") and callable(sdb.campaign)


def test_a_patch_under_an_old_path_takes_effect(monkeypatch):
    seen = []
    monkeypatch.setattr("synchrodb.run.on_run", seen.append)
    run = sdb.simulate(sdb.Plan(nodes=1, time=2, faulty_time=1))
    assert seen == [run]


def test_the_worker_starts_under_its_old_path():
    payload = pickle.dumps(sdb.PlanShape(nodes=1, time=2))
    done = subprocess.run([sys.executable, "-m", "synchrodb.worker"], capture_output=True,
                          input=b"%d\n%b[7]\n" % (len(payload), payload), timeout=100, check=True)
    ready, row = map(json.loads, done.stdout.splitlines())
    assert (ready, row["seed"], done.stderr) == ({"ready": True}, 7, b"")


def test_a_pickle_that_names_old_paths_loads(python, tmp_path):
    run = sdb.Test(nodes=1, time_limit=2, workload=sdb.workloads.counter()).simulate(1, trace=True)
    data = pickle.dumps(run, protocol=2)  # which ends a module's name with a newline, not a length
    for old, new in MOVED.items():
        data = data.replace(f"csynchrodb.{new}\n".encode(), f"csynchrodb.{old}\n".encode())
    assert b"csynchrodb.run\nRun\n" in data and b"csynchrodb.history\nHistory\n" in data
    (tmp_path / "run").write_bytes(data)
    said = python("import pickle; run = pickle.load(open('run', 'rb'))\n"
                  "print(run.digest, len(run.trace), len(run.at(1)) > 0)", cwd=tmp_path)
    assert said.split() == [run.digest, str(len(run.trace)), "True"]


def test_the_words_by_which_released_campaigns_know_their_test_stay():
    """A repr may name a class's module, and `resume=True` compares it."""
    from synchrodb.described import described
    from synchrodb.examples.paxos import Paxos, Proposals

    test = sdb.Test(protocol=Paxos, workload=Proposals(), checker=sdb.checkers.linearizable(),
                    generator=sdb.generators.limit(1, {"f": "read"}),
                    invariants=[sdb.invariant(len, every=1)])
    assert re.findall(r"synchrodb[\w.]+", described(test)) == [
        "synchrodb.generators.counts._Limit", "synchrodb.checkers.linearizable.linearizable",
        "synchrodb.examples.paxos.Paxos"]


def test_a_fingerprint_takes_the_package_as_a_whole():
    assert "the package synchrodb" in fingerprint(None)
