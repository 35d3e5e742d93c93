"""Simulated clusters that wait for orders, and Hypothesis' programs of them."""

import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import synchrodb as sdb
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import rule, run_state_machine_as_test
from synchrodb import workloads
from synchrodb.machines import ClusterMachine
from synchrodb.workloads import read, write

CALM = settings(max_examples=100, stateful_step_count=8, deadline=None, derandomize=True,
                database=None, suppress_health_check=list(HealthCheck))


def program(seed):
    """Some orders; the run."""
    with sdb.SimulatedCluster(3, workload=workloads.register(keys=1), seed=seed) as cluster:
        cluster.perform({"f": "write", "key": "k", "value": 1})
        cluster.strike("partition-isolate-leader", lasting=3)
        cluster.perform({"f": "write", "key": "k", "value": 2}, client=1, wait=False)
        assert cluster.perform({"f": "read", "key": "k"}, client=2)["value"] in (1, 2)
        cluster.sleep(1)
        assert 1 < cluster.now < 60
    return cluster.run


def test_the_same_orders_give_the_same_run():
    one, two, other = program(1), program(1), program(2)
    assert one.verdict == "ok" and one.counts["ok"] == 3
    assert one.digest == two.digest != other.digest and one.history == two.history
    # It can be looked into like any other.
    assert len(one.trace) > 20 and one.at(0.5)[0].view.running
    assert [stroke["fault"] for stroke in one.intervals] == ["partition-isolate-leader"]


def test_orders_that_make_no_sense():
    with sdb.SimulatedCluster(3, clients=2) as cluster:
        with pytest.raises(ValueError, match="client: 2 is outside 0 to 1"):
            cluster.call(read("GET", "k"), client=2)
        with pytest.raises(TypeError, match="call: must be a Call"):
            cluster.call("GET k")
        with pytest.raises(ValueError, match="unknown fault"):
            cluster.strike("lightning")


def test_an_order_that_fails_in_the_world_raises_here():
    cluster = sdb.SimulatedCluster(3)
    with pytest.raises(TypeError, match="workload: perform.. needs one"):
        cluster.perform({"f": "read"})
    with pytest.raises(TypeError, match="workload: perform.. needs one"):
        cluster.close()


def test_time_runs_out():
    cluster = sdb.SimulatedCluster(3, time_limit=5)
    with pytest.raises(ValueError, match="time_limit: the run's 5 s are over"):
        cluster.sleep(60)
    assert cluster.close().verdict == "unknown"  # it had no operation


def test_each_thread_gets_its_own_answers():
    cluster = sdb.SimulatedCluster(3, clients=2, seed=4)  # whoever is first starts it

    def append(thread):
        letters = "x" * (thread + 1)
        return [cluster.call(write("APPEND", f"k{thread}", letters), client=thread % 2).reply
                for _ in range(40)]

    with ThreadPoolExecutor(4) as threads:
        lengths = list(threads.map(append, range(4)))
        runs = list(threads.map(lambda _: cluster.close(), range(4)))
    assert lengths == [[step * count for count in range(1, 41)] for step in range(1, 5)]
    assert all(run is cluster.run for run in runs) and cluster.run.counts["ok"] == 160
    assert len(cluster.run.trace) > 0  # by a replay, which has the same digest


def test_an_order_after_ctrl_c_gets_its_own_answer():
    interrupted = threading.Event()

    class Slow(workloads.Workload):
        def invoke(self, op):
            if op["f"] == "first":
                while not interrupted.wait(0.2):
                    signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
            return workloads.completed(op, (yield write("INCR", "n")))

    with sdb.SimulatedCluster(3, workload=Slow()) as cluster:
        with pytest.raises(KeyboardInterrupt):
            cluster.perform({"f": "first"})
        interrupted.set()
        assert cluster.perform({"f": "second"})["f"] == "second"


class Hasty(workloads.Workload):
    """Reads, then writes, where it should use INCR."""

    def invoke(self, op):
        outcome = yield read("GET", "n")
        number = int(outcome.reply or 0)
        if op["f"] == "read":
            return workloads.completed_read(op, outcome, value=number)
        return workloads.completed(op, (yield write("SET", "n", number + 1)))

    def checker(self):
        return sdb.checkers.CounterChecker()


class Counting(ClusterMachine):
    workload = Hasty()

    @rule(client=st.integers(0, 2), wait=st.booleans())
    def add(self, client, wait):
        self.perform({"f": "add", "value": 1}, client, wait=wait)

    @rule()
    def read(self):
        self.perform({"f": "read"})


def test_the_smallest_failing_program_is_printed_and_runs():
    with pytest.raises(AssertionError, match="counter") as caught:
        run_state_machine_as_test(Counting, settings=CALM)
    printed = [line for line in "\n".join(caught.value.__notes__).splitlines()
               if line.startswith("state")]
    steps = [line for line in printed[1:-1] if "explained" not in line]
    assert len(steps) <= 4 and sum("add(" in step for step in steps) == 2, printed
    with pytest.raises(AssertionError, match="counter"):
        exec("\n".join(printed), {"Counting": Counting})  # noqa: S102


class Careful(Counting):
    workload = workloads.counter(keys=1)

    @rule(client=st.integers(0, 2), wait=st.booleans())
    def add(self, client, wait):
        self.perform({"f": "add", "key": "c", "value": 1}, client, wait=wait)

    @rule()
    def read(self):
        self.perform({"f": "read", "key": "c"})


def test_a_correct_client_passes():
    run_state_machine_as_test(Careful, settings=settings(CALM, max_examples=25))
