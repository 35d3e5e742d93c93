"""Plays one plan of an application, as often as it takes to find out how it must be played."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from .. import _core
from ..display.passwords import Passwords
from ..guests import endings, traced
from ..guests.run_folder import RunFolder
from ..verdict import Finding, excused, remark, unknown
from .app import App
from .driver import Driver
from .hosts import Hosts
from .servers import Servers
from .transcript import Event, mask_passwords

#: Errors that a program meets only because it is on a simulated machine.
_OF_THE_SANDBOX = re.compile(
    r"Read-only file system|EROFS|NoSuchProcess|['\" ]/(?:proc|sys)/|"
    r"Function not implemented|ENOSYS|Address family not supp|EAFNOSUPPORT")
_MISSING_SOCKET = re.compile(r"(?i)unix socket|\.sock\b|\.s\.PGSQL")
_MISSING_FILE = re.compile(r"No such file or directory|ENOENT|no such table")
#: An overlay cannot rename a folder of the original, nor copy a file of another user or group.
#: Before Linux 6.6 it cannot make a folder in the place of one that it has removed.
_OF_THE_OVERLAY = re.compile(r"(?i)cross-device link|EXDEV|too large for defined data type|"
                             r"EOVERFLOW|Input/output error|\bEIO\b")
_UNPROTECTED = ("Linux refuses an overlay here and has no Landlock, so real files were protected "
                "from Python code, but not from C extensions")


class Outcome(NamedTuple):
    """What came of playing a plan once."""

    recording: _core.Recording
    finding: Finding
    events: list[Event]
    is_supervised: bool
    #: Further fields of an `Execution`.
    more: dict[str, Any]
    #: Those that the run has used. Its events no longer show them.
    passwords: Passwords


class Play:
    """Each new attempt follows from the last alone, so one plan always ends in the same run."""

    def __init__(self, app: App, plan: _core.Plan,
                 servers: Callable[[_core.Plan], Servers]) -> None:
        self._app, self._plan, self._servers = app, plan, servers
        #: What the user should know about the way in which it was played.
        self.remarks: list[Finding] = []
        self._moved: list[Any] = []
        self._long_drain = False
        self._about_files = ""
        self._driver: Any = None

    def until_settled(self, record: dict[str, Any]) -> Outcome:
        """Plays it again for as long as a failure may come from the way in which it was played."""
        while True:
            outcome = self.once(record)
            if self._driver.refused is not None:
                self._move_to_supervisor(*self._driver.refused)
            elif (outcome.finding.violated and self._driver.has_checked and self._app.services
                  and not self._long_drain):
                self._long_drain = True  # the services may have been stopped with work left to do
            else:
                break
        if self._about_files and self._about_files not in outcome.finding.detail:
            self.remarks.append(remark(self._about_files))
        return outcome

    def once(self, record: dict[str, Any]) -> Outcome:
        """Plays it in the way that was last chosen. `record`: as `run_application` takes it."""
        servers = self._servers(self._plan)
        with Hosts(self._app, self._plan, self._moved) as hosts:
            folder = hosts.folder
            self._driver = driver = Driver(self._app, self._plan, servers, hosts.start,
                                           self._long_drain)
            recording = servers.run(driver.step, **record)
            driver.close()
        if driver.refused is None and (unserved := driver.unserved()):
            raise _core.Unsupported(unserved)
        result, finding, events = recording.result, driver.finding, driver.events
        # A world in which nobody was answered may be unknown; the program's ending says more.
        idle = result.verdict == "unknown" and all(event.reply is None for event in events)
        if result.verdict != "ok" and not idle or finding is None:
            finding = unknown("the simulated cluster failed, not the program",
                              f"{result.violated}: {result.detail}")
        denial = _denial(folder, driver.denied, "" if hosts.has_supervised else finding.detail)
        self._about_files = denial or ("" if folder.is_protected else _UNPROTECTED)
        excuse = (denial or _refused_command(events) or _fault_of_overlay(hosts, finding)
                  or self._fault_of_supervisor(hosts, finding))
        more = servers.record()
        more["installed_files"] = more.get("installed_files", {}) | hosts.installed_files
        mask_passwords(events, servers.passwords)
        finding = servers.excuse(excused(finding, excuse) or finding)
        return Outcome(recording, finding._replace(cause=finding.cause.partition("\n")[0]), events,
                       hosts.has_supervised or servers.are_supervised, more, servers.passwords)

    def _move_to_supervisor(self, process: Any, ending: dict[str, Any]) -> None:
        lane = process.lane(ending["thread"])
        where = f"{lane} at {endings.Sources(self._app).cited(ending['site'])}"
        if reason := traced.unavailable():
            raise _core.Unsupported(f"{ending['what']} is not available on greenlets\n  {where}\n"
                                    f"The supervisor could run it, but: {reason}")
        self._moved.append(process.entry)
        self.remarks.append(remark(
            f"{process.name} runs under the supervisor, without source lines for its commands and "
            f"without pdb: greenlets cannot host {ending['what']} ({where})"))

    def _fault_of_supervisor(self, hosts: Hosts, finding: Finding) -> str:
        if not hosts.has_supervised:
            return ""
        if hosts.refused_calls:
            return f"the simulator refused system calls: {', '.join(sorted(hosts.refused_calls))}"
        if _MISSING_SOCKET.search(finding.detail):
            return "no server listens at a Unix socket of a simulated machine; use TCP"
        if _OF_THE_SANDBOX.search(finding.detail):
            return "a simulated machine lacks IPv6 and most of /proc, and most files are read-only"
        if not hosts.folder.holder and len(self._app.entries) > 1 and _MISSING_FILE.search(
                finding.detail):
            return "without an overlay, a process under the supervisor shares no files with others"
        return ""


def _denial(folder: RunFolder, denied: dict[str, str], detail: str) -> str:
    """Which real file the program could not change, in words; or empty."""
    for path, line in denied.items():
        more = f" and {len(denied) - 1} more" if len(denied) > 1 else ""
        return folder.denial(f"{path}{more}\n  at {line}")
    return folder.denial("the kernel refused a write") if folder.shows_denial(detail) else ""


def _fault_of_overlay(hosts: Hosts, finding: Finding) -> str:
    if hosts.folder.holder and _OF_THE_OVERLAY.search(finding.detail):
        return ("the run's folder is an overlay, which cannot rename the original's folders, move "
                "files to another mount, or change those of another user or group")
    return ""


def _refused_command(events: list[Event]) -> str:
    """The first command that the program's own Redis might have taken, in words; or empty."""
    for event in (each for each in events if each.error and not each.is_handshake):
        if any(words in (event.reply or "") for words in endings.NOT_OFFERED):
            return (f"the server does not offer a command: {event.words[0].upper()} at "
                    f"{endings.place(event.site)}")
    return ""
