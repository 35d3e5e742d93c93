"""`synchrodb app`: a program under many seeds, its failures shrunk and explained."""

from __future__ import annotations

import argparse
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .. import _core
from .arguments import add_faults, add_seeds, natural
from .program_command import (
    ProgramCommand,
    add_campaign_arguments,
    changed_flags,
    check_system_calls,
    write_system_calls,
)

if TYPE_CHECKING:
    from ..exploration.campaigns import Campaign, Result
    from ..runs.run import Run
    from ..servers.base import Cluster
    from ..test import Test

DESCRIPTION = """\
Runs programs on simulated machines, in virtual time and under faults. Those that use Redis find a
cluster at REDIS_URL or at their own address for it. Each file and each --exec is a process; what
follows -- is their command line. A PROGRAM is a Python file, or any command in quotes.
Exit codes: 0 ok, 1 a violation, 2 bad input, 3 unknown."""

_KINDS = {"app-assertion": "failed assertion", "app-exception": "uncaught exception",
          "app-deadlock": "deadlock", "app-hang": "hang", "app-exit": "failing exit",
          "app-connection-error": "uncaught connection error", "": "unknown"}
_DEFAULTS = {"copies": 1, "setup": None, "check": None, "nodes": None, "time_limit": "60",
             "cpu_limit": 5.0, "faults": "cluster,connection", "server": "synchrodb",
             "redis_conf": None, "binary": None, "master_name": None}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The command's arguments."""
    add = parser.add_argument
    add("files", nargs="*", metavar="FILE.py")
    which = parser.add_mutually_exclusive_group().add_argument
    add_seeds(which, default="100")
    which("--seed", type=natural, metavar="N", help="one run, explained as it is")
    which("--plan", metavar="FILE.json", help="one run of this plan, such as a shrunk one")
    add_faults(add, default="cluster,connection; app strikes the programs too")
    add("--copies", type=natural, metavar="N", help="processes of each file and --exec [1]")
    add("--exec", action="append", default=[], metavar="COMMAND",
        help="a process in any language, such as 'node shop.js'")
    add("--service", action="append", default=[], metavar="PROGRAM",
        help="runs beside the others until they have ended and the faults have healed")
    add("--machine", action="append", default=[], metavar="COMMAND",
        help="another server, such as PostgreSQL; it starts first, and is stopped last")
    add("--data", action=_OfLastMachine, metavar="FOLDER",
        help="of that machine: a simulated disk, so that faults restart it and cut its power")
    add("--prepare", action=_OfLastMachine, metavar="COMMAND",
        help="of that machine: fills its --data once for all seeds, such as initdb")
    add("--name", action=_OfLastMachine, metavar="HOST", help="of that machine [its program's]")
    add("--action", action="append", default=[], metavar="PROGRAM",
        help="what an operator does now and then, such as a migration")
    add("--setup", metavar="PROGRAM", help="runs first, without faults")
    add("--check", metavar="PROGRAM", help="runs last, without faults")
    add("--server", choices=("synchrodb", "redis", "sentinel", "cluster"),
        help="the simulated SynchroDB, or real Redis servers on simulated machines [synchrodb]")
    add("--redis-conf", metavar="FILE", help="of those servers [Redis' own defaults]")
    add("--binary", metavar="PATH", help="of those servers, such as valkey-server [redis-server]")
    add("--master-name", metavar="NAME", help="by which the sentinels know the master [mymaster]")
    add("--nodes", type=natural, metavar="N",
        help="servers of the cluster [3; 1 for redis, 6 for cluster]")
    add("--time-limit", metavar="SECONDS", help="virtual time that the program may take [60]")
    add("--cpu-limit", type=float, metavar="SECONDS",
        help="CPU time without waiting that counts as an endless loop [5]")
    add("--debug", action="store_true",
        help="with --seed or --plan: pdb at breakpoint() and at the failure")
    add_campaign_arguments(parser)
    parser.set_defaults(seeds=range(100), of_machines={}, **_DEFAULTS)


class _OfLastMachine(argparse.Action):
    """An option that describes the --machine before it."""

    def __call__(self, parser: argparse.ArgumentParser, asked: argparse.Namespace, value: Any,
                 option: str | None = None) -> None:
        if not asked.machine:
            parser.error(f"{option} must follow a --machine")
        asked.of_machines = {**asked.of_machines, (len(asked.machine) - 1, self.dest): value}


def _machines(asked: argparse.Namespace) -> list[tuple[str, dict[str, str]]]:
    """Each --machine with its options."""
    return [(command, {name: value for (owner, name), value in asked.of_machines.items()
                       if owner == position}) for position, command in enumerate(asked.machine)]


def _system(asked: argparse.Namespace) -> Cluster | None:
    from ..apps.redis_conf import options_of
    from ..systems.redis_cluster import RedisCluster
    from ..systems.redis_sentinel import RedisSentinel
    from ..systems.redis_single import Redis

    if asked.master_name is not None and asked.server != "sentinel":
        raise _core.InvalidInput("--master-name: needs --server sentinel")
    if asked.server == "synchrodb":
        if asked.redis_conf is not None or asked.binary is not None:
            raise _core.InvalidInput("--redis-conf and --binary: need --server redis, sentinel or "
                                     "cluster")
        return None
    kind, nodes = {"redis": (Redis, 1), "sentinel": (RedisSentinel, 3),
                   "cluster": (RedisCluster, 6)}[asked.server]
    system: Cluster = kind(nodes if asked.nodes is None else asked.nodes, asked.binary,
                           options=options_of(asked.redis_conf))
    if asked.master_name is not None:
        setattr(system, "service", asked.master_name)
    return system


def _test_of(asked: argparse.Namespace, arguments: list[str]) -> Test:
    from ..apps.app import App
    from ..apps.machine import Machine
    from ..guests.programs import Program, as_program, name_of
    from ..test import Test

    processes = [*(Program(file, arguments) for file in asked.files),
                 *(as_program(command, arguments) for command in asked.exec)]
    services = [*map(as_program, asked.service)]
    if not processes and not services:
        raise _core.InvalidInput("give a program: FILE.py, --exec or --service")
    name = Path(asked.files[0]).stem if asked.files else name_of([*processes, *services][0])
    app = App(processes=processes * asked.copies, services=services,
              machines=[Machine(command, **more) if more else as_program(command)
                        for command, more in _machines(asked)],
              actions=[*map(as_program, asked.action)], name=name,
              setup=None if asked.setup is None else as_program(asked.setup),
              check=None if asked.check is None else as_program(asked.check),
              cpu_limit=asked.cpu_limit, debug=asked.debug)
    limit = asked.time_limit + "s" * asked.time_limit[-1:].isdigit()
    nodes = {} if asked.nodes is None else {"nodes": asked.nodes}
    return Test(workload=app, nemesis=asked.faults, time_limit=limit, name=name,
                system=_system(asked), tolerated=asked.tolerate, **nodes)


class _Command(ProgramCommand):
    """One invocation."""

    def __init__(self, asked: argparse.Namespace, arguments: list[str],
                 say: Callable[[object], None], warned: list[warnings.WarningMessage]) -> None:
        files = [f"./{file}" if file.startswith("-") else file for file in asked.files]
        repeated = [f"--{name}={each}" for name in ("exec", "service", "action")
                    for each in getattr(asked, name)]
        repeated += [f"--{name}={value}" for command, more in _machines(asked)
                     for name, value in {"machine": command, **more}.items()]
        words = ["app", *files, *repeated, *changed_flags(asked, _DEFAULTS)]
        super().__init__(_test_of(asked, arguments), words, arguments, say)
        self._asked, self._warned = asked, warned

    @property
    def doubts(self) -> list[object]:
        """How runs of one seed have differed so far."""
        from ..simulation.repeats import NotRepeatable

        return [each.message for each in self._warned if issubclass(each.category, NotRepeatable)]

    def _unless_in_doubt(self, verdict: str) -> str:
        return "unknown" if self.doubts and verdict == "ok" else verdict

    def one_run(self) -> str:
        asked = self._asked
        if asked.plan is None:
            run = self.of_seed(self.test.simulate(asked.seed))
        else:
            run = self.run_plan(asked.plan)
        write_system_calls(run, asked.system_calls)
        verdict = self._unless_in_doubt(run.verdict)
        self.say_verdict(run, verdict)
        if verdict == "violation":
            self._tell(run)
        else:
            self.say(f"{run.detail}\n{run.tested}".lstrip())
        return verdict

    def many_runs(self) -> str:
        from ..exploration.campaigns import campaign

        asked = self._asked
        first = self.test.simulate(asked.seeds[0])  # a program that cannot run at all fails here
        try:
            done = campaign(self.test, asked.seeds, jobs=asked.jobs)
        except KeyboardInterrupt as interrupt:
            if hasattr(interrupt, "campaign"):
                self._summarize(interrupt.campaign)
            raise
        groups = self._summarize(done)
        if first.ok and first.detail:
            self.say(first.detail)
        failing = [group for group in groups if group[0].violated in _KINDS.keys() - {""}]
        if failing:
            self._explain(failing[0][0])
            return "violation"
        for result in done.errors[:1]:
            result.run  # raises what it raised there
        for group in groups[:1]:
            self.say(f"\n{group[0].detail}")
        return self._unless_in_doubt("unknown" if groups else "ok")

    def _summarize(self, done: Campaign) -> list[list[Result]]:
        """Prints the seeds by cause, failed assertions first; returns these groups."""
        kinds = list(_KINDS)
        groups = sorted(done.causes.values(), key=lambda group: kinds.index(
            group[0].violated if group[0].violated in _KINDS else ""))
        verdict = done.verdict
        if verdict == "violation" and not done.violated.keys() & _KINDS.keys():
            verdict = "unknown"  # only the simulator has failed
        self.summarize(done, groups,
                       lambda first: f"{_KINDS.get(first.violated, 'unknown')}: {first.cause}",
                       self._unless_in_doubt(verdict))
        return groups

    def _explain(self, result: Result) -> None:
        from ..simulation.repeats import NotRepeatable

        run = result.run
        if (run.digest, run.cause) != (result.row["digest"], result.cause):
            warnings.warn(f"seed {result.seed} gives another run in another interpreter, so it is "
                          "not explained; does the program order objects by their addresses?",
                          NotRepeatable)
            return
        if self._asked.no_shrink:
            self.say(f"\nSeed {result.seed}:\n")
            self._tell(self.of_seed(run))
        else:
            self._tell(self.shrink(run))

    def _tell(self, run: Run) -> None:
        asked = self._asked
        folder = None
        if not (asked.no_store or asked.debug):
            run, folder = self.keep(run, asked.store, True)
        story = run.explain()
        self.say(story)
        if not asked.debug and getattr(story, "can_debug", False):
            self.say("Add --debug for pdb.")
        if folder is not None:
            self.say(f"With a lane for each thread: {folder / 'explanation.html'}")


def run(asked: argparse.Namespace, arguments: list[str], say: Callable[[object], None]) -> str:
    """Does what was asked; returns the verdict. `arguments`: the program's own."""
    from ..simulation.repeats import NotRepeatable

    check_system_calls(asked)
    single = asked.seed is not None or asked.plan is not None
    if asked.debug and not single:
        raise _core.InvalidInput("--debug: needs one run: give --seed or --plan")
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always", NotRepeatable)
        command = _Command(asked, arguments, say, warned)
        verdict = command.one_run() if single else command.many_runs()
    if command.doubts:
        say(f"The program does not repeat: {command.doubts[0]}")
    return verdict
