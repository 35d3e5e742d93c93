#!/usr/bin/python3
"""Writes a store of runs as one version of the package writes it: run by hand, once a version.

    PYTHONPATH=build/release/python tests/data/store/record.py 0.1.0

A version's files are never written again: they stand for the stores that users have.

    store.tar.gz    a simulated run with its trace, a run of a Python workload (from 0.4.0 on with
                    its pickled test), a run on real servers, a campaign with failures
    plans.json      the plans of a few seeds, each with other faults, as a list; from 0.3.0 on, the
                    last one limits the copies
    contents.json   what each of them says
"""

import io
import itertools
import json
import sys
import tarfile
import tempfile
from pathlib import Path

import synchrodb as sdb

HERE = Path(__file__).resolve().parent


class Marks(sdb.workloads.Workload):
    """Each operation writes a number over the last one."""

    name = "marks"

    def operations(self):
        numbers = itertools.count()
        return lambda: {"f": "mark", "key": "k", "value": next(numbers)}

    def invoke(self, op):
        outcome = yield sdb.workloads.write("SET", op["key"], str(op["value"]))
        return sdb.workloads.completed(op, outcome)


def runs():
    """By name: what is stored."""
    faults = sdb.nemesis.crash(every=3)
    yield "simulated", sdb.Test(nodes=3, nemesis=faults, time_limit=6).simulate(seed=7, trace=True)
    scripted = sdb.Test(nodes=3, workload=Marks(), nemesis=faults, time_limit=6)
    yield "scripted", scripted.simulate(seed=7)
    with sdb.LocalCluster(3) as cluster:
        yield "real", sdb.Test(nodes=3, nemesis=faults, time_limit=6).on(cluster, seed=7)
    liars = sdb.PlanShape(time=30, beyond_budget=True, faults=["lying-sync", "crash"])
    yield "campaign", sdb.campaign(liars, seeds=range(60))


def main():
    target = HERE / sys.argv[1]
    target.mkdir()
    contents = {}
    with tempfile.TemporaryDirectory() as folder:
        store = sdb.Store(Path(folder) / "store")
        for name, what in runs():
            entry = store.save(what, name)
            if entry.kind == "run":
                contents[name] = {"verdict": what.verdict, "events": len(what.history),
                                  "digest": what.digest, "faults": what.faults}
            else:
                failures = [row.seed for row in what.failures]
                contents[name] = {"seeds": len(what), "failures": failures}
        copies = sdb.PlanShape(nodes=5, time=20, options={"groups": 4, "copies": 3})
        plans = [json.loads(sdb.generate_plan(seed, shape).to_json())
                 for seed, shape in enumerate([sdb.PlanShape()] * 8 + [copies])]
        (target / "plans.json").write_text(json.dumps(plans, separators=(",", ":")) + "\n")
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:gz") as tar:
            tar.add(store.folder, "store")
        (target / "store.tar.gz").write_bytes(packed.getvalue())
    (target / "contents.json").write_text(json.dumps(contents, indent=1) + "\n")


if __name__ == "__main__":
    main()
