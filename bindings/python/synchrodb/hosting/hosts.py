"""Starts the processes of one run: Python on greenlets, and all else under the supervisor."""

from __future__ import annotations

import collections
import contextlib
import errno
import functools
import os
import random
import re
from typing import Any

from .. import _core
from ..guests import endings, system_calls, traced
from ..guests.children import Child, Zygote, zygote_for
from ..guests.programs import is_command
from ..guests.refusals import Refusals
from ..guests.run_folder import RunFolder, run_folder
from ..guests.supervised_machine import SupervisedMachine
from ..verdict import Finding, excused
from .addresses import FIRST_ADDRESS, URL, machine_number
from .greenlets import GreenletLife
from .processes import Life, Process
from .supervised import SupervisedLife, launch_of

_SHARES_NO_FILES = "without an overlay, a process under the supervisor shares no files with others"
HOST_NAME = re.compile(r"[a-zA-Z][\w-]*", re.ASCII)


def addresses_of(plan: _core.Plan) -> dict[str, str]:
    """The addresses of the machines that may serve others, by their names as hosts.

    >>> addresses_of(_core.Plan(machines=[_core.PlannedMachine(name="DB", role="machine")]))
    {'db': '127.1.1.1'}
    """
    return {each.name.lower(): str(FIRST_ADDRESS + machine_number(index))
            for index, each in enumerate(plan.machines)
            if each.role in ("service", "machine") and HOST_NAME.fullmatch(each.name)}


class Hosts(contextlib.ExitStack):
    """Holds what the processes of a run share. `identity`: what is run, in words."""

    def __init__(self, plan: _core.Plan, identity: str) -> None:
        super().__init__()
        self._planned, self._identity = plan.machines, f"{identity} {plan.seed}"
        self._addresses = addresses_of(plan)
        self._zygotes: dict[int, Zygote] = {}
        self._disks: dict[Process, _core.Disk] = {}
        self._boots: dict[Process, _core.Boot] = collections.defaultdict(_core.Boot)
        self._seed, self._cores = plan.seed, plan.options.get("cores", 1)
        self._started = 0
        #: The numbers of the machines under the supervisor, by their names.
        self._supervised: dict[str, int] = {}
        self.refusals = Refusals()
        self.installed_files: dict[str, str] = {}

    @property
    def has_supervised(self) -> bool:
        """Whether a process has run under the supervisor."""
        return bool(self._supervised)

    @functools.cached_property
    def folder(self) -> RunFolder:
        """The run's files."""
        return self.enter_context(run_folder(self._identity, also=[os.path.realpath("/tmp")]))

    def start(self, process: Process, host: _core.ApplicationHost) -> Life:
        """Begins a life of a process."""
        seed, guest = host.draw(), process.guest
        self._started += not process.is_agent
        if is_command(process.entry) or process.data or self._planned[process.index].supervised:
            return self._under_supervisor(process, seed, host)
        if not process.is_agent:
            system_calls.note_unsupervised()
        if id(guest) not in self._zygotes:
            self._zygotes[id(guest)] = self.enter_context(zygote_for(guest, "simulated"))
        child = Child(self._zygotes[id(guest)], guest, process.entry, url=URL, seed=seed,
                      run_folder=self.folder._asdict(), service=process.is_service,
                      number=machine_number(process.index) if process.is_agent else self._started,
                      hostname=f"app{process.client}", is_agent=process.is_agent,
                      origin=0 if process.is_agent else self._origin_of_clock(process))
        return GreenletLife(child, guest.debug)

    def weigh(self, finding: Finding, failed: str, ending: dict[str, Any]) -> Finding:
        """A violation as unknown if its host may have caused it. `failed`: the name of the process
        whose `ending` it is, if any."""
        errors = endings.os_errors(ending)
        if failed in self._supervised:
            self.refusals.note_failure(self._supervised[failed], errors)
        excuse = self.folder.fault_of_overlay(errors)
        is_apart = self.has_supervised and not self.folder.holder and len(self._planned) > 1
        if is_apart and any(number == errno.ENOENT for number, _ in errors):
            excuse = _SHARES_NO_FILES
        return self.refusals.weigh(excused(finding, excuse) or finding)

    def _origin_of_clock(self, process: Process) -> int:
        """The monotonic clock of a process on greenlets minus the run's, as on any machine."""
        rng = random.Random(f"{self._seed} {process.index} {process.lost_power_at}")
        if process.lost_power_at < 0:
            return rng.randrange(1_000, 101_000) * 10**9
        return rng.randrange(30, 90) * 10**9 - process.lost_power_at

    def _under_supervisor(self, process: Process, seed: int, host: _core.ApplicationHost) -> Life:
        traced.require()
        number = self._supervised[process.name] = machine_number(process.index)
        data = process.data
        if data is not None and process in self._disks:
            data = data._replace(files={})
        elif data is not None:
            self._disks[process] = host.add_disk(process.client)
        launch = launch_of(process.entry, process.guest.cpu_limit, {"REDIS_URL": URL}, self.folder,
                           data, self._addresses, self._cores)
        machine = SupervisedMachine(launch, seed, number, process.name, self.refusals,
                                    self.installed_files, self._disks.get(process),
                                    self._boots[process])
        self.callback(machine.close)
        return SupervisedLife(machine)
