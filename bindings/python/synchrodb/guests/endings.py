"""What the end of a process says about a run, in the program's own source lines."""

from __future__ import annotations

import linecache
import os
from typing import Any

from .. import _core
from ..display.passwords import Passwords, without_passwords
from ..verdict import Finding, unknown
from .last_words import uncaught_in
from .outages import means_outage
from .programs import Guest, Program
from .python import frames
from .python.frames import Frame

#: How the cluster refuses a command that Redis has and SynchroDB lacks.
NOT_OFFERED = ("unknown command", "unknown subcommand", "not supported", "CONFIG SET failed")
#: The cause of a test that pytest has skipped, and of one that has failed as its author expects.
SKIPPED, EXPECTED_FAILURE = "the test was skipped", "the test failed as expected"


class Sources:
    """The lines of a guest's code. They are shown without the `passwords` that it has used."""

    _passwords: Passwords | None = None

    def __init__(self, app: Guest, passwords: Passwords | None = None) -> None:
        self._passwords = passwords
        self._programs = {entry.file: entry.source.split("\n") for entry in app.entries
                          if isinstance(entry, Program)}

    def line(self, site: Frame | None) -> str:
        """The code at a frame; empty if it is not known."""
        if site is None:
            return ""
        lines = self._programs.get(site[0])
        code = (linecache.getline(site[0], site[1]) if lines is None else
                "".join(lines[site[1] - 1:site[1]])).strip()
        return self._passwords.mask(code) if self._passwords else without_passwords(code)

    def cited(self, site: Frame | None) -> str:
        """The place and the code of a frame."""
        return f"{place(site)}  {self.line(site)}".rstrip()

    def traceback(self, chain: list[dict[str, Any]]) -> str:
        """As Python prints it, with the program's frames. The others are counted."""
        parts = []
        for raised in chain[-3:]:
            stack = [frame for frame in raised["frames"] if not frames.is_guest(frame[0])]
            own = [frame for frame in stack if frames.is_own(frame[0])] or stack
            lines = ["Traceback (most recent call last):"]
            for frame in own[-20:]:
                lines.append(f'  File "{_relative(frame[0])}", line {frame[1]}, in {frame[2]}')
                lines += [f"    {code}" for code in [self.line(frame)] if code]
            if stack and stack[-1] != own[-1]:
                lines.append(f"  … raised in {'/'.join(stack[-1][0].split(os.sep)[-2:])}, "
                             f"line {stack[-1][1]}")
            parts.append("\n".join([*lines, _said(raised)]))
        if len(parts) > 1 and not any(frames.is_own(each[0]) for each in chain[-2]["frames"]):
            return parts[-1]  # a library has only translated its own exception
        return "\n\nWhile that was handled:\n\n".join(parts)


def place(site: Frame | None) -> str:
    """`shop.py:12`; of a notebook's cell, whose file has no meaning, the function instead."""
    if site is None:
        return "an unknown line"
    if "ipykernel_" in site[0] or site[0].startswith("<"):
        return f"{site[2]}:{site[1]}"
    return f"{os.path.basename(site[0])}:{site[1]}"


def library_place(site: Frame) -> str:
    """`rq/queue.py:12`."""
    _, installed, inside = site[0].rpartition(f"-packages{os.sep}")
    return f"{inside if installed else os.sep.join(site[0].split(os.sep)[-2:])}:{site[1]}"


def _relative(path: str) -> str:
    return "<cell>" if "ipykernel_" in path else path.removeprefix(os.getcwd() + os.sep)


def _said(raised: dict[str, Any]) -> str:
    return f"{raised['type']}: {raised['message']}" if raised["message"] else str(raised["type"])


def os_errors(ending: dict[str, Any]) -> list[tuple[int, str]]:
    """The errno and the path, which may be empty, of each exception that has ended a process."""
    return [each["os_error"] for each in ending.get("chain", ()) if each.get("os_error")]


def file_errors(ending: dict[str, Any]) -> list[tuple[int, str]]:
    """As `os_errors`, and the error of the last call of C code through `ctypes`."""
    return [*os_errors(ending), (ending.get("c_errno", 0), "")]


def waiting_lines(sources: Sources, process: str, ending: dict[str, Any]) -> str:
    """Where each thread of a process waits."""
    return "\n".join(f"  {process}/{thread} waits at {sources.cited(site)}"
                     + (f"  (in {library_place(library)})" if library not in (None, site) else "")
                     for thread, site, library in ending.get("waiting", ()))


def deadlock(sources: Sources, endings: dict[str, dict[str, Any]]) -> Finding:
    """Of processes, by name, whose threads all wait for each other."""
    sites = sorted({site for ending in endings.values() for _, site, _ in ending["waiting"]})
    cause = f"deadlock at {', '.join(map(place, sites)) or place(None)}"
    lines = [waiting_lines(sources, name, ending) for name, ending in endings.items()]
    return Finding("violation", "app-deadlock", cause, "\n".join([cause, *lines]))


def hang(sources: Sources, lane: str, command: str, site: Frame | None) -> Finding:
    """Of a process that waits, without a timeout, on a connection whose other end is gone."""
    cause = f"{command.upper()} waits for ever on a dead connection"
    cause += "" if site is None else f" at {place(site)}"
    return Finding("violation", "app-hang", cause, "\n".join([
        cause, f"  {lane} waits at {sources.cited(site)}",
        "The server's machine lost its power, so nothing closed the connection. A timeout of the "
        "socket or TCP keepalive would notice."]))


def _is_connection_error(chain: list[dict[str, Any]]) -> bool:
    """Whether the last exception is one, or a library's translation of one."""
    for raised in reversed(chain):
        if means_outage(raised):
            return True
        if not raised["frames"] or frames.is_own(raised["frames"][-1][0]):
            break
    return False


def _uncaught(sources: Sources, lane: str, ending: dict[str, Any]) -> Finding:
    last = ending["chain"][-1]
    site = frames.site_in(reversed(last["frames"])) or ending["site"]
    cause = f"{last['type']} at {place(site)}"
    told = f"In {lane}:\n{sources.traceback(ending['chain'])}"
    if any(each["type"] == "ResponseError" and words in each["message"]
           for each in ending["chain"] for words in NOT_OFFERED):
        return unknown(f"the server does not offer a command: {cause}", told)
    message = "".join(last["message"].splitlines()[:1])[:200]
    is_outage = ending["kind"] == "exception" and _is_connection_error(ending["chain"])
    return Finding("violation", f"app-{'connection-error' if is_outage else ending['kind']}", cause,
                   f"{cause}{': ' * bool(message)}{message}\n{told}")


def _failing_exit(sources: Sources, lane: str, ending: dict[str, Any]) -> Finding:
    lines = ending.get("last_words", [])
    told = "\n".join(f"  {line}" for line in lines) or sources.traceback(ending.get("chain", []))
    uncaught = uncaught_in(lines)
    if uncaught is None:
        cause = f"exit with status {ending['status']}"
        return Finding("violation", "app-exit", cause, f"{cause}\nIn {lane}\n{told}".rstrip())
    if uncaught.kind == "unloadable":
        raise _core.InvalidInput(f"{lane}: cannot be loaded\n{told}")
    message = uncaught.message[:200]
    return Finding("violation", f"app-{uncaught.kind}", uncaught.cause,
                   f"{uncaught.cause}{': ' * bool(message)}{message}\nIn {lane}:\n{told}")


def finding_of(app: Guest, process: str, ending: dict[str, Any]) -> Finding | None:
    """None: the process has ended well. Raises if the program cannot run here at all."""
    kind, sources = ending["kind"], Sources(app)
    thread = ending.get("thread", "main")
    lane = process if thread == "main" else f"{process}/{thread}"
    if kind == "done":
        return None
    if kind in ("assertion", "exception"):
        return _uncaught(sources, lane, ending)
    if kind == "deadlock":
        return deadlock(sources, {process: ending})
    if kind == "exit":
        return _failing_exit(sources, lane, ending)
    if kind == "gave-up":
        return unknown(f"the simulator gave up on {process}", ending["why"])
    if kind == "endless":
        return unknown("an endless loop", f"{lane} computed for {app.cpu_limit:g} s without "
                       f"waiting (cpu_limit), last at {sources.cited(ending['site'])}")
    if kind == "crash":
        return unknown(f"the interpreter crashed: {ending['signal']}", f"In {process}")
    if kind == "silent":
        return unknown("the program waits for something outside the simulator",
                       f"{process} was silent for {ending['seconds']:g} s of real time")
    if kind == "skipped":
        return unknown(EXPECTED_FAILURE if ending["is_expected_failure"] else SKIPPED,
                       ending["reason"])
    if kind == "refused":
        raise _core.Unsupported(f"{ending['what']} is not available in the simulator\n"
                                f"  {lane} at {sources.cited(ending['site'])}")
    if kind == "unloadable":
        raise _core.InvalidInput(f"{process}: cannot be loaded\n"
                                 f"{sources.traceback(ending['chain'])}")
    last = ending["chain"][-1]
    return unknown("the simulator failed, not the program", "\n".join(
        [*(f"  {file}:{line} in {name}" for file, line, name in last["frames"]), _said(last)]))
