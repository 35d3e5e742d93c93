"""The servers of races/, each with two defects that only a race shows."""

import os
import shutil
import socket
import subprocess
from pathlib import Path

import pytest
import synchrodb as sdb

SOURCES = Path(__file__).with_name("races")
#: Go's program is stripped, and the others have lines.
COMPILERS = {"c": ["cc", "-O2", "-g", "-pthread"], "cpp": ["c++", "-O2", "-g", "-pthread"],
             "rs": ["rustc", "--edition=2021", "-O", "-g"], "go": ["go", "build", "-ldflags=-s -w"]}


def compiled(language, folder):
    command, program = COMPILERS[language], folder / f"server-{language}"
    if shutil.which(command[0]) is None:
        pytest.skip(f"{command[0]} is not installed")
    if not program.exists():
        subprocess.run([*command, "-o", program, SOURCES / f"server.{language}"], check=True,
                       env={**os.environ, "GOCACHE": str(folder / "go"), "CGO_ENABLED": "0"})
    return str(program)


class CounterClient(sdb.KeyValueClient):
    """Every key is the server's one counter."""

    def __init__(self, address, timeout):
        super().__init__(address, timeout)
        host, port = address.split(":")
        self.connection = socket.create_connection((host, int(port)), timeout)

    def ask(self, verb, first="-", second="-"):
        self.connection.sendall(f"{verb} {first} {second}\n".encode())
        if not (reply := self.connection.recv(100).decode().strip()):
            raise ConnectionError("closed")
        return reply

    def read(self, key, consistency):
        return self.ask("count")

    def increment(self, key, amount):
        return int(self.ask("add", amount))

    def close(self):
        self.connection.close()


class SwappingClient(CounterClient):
    """Adds with the server's one register."""

    def read(self, key, consistency):
        return self.ask("value").replace("-", "0")

    def increment(self, key, amount):
        while True:
            before = self.ask("value")
            after = int(before.replace("-", "0")) + amount
            if self.ask("swap", before, after) == "1":
                return after


class Counter(sdb.Cluster):
    client_type = CounterClient

    def command(self, node):
        return [self.binary, node.ports["client"], self.options["defect"]]

    def ready(self, node):
        self.client(node, 1).close()
        return True


class Swapper(Counter):
    client_type = SwappingClient


def racing(program, race, is_corrected=False, seconds=30, nemesis=sdb.nemesis.swarm("threads")):
    kind = {"lost-update": Counter, "check-then-act": Swapper}[race]
    system = kind(1, binary=program, options={"defect": "none" if is_corrected else race})
    return sdb.Test(nodes=1, system=system, time_limit=seconds, nemesis=nemesis,
                    workload=sdb.workloads.counter(keys=1, rate=20))
