#!/usr/bin/env tests/run
"""The hit rate of a cache on one Zipf trace: a node beside redis-server, for each policy.

A client reads keys, and writes those that it misses. Redis gets its idle memory on top of
maxmemory, which it counts and a node does not. The trace is paced, since Redis' LRU clock counts
whole seconds.
"""

import argparse
import itertools
import random
import sys
import time

import redis

from support.cluster import Binaries, EmptyCluster
from support.processes import RedisServer

KEYS = 100_000
SKEW = 0.99
VALUE = b"v" * 1000
MEMORY = 12 << 20
BATCH = 100
POLICIES = ["allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-ttl"]


def hits(client, keys):
    missed = [key for key, value in zip(keys, client.mget(keys)) if value is None]
    pipeline = client.pipeline(transaction=False)
    for key in missed:
        pipeline.set(key, VALUE, ex=3600)
    pipeline.execute()
    return len(keys) - len(missed)


def hit_rates(clients, trace, rate):
    """In percent, of the trace's second half."""
    began, counts = time.monotonic(), []
    for first in range(0, len(trace), BATCH):
        counts.append([hits(client, trace[first:first + BATCH]) for client in clients])
        time.sleep(max(0, began + first / rate - time.monotonic()))
    warm = counts[len(counts) // 2:]
    return [100 * sum(column) / (len(warm) * BATCH) for column in zip(*warm)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server")
    parser.add_argument("--requests", type=int, default=200_000)
    parser.add_argument("--rate", type=int, default=8_000, help="requests a second")
    parser.add_argument("policies", nargs="*", default=POLICIES)
    options = parser.parse_args()
    weights = list(itertools.accumulate(rank ** -SKEW for rank in range(1, KEYS + 1)))
    trace = random.Random(1).choices(range(KEYS), cum_weights=weights, k=options.requests)
    worst = 0
    settings = {"persistence": "none", "maxmemory": MEMORY}
    with EmptyCluster(1, Binaries(options.server), settings) as cluster, RedisServer() as other:
        ours, theirs = redis.Redis(port=cluster.nodes[1].port), redis.Redis(port=other.port)
        theirs.config_set("maxmemory", MEMORY + theirs.info("memory")["used_memory"])
        print(f"{'policy':<16} {'SynchroDB':>9} {'keys':>6} {'Redis':>7} {'keys':>6}")
        for policy in options.policies:
            for client in (ours, theirs):
                client.flushall()
                client.config_set("maxmemory-policy", policy)
            here, there = hit_rates((ours, theirs), trace, options.rate)
            print(f"{policy:<16} {here:7.1f} % {ours.dbsize():6}",
                  f"{there:5.1f} % {theirs.dbsize():6}",
                  flush=True)
            worst = max(worst, there - here)
    if worst > 5:
        sys.exit(f"a hit rate is {worst:.1f} points below Redis'")


if __name__ == "__main__":
    main()
