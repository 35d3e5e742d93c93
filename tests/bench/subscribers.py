#!/usr/bin/env tests/run
"""What the counts of subscribers cost: the median time of one client's call, at a follower of three
nodes and at redis-server. A SET and a script that does not publish are the yardsticks.

usage: subscribers.py [--calls 1000] [--groups 1 16] [--server PROGRAM]
"""

import argparse
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack

from support.cluster import Binaries, LocalCluster
from support.processes import RedisServer
from support.resp import Client, encode

# With several groups, this key is not in the first.
KEY = "a"
PLAIN = ("EVAL", "return redis.call('incr', KEYS[1])", 1, KEY)
PUBLISHING = ("EVAL", "return redis.call('publish', 'news', redis.call('incr', KEYS[1]))", 1, KEY)


def connect(stack: ExitStack, port: int) -> Callable[..., float]:
    """Returns a function that sends a command and gives the seconds until its reply."""
    client = stack.enter_context(Client(port))

    def call(*words: object) -> float:
        request = encode(*words)
        begin = time.perf_counter()
        client.send(request)
        client.reply()
        return time.perf_counter() - begin

    return call


def measure(port: int, calls: int) -> dict[str, float]:
    with ExitStack() as stack:
        client, subscriber = connect(stack, port), connect(stack, port)
        seconds: dict[str, list[float]] = {}
        for turn in range(calls):
            for name, took in {
                "SET": client("SET", "b", turn),
                "SUBSCRIBE": subscriber("SUBSCRIBE", f"channel{turn}"),
                "PUBSUB NUMSUB": client("PUBSUB", "NUMSUB", "news"),
                "script": client(*PLAIN),
                "script that publishes, after a SUBSCRIBE": client(*PUBLISHING),
                "script that publishes": client(*PUBLISHING),
            }.items():
                seconds.setdefault(name, []).append(took)
    return {name: statistics.median(times) for name, times in seconds.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--calls", type=int, default=1000)
    parser.add_argument("--groups", type=int, nargs="+", default=[1, 16])
    parser.add_argument("--server")
    options = parser.parse_args()
    columns = {}
    for groups in options.groups:
        with LocalCluster(3, Binaries(options.server), {"groups": groups}, False) as cluster:
            cluster.wait_for_slots()
            follower = next(node for node in cluster.running() if node.id != cluster.leader())
            columns[f"groups {groups}"] = measure(follower.port, options.calls)
    with RedisServer() as other:
        columns["Redis"] = measure(other.port, options.calls)
    print(f"{'median µs':42}" + "".join(f"{name:>12}" for name in columns))
    for row in columns["Redis"]:
        print(f"{row:42}" + "".join(f"{one[row] * 1e6:12.0f}" for one in columns.values()))


if __name__ == "__main__":
    main()
