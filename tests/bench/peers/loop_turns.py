"""The CPU time of the longest turn of each node's loop while a cluster of three works on a large
collection. The client talks to a follower, so requests and replies are forwarded, too. CPU time,
because three nodes and their client share one core. At the end the cluster is split, and each kind
of collection moves to the new group.

Usage: peers.py --turns [--dir DIR] [--server PATH] [--quick]
"""

import contextlib
import json
import os
import statistics
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from big_collections import KINDS, Kind, execute, grow, steps
from large import connect
from processes import PeerError, stolen_share
from servers import SynchroDb
from support.resp import Client

ROUNDS = 3
BOUND_MS = 5

Step = tuple[str, int, int]  # its name, the leader's longest turn, the followers'


class PatientCluster(SynchroDb):
    """Some of the commands take longer than a follower waits for its leader by default."""

    options = {"command-timeout-ms": 60_000}

    def administer(self, *words: object) -> str:
        """`synchrodb-cli cluster WORDS`; what it printed."""
        cli = Path(self.find()).with_name("synchrodb-cli")
        command = [cli, "-p", self.ports[0], "--rpc-port", self.rpc_ports[0], "cluster", *words]
        done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise PeerError(f"synchrodb-cli cluster {words[0]}: {done.stdout}{done.stderr}")
        return done.stdout


@contextlib.contextmanager
def one_core() -> Iterator[None]:
    """For this process and those that it starts. A host stops a virtual machine that has used up
    its CPU quota, and is slow to resume a halted core that another waits for. Both count as the CPU
    time of whichever thread was running. A single core exhausts no quota and waits for no other."""
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {max(cores)})
    try:
        yield
    finally:
        os.sched_setaffinity(0, cores)


def take_longest_turn_ms(node: Client) -> int:
    """Since the last call, in whole milliseconds, rounded down."""
    events = node.call("LATENCY", "LATEST")
    node.call("LATENCY", "RESET")
    return max((worst for name, _, _, worst in events if name == b"event-loop-cpu"), default=0)


@contextlib.contextmanager
def monitored(system: SynchroDb) -> Iterator[list[Client]]:
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(connect(port)) for port in system.ports]
        for node in nodes:
            node.call("CONFIG", "SET", "latency-monitor-threshold", 1)
        yield nodes


def longest_turns(nodes: list[Client], leader: int, work: Callable[[], object]) -> tuple[int, int]:
    """The leader's and the followers', during the work."""
    for node in nodes:
        take_longest_turn_ms(node)
    work()
    turns = [take_longest_turn_ms(node) for node in nodes]
    return turns.pop(leader), max(turns)


def measure_commands(system: PatientCluster, kind: Kind, count: int) -> Iterator[Step]:
    leader = system.leader()
    with monitored(system) as nodes:
        for step, work in steps(nodes[leader - 1], kind, count):
            yield step, *longest_turns(nodes, leader, work)


def measure_move(system: PatientCluster, kind: Kind, count: int) -> Iterator[Step]:
    """The leader is that of the source, which drives the move."""
    with monitored(system) as nodes:
        slot = nodes[0].call("CLUSTER", "KEYSLOT", "big")
        system.administer("move", slot, 1)
        grow(nodes[0], kind, count)
        leader = json.loads(system.administer("groups", "--json"))["groups"][0]["leader"] - 1
        move = partial(system.administer, "move", slot, 2)
        yield "its slot moves to another group", *longest_turns(nodes, leader, move)
        execute(nodes[0], "DEL big")


def measure_kinds(measure: Callable[[Kind, int], Iterator[Step]], quick: bool) -> Iterator[dict]:
    for name, kind in KINDS.items():
        rounds = defaultdict(list)
        for _ in range(1 if quick else ROUNDS):
            for step, *turns in measure(kind, kind.count // (10 if quick else 1)):
                rounds[step].append(turns)
        for step, turns in rounds.items():
            leader, followers = zip(*turns)
            yield {"type": name, "step": step, "leader_ms": leader, "followers_ms": followers}


def measure_all(system: PatientCluster, quick: bool) -> Iterator[dict]:
    yield from measure_kinds(partial(measure_commands, system), quick)
    system.administer("split", 2)
    yield from measure_kinds(partial(measure_move, system), quick)


def run(folder: str, quick: bool, say: Callable[[str], None]) -> list[dict]:
    """The rows, each told to `say` as soon as it is known. Quick: one round, a tenth of the
    elements."""
    rows = []
    machine = Path("/proc/stat")
    before = machine.read_text()
    say(f"{'type':<14}{'leader, ms':>12}{'followers, ms':>16}  during (a figure for each round)")
    with tempfile.TemporaryDirectory(prefix="synchrodb-turns-", dir=folder) as own, one_core():
        system = PatientCluster(own)
        try:
            system.start()
            for row in measure_all(system, quick):
                rows.append(row)
                say(f"{row['type']:<14}{spaced(row['leader_ms']):>12}"
                    f"{spaced(row['followers_ms']):>16}  "
                    f"{row['step']}")
        finally:
            system.stop()
    if not any(any(row["leader_ms"] + row["followers_ms"]) for row in rows):
        raise PeerError(
            "no node reported a turn of a millisecond: does this server know event-loop-cpu?")
    say(summary(rows))
    say(f"Steal time: {stolen_share(before, machine.read_text()):.1%} of the busy time. "
        "A turn that waits for a withheld core counts the wait as CPU time.")
    return rows


def spaced(figures: tuple[int, ...]) -> str:
    return " ".join(f"{ms:2}" for ms in figures)


def summary(rows: list[dict]) -> str:
    longest = [list(map(max, row["leader_ms"], row["followers_ms"])) for row in rows]
    usually = sum(statistics.median(rounds) < BOUND_MS for rounds in longest)
    always = sum(max(rounds) < BOUND_MS for rounds in longest)
    return (f"\nOf {len(rows)} steps, {usually} stay below {BOUND_MS} ms in the median round and "
            f"{always} in every round. The longest turn of all: {max(map(max, longest))} ms.")
