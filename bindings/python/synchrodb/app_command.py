"""`python3 -m synchrodb app`: a program under many seeds, its failures shrunk and explained."""

from __future__ import annotations

import argparse
import shlex
import sys
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _core

if TYPE_CHECKING:
    from .exploration.campaigns import Campaign, Result
    from .runs.run import Run
    from .test import Test

DESCRIPTION = """\
Runs Python programs that use Redis against a simulated cluster, in virtual time and under faults.
They find it at REDIS_URL or localhost:6379. Each file is a process; what follows -- is their
command line. Exit codes: 0 ok, 1 a violation, 2 bad input, 3 unknown."""

_KINDS = {"app-assertion": "failed assertion", "app-exception": "uncaught exception",
          "app-deadlock": "deadlock", "app-exit": "failing exit", "": "unknown"}
_DEFAULTS = {"copies": 1, "setup": None, "check": None, "nodes": 3, "time_limit": "60",
             "cpu_limit": 5.0, "faults": "cluster,connection"}
_SHRINK_RUNS = 150


def add_arguments(parser: argparse.ArgumentParser, natural: Callable[[str], int],
                  seeds: Callable[[str], range]) -> None:
    """The command's arguments. `natural` and `seeds` convert texts."""
    add = parser.add_argument
    add("files", nargs="+", metavar="FILE.py")
    which = parser.add_mutually_exclusive_group().add_argument
    which("--seeds", type=seeds, default=range(100), metavar="N|A..B",
          help="0 to N-1, or A to B-1 [100]")
    which("--seed", type=natural, metavar="N", help="one run, explained as it is")
    which("--plan", metavar="FILE.json", help="one run of this plan, such as a shrunk one")
    add("--faults", metavar="KIND,…", help="cluster, connection, app, a single fault such as "
        "app-pause, or none [cluster,connection]")
    add("--copies", type=natural, metavar="N", help="processes of each file [1]")
    add("--setup", metavar="FILE.py", help="runs first, without faults")
    add("--check", metavar="FILE.py", help="runs last, without faults")
    add("--nodes", type=natural, metavar="N", help="servers of the cluster [3]")
    add("--time-limit", metavar="SECONDS", help="virtual time that the program may take [60]")
    add("--cpu-limit", type=float, metavar="SECONDS",
        help="CPU time without waiting that counts as an endless loop [5]")
    add("--debug", action="store_true",
        help="with --seed or --plan: pdb at breakpoint() and at the failure")
    add("--jobs", type=natural, help="seeds that run at once [one a core]")
    add("--no-shrink", action="store_true", help="explain a failure with all its faults")
    add("--store", default="store", metavar="FOLDER", help="where failures are kept [./store]")
    add("--no-store", action="store_true", help="keep nothing")
    parser.set_defaults(**_DEFAULTS)


def _test_of(asked: argparse.Namespace, arguments: list[str]) -> Test:
    from . import nemesis
    from .apps.app import App, Program
    from .test import Test

    name = Path(asked.files[0]).stem
    app = App(processes=[Program(file, arguments) for file in asked.files] * asked.copies,
              setup=asked.setup, check=asked.check, name=name, cpu_limit=asked.cpu_limit,
              debug=asked.debug)
    faults = None if asked.faults == "none" else nemesis.app_swarm(*asked.faults.split(","))
    limit = asked.time_limit + "s" * asked.time_limit[-1:].isdigit()
    return Test(nodes=asked.nodes, workload=app, nemesis=faults, time_limit=limit, name=name)


class _Command:
    """One invocation."""

    def __init__(self, asked: argparse.Namespace, arguments: list[str],
                 say: Callable[[object], None]) -> None:
        self._asked, self._arguments, self._say = asked, arguments, say
        self._test = _test_of(asked, arguments)

    def _again(self, *how: str) -> str:
        """The command line of the same test, with these words for the run."""
        asked = self._asked
        words = [f"./{file}" if file.startswith("-") else file for file in asked.files]
        for name, default in _DEFAULTS.items():
            if getattr(asked, name) != default:
                words.append(f"--{name.replace('_', '-')}={getattr(asked, name)}")
        rest = ["--", *self._arguments] if self._arguments else []
        return shlex.join(["python3", "-m", "synchrodb", "app", *words, *how, *rest])

    def one_run(self) -> str:
        asked = self._asked
        if asked.plan is None:
            run = self._test.simulate(asked.seed)
            run._reproduce = self._again("--seed", str(asked.seed))
        else:
            try:
                text = Path(asked.plan).read_text(errors="replace")
            except OSError as error:
                raise _core.InvalidInput(f"{asked.plan}: {error.strerror}") from None
            run = self._test.simulate(plan=_core.Plan.from_json(text))
            run._reproduce = self._again("--plan", asked.plan)
        if run.verdict == "violation":
            self._tell(run)
        else:
            self._say(f"{run.verdict}: {run.detail or f'{sum(run.counts.values()):,} commands'}")
        return run.verdict

    def many_runs(self) -> str:
        from .exploration.campaigns import campaign

        asked = self._asked
        self._test.simulate(asked.seeds[0])  # a program that cannot run at all fails here, once
        try:
            done = campaign(self._test, asked.seeds, jobs=asked.jobs)
        except KeyboardInterrupt as interrupt:
            if hasattr(interrupt, "campaign"):
                self._summarize(interrupt.campaign)
            raise
        groups = self._summarize(done)
        failing = [group for group in groups if group[0].violated in _KINDS.keys() - {""}]
        if failing:
            self._explain(failing[0][0])
            return "violation"
        for result in done.errors[:1]:
            result.run  # raises what it raised there
        for group in groups[:1]:
            self._say(f"\n{group[0].detail}")
        return "unknown" if groups else "ok"

    def _summarize(self, done: Campaign) -> list[list[Result]]:
        """Prints the seeds by cause, failed assertions first; returns these groups."""
        kinds = list(_KINDS)
        groups = sorted(done.causes.values(), key=lambda group: kinds.index(
            group[0].violated if group[0].violated in _KINDS else ""))
        passed = len(done) - sum(map(len, groups))
        self._say(f"{len(done):,} seeds in {done.wall_seconds:.1f} s: {passed:,} ok")
        for group in groups:
            first = group[0]
            self._say(f"{len(group):6,}  {_KINDS.get(first.violated, 'unknown')}: {first.cause}\n"
                      f"        {self._again('--seed', str(first.seed))}")
        return groups

    def _explain(self, result: Result) -> None:
        from .runs.reproducing import _plan_file
        from .simulation.repeats import NotRepeatable

        run = result.run
        if (run.digest, run.cause) != (result.row["digest"], result.cause):
            warnings.warn(f"seed {result.seed} gives another run in another interpreter, so it is "
                          "not explained; does the program order objects by their addresses?",
                          NotRepeatable)
            return
        run._reproduce = self._again("--seed", str(result.seed))
        heading = f"Seed {result.seed}"
        if not self._asked.no_shrink:
            shrunk = run.shrink(max_runs=_SHRINK_RUNS, on_progress=_show_shrinking)
            _show_progress("")
            heading += f", shrunk from {shrunk.before['faults']} faults to {shrunk.size['faults']}"
            run = shrunk.run
            run._reproduce = self._again("--plan", str(_plan_file(shrunk.plan)))
        self._say(f"\n{heading}:\n")
        self._tell(run)

    def _tell(self, run: Run) -> None:
        from .store import Store

        story = run.explain()
        self._say(story)
        if not self._asked.debug:
            self._say("Add --debug for pdb.")
        if not self._asked.no_store and not self._asked.debug:
            folder = Store(self._asked.store).save(run).path
            self._say(f"With a lane for each thread: {story.html(folder / 'explanation.html')}")


def _show_progress(words: str) -> None:
    if sys.stderr.isatty():
        print(f"\r{words}\x1b[K", end="", file=sys.stderr, flush=True)


def _show_shrinking(runs: int, most: int, _: str, size: dict[str, Any]) -> None:
    _show_progress(f"shrinking: {size['faults']} faults after {runs} of at most {most} runs")


def run(asked: argparse.Namespace, arguments: list[str], say: Callable[[object], None]) -> str:
    """Does what was asked; returns the verdict. `arguments`: the program's own."""
    from .simulation.repeats import NotRepeatable

    single = asked.seed is not None or asked.plan is not None
    if asked.debug and not single:
        raise _core.InvalidInput("--debug: needs one run: give --seed or --plan")
    command = _Command(asked, arguments, say)
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always", NotRepeatable)
        verdict = command.one_run() if single else command.many_runs()
    doubts = [each.message for each in warned if issubclass(each.category, NotRepeatable)]
    if doubts:
        say(f"The program does not repeat: {doubts[0]}")
    return "unknown" if doubts and verdict == "ok" else verdict
