"""The frozen record of a run, and how it is run again for what it has not recorded."""

from __future__ import annotations

import dataclasses
import json
import warnings
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

from .. import _core
from ..apps.transcript import Event
from ..backends.base import SAMPLE_EVERY, Backend, Execution, TestSpec
from ..backends.builtin import Builtin
from ..backends.details import Details, evidence
from ..backends.named_faults import unmet_faults
from ..checkers.base import Verdict
from ..display.passwords import Passwords, without_passwords
from ..display.text import plural
from ..guests.system_calls import SystemCalls, tracing
from ..histories.history import History
from ..histories.table import Table
from ..nemesis.processes import is_power_outage
from ..servers.machine import MachineEvent
from ..verdict import Finding, conclude, what_was_tested
from .commands import call_of_simulate, call_of_test, plan_as_asked, reproducing_command
from .packing import packed_test, unpacked_test
from .repetition import NotRepeatable, unless_contradicted, with_rules
from .tables import planned_intervals, recorded_tables, traced_intervals, with_defaults

_OUTDATED = "the run was stored by a version whose simulator ran its plan differently"

#: A function that takes a run gives runs of the same class.
R = TypeVar("R", bound="RunRecord")


class _Outdated(_core.Error, AttributeError):
    """An AttributeError, too: pictures and reports do without what a run has not recorded."""


@dataclass
class _Replays:
    """What later runs of the same plan have shown. A record shares it with its copies."""

    tables: dict[str, Table] = field(default_factory=dict)
    #: Whether the plan of a loaded run gives another run in this version; None: not tried.
    outdated: bool | None = None
    differences: list[str] = field(default_factory=list)


@dataclass(frozen=True, eq=False, repr=False)
class RunRecord:
    """The fields of a `Run`, and what follows from them. Figures and analyses need no more."""

    #: What was concluded when it ended. `verdict` also knows whether it has repeated since.
    finding: Finding
    _: dataclasses.KW_ONLY
    #: What clients asked and were told.
    history: History = field(default_factory=lambda: History.from_events([]))
    #: The plan that ran; of a run on real servers, the plan of its faults.
    plan: _core.Plan | None = None
    #: What the simulator says of it; None for real servers and for a loaded run.
    result: _core.RunResult | None = None
    #: The test that it is a run of, if any.
    test: TestSpec | None = None
    #: The `Verdict` of the test's own checker, if there was one.
    checked: Verdict | None = None
    #: The node that the simulator holds responsible, counted from 1; None: there is none.
    violated_node: int | None = None
    #: `"simulated"` or `"real"`.
    world: str = "simulated"
    #: The name of the Python workload whose operations clients performed; empty: the plan's own.
    script: str = ""
    #: 16 hex digits: two runs with the same digest are the same run. Empty for real servers.
    digest: str = ""
    #: How often each fault was `offered`, `applied` and `effective`. On real servers nobody sees
    #: what was effective: that count is 0.
    faults: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    #: How often each property that its plan tolerates was violated.
    tolerated: Mapping[str, int] = field(default_factory=dict)
    #: Of real servers and of a simulated `system`, by name: `"node-1"`.
    logs: Mapping[str, str] = field(default_factory=dict)
    #: Further lines of `tested`, by their labels.
    caveats: Mapping[str, str] = field(default_factory=dict)
    #: Those of `trace`, `samples` and `messages` that were recorded at once.
    tables: Mapping[str, Table] = field(default_factory=dict)
    #: What only its backend leaves.
    details: Details = Details()
    #: What `reproduce` says; empty: that follows from its plan and its test.
    command: str = ""
    #: The backend that ran it; None: its test's, or the plan alone.
    ran_on: Backend | None = None
    #: That backend's `fault_kinds`, where a run has been parted from it.
    saved_fault_kinds: Mapping[str, str] | None = None
    #: The plan that gives it again; None: nothing does.
    asked: _core.Plan | None = None
    #: Whether its test has made that plan. The faults that it names must then be able to happen.
    own_plan: bool = False
    _replays: _Replays = field(default_factory=_Replays)

    @classmethod
    def execute(cls: type[R], backend: Backend, plan: _core.Plan, test: TestSpec | None = None, *,
                own_plan: bool = False, **record: Any) -> R:
        """Runs a plan on a backend. `test`: whose backend it is.

        >>> RunRecord.execute(Builtin(), _core.Plan(nodes=1, time=3, faulty_time=2)).verdict
        'ok'
        """
        done = backend.run(plan, **record)
        if own_plan and test is not None:
            done.findings += unmet_faults(test, done)
        return cls.of(backend, plan, done, test, own_plan)

    @classmethod
    def of(cls: type[R], backend: Backend, asked: _core.Plan, done: Execution,
           test: TestSpec | None = None, own_plan: bool = False) -> R:
        """The record of what a backend left when it was asked to run a plan.

        >>> plan = _core.Plan(nodes=1, time=3, faulty_time=2)
        >>> RunRecord.of(Builtin(), plan, Builtin().run(plan)).repeatable
        True
        """
        found, recording = conclude(done.findings, asked.tolerated), done.recording
        result = None if recording is None else recording.result
        logs, details = done.logs, done.details
        if details.call_log is not None:
            details.call_log.passwords = done.passwords
        if found.detail or logs or details.machine_events:
            found, logs, details = _masked(done.passwords or Passwords(), found, logs, details)
        if recording is not None and recording.log is not None:
            details = dataclasses.replace(details, causal_log=recording.log)
        return cls(
            found, history=done.history, plan=done.plan, result=result, test=test,
            checked=done.checked, world=backend.world, script=done.script,
            violated_node=(result.violated_node
                           if result is not None and result.violated == found.violated else None),
            digest="" if result is None else result.digest,
            faults=done.faults if result is None else result.faults,
            tolerated=_tolerated(asked, done), logs=logs, caveats=done.caveats,
            tables=with_defaults(
                done.recorded if recording is None else recorded_tables(recording)),
            details=details, command=done.reproduce, ran_on=backend,
            asked=asked if backend.repeatable else None, own_plan=own_plan)

    def replace(self: R, **changes: Any) -> R:
        """A copy with some fields changed.

        >>> RunRecord(Finding("ok")).replace(command="make check").reproduce
        'make check'
        """
        return dataclasses.replace(self, **changes)

    def __getstate__(self) -> dict[str, Any]:
        """Without what only this process has: the test goes along by value, if it can."""
        asked = self.asked if self.test is not None or self.plain else None
        if asked is not None and self.result is not None and self.plan is not None:
            asked = plan_as_asked(self.plan, self.result)
        return {**vars(self), "test": packed_test(self.test), "asked": asked, "ran_on": None,
                "saved_fault_kinds": self.fault_kinds,
                "details": dataclasses.replace(self.details, causal_log=None, call_log=None)}

    def __setstate__(self, state: dict[str, Any]) -> None:
        if "_asked" in state:
            state = _fields_of_release_0_4(state)
        test, asked = unpacked_test(state["test"]), state["asked"]
        if test is None and asked is not None:
            # Without a test, all that it can need is a checker, which changes no event.
            asked = asked.replace(needs=()) if state["test"] is None else None
        vars(self).update(state, test=test, asked=asked)

    # ---- Its verdict.

    @property
    def _concluded(self) -> Finding:
        return unless_contradicted(self.finding, self._replays.differences)

    @property
    def verdict(self) -> str:
        """`"ok"`, `"violation"` or `"unknown"`. A run that was seen not to repeat is never ok."""
        return self._concluded.verdict

    @property
    def violated(self) -> str:
        """The property that was violated, kebab case; empty: none."""
        return self.finding.violated

    @property
    def detail(self) -> str:
        """What was seen, a few lines."""
        return self._concluded.detail

    @property
    def cause(self) -> str:
        """Of an `App`: one line that runs which ended for the same reason share."""
        return self._concluded.cause

    @property
    def ok(self) -> bool:
        """Whether nothing was found."""
        return self.verdict == "ok"

    # ---- Running it again.

    @property
    def repeatable(self) -> bool:
        """Whether it can be run again, which gives the same run."""
        return self.asked is not None

    @property
    def _first_backend(self) -> Backend:
        return self.ran_on or (Builtin() if self.test is None else self.test.backend())

    @property
    def backend(self) -> Backend:
        """What runs its plan, and other plans in its place. It has no live nemeses, since what
        they began is in the plan."""
        return self._first_backend.replaying()

    def _replay(self: R, **record: Any) -> R:
        assert self.asked is not None
        return self.execute(self._first_backend, self.asked, self.test, own_plan=self.own_plan,
                            **record)

    def unconfirmed(self: R) -> R:
        """Its plan once more, without the second run that confirms a violation.

        >>> import synchrodb as sdb
        >>> run = sdb.Test(nodes=1, time_limit=3).simulate(seed=1)
        >>> run.unconfirmed().digest == run.digest
        True
        """
        assert self.plan is not None
        if self.test is not None and self.test.live_nemeses:  # their turns count in the digest
            return self._replay()
        return self.execute(self.backend, self.plan, self.test)

    def again(self: R, **record: Any) -> R:
        """This run once more, with more recorded: `trace`, `messages` or `sample_every`.

        >>> import synchrodb as sdb
        >>> run = sdb.Test(nodes=3, time_limit=5).simulate(seed=1)
        >>> run.again(trace=True).digest == run.under(run.plan).digest == run.digest
        True
        >>> run.warn_if_outdated()  # this version made it
        """
        if self.outdated:
            raise _Outdated(f"{_OUTDATED}, so it has only what was recorded; "
                            "simulate(run.plan) gives this version's run")
        if not self.repeatable:
            raise TypeError("this run cannot be repeated, so it has only what was recorded")
        again = self._replay(**record)
        if again.digest != self.digest:
            why = with_rules(self.backend, self.difference(again, self.unconfirmed))
            self.note_difference(why)
            raise _core.Error(
                f"the run is not deterministic: digest {self.digest}, then {again.digest}; {why}")
        if self.checked is not None and again.checked is None:  # a store keeps only its verdict
            return again.replace(finding=self._concluded, checked=self.checked, plan=self.plan,
                                 command=self.reproduce)
        return again

    def under(self: R, plan: _core.Plan) -> R:
        """The run of the same test or workload under another plan."""
        return self.execute(self.backend, plan, self.test)

    def system_calls(self, since: float | str = 0) -> SystemCalls:
        """Every system call of its programs under the supervisor, by running it again. `since`:
        the virtual time at which the trace begins, since its size is limited.

        >>> import synchrodb as sdb
        >>> sdb.Test(nodes=3, time_limit=5).simulate(seed=1).system_calls()
        Traceback (most recent call last):
        synchrodb.Unsupported: system_calls: no program of this run is under the supervisor...
        """
        if not self.repeatable:
            raise _core.Unsupported("system_calls: this run cannot be repeated")
        with tracing(max(round(_core.seconds(since) * 1e9), 0)):
            again = self.unconfirmed()
        if (log := again.details.call_log) is None or not log.launches:
            raise _core.Unsupported(
                "system_calls: no program of this run is under the supervisor. That runs a "
                "`system`, an application's commands, and Maelstrom nodes without a shim")
        if self.outdated:
            self.warn_if_outdated()
        elif again.digest != self.digest:
            self.warn_of_difference(self.difference(again, self.unconfirmed), stacklevel=2)
        return SystemCalls(log)

    def difference(self, other: RunRecord, again: Callable[[], RunRecord]) -> str:
        """Where another run of its plan parts from it; empty: they are the same. `again` makes a
        further one.

        >>> import synchrodb as sdb
        >>> run = sdb.Test(nodes=1, time_limit=3).simulate(seed=1)
        >>> run.difference(run.again(), run.again)
        ''
        """
        words = self.backend.difference(self, other)
        return words and words + evidence(self.details, other.details, lambda: again().details)

    def note_difference(self, words: str) -> None:
        """Notes that its plan has given another run. Its verdict is then no longer ok.

        >>> run = RunRecord(Finding("ok"))
        >>> run.note_difference("the second has another digest")
        >>> run.verdict, run.finding.verdict
        ('unknown', 'ok')
        """
        self._replays.differences.append(words)

    def warn_of_difference(self, words: str, stacklevel: int = 1) -> None:
        """`note_difference`, and the warning `NotRepeatable`.

        >>> with warnings.catch_warnings(action="error"):
        ...     RunRecord(Finding("ok")).warn_of_difference("another digest")
        Traceback (most recent call last):
        synchrodb.records.repetition.NotRepeatable: ... gives different runs: another digest...
        """
        words = with_rules(self.backend, words)
        self.note_difference(words)
        warnings.warn(f"seed {self.seed} gives different runs: {words}", NotRepeatable,
                      stacklevel=stacklevel + 1)

    @property
    def outdated(self) -> bool:
        """Whether it was loaded, and its plan gives another run in this version."""
        if self.result is not None or not self.repeatable:
            return False
        if self._replays.outdated is None:
            self._replays.outdated = self._replay().digest != self.digest
        return self._replays.outdated

    def warn_if_outdated(self) -> None:
        """Before something is derived from its plan. Python shows each text once."""
        if self.outdated:
            warnings.warn(f"{self.digest}: {_OUTDATED}; this result is of this version's run",
                          stacklevel=3)

    # ---- Its tables.

    @property
    def recorded(self) -> dict[str, Table]:
        """Of `trace`, `samples` and `messages` what this run has at hand."""
        return {**self._replays.tables, **self.tables}

    def _table(self, name: str, **record: Any) -> Table:
        if name not in self.recorded:
            if not self.repeatable:
                raise AttributeError(f"this run recorded no {name}")
            self._replays.tables[name] = self.again(**record).recorded[name]
        return self.recorded[name]

    def record(self) -> None:
        """Has `trace` and `samples` at hand from now on, as a store keeps them. Runs it once more
        if either is missing.

        >>> import synchrodb as sdb
        >>> run = sdb.Test(nodes=3, time_limit=5).simulate(seed=1)
        >>> run.record()
        >>> sorted(run.recorded)
        ['samples', 'trace']
        """
        if not {"trace", "samples"} <= self.recorded.keys():
            self._replays.tables |= self.again(trace=True, sample_every=SAMPLE_EVERY).recorded

    @property
    def trace(self) -> Table:
        """The event log: `time` (ns), `node` (index, -1: the world), `event`, `subject`, `term`,
        `index`, `peer`, `extra`; `group` as in `messages`, 0 where the event is not Raft's."""
        return self._table("trace", trace=True)

    @property
    def samples(self) -> Table:
        """A row a node each `sample_every`: `time` (ns), `node`, `running`, `role`, `term`,
        `leader` (an id: index + 1), `commit`, `applied`, `last`, `clock_error` (ns), `keys`.

        Where no node has had a term, a log or keys, `columns`, rows and frames lack those columns.
        They can be asked for, and are 0."""
        return self._table("samples", sample_every=SAMPLE_EVERY)

    @property
    def messages(self) -> Table:
        """A row for each message: `id`, `type`, `from`, `to` (ids; clients from 1001), `sent`,
        `delivered` (ns; -1: never), `lost` (ns; -1: not), `why`.

        With several groups a last column, `group`, says whose it is; 0: none's, as of replies and
        the heartbeats of nodes. With one, `columns`, rows and frames lack it, but it can be asked
        for, and is 1.

        >>> import synchrodb as sdb
        >>> one = sdb.Test(nodes=3, time_limit=5).simulate(seed=1).messages
        >>> one.columns[-1], len(one.where(group=1)) == len(one)
        ('why', True)
        >>> two = sdb.Test(nodes=3, time_limit=5, options={"groups": 2}).simulate(seed=1).messages
        >>> two.columns[-1], sorted(set(two.where(type="append-request")["group"].tolist()))
        ('group', [1, 2])
        """
        return self._table("messages", messages=True)

    def sampled(self, every: float | str) -> Table:
        """`samples`, at another interval.

        >>> import synchrodb as sdb
        >>> run = sdb.Test(nodes=3, time_limit=10).simulate(seed=1)
        >>> len(run.sampled(every=1)) < len(run.samples)
        True
        """
        if not self.repeatable:
            raise AttributeError("a run of real servers cannot be sampled again")
        self.warn_if_outdated()
        again = self._replay if self.outdated else self.again
        return again(sample_every=every).recorded["samples"]

    @property
    def intervals(self) -> list[dict[str, Any]]:
        """When what was wrong: a dict for each stroke of a fault, with `fault`, `node` (an index;
        -1: several or none), `begin` and `end` (nanoseconds of the run), by `begin`. What is
        momentary, such as a crash, ends when it begins.

        >>> import synchrodb as sdb
        >>> test = sdb.Test(nodes=3, time_limit=10, nemesis=sdb.nemesis.partition(at=2, lasting=1))
        >>> test.simulate(seed=1).intervals
        [{'fault': 'partition-halves', 'node': -1, 'begin': 2000000000, 'end': 3000000000}]
        """
        try:
            trace = self.trace
        except AttributeError:  # stored by a version that did not keep it
            return planned_intervals(self.plan)
        return traced_intervals(trace)

    # ---- What its backend has left.

    @property
    def events(self) -> Sequence[Event] | None:
        """Of a simulated `App`: all commands, messages, output and faults, in order."""
        return self.details.events

    @property
    def machine_events(self) -> Sequence[MachineEvent]:
        """Of a simulated `system`: the faults, its servers' starts and ends, and their logs."""
        return self.details.machine_events

    @property
    def installed_files(self) -> Mapping[str, str]:
        """Of simulated programs: each installed file that they opened, with its fingerprint."""
        return self.details.installed_files

    @property
    def key_prefix(self) -> str:
        """On real servers that had data already: what all keys of this run begin with."""
        return self.details.key_prefix

    # ---- What it says about itself.

    @property
    def seed(self) -> int | None:
        """The seed of its plan."""
        return self.plan.seed if self.plan is not None else None

    @property
    def counts(self) -> dict[str, int]:
        """How many operations ended `ok`, `fail` and `info`."""
        if self.result is not None and self.history.from_core:
            return {name: getattr(self.result, name) for name in ("ok", "fail", "info")}
        # With a Python workload the world counts calls: an operation may be several.
        types = [event["type"] for event in self.history]
        return {name: types.count(name) for name in ("ok", "fail", "info")}

    @property
    def fault_kinds(self) -> Mapping[str, str]:
        """The faults that its system can have, each with the kind by which `tested` names it."""
        saved = self.saved_fault_kinds
        return self._first_backend.fault_kinds(self.plan) if saved is None else saved

    @property
    def tested(self) -> str:
        """What its verdict rests on: the operations, and the faults that struck or were not tried.

        >>> import synchrodb as sdb
        >>> test = sdb.Test(nodes=3, time_limit=5, nemesis=sdb.nemesis.partition(at=1, lasting=1))
        >>> print(test.simulate(seed=1).tested)
        operations: ... ok, ... failed, ... unknown
        faults that struck: partition-halves
        faults not tried: clock, cluster, connection, disk, network, ...
        """
        planned = [] if self.plan is None else self.plan.faults
        usual = what_was_tested(self.counts, self.faults, [action.fault for action in planned],
                                self.fault_kinds,
                                self.world != "real" and any(map(is_power_outage, planned)))
        return "\n".join([usual, *(f"{label}: {words}" for label, words in self.caveats.items())])

    @property
    def clients(self) -> str:
        """What clients did, in words, where Python code thought that out; empty: the plan says it.

        >>> import synchrodb as sdb
        >>> test = sdb.Test(nodes=3, time_limit=10, workload=sdb.workloads.bank(rate=20, clients=3))
        >>> test.simulate(seed=1).clients
        ... # doctest: +ELLIPSIS
        'bank, in Python: ... read, ... transfer, by 3 clients'
        >>> sdb.Test(nodes=3, time_limit=10).simulate(seed=1).clients
        ''
        """
        if not self.script:
            return ""
        names = sorted(self.history.operations["f"].astype(str).tolist())
        asked = ", ".join(f"{count:,} {name}" for name, count in Counter(names).items())
        many = self.plan.workload.clients if self.plan is not None else 0
        by = f", by {plural(many, 'client')}" if many else ""
        return f"{self.script}, in Python: {asked or 'nothing'}{by}"

    @property
    def plain(self) -> bool:
        """Whether its plan alone gives it again, without Python code."""
        if self.ran_on is not None:
            return self.ran_on.plain
        return (self.world == "simulated" and self.plan is not None
                and (not self.script if self.test is None else self.test.plain))

    @property
    def reproduce(self) -> str:
        """What gives this run again: one command, or, where Python code takes part, a call of its
        `test`. A plan that no seed gives is written to a file of the temporary folder for it."""
        if self.command or self.plan is None:
            return without_passwords(self.command)
        if self.plain and not self.plan.needs:
            return reproducing_command(self.plan)
        if self.test is None:
            return call_of_simulate(self.plan)
        assert self.result is not None  # real and loaded runs are told how to reproduce them
        return call_of_test(self.test, self.plan, self.result)

    def row(self) -> dict[str, Any]:
        """The run as a row of a campaign."""
        if self.result is None:
            return {"verdict": self.verdict, "violated": self.violated, "detail": self.detail,
                    "operations": self.counts}
        row = json.loads(self.result.to_json(self.command))
        row["operations"] = self.counts
        if self.verdict != row["verdict"]:  # a checker of the test's own
            row.update(verdict=self.verdict, violated=self.violated, detail=self.detail)
        if self.tolerated:
            row["tolerated"] = dict(self.tolerated)
        if self.events is not None or self.cause:
            row.update(detail=self.detail, cause=self.cause)
        return row

    def __repr__(self) -> str:
        what = f"{self.verdict} of {self.violated}" if self.violated else self.verdict
        seed = "" if self.seed is None else f", seed {self.seed}"
        counts = self.counts
        return (f"<Run: {what}{seed}, {counts['ok']} ok, {counts['fail']} failed, "
                f"{counts['info']} unknown>")


def check_run(run: object) -> None:
    """Raises `TypeError` for anything but a run."""
    if not isinstance(run, RunRecord):
        raise TypeError(f"run: must be a Run, not {type(run).__name__}")


def repeatable_plan(run: RunRecord) -> _core.Plan:
    """The plan of a run. Raises unless the run can be simulated again."""
    check_run(run)
    if run.plan is None or not run.repeatable:
        raise _core.InvalidInput("run: it cannot be repeated: it is one of real servers, or was "
                                 "stored without the Python code that it needs")
    return run.plan


def _tolerated(plan: _core.Plan, done: Execution) -> dict[str, int]:
    """The world counts what it finds, and also what a script's checker tells it."""
    found = Counter(each.violated for each in done.findings if each is not None)
    counted = {} if done.recording is None else done.recording.result.tolerated
    return {name: counted.get(name) or found[name] for name in sorted(plan.tolerated)}


def _masked(known: Passwords, found: Finding, logs: dict[str, str],
            details: Details) -> tuple[Finding, dict[str, str], Details]:
    """Programs and servers print what they like, and a run's texts are stored and passed on."""
    found = found._replace(detail=known.mask(found.detail), cause=known.mask(found.cause))
    logs = {name: known.mask(log) for name, log in logs.items()}
    events = [event._replace(text=known.mask(event.text)) for event in details.machine_events]
    return found, logs, dataclasses.replace(details, machine_events=events or ())


def _fields_of_release_0_4(state: dict[str, Any]) -> dict[str, Any]:
    """The fields of a run that 0.4 has pickled, which had other attributes."""
    result = state["result"]
    finding = Finding(state["verdict"], state["violated"], state.get("cause", ""), state["detail"])
    details = Details(**{each.name: state[each.name] for each in dataclasses.fields(Details)
                         if each.name in state})
    same = ("history", "plan", "result", "test", "checked", "world", "script", "logs")
    return vars(RunRecord(
        finding, **{name: state[name] for name in same}, violated_node=state.get("violated_node"),
        digest=state["_digest"] if result is None else result.digest,
        faults=state["_faults"] if result is None else result.faults,
        tolerated=state["_tolerated"] if result is None else result.tolerated,
        tables=with_defaults(state["_recorded"]), details=details, command=state["_reproduce"],
        asked=state["_asked"]))
