"""Runs a behaviour of the calibration server: a row of the table, or one like it."""

import functools
import itertools

import synchrodb as sdb

from .cluster import Calibrated
from .table import PROPERTIES

SEEDS = 30
REAL_RUNS = 3
#: What `Server.mark` logs.
_MARK = "the behaviour has shown"


@functools.cache  # a new test's first run is made twice
def _simulated_test(row, workload):
    """A seed costs about one CPU second at this length and rate."""
    return sdb.Test(time_limit=20, workload=getattr(sdb.workloads, workload)(rate=10),
                    nemesis=getattr(row, "faults", None) or sdb.nemesis.swarm(),
                    system=Calibrated(f"{row.file}:{row.name}"))


def simulate(row, workload, seed):
    """One run under the default swarm, or the faults of a bug that names some."""
    return _simulated_test(row, workload).simulate(seed)


def on_processes(row, workload, seed):
    """One run in real time, under the row's faults."""
    cluster = Calibrated(f"{row.file}:{row.name}")
    test = sdb.Test(time_limit=15, workload=getattr(sdb.workloads, workload)(rate=40),
                    nemesis=row.real_faults, system=cluster)
    with cluster:  # so that the files of a violation are removed too
        return test.on(cluster, seed)


def rotation(count, first=0):
    """Pairs of a workload and a seed. The workloads take turns, from the `first`."""
    return zip(itertools.islice(itertools.cycle(PROPERTIES), first, None), range(count))


def has_shown(run):
    """Whether a node has departed from the plain server in this run."""
    return any(_MARK in log for log in run.logs.values())
