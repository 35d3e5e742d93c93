"""Workloads of the package on a simulated cluster of several groups, whose slots move."""

import pytest

import synchrodb as sdb


@pytest.mark.parametrize("workload", ["bank", "list_append", "hashes"])
def test_a_workload_holds_over_slots_that_move(workload):
    test = sdb.Test(nodes=3, workload=getattr(sdb.workloads, workload)(), time_limit=10,
                    nemesis=sdb.nemesis.partition("halves", every=3),
                    options={"groups": 3, "slot-move-ms": 100})
    run = test.simulate(seed=1)
    assert run.verdict == "ok"
    assert "keys moved to another group" in run.result.marks
