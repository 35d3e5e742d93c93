"""An application under test: programs and functions that talk to servers and to each other."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from .. import _core
from ..forms import is_node_name
from ..guests.programs import Entry, as_entry, name_of
from ..nemesis.arguments import TARGETS
from .machine import Machine

_LISTS = ("processes", "services", "machines", "actions")


class Member(NamedTuple):
    """Something that an application runs, as one of the plan's machines."""

    name: str
    role: str
    entry: Entry
    machine: Machine | None = None


@dataclass(frozen=True, kw_only=True)
class App:
    """A program of your own, as a test's `workload`. Its failed assertion, uncaught exception,
    deadlock or hang is the violation. If it uses Redis, it finds a cluster at `REDIS_URL`, or at
    localhost:6379.

    `setup` runs first, without faults. Then all `processes` run at once, under the faults, whose
    times count from this moment. `check` runs when they have ended and the cluster has healed.
    Each runs in a process of its own, on a machine of its own. Each of the three phases may
    take the test's `time_limit`.

    `services` start with the processes, and need not end. When the processes have ended and the
    faults have healed, they get time to finish their work, and are then sent SIGTERM. `machines`
    are other servers, such as PostgreSQL: they start before `setup`; see `Machine`. `actions` are
    what an operator does, such as to run a migration: each is a fault that the swarm draws.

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

    processes: Sequence[Entry] = ()
    services: Sequence[Entry] = ()
    machines: Sequence[Entry | Machine] = ()
    actions: Sequence[Entry] = ()
    setup: Entry | None = None
    check: Entry | None = None
    name: str = "app"
    cpu_limit: float = 5.0
    debug: bool = False

    def __post_init__(self) -> None:
        for name in _LISTS:
            entries = getattr(self, name)
            if isinstance(entries, str) or not isinstance(entries, Sequence):
                raise TypeError(f"{name}: must be a list of functions or files, not "
                                f"{type(entries).__name__}")
        if not 1 <= self.clients <= 1_000:
            raise _core.InvalidInput(f"processes: {self.clients} is outside 1 to 1,000")
        if not 0 < self.cpu_limit < 1e6:
            raise _core.InvalidInput(f"cpu_limit: {self.cpu_limit} is outside 0 to a million s")
        vars(self).update(
            {name: tuple(entry if name == "machines" and isinstance(entry, Machine)
                         else as_entry(f"{name}[{position}]", entry)
                         for position, entry in enumerate(getattr(self, name))) for name in _LISTS},
            setup=None if self.setup is None else as_entry("setup", self.setup),
            check=None if self.check is None else as_entry("check", self.check))
        self._check_names()

    def _check_names(self) -> None:
        names = Counter(each.name.lower() for each in self.members)
        for each in self.machines:
            if isinstance(each, Machine) and each.name and (
                    names[each.name.lower()] > 1 or self._is_reserved(each.name)):
                raise _core.InvalidInput(f"machines: the name {each.name!r} is taken")

    def _is_reserved(self, name: str) -> bool:
        return (name in (*TARGETS, "there", "operator") or is_node_name(name)
                or name in ("setup", "check") and getattr(self, name) is not None)

    @property
    def clients(self) -> int:
        """How many processes and services run at once."""
        return len(self.processes) + len(self.services)

    @property
    def members(self) -> list[Member]:
        """Processes, services, machines, actions, the setup and the check. Those that would share
        a name get their position too."""
        listed = [Member(name_of(entry), role, entry) if not isinstance(entry, Machine) else
                  Member(entry.name or name_of(entry.program), role, entry.program, entry)
                  for name, role in zip(_LISTS, ("process", "service", "machine", "operator"))
                  for entry in getattr(self, name)]
        counts = Counter(each.name for each in listed)
        return [*(each if each.machine and each.machine.name or
                  counts[each.name] == 1 and not self._is_reserved(each.name)
                  else each._replace(name=f"{each.name}-{position}")
                  for position, each in enumerate(listed)),
                *(Member(phase, "operator", entry) for phase in ("setup", "check")
                  if (entry := getattr(self, phase)) is not None)]

    @property
    def action_names(self) -> tuple[str, ...]:
        """By these a nemesis asks for its `actions`."""
        first = self.clients + len(self.machines)
        return tuple(each.name for each in self.members[first:first + len(self.actions)])

    @property
    def entries(self) -> list[Entry]:
        """All that it runs."""
        return [each.entry for each in self.members]

    def __repr__(self) -> str:
        def said(entry: Entry | Machine) -> str:
            return repr(entry) if isinstance(entry, Machine) else name_of(entry)

        parts = [f"{name}=[{', '.join(map(said, entries))}]" for name in _LISTS
                 if (entries := getattr(self, name))]
        parts += [f"{phase}={name_of(entry)}" for phase in ("setup", "check")
                  if (entry := getattr(self, phase)) is not None]
        return f"App({', '.join(parts)})"
