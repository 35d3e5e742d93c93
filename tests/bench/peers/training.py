#!/usr/bin/env tests/run
"""The load whose profile guides `make tuned-server`, on three nodes of the given server.

It has all types, pipelines, forwarded commands, a recovery and a move, so that the build is not
fitted to one benchmark. Code that it does not reach is optimized as in any other build.
"""

import argparse
import subprocess
import sys
import tempfile
from collections.abc import Callable

from synchrodb import ClusterError

import drive
import redis_types
import servers
from processes import PeerError, find_binary
from support.processes import check_alive

OTHER_COMMANDS = "incr,lpop,sadd,spop,zpopmin,lrange_100,mset"  # names of redis-benchmark's tests
STEP_SECONDS = 600  # redis-benchmark waits for ever for a server that hangs


class Training:
    def __init__(self, system: servers.SynchroDb, cli: str, requests: int) -> None:
        self.system = system
        self.cli = cli
        self.requests = requests

    def strings(self) -> None:
        for pipeline in (1, 16):
            self._load(self.requests * pipeline * 4, "-P", pipeline, "-t", "set,get", "-d", 64)
        self._load(self.requests // 10, "-c", 1, "-t", "set,get", "-d", 16)
        self._load(self.requests, "SET", "session:__rand_int__", "x", "PX", 500)

    def other_types(self) -> None:
        for pipeline in (1, 16):
            self._load(self.requests, "-P", pipeline, "-t", OTHER_COMMANDS, "-d", 32)
            for name in redis_types.COMMANDS:
                self._load(self.requests, "-P", pipeline, *redis_types.command(name, 32))

    def forwarded_commands(self) -> None:
        follower = (self.system.leader() + 1) % self.system.nodes
        self._load(self.requests, "-t", "set,get", "-d", 64, node=follower)

    def recovery(self) -> None:
        """Not by kill -9: a process writes its counts when it exits."""
        self.system.stop()
        for node in range(self.system.nodes):
            self.system.restart(node)
        self.system.wait_until_serving()

    def shards(self) -> None:
        self._load(self.requests * 2, "-P", 16, "-t", "set", "-d", 2000)
        _run(self.cli, "-p", self.system.ports[0], "--rpc-port", self.system.rpc_ports[0],
             "cluster", "split", 2)
        self._load(self.requests, "-t", "set,get", "-d", 64, node=0)
        self._load(self.requests // 20, "-c", 4, "MSET", "a:__rand_int__", 1, "b:__rand_int__", 2,
                   node=0)

    def _load(self, requests: int, *words: object, node: int | None = None) -> None:
        port = self.system.ports[self.system.leader() if node is None else node]
        _run(drive.REDIS_BENCHMARK, "-p", port, "-q", "-n", max(requests, 1), "-r", 50_000,
             "-c", 40, *words)


PARTS: list[Callable[[Training], None]] = [
    Training.strings, Training.other_types, Training.forwarded_commands, Training.recovery,
    Training.shards]


def _run(*words: object) -> None:
    command = [str(word) for word in words]
    try:
        done = subprocess.run(command, capture_output=True, text=True, errors="replace",
                              timeout=STEP_SECONDS, check=False)
    except subprocess.TimeoutExpired as error:
        raise PeerError(f"{' '.join(command)}: not done within {STEP_SECONDS} s") from error
    if done.returncode != 0:
        raise PeerError(f"{' '.join(command)}: exit code {done.returncode}\n"
                        f"{(done.stdout + done.stderr)[-1000:]}")


def train(server: str, cli: str, requests: int) -> None:
    find_binary(drive.REDIS_BENCHMARK, "Debian's package redis-tools has it (.ci/setup tuned)")
    servers.SynchroDb.program = server
    with tempfile.TemporaryDirectory(prefix="synchrodb-training-") as folder:
        system = servers.SynchroDb(folder)
        try:
            system.start()
            training = Training(system, cli, requests)
            for number, part in enumerate(PARTS, 1):
                print(f"load {number} of {len(PARTS)}: {part.__name__.replace('_', ' ')}",
                      flush=True)
                part(training)
            for process in system.processes:
                check_alive(process)
        finally:
            system.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("server", help="the absolute path of a synchrodb-server")
    parser.add_argument("cli", help="synchrodb-cli")
    parser.add_argument("--requests", type=int, default=20_000,
                        help="of an ordinary step (%(default)s)")
    options = parser.parse_args()
    try:
        train(options.server, options.cli, options.requests)
    except (PeerError, ClusterError) as error:
        print(f"training: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("training: interrupted; all servers are stopped", file=sys.stderr)
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
