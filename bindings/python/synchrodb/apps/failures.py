"""The failures of an application's processes, in both worlds: which of them end the run."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import replace
from typing import Any

from ..verdict import Finding, unknown
from .app import App

#: A service that has died of a tolerated failure starts again after so many seconds.
RESTART_DELAY = 1
_STALLS = {"processes": "the program does not end after the faults have healed",
           "check": "the check does not end after the faults have healed"}


class Tolerance:
    """Sorts out the violations that a test tolerates."""

    def __init__(self, properties: Container[str]) -> None:
        #: Those that were tolerated.
        self.findings: list[Finding] = []
        self._properties = properties

    def weigh(self, finding: Finding | None, phase: str) -> Finding | None:
        """What ends the run; None: it goes on. `phase`: `"setup"`, `"check"` or `"processes"`.

        >>> tolerance = Tolerance(["app-exit"])
        >>> tolerance.weigh(Finding("violation", "app-exit"), "processes")
        >>> tolerance.weigh(Finding("violation", "app-exit"), "check").cause
        'the check did not run to its end'
        """
        if finding is None or finding.violated not in self._properties:
            return finding
        self.findings.append(finding)
        # A check that fails its assertion has judged the run.
        if phase == "processes" or (phase, finding.violated) == ("check", "app-assertion"):
            return None
        return unknown(f"the {phase} did not run to its end", finding.detail)


def follows_from_failure(ending: dict[str, Any]) -> bool:
    """Whether an ending is the one that Python gives a process after an uncaught exception."""
    return ending["kind"] == "exit" and ending["status"] == "1"


def out_of_time(limit: float, waiting: str) -> Finding:
    """Of a program that does not end, for a reason other than faults."""
    return unknown(f"the program did not end within the time limit of {limit:g} s",
                   f"{waiting}\nA process that is meant to run for ever is a service: --service, "
                   "or App(services=…)")


def stall(limit: float, waiting: str, phase: str) -> Finding:
    """Of a program that has not ended within a second time limit after faults. The violation
    stands only if a run without faults ends; see `without_stalls`."""
    return Finding("violation", "app-hang", _STALLS[phase],
                   f"{_STALLS[phase]}: it was given {limit:g} s more, and needs less without "
                   f"faults\n{waiting}")


def stalled_part(app: App, findings: list[Finding]) -> App | None:
    """What must end without faults for the stalls to stand; None: there are none."""
    causes = {each.cause for each in findings}
    if _STALLS["check"] in causes:
        return app
    return replace(app, check=None) if _STALLS["processes"] in causes else None


def without_stalls(findings: list[Finding], limit: float) -> list[Finding]:
    """The findings of a program that is not known to end without faults either."""
    return [out_of_time(limit, each.detail.partition("\n")[2])
            if each.cause in _STALLS.values() else each for each in findings]
