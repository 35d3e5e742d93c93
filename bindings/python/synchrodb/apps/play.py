"""Plays one plan of an application, as often as it takes to find out how it must be played."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from .. import _core
from ..display.passwords import Passwords
from ..guests import endings
from ..guests.run_folder import RunFolder
from ..guests.system_calls import CallLog
from ..hosting.arranging import PlayAgain, amended, remarks_on_hosts, remarks_on_prepared
from ..hosting.machines import HostedMachines
from ..hosting.processes import DataFolder
from ..hosting.views import Inspector
from ..hosting.watchers import Watchers, Watching
from ..traffic.event import Event
from ..verdict import Finding, excused, remark, unknown
from .app import App
from .driver import Driver
from .machine import data_folder
from .servers import ServerRecord, Servers
from .transcript import mask_passwords

_UNPROTECTED = ("Linux refuses an overlay here and has no Landlock, so real files were protected "
                "from Python code, but not from C extensions")


class Outcome(NamedTuple):
    """What came of playing a plan once."""

    #: With what the run has learned of its machines, and the faults that began during it.
    plan: _core.Plan
    recording: _core.Recording
    finding: Finding
    events: list[Event]
    is_supervised: bool
    #: With the files that the application's own programs have opened.
    left: ServerRecord
    call_log: CallLog
    #: Those that the run has used. Its events no longer show them.
    passwords: Passwords
    #: As `Details.holds`.
    holds: list[_core.FaultAction]


class Play:
    """Each new attempt follows from the last alone, so one plan always ends in the same run.
    `check_faults` refuses what a live nemesis must not begin."""

    def __init__(self, app: App, plan: _core.Plan, servers: Callable[[_core.Plan], Servers],
                 watching: Watching = Watching(),
                 check_faults: Callable[[list[_core.FaultAction]], object] = bool) -> None:
        self._app, self._servers, self._watching = app, servers, watching
        self._check_faults, self._saved = check_faults, plan
        #: That of the last attempt.
        self.plan = plan
        self.driver: Any = None
        #: What the user should know about the way in which it was played.
        self.remarks: list[Finding] = []
        self._long_drain = False
        self._about_files = ""
        self._watchers: Any = None

    def until_settled(self, record: dict[str, Any]) -> Outcome:
        """Plays it again for as long as a failure may come from the way in which it was played."""
        while True:
            try:
                outcome = self.once(record)
            except PlayAgain as again:
                self.plan = again.plan
                continue
            if self._long_drain or not (outcome.finding.violated and self.driver.was_hurried):
                break
            self._long_drain = True
        self.remarks += [*remarks_on_hosts(self.plan, ("process", "service", "operator")),
                         *remarks_on_prepared(self._saved, self.plan),
                         *self.driver.tolerance.findings, *self._watchers.tolerated,
                         *self._watchers.doubts()]
        if self._about_files and self._about_files not in outcome.finding.detail:
            self.remarks.append(remark(self._about_files))
        return outcome

    def _data_folders(self) -> dict[int, DataFolder | None]:
        """Also writes into the plan what they begin with."""
        folders = {}
        for index, member in enumerate(self._app.members):
            if member.machine is not None:
                folders[index], digest = data_folder(member.machine, member.name, index,
                                                     self._app.cpu_limit)
                self.plan = amended(self.plan, [index], prepared=digest)
        return folders

    def _watchers_of(self, machines: HostedMachines, servers: Servers) -> Watchers:
        operator, checks = servers.operator, self._watching.checks
        if checks and operator is None:
            from ..hosting.agents import Agent, AgentCode

            operator = Agent(machines, len(self.plan.machines) - 1,
                             AgentCode([Inspector, *checks], self._app.cpu_limit),
                             lambda: (Inspector(checks), ()))
        return Watchers(self._watching, machines, operator, servers.views, self._check_faults)

    def once(self, record: dict[str, Any]) -> Outcome:
        """Plays it in the way that was last chosen, or raises `PlayAgain`. `record`: as
        `run_application` takes it."""
        data = self._data_folders()
        servers = self._servers(self.plan)
        with HostedMachines(self.plan, servers, f"{self._app.name} {self._app}", servers.events,
                            servers.passwords) as machines, CallLog() as call_log:
            hosts, folder = machines.hosts, machines.hosts.folder
            servers.join(machines)
            self._watchers = self._watchers_of(machines, servers)
            self.driver = driver = Driver(self._app, machines, servers, self._watchers, data,
                                          self._long_drain)
            recording = servers.run(driver.step, **record)
        result, finding, events = recording.result, driver.finding, driver.events
        if unserved := driver.unserved():
            if (silent := driver.silent_server()) is None:
                raise _core.Unsupported(unserved)
            # The failure of the server itself says more.
            finding = finding if driver.has_blamed_machine else silent
        # A world in which nobody was answered may be unknown; the program's ending says more.
        idle = result.verdict == "unknown" and all(event.reply is None for event in events)
        if result.verdict != "ok" and not idle or finding is None:
            finding = unknown("the simulated cluster failed, not the program",
                              f"{result.violated}: {result.detail}")
        failed, ending = driver.failure
        denial = _denial(folder, machines.denied, ending)
        self._about_files = denial or ("" if folder.is_protected else _UNPROTECTED)
        excuse = denial or _refused_command(events)
        left = servers.record()
        mask_passwords(events, servers.passwords)
        left = left._replace(logs=left.logs | driver.logs(),
                             installed_files=left.installed_files | hosts.installed_files)
        finding = servers.excuse(hosts.weigh(excused(finding, excuse) or finding, failed, ending))
        return Outcome(servers.completed(self._watchers.plan), recording,
                       finding._replace(cause=finding.cause.partition("\n")[0]), events,
                       hosts.has_supervised or servers.are_supervised, left, call_log,
                       servers.passwords, machines.holds.listed())


def _denial(folder: RunFolder, denied: dict[str, str], ending: dict[str, Any]) -> str:
    """Which real file the program could not change, in words; or empty."""
    for path, line in denied.items():
        more = f" and {len(denied) - 1} more" if len(denied) > 1 else ""
        return folder.denial(f"{path}{more}\n  at {line}")
    what = folder.denied_by_kernel(endings.file_errors(ending))
    return what and folder.denial(what)


def _refused_command(events: list[Event]) -> str:
    """The first command that the program's own Redis might have taken, in words; or empty."""
    for event in (each for each in events
                  if each.error and each.protocol == "redis" and not each.is_handshake):
        if any(words in (event.reply or "") for words in endings.NOT_OFFERED):
            return (f"the server does not offer a command: {event.words[0].upper()} at "
                    f"{endings.place(event.site)}")
    return ""
