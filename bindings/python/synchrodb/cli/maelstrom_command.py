"""`python3 -m synchrodb maelstrom`: a node under many seeds, with Maelstrom's flags."""

from __future__ import annotations

import argparse
import dataclasses
import functools
import operator
import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from .. import _core
from .program_command import (
    ProgramCommand,
    add_campaign_arguments,
    changed_flags,
    flag,
    read_text,
    show_progress,
)

if TYPE_CHECKING:
    from ..runs.run import Run
    from ..test import Test

DESCRIPTION = """\
Runs a node that was written for Maelstrom under its workloads. Python and Node programs run in
virtual time under many seeds, and a failure is shrunk and explained. Other programs run once, in
real time. What follows -- is the program's command line.
Exit codes: 0 ok, 1 a violation, 2 bad input, 3 unknown."""

#: The flags that make up a test, as opposed to those that choose its runs.
_DEFAULTS: dict[str, Any] = {
    "workload": None, "node_count": 5, "time_limit": 20.0, "rate": None, "concurrency": "2n",
    "latency": 0, "nemesis": "", "nemesis_interval": 5.0, "availability": None, "topology": None,
    "consistency_models": None, "key_count": None, "max_txn_length": None,
    "max_writes_per_key": None, "recovery": None, "cpu_limit": 5.0, "max_rate": 10_000}
#: Flags, and the workload's fields that they set.
_FIELDS = {"rate": "rate", "topology": "topology", "consistency_models": "consistency",
           "key_count": "keys", "max_txn_length": "max_txn_length", "recovery": "recovery",
           "max_writes_per_key": "max_writes_per_key"}
_SEEDS = range(20)


def add_arguments(parser: argparse.ArgumentParser, natural: Callable[[str], int],
                  seeds: Callable[[str], range]) -> None:
    """The command's arguments. `natural` and `seeds` convert texts."""
    add = parser.add_argument
    add("program", nargs="?", metavar="PROGRAM")
    add("--bin", metavar="PROGRAM", help="the same; Maelstrom's `test --bin PROGRAM` works too")
    add("--check", metavar="history.edn", help="judge a run that Maelstrom recorded instead")
    add("-w", "--workload", metavar="NAME", help="echo, unique-ids, broadcast, g-set, g-counter, "
        "pn-counter, lin-kv, kafka, txn-list-append or txn-rw-register")
    which = parser.add_mutually_exclusive_group().add_argument
    which("--seeds", type=seeds, metavar="N|A..B",
          help="0 to N-1, or A to B-1 [20; in real time 1]")
    which("--seed", type=natural, metavar="N", help="one run, explained as it is")
    which("--plan", metavar="FILE.json", help="one run of this plan, such as a shrunk one")
    add("--node-count", type=natural, metavar="N", help="nodes [5]")
    add("--time-limit", type=float, metavar="SECONDS", help="of a run, without recovery [20]")
    add("--rate", type=float, metavar="N", help="operations a second [10]")
    add("--concurrency", metavar="N|Nn", help="clients in all, or for each node [2n]")
    add("--latency", type=natural, metavar="MS", help="added to each message [0]")
    add("--nemesis", metavar="KIND,…", help="partition, kill, pause, or faults and their families "
        "such as loss, duplication, network and clock [none]")
    add("--nemesis-interval", type=float, metavar="SECONDS",
        help="between partitions, kills or pauses [5]")
    add("--availability", metavar="total|SHARE", help="of operations that must succeed [none]")
    add("--topology", metavar="NAME", help="of broadcast: grid, line, total, tree2 to tree4 [grid]")
    add("--consistency-models", metavar="MODEL,…", help="of transactions [strict-serializable]")
    add("--key-count", type=natural, metavar="N", help="keys in use at a time")
    add("--max-txn-length", type=natural, metavar="N", help="reads and writes of a transaction [4]")
    add("--max-writes-per-key", type=natural, metavar="N", help="before a key is replaced")
    add("--recovery", type=float, metavar="SECONDS", help="before the final reads [10]")
    add("--real-time", action="store_true", help="for Python and Node programs too")
    add("--cpu-limit", type=float, metavar="SECONDS", help="of computing without waiting [5]")
    add("--max-rate", type=natural, metavar="N", help="messages a second of a node [10000]")
    add("--log-stderr", action="store_true", help="print the nodes' standard error of one run")
    add_campaign_arguments(parser, natural)
    parser.set_defaults(**_DEFAULTS)


def _workload_of(asked: argparse.Namespace) -> Any:
    from ..maelstrom import WORKLOADS

    if asked.workload not in WORKLOADS:
        raise _core.InvalidInput(f"--workload: give one of {', '.join(WORKLOADS)}")
    kind = WORKLOADS[asked.workload]
    clients = re.fullmatch(r"(\d{1,6})(n?)", asked.concurrency)
    if clients is None:
        raise _core.InvalidInput(f"--concurrency: {asked.concurrency!r} is not like 10 or 2n")
    fields: dict[str, Any] = {"clients": int(clients[1]) * (asked.node_count if clients[2] else 1),
                              "timeout": max(kind.timeout, asked.latency / 100)}
    for argument, name in _FIELDS.items():
        if getattr(asked, argument) is not None:
            if name not in {field.name for field in dataclasses.fields(kind)}:
                raise _core.InvalidInput(f"{flag(argument)}: {kind.name} has no such setting")
            fields[name] = getattr(asked, argument)
    return kind(**fields)


def _nemesis_of(asked: argparse.Namespace) -> Any:
    from .. import nemesis

    every = asked.nemesis_interval
    named: dict[str, Callable[[], Any]] = {
        "partition": lambda: (nemesis.partition("halves", every=every) + nemesis.partition(
            "isolate-one", random=2 * every, lasting=every / 2)),
        "kill": lambda: nemesis.crash(every=every), "pause": lambda: nemesis.pause(every=every)}
    words = [word.strip() for word in asked.nemesis.split(",") if word.strip()]
    parts = [named[word]() for word in words if word in named]
    if others := [word for word in words if word not in named]:
        parts.append(nemesis.swarm(*others))
    if asked.latency:
        parts.append(nemesis.network(min_us=asked.latency * 1_000))
    return functools.reduce(operator.add, parts) if parts else None


def _test_of(asked: argparse.Namespace, arguments: list[str]) -> Test:
    from ..checkers import AvailabilityChecker
    from ..maelstrom import Maelstrom
    from ..test import Test

    workload, checker = _workload_of(asked), None
    if asked.availability is not None:
        if not re.fullmatch(r"total|\d*\.?\d+", asked.availability):
            raise _core.InvalidInput("--availability: give total, or a share from 0 to 1")
        checker = workload.checker() + AvailabilityChecker(
            1 if asked.availability == "total" else float(asked.availability))
    program = Maelstrom(asked.program, arguments, real_time=asked.real_time,
                        cpu_limit=asked.cpu_limit, max_rate=asked.max_rate)
    return Test(nodes=asked.node_count, time_limit=asked.time_limit, protocol=program,
                workload=workload, checker=checker, nemesis=_nemesis_of(asked), name=workload.name)


class _Command(ProgramCommand):
    """One invocation."""

    def __init__(self, asked: argparse.Namespace, arguments: list[str],
                 say: Callable[[object], None]) -> None:
        words = ["maelstrom", f"--bin={asked.program}", *changed_flags(asked, _DEFAULTS)]
        words += ["--real-time"] * asked.real_time
        super().__init__(_test_of(asked, arguments), words, arguments, say)
        self._asked = asked
        self._real_time = not self.test.backend().repeatable

    def run(self) -> str:
        asked = self._asked
        if asked.plan is not None:
            return self._one_run(self.run_plan(asked.plan))
        if asked.seed is not None:
            return self._one_run(self._simulate(asked.seed))
        if not self._real_time:
            return self._many_runs(asked.seeds or _SEEDS)
        verdicts = (self._one_run(self._simulate(seed)) for seed in asked.seeds or [0])
        return next((verdict for verdict in verdicts if verdict != "ok"), "ok")

    def _simulate(self, seed: int) -> Run:
        if self._real_time:
            show_progress(f"seed {seed} runs in real time")
        run = self.test.simulate(seed)
        show_progress("")
        return self.of_seed(run)

    def _one_run(self, run: Run) -> str:
        self.say_verdict(run)
        if run.verdict != "violation":
            self.say(run.tested)
        if self._real_time and run.ok:
            self.say(f"Seed {run.seed} runs in real time, and is not repeatable.")
        return self._conclude(run)

    def _many_runs(self, seeds: range) -> str:
        from ..exploration.campaigns import campaign

        first = self._simulate(seeds[0])
        if first.violated.startswith("node-"):  # each further seed may hang or flood as long
            return self._one_run(first)
        done = campaign(self.test, seeds, jobs=self._asked.jobs)
        self.summarize(done, list(done.causes.values()), lambda result: result.cause)
        worst = next(iter(done.violations or done.errors or done.unknowns), None)
        run = first if worst is None else worst.run  # raises what it raised there
        if worst is not None and (run.verdict, run.digest) != (worst.verdict,
                                                               worst.row.get("digest")):
            self.say(f"\nSeed {worst.seed} gives another run each time, so the program does not "
                     f"repeat. It ended with:\n{worst.detail}")
            return "violation" if worst.verdict == "violation" else "unknown"
        if run.verdict != "violation" or self._asked.no_shrink or run.violated == "node-hang":
            return self._conclude(self.of_seed(run))
        return self._conclude(self.shrink(run))

    def _conclude(self, run: Run) -> str:
        for node, log in run.logs.items() if self._asked.log_stderr else ():
            self.say("\n".join(f"{node}: {line}" for line in log.splitlines()))
        if run.verdict == "ok":
            count = sum(run.counts.values())
            self.say(f"Seed {run.seed} has {count:,} operations, with "
                     f"{run.peer_messages / count:.1f} messages between servers for each")
            if run.detail:
                self.say(run.detail)
            return run.verdict
        explained = (run.verdict == "violation" and run.repeatable
                     and not run.violated.startswith("node-"))
        folder = None if self._asked.no_store else self.keep(run, self._asked.store, explained)
        if explained:
            self.say(f"{run.explain()}\nThis explanation counts nodes from n1, which is the "
                     "programs' n0.")
        else:
            self.say(f"{run.violated or run.verdict}: {run.detail}\nagain: {run.reproduce}")
        if folder is not None:
            self.say(f"The history and the nodes' logs are in {folder}")
        return run.verdict


def _check(asked: argparse.Namespace, say: Callable[[object], None]) -> str:
    from ..checkers.judging import check

    text = read_text(asked.check)
    verdicts = [check(text, consistency=model.strip())
                for model in (asked.consistency_models or "strict-serializable").split(",")]
    for verdict in verdicts:
        say(repr(verdict)[1:-1])
    valid = [verdict.valid for verdict in verdicts]
    return "violation" if False in valid else "unknown" if None in valid else "ok"


def run(asked: argparse.Namespace, arguments: list[str], say: Callable[[object], None]) -> str:
    """Does what was asked; returns the verdict. `arguments`: the program's own."""
    if asked.bin is not None and asked.program == "test":
        asked.program = None
    if [asked.program, asked.bin, asked.check].count(None) != 2:
        raise _core.InvalidInput("give either one program, or --check with a history")
    if asked.check is not None:
        return _check(asked, say)
    asked.program = asked.program if asked.bin is None else asked.bin
    return _Command(asked, arguments, say).run()
