"""A log that takes no lines blocks no node, and one that is slow gets the node's last words."""

import fcntl
import os
import re
import signal
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from support.cluster import Node
from support.resp import Client
from support.wait import wait_until


class StalledLog:
    """A node whose log is a named pipe that is read only on demand."""

    def __init__(self, node: Node, pipe: Path, option: bool) -> None:
        os.mkfifo(pipe)
        self.node, self.text = node, ""
        self.reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
        fcntl.fcntl(self.reader, fcntl.F_SETPIPE_SZ, 4096)
        node.folder.mkdir(parents=True, exist_ok=True)
        with open(pipe, "wb") as writer:
            self.process = subprocess.Popen(
                node.command() + (["--logfile", str(pipe)] if option else []), cwd=node.folder,
                stderr=subprocess.DEVNULL if option else writer)

    def provoke(self, lines: int) -> None:
        """Each connection that speaks HTTP is worth a warning."""
        for _ in range(lines):
            with Client(self.node.port) as client:
                client.send(b"POST / HTTP/1.1\r\n")
                client.rest()

    def read(self) -> str:
        try:
            while piece := os.read(self.reader, 1 << 16):
                self.text += piece.decode()
        except BlockingIOError:
            pass
        return self.text


@pytest.fixture(params=["stderr", "logfile"])
def log(request: Any, cluster_of: Callable[..., Any], tmp_path: Path) -> Iterator[StalledLog]:
    cluster = cluster_of(1)
    stalled = StalledLog(cluster.nodes[1], tmp_path / "pipe", request.param == "logfile")
    try:
        wait_until(lambda: "ready for connections" in stalled.read(), stalled.read)
        yield stalled
    finally:
        stalled.process.kill()
        stalled.process.wait()
        os.close(stalled.reader)
        cluster.close()


def test_the_node_serves_and_counts_the_lines_that_it_drops(log: StalledLog) -> None:
    provoked = 0
    while log.node.metric("log_lines_dropped_total") == 0:
        assert provoked < 20_000, "the queue is bounded"
        log.provoke(500)
        provoked += 500
    assert log.node.call("SET", "key", "value") == "OK"
    dropped = log.node.metric("log_lines_dropped_total")
    wait_until(lambda: log.read().count("possible attack") >= provoked - dropped)
    assert int(re.findall(r"lines were dropped.* lines=(\d+)", log.text)[0]) >= dropped


@pytest.mark.parametrize("number, code", [(signal.SIGTERM, 0), (signal.SIGABRT, -signal.SIGABRT)])
def test_queued_lines_are_written_before_the_end(log: StalledLog, number: int, code: int) -> None:
    log.provoke(100)
    log.process.send_signal(number)
    wait_until(lambda: log.read() and log.process.poll() is not None)
    assert log.process.returncode == code
    assert log.read().count("possible attack") == 100
    assert ("server: stopped" in log.text) == (code == 0)


def test_the_node_ends_although_nobody_reads(log: StalledLog) -> None:
    log.provoke(100)
    log.process.terminate()
    assert log.process.wait(30) == 0
