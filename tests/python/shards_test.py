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


def test_invariants_see_the_keys_of_every_group_while_they_move():
    keys_seen = []

    @sdb.invariant(every=0.05)
    def accounts(view):
        for node in filter(lambda node: node.running, view.nodes):
            keys = view.keys(node.index)
            assert len(set(keys)) == len(keys)
            assert all(view.get(node.index, key) is not None for key in keys)
            keys_seen.append(len(keys))

    test = sdb.Test(nodes=3, workload=sdb.workloads.bank(accounts=20), time_limit=10,
                    invariants=[accounts], options={"groups": 3, "slot-move-ms": 100})
    run = test.simulate(seed=1)
    assert run.verdict == "ok", run.detail
    assert max(keys_seen) == 20
    later = keys_seen[-90:]  # accounts come into being with their first transfer
    assert later.count(20) > 0.95 * len(later)
    for node in run.at(6.5)[:3]:
        assert len(node.values) == 20
