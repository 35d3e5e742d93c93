#!/usr/bin/python3
"""What several groups cost on three nodes of this machine: a move, a backup, a transaction over two
groups, and the throughput of plain and of cluster clients beside one group.

usage: shards.py [--megabytes 300] [--seconds 3]
"""

import argparse
import csv
import json
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))

from client import Client  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402


def start(groups):
    return LocalCluster(3, options={"groups": groups}, fault_injection=False)


def settle(cluster, groups):
    def settled():
        seen = json.loads(cluster.nodes[1].cli("cluster", "groups", "--json"))
        return seen["slots_to_move"] == 0 and len({one["leader"] for one in seen["groups"]} - {0}) == groups
    cluster.wait(settled, "each group is led by another node", 60)


def benchmark(node, *words):
    """Requests a second."""
    done = subprocess.run(["redis-benchmark", "-p", str(node.port), "--csv", *map(str, words)],
                          capture_output=True, text=True, check=True)
    return float(list(csv.reader(done.stdout.splitlines()))[-1][1])


def latencies(node, command, goes_on):
    """In milliseconds, of one command after the other."""
    client = Client(timeout=30)
    client.connect(node.port)
    taken = []
    while goes_on():
        began = time.perf_counter()
        client.call(*command(len(taken)))
        taken.append((time.perf_counter() - began) * 1e3)
    return taken


def for_seconds(seconds):
    end = time.monotonic() + seconds
    return lambda: time.monotonic() < end


def p99(taken):
    return statistics.quantiles(taken, n=100)[-1]


def measure_move(options):
    with start(2) as cluster:
        settle(cluster, 2)
        node = cluster.nodes[1]
        node.cli("cluster", "move", "0-16383", 1)
        benchmark(node, "-t", "set", "-d", 1000, "-r", 10**9, "-P", 32, "-n", options.megabytes * 1000)
        time.sleep(options.seconds)
        megabytes = node.call("DBSIZE") / 1000
        write = lambda i: ("SET", f"probe{i}", i)  # noqa: E731
        before = latencies(node, write, for_seconds(options.seconds))
        mover = threading.Thread(target=node.cli, args=("cluster", "move", "0-16383", 2), kwargs={"timeout": 600})
        began = time.monotonic()
        mover.start()
        during = latencies(node, write, mover.is_alive)
        print(f"a move of {megabytes:.0f} MB: {megabytes / (time.monotonic() - began):.0f} MB/s; p99 of a "
              f"write {p99(before):.1f} ms before, {p99(during):.1f} ms meanwhile, {max(during):.0f} ms at most")
        measure_backup(cluster, write)


def measure_backup(cluster, write):
    cluster.rebalance()
    file = cluster.folder / "backup"
    saver = threading.Thread(target=cluster.nodes[2].cli, args=("cluster", "backup", file))
    began = time.monotonic()
    saver.start()
    during = latencies(cluster.nodes[1], write, saver.is_alive)
    print(f"a backup of {file.stat().st_size / 1e6:.0f} MB: {time.monotonic() - began:.1f} s; p99 of a "
          f"write {p99(during):.1f} ms meanwhile, {max(during):.0f} ms at most")


def measure_transaction(options):
    with start(2) as cluster:
        settle(cluster, 2)
        one, two = [], []
        for _ in range(5):  # "b" and "c" are in the first group, "a" is in the second
            for taken, other in ((one, "c"), (two, "a")):
                taken += latencies(cluster.nodes[1], lambda i, key=other: ("MSET", "b", i, key, i),
                                   for_seconds(options.seconds / 5))
        within, over = statistics.median(one), statistics.median(two)
        print(f"MSET, median: {within:.2f} ms in one group, {over:.2f} ms over two: {over / within:.1f} times")


def measure_throughput():
    for pipeline, requests in ((1, 60_000), (16, 200_000)):
        rates = []
        for groups, mode, flags in ((1, "forward", []), (3, "forward", []), (3, "moved", ["--cluster"])):
            with start(groups) as cluster:
                settle(cluster, groups)
                for node in cluster.running():
                    node.call("CONFIG", "SET", "follower-mode", mode)
                rates.append(benchmark(cluster.nodes[cluster.leader()], *flags, "-t", "set", "-r", 100_000,
                                       "-P", pipeline, "-n", requests))
        print(f"SET, pipeline {pipeline}: {rates[0]:,.0f} a second with one group; with three, "
              f"{rates[1] / rates[0]:.2f} times for plain and {rates[2] / rates[0]:.2f} for cluster clients")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--megabytes", type=int, default=300, help="that are moved")
    parser.add_argument("--seconds", type=float, default=3, help="of each measurement of latency")
    options = parser.parse_args()
    measure_move(options)
    measure_transaction(options)
    measure_throughput()


if __name__ == "__main__":
    main()
