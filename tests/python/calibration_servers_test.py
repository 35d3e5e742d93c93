"""The testbed convicts each bug of the calibration server, and clears each oddity.

`calibration/servers/table.py` has the expectations. Each test prints how many seeds it needed.
"""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from calibration.servers import table, trials
from calibration.servers.cluster import FOLDER
from simulated_systems_test import simulates

PLAIN = table.Oddity("Server", file="server.py")
CORRECT = [PLAIN, *table.ODDITIES]
ROWS = {row.name: row for row in (*table.BUGS, *CORRECT)}
#: Real runs mostly wait.
AT_ONCE = 6


def name(row):
    return row.name if isinstance(row, tuple) else row


def convict(bug, workload, runs):
    """Takes runs until one has shown the bug, and violates what the table says."""
    expected, seen = bug.violates or table.PROPERTIES[workload], []
    for run in runs:
        seen.append((run.violated or run.verdict) + " (not shown)" * (not trials.has_shown(run)))
        if seen[-1] == expected:
            return f"{bug.name}, {workload}: {expected} in run {len(seen)}"
    raise AssertionError(f"{bug.name}, {workload}: no run violates {expected}: {seen}\n"
                         f"The last one says: {run.detail}")


def clear(oddity, runs):
    """All runs must be ok, and one at least must have shown the oddity."""
    shown = []
    for run in runs:
        assert run.verdict == "ok", f"{run.reproduce}: {run.verdict} {run.violated}\n{run.detail}"
        shown.append(trials.has_shown(run))
    assert any(shown) != (oddity is PLAIN)
    return f"{oddity.name}: {len(shown)} runs are ok, and {sum(shown)} show it"


def convict_in_simulator(bug, workload):
    return convict(bug, workload, (trials.simulate(bug, workload, seed)
                                   for seed in range(trials.SEEDS)))


def clear_in_simulator(oddity, seeds):
    return clear(oddity, (trials.simulate(oddity, workload, seed)
                          for workload, seed in trials.rotation(seeds, CORRECT.index(oddity))))


def judge_on_processes(row):
    if isinstance(row, table.Oddity):
        turns = trials.rotation(trials.REAL_RUNS, trials.REAL_RUNS * CORRECT.index(row))
        return clear(row, (trials.on_processes(row, workload, seed) for workload, seed in turns))
    workload = row.workloads.split()[0]
    return convict(row, workload, (trials.on_processes(row, workload, seed)
                                   for seed in range(trials.REAL_RUNS)))


# ---- The sample of the gate.


def test_the_table_has_each_behaviour_once():
    for file, rows, fewest in (("bugs.py", table.BUGS, 20), ("oddities.py", table.ODDITIES, 12),
                               (table.UNSEEN, ROWS.values(), 10), (table.OF_KERNEL, table.BUGS, 7)):
        defined = re.findall(r"^class (\w+)", (FOLDER / file).read_text(), re.MULTILINE)
        listed = [row.name for row in rows if row.file == file]
        assert sorted(listed) == sorted(defined) and len(listed) >= fewest


@simulates
@pytest.mark.parametrize("bug, workload", [
    ("OneNodeForgets", "set"), ("FoundsSecondCluster", "monotonic"),
    ("AcknowledgesBeforeSync", "register"), ("ShowsHalfATransaction", "bank"),
    ("OnlyReadsAfterFailover", "list_append"), ("DropsWritesAndHangs", "counter")])
def test_a_sample_of_bugs_is_convicted(bug, workload):
    print(convict_in_simulator(ROWS[bug], workload))


@simulates
@pytest.mark.parametrize("oddity", ["Server", "StopsSlowly", "ErrorAfterWrite", "LocksFileInTmp",
                                    "StandbyRefusesWrites"])
def test_a_sample_of_oddities_passes(oddity):
    print(clear_in_simulator(ROWS[oddity], seeds=2))


# ---- The whole table.


@simulates
@pytest.mark.long
@pytest.mark.parametrize("bug, workload", [
    (bug, workload) for bug in table.BUGS for workload in bug.workloads.split()], ids=name)
def test_each_workload_convicts_its_bugs(bug, workload):
    print(convict_in_simulator(bug, workload))


@simulates
@pytest.mark.long
@pytest.mark.parametrize("oddity", CORRECT, ids=name)
def test_each_oddity_passes(oddity):
    print(clear_in_simulator(oddity, trials.SEEDS))


@pytest.fixture(scope="module")
def real_results(request):
    """A future for each row that this session tests on real processes."""
    rows = [item.callspec.params["row"] for item in request.session.items
            if request.fixturename in item.fixturenames]
    with ThreadPoolExecutor(AT_ONCE) as pool:
        yield {row.name: pool.submit(judge_on_processes, row) for row in rows}
        pool.shutdown(cancel_futures=True)


@pytest.mark.long
@pytest.mark.parametrize("row", [row for row in ROWS.values()
                                 if row.real_faults is not table.NEEDS_SIMULATOR], ids=name)
def test_real_processes_get_the_same_verdict(row, real_results):
    print(real_results[row.name].result())
