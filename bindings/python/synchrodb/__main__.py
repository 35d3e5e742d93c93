"""The command `synchrodb`, which is also `python3 -m synchrodb`.

Exit codes: 0 ok, 1 a violation, 2 what was asked for makes no sense, 3 nothing can be said,
4 Python code or a server failed, 130 Ctrl-C.
"""

from __future__ import annotations

import argparse
import itertools
import os
import shlex
import sys
import time
import traceback
from pathlib import Path
from typing import Any

from . import _core
from .cli import (app_command, demo_command, doctor_command, maelstrom_command, replay_command,
                  system_command)
from .cli.arguments import add_faults, add_seeds, load_file, natural
from .cli.programs import PROGRAMS, become
from .installation import own_command

_OK, _VIOLATION, _USAGE, _UNKNOWN, _FAILED, _INTERRUPTED = 0, 1, 2, 3, 4, 130
_CODES = {"ok": _OK, "violation": _VIOLATION, "unknown": _UNKNOWN, "error": _FAILED}

_SUMMARY = "Finds, replays and explains the bugs that crashes and partitions cause."
_USAGE_LINE = "synchrodb COMMAND [ARGUMENT ...]"
_COMMANDS = {
    "demo": "see a bug found, shrunk and explained",
    "test": "test etcd, PostgreSQL or another system, or one of your own",
    "app": "test a program that uses Redis",
    "maelstrom": "test a node that was written for Maelstrom",
    "doctor": "see whether programs can be simulated on this computer",
    "run": "run a test that is written in Python",
    "replay": "run a stored run again, also under gdb",
    "report": "write a run, a campaign or all stored results as HTML",
    "serve": "browse the stored results",
    **PROGRAMS}
_RUN = """\
Runs a file that defines `test`, a synchrodb.Test: once, or for many seeds, simulated or on real
servers; what comes of it is kept in the store. The servers are those of the test's `system`, such as
synchrodb.Etcd(3), or else SynchroDB's. Of a file that defines a function `main` instead,
that is called, with the other arguments as its command line; the Run or Campaign that it returns,
or a list of these, is kept."""


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="synchrodb", usage=_USAGE_LINE)
    parser.format_help = _help  # type: ignore[method-assign]
    parser.add_argument("--version", action="version", version=f"synchrodb {_core.__version__}")
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND",
                                     prog="synchrodb")
    for name, module in (("demo", demo_command), ("test", system_command), ("app", app_command),
                         ("maelstrom", maelstrom_command), ("doctor", doctor_command)):
        module.add_arguments(commands.add_parser(name, description=module.DESCRIPTION))
    _add_run_arguments(commands.add_parser("run", description=_RUN))
    replay_command.add_arguments(commands.add_parser("replay",
                                                     description=replay_command.DESCRIPTION))
    report = commands.add_parser("report")
    report.add_argument("path", metavar="PATH", help="a folder: of the store, or the store itself")
    report.add_argument("--output", metavar="FILE.html",
                        help="where to write it [report.html in the folder]")
    serve = commands.add_parser("serve")
    serve.add_argument("store", nargs="?", default="store", metavar="STORE")
    serve.add_argument("--port", type=natural, default=8080, help="of the loopback [8080]")
    for name in PROGRAMS:  # for the list in an error; the programs parse their own arguments
        commands.add_parser(name)
    return parser


def _help() -> str:
    """In the layout of the other programs' help, which manuals and completion read."""
    commands = "".join(f"  {name:11}{words}\n" for name, words in _COMMANDS.items())
    return (f"{_SUMMARY}\nUsage: {_USAGE_LINE}\n\nSubcommands:\n{commands}\n"
            "Options:\n  -h,--help  this; each command has its own\n  --version  the version\n\n"
            "A test exits with 0 ok, 1 violation, 2 bad input, 3 unknown, 4 error.\n")


def _add_run_arguments(run: argparse.ArgumentParser) -> None:
    run.add_argument("file", metavar="FILE.py")
    seeds = run.add_mutually_exclusive_group()
    seeds.add_argument("--seed", type=natural, default=None, metavar="N", help="one run [0]")
    add_seeds(seeds.add_argument, default="one run")
    add_faults(run.add_argument, default="the test's nemesis")
    run.add_argument("--on", choices=("simulator", "local"), default="simulator",
                     help="local: real servers on this machine, in real time [simulator]")
    run.add_argument("--binary", metavar="PATH", help="synchrodb-server, with --on local")
    run.add_argument("--unsupported", choices=("refuse", "skip"), default="refuse",
                     help="faults that real servers cannot have [refuse]")
    run.add_argument("--jobs", type=natural, help="processes of a campaign [one a core]")
    run.add_argument("--trace", action="store_true", help="keep the event log and messages too")
    run.add_argument("--store", default="store", metavar="FOLDER", help="where to [./store]")
    run.add_argument("--no-store", action="store_true", help="keep nothing")


class _Usage(Exception):
    """What was asked for makes no sense."""


# ---- run


def _run(asked: argparse.Namespace, rest: list[str]) -> int:
    module = load_file(asked.file)
    asked.calls_main = False
    test = getattr(module, "test", None)
    if test is None and callable(getattr(module, "main", None)):
        return _call_main(asked, module, rest)
    if rest:
        raise _Usage(f"{rest[0]}: no such option; the file defines a test, not a function main()")
    from .test import Test

    if not isinstance(test, Test):
        raise _Usage(f"{asked.file}: defines neither `test`, a synchrodb.Test, nor a function "
                     "`main`" if test is None else
                     f"{asked.file}: `test` is a {type(test).__name__}, no synchrodb.Test")
    if asked.binary is not None and asked.on != "local":
        raise _Usage("--binary: the simulator runs no such program; add --on local")
    if not test.name:
        test = test.replace(name=Path(asked.file).stem)
    if asked.faults is not None:
        test = test.replace(nemesis=asked.faults)
    if asked.seeds is not None:
        done = _campaign(asked, test)
    elif asked.on == "local":
        done = _on_local(asked, test)
    else:
        done = test.simulate(asked.seed or 0, trace=asked.trace, messages=asked.trace)
    return _concluded(asked, done)


def _call_main(asked: argparse.Namespace, module: Any, rest: list[str]) -> int:
    if (asked.seed, asked.seeds, asked.faults, asked.on) != (None, None, None, "simulator"):
        raise _Usage(f"{asked.file}: defines main() and no `test`; --seed, --seeds, --faults and "
                     "--on are for a `test`")
    asked.calls_main = True
    sys.argv = [asked.file, *rest]
    told = module.main()
    several = told if isinstance(told, (list, tuple)) else [told]
    from .exploration.campaigns import Campaign
    from .runs.run import Run

    results = [one for one in several if isinstance(one, (Run, Campaign))]
    if not results:
        return told if isinstance(told, int) and not isinstance(told, bool) else _OK
    return max(_concluded(asked, one) for one in results)


def _campaign(asked: argparse.Namespace, test: Any) -> Any:
    from .exploration.campaigns import campaign

    if asked.on == "local":
        raise _Usage("--seeds: a campaign is simulated; on real servers give one --seed")
    return campaign(test, asked.seeds, jobs=asked.jobs)


def _on_local(asked: argparse.Namespace, test: Any) -> Any:
    from .choosing import local_cluster

    line = _Line()
    cluster = local_cluster(test, asked.binary)
    try:
        return test.on(cluster, seed=asked.seed or 0,
                       unsupported=asked.unsupported, progress=line.show)
    finally:
        line.end()


class _Line:
    """A line that moves, where somebody looks at it."""

    def __init__(self):
        self._seen = sys.stderr.isatty()
        self._marks = itertools.cycle("|/-\\")
        self._next = 0.0

    def show(self, share: float, words: str) -> None:
        """How much is done."""
        now = time.monotonic()
        if not self._seen or now < self._next:
            return
        self._next = now + 0.2
        filled = round(share * 30)
        print(f"\r{next(self._marks)} [{'#' * filled}{'.' * (30 - filled)}] {share:4.0%} {words} ",
              end="", file=sys.stderr, flush=True)

    def end(self) -> None:
        """Leaves an empty line."""
        if self._seen:
            print("\r\x1b[K", end="", file=sys.stderr, flush=True)


def _say(what: object) -> None:
    """On standard output. What is lost there is an error."""
    try:
        print(what, flush=True)
    except OSError as error:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # for what it still holds
        raise _Usage(f"cannot write to standard output: {error.strerror}") from None


def _say_verdict(done: Any) -> None:
    """Of a run or a campaign."""
    _say(repr(done)[1:-1])
    if getattr(done, "detail", ""):
        _say(done.detail)
    if done.verdict != "violation":
        _say(done.tested)
    else:
        for label, words in done.caveats.items():
            _say(f"{label}: {words}")


def _concluded(asked: argparse.Namespace, done: Any) -> int:
    """Says what came of it, keeps it; the exit code."""
    from .runs.run import Run
    from .store import Store

    _say_verdict(done)
    if not isinstance(done, Run):
        for failure in done.violations[:5]:
            _say(f"  {failure!r}: {' '.join(failure.detail.split())[:200]}")
            _say(f"    reproduce: {_again(asked, failure)}")
        for error in done.errors[:5]:
            _say(f"  {error!r}: {error.detail.splitlines()[-1][:200]}")
            _say(f"    reproduce: {_again(asked, error)}")
    folder = None if asked.no_store else Store(asked.store).save(done).path
    if isinstance(done, Run) and done.verdict == "violation":
        _say(f"reproduce: {_reproduce(asked, done, folder)}")
    if folder is not None:
        _say(f"kept in {folder}")
    return _CODES[done.verdict]


def _reproduce(asked: argparse.Namespace, run: Any, folder: Path | None) -> str:
    from .runs.reproducing import in_folder

    command = run.reproduce if run.reproduce.startswith("synchrodb-sim ") else _again(asked, run)
    return command if folder is None else in_folder(command, folder)


def _again(asked: argparse.Namespace, what: Any) -> str:
    """The command line that runs a seed of the file again, for a shell; of a file with a `main`,
    which chooses its seeds itself, what the run says."""
    if asked.calls_main:
        return what.reproduce
    # A name that begins with a hyphen would be taken for an option.
    file = f"./{asked.file}" if asked.file.startswith("-") else asked.file
    words = ["run", file, "--seed", str(what.seed)]
    words += [] if asked.faults is None else [f"--faults={asked.faults}"]
    if asked.on == "local":
        words += ["--on", "local"]
        words += ["--binary", asked.binary] if asked.binary else []
        words += ["--unsupported", "skip"] if asked.unsupported == "skip" else []
    return f"{own_command()} {shlex.join(words)}"


# ---- replay, report, serve


def _replay(asked: argparse.Namespace) -> int:
    run = replay_command.run(asked, _say)
    _say_verdict(run)
    return _CODES[run.verdict]


def _report(asked: argparse.Namespace) -> int:
    path = Path(asked.path)
    if not path.is_dir():
        raise _Usage(f"{path}: no such folder")
    from .report import report

    output = Path(asked.output) if asked.output else path / "report.html"
    output.write_text(report(path), encoding="utf-8")
    _say(output)
    return _OK


def _serve(asked: argparse.Namespace) -> int:
    if not Path(asked.store).is_dir():
        raise _Usage(f"{asked.store}: no such folder")
    from .report import serve

    serve(asked.store, asked.port)
    return _OK


def _dispatch(words: list[str]) -> int:
    if words and words[0] in PROGRAMS:
        become(words[0], words[1:])
    if not words:
        print(_help(), end="", file=sys.stderr)
        return _USAGE
    parser = _parser()
    has_program = words[0] in ("app", "maelstrom", "doctor")
    end = words.index("--") if has_program and "--" in words else len(words)
    asked, rest = parser.parse_known_args(words[:end])
    if asked.command in ("maelstrom", "doctor") and not any(word.startswith("-") for word in rest):
        words, rest = [*words[:end], "--", *rest, *words[end + 1:]], []  # as Maelstrom takes them
    if (rest and asked.command != "run") or asked.command in PROGRAMS:
        parser.error(f"unrecognized arguments: {' '.join(rest or words[:1])}")
    if asked.command == "demo":
        return demo_command.run(asked, main, _say)
    if asked.command == "doctor":
        return doctor_command.run(asked, words[end + 1:], _say)
    if asked.command == "test":
        return _CODES[system_command.run(asked, _say)]
    if asked.command == "app":
        return _CODES[app_command.run(asked, words[end + 1:], _say)]
    if asked.command == "maelstrom":
        return _CODES[maelstrom_command.run(asked, words[end + 1:], _say)]
    if asked.command == "run":
        return _run(asked, rest)
    return {"replay": _replay, "report": _report, "serve": _serve}[asked.command](asked)


def main(arguments: list[str] | None = None) -> int:
    """What the command line asks for; the exit code."""
    try:
        return _dispatch(sys.argv[1:] if arguments is None else arguments)
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
        return _INTERRUPTED
    except (_Usage, _core.InvalidInput, _core.NotFound, _core.Unsupported) as error:
        print(f"synchrodb: {error}", file=sys.stderr)
        return _USAGE
    except _core.Error as error:
        print(f"synchrodb: {error}", file=sys.stderr)
        return _FAILED
    except Exception:  # noqa: BLE001 (a user's own code: shown as it is)
        traceback.print_exc()
        return _FAILED


if __name__ == "__main__":
    sys.exit(main())
