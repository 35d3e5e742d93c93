"""The worker processes of a campaign on this machine."""

from __future__ import annotations

import collections
import contextlib
import json
import os
import selectors
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from .. import _core
from ..servers.staging import remove_staging_of

# Seeds that a worker is given at a time: enough that it need not wait, few enough that the others
# are not left without.
_BATCH = 8
# Between two looks of the watchdog, each of which reads a file for every worker.
_LOOK_SECONDS = 0.1
# What an operator, or a kernel that is short of memory, ends a process with.
_SENT = (signal.SIGKILL, signal.SIGTERM, signal.SIGHUP)


class _Worker:
    def __init__(self, payload: bytes, *arguments: str):
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(p for p in sys.path if p)}
        self._words = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [sys.executable, "-m", "synchrodb.exploration.worker", *arguments],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._words, env=environment)
        self.given: collections.deque[int] = collections.deque()
        self._since = self._clock()
        self.ready = False
        self._partial = b""
        # A worker that is gone already shows at its output.
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(b"%d\n" % len(payload) + payload)
            self.process.stdin.flush()

    def _clock(self) -> float:
        """Stands still while the process waits for a core, which is not its seed's fault."""
        try:
            starved_ns = int(Path(f"/proc/{self.process.pid}/schedstat").read_text().split()[1])
        except OSError:
            starved_ns = 0
        return time.monotonic() - starved_ns / 1e9

    def silent_seconds(self) -> float:
        return self._clock() - self._since

    def give(self, seeds: list[int]) -> None:
        if not self.given:
            self._since = self._clock()
        self.given.extend(seeds)
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(json.dumps(seeds).encode() + b"\n")
            self.process.stdin.flush()

    def receive(self) -> list[dict] | None:
        """What it has said since; None when the process is gone."""
        chunk = os.read(self.process.stdout.fileno(), 1 << 20)
        if not chunk:
            return None
        *lines, self._partial = (self._partial + chunk).split(b"\n")
        return [json.loads(line) for line in lines]

    def rows_in(self, said: list[dict]) -> Iterator[dict]:
        """The rows among what it said; an error if it cannot run the test."""
        if said:
            self._since = self._clock()
        for line in said:
            if "unable" in line:
                raise _unable(line["unable"])
            if "ready" in line:
                self.ready = True
            else:
                self.given.remove(line["seed"])
                yield line

    def end(self) -> str:
        """Kills it; what it said last, and how it died."""
        self.process.kill()
        self.process.wait()
        remove_staging_of(self.process.pid)
        for pipe in (self.process.stdin, self.process.stdout):
            with contextlib.suppress(BrokenPipeError):
                pipe.close()
        self._words.seek(max(self._words.tell() - 2_000, 0))
        words = self._words.read().decode(errors="replace").strip()
        self._words.close()
        return words


def _epitaph(worker: _Worker, too_slow: bool, watchdog: float) -> str:
    code = worker.process.poll()
    if code is None and not too_slow:
        with contextlib.suppress(subprocess.TimeoutExpired):
            code = worker.process.wait(1)
    words = worker.end()
    if too_slow:
        said = f"no answer within {watchdog:g} s of wall time"
    elif code is not None and code < 0:
        said = f"the process died of {signal.Signals(-code).name}"
    else:
        said = f"the process ended with exit code {code}"
    return f"{said}\n{words}".strip()


def _unable(why: str) -> Exception:
    return _core.Error(f"a worker process cannot run the test: {why}")


def fingerprint_in_process(payload: bytes, watchdog: float) -> dict[str, str]:
    """The fingerprint of a pickled subject as a worker finds it (`fingerprints.py`)."""
    worker = _Worker(payload, "fingerprint")
    said: list[dict] | None = []
    try:
        with selectors.DefaultSelector() as selector:
            selector.register(worker.process.stdout, selectors.EVENT_READ)
            while said == [] and worker.silent_seconds() <= watchdog:
                if selector.select(timeout=1):
                    said = worker.receive()
    except BaseException:
        worker.end()
        raise
    if not said:
        raise _unable(_epitaph(worker, said is not None, watchdog))
    worker.end()
    if "unable" in said[0]:
        raise _unable(said[0]["unable"])
    return said[0]["fingerprint"]


def run_in_processes(payload: bytes, seeds: Iterable[int], jobs: int,
                     watchdog: float, *, slow: bool = False) -> Iterator[dict[str, Any]]:
    """Rows of all seeds, as they come. Another process takes the place of one that dies or is
    silent for `watchdog` seconds. Either is a finding of the seed that it was at, but a signal
    that anybody may have sent only the second time. `slow` seeds are given out one by one."""
    batch_size = 1 if slow else _BATCH
    waiting = iter(seeds)
    again: collections.deque[int] = collections.deque()
    suspects: set[int] = set()
    failed_starts = 0
    next_look = 0.0
    workers: dict[int, _Worker] = {}
    selector = selectors.DefaultSelector()

    def feed(worker: _Worker) -> bool:
        batch: list[int] = []
        while len(batch) < batch_size:
            seed = again.popleft() if again else next(waiting, None)
            if seed is None:
                break
            batch.append(seed)
        if batch:
            worker.give(batch)
        return bool(worker.given)

    def start() -> None:
        worker = _Worker(payload)
        if feed(worker):
            fd = worker.process.stdout.fileno()
            workers[fd] = worker
            selector.register(fd, selectors.EVENT_READ)
        else:
            worker.end()

    def bury(fd: int, too_slow: bool) -> Iterator[dict[str, Any]]:
        nonlocal failed_starts
        selector.unregister(fd)
        worker = workers.pop(fd)
        detail = _epitaph(worker, too_slow, watchdog)
        failed_starts = 0 if worker.ready else failed_starts + 1
        if not worker.ready:
            if too_slow or failed_starts > jobs:
                raise _unable(detail)
        elif too_slow or -worker.process.returncode not in _SENT or worker.given[0] in suspects:
            yield {"seed": worker.given.popleft(), "verdict": "violation", "violated": "crash",
                   "detail": detail}
        else:
            suspects.add(worker.given[0])
        again.extend(worker.given)

    try:
        for _ in range(jobs):
            start()
        while workers:
            for key, _ in selector.select(timeout=1):
                worker = workers[key.fd]
                said = worker.receive()
                if said is None:
                    yield from bury(key.fd, False)
                    start()
                    continue
                yield from worker.rows_in(said)
                if len(worker.given) <= batch_size // 2 and not feed(worker):
                    selector.unregister(key.fd)
                    workers.pop(key.fd).end()
            if time.monotonic() < next_look:
                continue
            next_look = time.monotonic() + _LOOK_SECONDS
            for fd in [fd for fd, w in workers.items() if w.silent_seconds() > watchdog]:
                yield from bury(fd, True)
                start()
    finally:
        for worker in workers.values():
            worker.end()
        selector.close()
