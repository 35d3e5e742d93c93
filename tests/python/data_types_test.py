"""The workloads of Redis' types: in both worlds, and against histories that are wrong.

scripted_test.py runs each of them under the simulator's whole mix of faults as well.
"""

from collections.abc import Iterator
from typing import Any

import pytest
import synchrodb as sdb
from synchrodb import checkers, nemesis, workloads
from synchrodb.workloads.commands import CommandWorkload

NAMES = sorted(name for name, kind in workloads.ALL.items() if issubclass(kind, CommandWorkload))

#: What adds something, a read, its reply afterwards, and its reply before.
WRITE_AND_READ = {
    "bitmaps": ("SETBIT k 9 1", 0, "BITPOS k 1", 9, -1),
    "geo": ("GEOADD k 3 0 x", 1, "GEOPOS k x", [[3, 0]], [None]),
    "hashes": ("HSET k x 1", 1, "HGETALL k", [["x", "1"]], []),
    "hyperloglogs": ("PFADD k 1", 1, "PFCOUNT k", 1, 0),
    "lists": ("RPUSH k 1", 1, "LRANGE k 0 -1", ["1"], []),
    "sets": ("SADD k 1", 1, "SMEMBERS k", ["1"], []),
    "sorted-sets": ("ZADD k 1 x", 1, "ZSCORE k x", "1", None),
    "streams": ("XADD k 1-* n 1", "1-0", "XLEN k", 1, 0),
}
#: What takes that again, its reply, and its reply where there is nothing.
POPS = {
    "hashes": ("HDEL k x", 1, 0),
    "lists": ("BLPOP k 1", ["k", "1"], None),
    "sets": ("SPOP k 100", ["1"], []),
    "sorted-sets": ("BZPOPMIN k 1", ["k", "x", "1"], None),
    "streams": ("XREADGROUP GROUP g c BLOCK 1 COUNT 2 STREAMS k >", ["k", [["1-0", ["n", "1"]]]],
                None),
}
UNANSWERED = object()


def judged(name: str, *steps: tuple[Any, Any]) -> checkers.Verdict:
    """The verdict on commands with their replies, one after the other."""
    events = []
    for process, (asked, reply) in enumerate(steps):
        op = {"process": process, "f": "write", "key": "pair", "value": asked}
        end = {"type": "info"} if reply is UNANSWERED else {"type": "ok", "value": reply}
        events += [{**op, "type": "invoke"}, {**op, **end}]
    return checkers.base.verdict_of(workloads.ALL[name]().checker(), events)


@pytest.mark.parametrize("name", NAMES)
def test_a_stale_read_is_convicted(name: str) -> None:
    write, acknowledged, read, new, old = WRITE_AND_READ[name]
    assert judged(name, (read, old), (write, acknowledged), (read, new)).valid
    verdict = judged(name, (write, acknowledged), (read, old), (read, new))
    assert verdict.valid is False and read in verdict.detail and 1 in verdict.operations


@pytest.mark.parametrize("name", NAMES)
def test_a_write_without_an_answer_may_be_lost_until_it_is_seen(name: str) -> None:
    write, _, read, new, old = WRITE_AND_READ[name]
    assert judged(name, (write, UNANSWERED), (read, old), (read, old)).valid
    assert judged(name, (write, UNANSWERED), (read, old), (read, new)).valid
    assert judged(name, (write, UNANSWERED), (read, new), (read, old)).valid is False


@pytest.mark.parametrize("name", NAMES)
def test_half_of_a_transaction_is_convicted(name: str) -> None:
    write, _, read, new, old = WRITE_AND_READ[name]
    writes, reads = ([command, command.replace(" k", " other")] for command in (write, read))
    assert judged(name, (writes, UNANSWERED), (reads, [new, new])).valid
    assert judged(name, (writes, UNANSWERED), (reads, [new, old])).valid is False


@pytest.mark.parametrize("name", POPS)
def test_what_is_taken_twice_is_convicted(name: str) -> None:
    pop, taken, nothing = POPS[name]
    group = [("XGROUP CREATE k g 0 MKSTREAM", "OK")] if name == "streams" else []
    filled = [*group, WRITE_AND_READ[name][:2]]
    assert judged(name, *filled, (pop, taken), (pop, nothing)).valid
    assert judged(name, *filled, (pop, taken), (pop, taken)).valid is False
    assert judged(name, *filled, (pop, nothing)).valid is False


@pytest.mark.parametrize("name", ["lists", "sorted-sets"])
def test_what_was_popped_for_a_client_that_left_may_come_back_once(name: str) -> None:
    write, acknowledged, read, _, empty = WRITE_AND_READ[name]
    pop, taken, _ = POPS[name]
    gone = [(write, acknowledged), (pop, UNANSWERED), (read, empty)]
    assert judged(name, *gone, (pop, taken)).valid
    verdict = judged(name, *gone, (pop, taken), (pop, taken))
    assert verdict.valid is False and max(verdict.operations) == 4


@pytest.mark.parametrize("name", NAMES)
def test_a_simulated_run_is_ok_until_a_lost_write_is_planted(name: str) -> None:
    workload = workloads.ALL[name]()
    run = sdb.Test(nodes=3, time_limit=5, workload=workload,
                   nemesis=nemesis.crash(at=2, targets="leader", down_ms=500)).simulate(seed=1)
    assert run.verdict == "ok", run.detail
    assert not [event for event in run.history if "unknown command" in event.get("error", "")]
    final = [event for event in run.history if event["f"] == "read-all" and event["type"] == "ok"]
    assert {event["key"] for event in final} >= {event["key"] for event in run.history}

    # A write that was acknowledged before the final reads, and that these do not show.
    write, acknowledged, read, new, old = WRITE_AND_READ[name]
    for seen, valid in ((new, True), (old, False)):
        doctored = [dict(event) for event in run.history]
        planted = {"process": -1, "f": "write", "key": final[0]["key"], "time": 0}
        for event in doctored:
            del event["index"]
            if event["f"] == "read-all" and event["key"] == planted["key"]:
                event["value"] = [*event["value"], seen if event["type"] == "ok" else read]
        doctored[:0] = [{**planted, "type": "invoke", "value": write},
                        {**planted, "type": "ok", "value": acknowledged}]
        assert workload.checker().check(doctored).valid is valid


@pytest.mark.parametrize("name", ["lists", "sorted-sets", "streams"])
def test_blocking_commands_wait_in_the_simulator(name: str) -> None:
    run = sdb.Test(nodes=3, time_limit=5,
                   workload=workloads.ALL[name](block_ms=300)).simulate(seed=1)
    assert run.verdict == "ok", run.detail
    begun, waited = {}, {True: [], False: []}
    for event in run.history:
        if event["f"] == "block" and event["type"] == "invoke":
            begun[event["process"]] = event["time"]
        elif event["f"] == "block" and event["type"] == "ok":
            waited[event["value"] is None].append((event["time"] - begun[event["process"]]) / 1e6)
    assert min(waited[True]) >= 300  # timed out
    assert any(50 < ms < 300 for ms in waited[False])  # woken by a write


class PopsInTwoSteps(workloads.lists):
    """Looks at the head of a list and then removes it: two clients may get the same element."""

    def invoke(self, op: dict) -> Any:
        if op["f"] != "block" or not op["value"].startswith("BLPOP"):
            return (yield from super().invoke(op))
        key = op["value"].split()[1]
        head = yield workloads.read("LINDEX", key, 0)
        if not head.ok:
            return workloads.failed(op)
        outcome = yield workloads.write("LPOP", key)
        return workloads.completed(op, outcome, value=head.reply and [key, head.reply])


def test_a_pop_that_is_not_atomic_is_convicted_and_explained() -> None:
    test = sdb.Test(nodes=3, time_limit=3, workload=PopsInTwoSteps(keys=1, rate=1000))
    run = next(run for run in map(test.simulate, range(10)) if run.verdict != "ok")
    assert run.violated == "linearizability" and run.checked.operations
    assert "lists:" in run.explain().text


@pytest.mark.parametrize("wrong, words", [
    ({"block_ms": 0}, "block_ms: 0 is less than 1"), ({"longest": 1}, "longest: 1 is less than 2"),
    ({"consistency": "eventual"}, "consistency: 'eventual' is none"), ({"keys": 0}, "keys: 0")])
def test_what_no_run_can_have_is_refused(wrong: dict[str, Any], words: str) -> None:
    with pytest.raises(sdb.InvalidInput, match=words):
        workloads.lists(**wrong)


@pytest.fixture(scope="module")
def cluster() -> Iterator[sdb.LocalCluster]:
    with sdb.LocalCluster(3, options={"election_timeout_ms": 400, "wal_segment_mb": 1}) as made:
        made.nodes[1].call("SET", "theirs", "1")  # so that every run gets a prefix
        yield made


@pytest.mark.parametrize("name", NAMES)
def test_real_servers_whose_leader_is_killed(cluster: sdb.LocalCluster, name: str) -> None:
    test = sdb.Test(nodes=3, time_limit=2, workload=workloads.ALL[name](rate=300),
                    nemesis=nemesis.crash(at=0.6, targets="leader", down_ms=200))
    run = test.on(cluster)
    assert run.verdict == "ok", run.detail
    assert run.faults["crash"]["applied"] == 1
    keys = cluster.nodes[1].call("KEYS", f"*{name}:*")
    assert keys and all(key.startswith("run-") for key in keys)
