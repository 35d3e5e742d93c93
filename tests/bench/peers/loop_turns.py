"""The CPU time of the longest turn of each node's loop while a cluster of three works on a large
collection. The client talks to a follower, so requests and replies are forwarded, too. CPU time, because
three nodes and their client wait for each other's cores on one machine.

Usage: peers.py --turns [--dir DIR] [--server PATH] [--quick]
"""

import contextlib
import statistics
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator

from big_collections import KINDS, Kind, steps
from large import Caller
from processes import PeerError
from servers import SynchroDb

ROUNDS = 3
BOUND_MS = 5


class PatientCluster(SynchroDb):
    """Some of the commands take longer than a follower waits for its leader by default."""

    def commands(self, binary: str) -> list[list]:
        return [[*command, "--command-timeout-ms", 60_000] for command in super().commands(binary)]


def take_longest_turn_ms(node: Caller) -> int:
    """Since the last call, in whole milliseconds, rounded down."""
    events = node.call("LATENCY", "LATEST")
    node.call("LATENCY", "RESET")
    return max((worst for name, _, _, worst in events if name == b"event-loop-cpu"), default=0)


def measure(system: SynchroDb, kind: Kind, count: int) -> Iterator[tuple[str, int, int]]:
    """(step, the leader's longest turn, the followers') for each."""
    leader = system.leader()
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Caller(port)) for port in system.ports]
        for node in nodes:
            node.call("CONFIG", "SET", "latency-monitor-threshold", 1)
            take_longest_turn_ms(node)
        for step, work in steps(nodes[leader - 1], kind, count):
            work()
            turns = [take_longest_turn_ms(node) for node in nodes]
            yield step, turns.pop(leader), max(turns)


def run(folder: str, quick: bool, say: Callable[[str], None]) -> list[dict]:
    """The rows, each told to `say` as soon as it is known. Quick: one round, a tenth of the elements."""
    rows = []
    say(f"{'type':<14}{'leader, ms':>12}{'followers, ms':>16}  during (a figure for each round)")
    with tempfile.TemporaryDirectory(prefix="synchrodb-turns-", dir=folder) as own:
        system = PatientCluster(own)
        try:
            system.start()
            for name, kind in KINDS.items():
                rounds = defaultdict(list)
                for _ in range(1 if quick else ROUNDS):
                    for step, *turns in measure(system, kind, kind.count // (10 if quick else 1)):
                        rounds[step].append(turns)
                for step, turns in rounds.items():
                    leader, followers = zip(*turns)
                    rows.append({"type": name, "step": step, "leader_ms": leader, "followers_ms": followers})
                    say(f"{name:<14}{spaced(leader):>12}{spaced(followers):>16}  {step}")
        finally:
            system.stop()
    if not any(any(row["leader_ms"] + row["followers_ms"]) for row in rows):
        raise PeerError("no node reported a turn of a millisecond: does this server know event-loop-cpu?")
    say(summary(rows))
    return rows


def spaced(figures: tuple[int, ...]) -> str:
    return " ".join(f"{ms:2}" for ms in figures)


def summary(rows: list[dict]) -> str:
    longest = [list(map(max, row["leader_ms"], row["followers_ms"])) for row in rows]
    usually = sum(statistics.median(rounds) < BOUND_MS for rounds in longest)
    always = sum(max(rounds) < BOUND_MS for rounds in longest)
    return (f"\nOf {len(rows)} steps, {usually} stay below {BOUND_MS} ms in the median round and {always} in "
            f"every round. The longest turn of all: {max(map(max, longest))} ms.")
