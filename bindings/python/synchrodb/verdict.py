"""From what was found in a run to its verdict. Every backend's verdict is made by `conclude`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from . import _core
from .checkers.base import Verdict


class Finding(NamedTuple):
    """What one judge says of a run: the world, a checker, a program's ending, a cluster.

    `verdict`: `"ok"`, `"violation"` or `"unknown"`. `cause`: one line that failures of the same
    origin share. The `detail` of a finding that is ok is a remark, which any verdict keeps.
    """

    verdict: str
    violated: str = ""
    cause: str = ""
    detail: str = ""


def conclude(findings: Iterable[Finding | None]) -> Finding:
    """The first violation; without one, unknown for every reason given; else ok.

    >>> conclude([doubt("no read succeeded"), None, remark("left out: loss")])
    Finding(verdict='unknown', violated='', cause='', detail='no read succeeded\\nleft out: loss')
    >>> conclude([doubt("no read succeeded"), Finding("violation", "set")]).verdict
    'violation'
    """
    found: dict[str, list[Finding]] = {"violation": [], "unknown": [], "ok": []}
    for finding in filter(None, findings):
        found[finding.verdict].append(finding)
    deciding = found["violation"][:1] or found["unknown"] or [Finding("ok")]
    details = dict.fromkeys(each.detail for each in deciding + found["ok"] if each.detail)
    return deciding[0]._replace(detail="\n".join(details))


def unknown(cause: str, detail: str = "") -> Finding:
    """A run of which nothing can be said."""
    return Finding("unknown", "", cause, f"{cause}\n{detail}".rstrip())


def doubt(reason: str) -> Finding | None:
    """Unknown if there is a reason."""
    return Finding("unknown", detail=reason) if reason else None


def remark(words: str) -> Finding:
    """Words for the detail that decide nothing."""
    return Finding("ok", detail=words)


def of_world(result: _core.RunResult) -> Finding:
    """What the simulator's oracles and checkers have found."""
    return Finding(result.verdict, result.violated, detail=result.detail)


def of_checker(said: Verdict | None) -> Finding | None:
    """What a checker has found, if anything."""
    if said is None or said.valid:
        return None
    if said.valid is None:
        return Finding("unknown", detail=said.detail)
    return Finding("violation", said.checker, detail=said.detail)
