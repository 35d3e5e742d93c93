"""An application under test: programs and functions that talk to Redis."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from .. import _core
from ..guests.programs import Entry, as_entry, name_of


@dataclass(frozen=True, kw_only=True)
class App:
    """A program that uses Redis, as a test's `workload`. It finds the cluster at `REDIS_URL`, or
    at localhost:6379. Its failed assertion, uncaught exception or deadlock is the violation.

    `setup` runs first, without faults. Then all `processes` run at once, under the faults, whose
    times count from this moment. `check` runs when they have ended and the cluster has healed.
    Each runs in a process of its own: they share only the cluster. Each of the three phases may
    take the test's `time_limit`.

    `cpu_limit`: seconds of CPU time that a process may use without waiting; then it counts as an
    endless loop. `debug`: the processes use the terminal, `breakpoint()` stops in pdb, and so does
    a failure.

    >>> import synchrodb as sdb
    >>> def count():
    ...     import redis
    ...     client = redis.Redis()
    ...     client.set("n", int(client.get("n") or 0) + 1)
    >>> def audit():
    ...     import redis
    ...     assert redis.Redis().get("n") == b"3", "lost update"
    >>> run = sdb.Test(workload=App(processes=[count] * 3, check=audit)).simulate(seed=1)
    >>> run.verdict, run.violated
    ('violation', 'app-assertion')
    """

    processes: Sequence[Entry]
    setup: Entry | None = None
    check: Entry | None = None
    name: str = "app"
    cpu_limit: float = 5.0
    debug: bool = False

    def __post_init__(self) -> None:
        if isinstance(self.processes, str) or not isinstance(self.processes, Sequence):
            raise TypeError("processes: must be a list of functions or files, not "
                            f"{type(self.processes).__name__}")
        if not 1 <= len(self.processes) <= 1_000:
            raise _core.InvalidInput(f"processes: {len(self.processes)} is outside 1 to 1,000")
        if not 0 < self.cpu_limit < 1e6:
            raise _core.InvalidInput(f"cpu_limit: {self.cpu_limit} is outside 0 to a million s")
        vars(self).update(
            processes=tuple(as_entry(f"processes[{position}]", entry)
                            for position, entry in enumerate(self.processes)),
            setup=None if self.setup is None else as_entry("setup", self.setup),
            check=None if self.check is None else as_entry("check", self.check))

    @property
    def clients(self) -> int:
        """How many processes run at once."""
        return len(self.processes)

    @property
    def entries(self) -> list[Entry]:
        """All that it runs."""
        return [entry for entry in (self.setup, *self.processes, self.check) if entry is not None]

    def __repr__(self) -> str:
        parts = [f"processes=[{', '.join(map(name_of, self.processes))}]"]
        parts += [f"{phase}={name_of(entry)}" for phase in ("setup", "check")
                  if (entry := getattr(self, phase)) is not None]
        return f"App({', '.join(parts)})"
