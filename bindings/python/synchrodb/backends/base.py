"""What a backend is, and what it leaves of a run."""

from __future__ import annotations

import random
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from .. import _core
from ..checkers.base import Checker, Verdict
from ..display.described import is_ours
from ..display.passwords import Passwords
from ..histories.history import History
from ..histories.table import Table
from ..hosting.watchers import InvariantSpec, LiveNemesisSpec
from ..nemesis.applications import STRIKES
from ..nemesis.base import Injection, Layout, Nemesis, Setting, Strikes
from ..nemesis.faults import rows_by_name
from ..nemesis.swarms import Swarm, swarm_for_store
from ..servers.base import Cluster
from ..servers.defaults import ClusterTest, default_options, default_options_of
from ..verdict import Finding
from ..workloads.builtin import Builtin
from .details import Details
from .needs import compare

#: The interval of samples that nobody chose, in seconds.
SAMPLE_EVERY = 0.1
#: The cause of an unknown verdict.
NOT_REPEATED = "the run does not repeat"

#: Each node's view and applied values.
State = list[tuple[_core.NodeView, dict[str, str]]]


class TestSpec(ClusterTest, Protocol):
    """A `Test`, as the backends and the records below it see it."""

    @property
    def nodes(self) -> int: ...

    @property
    def time_limit(self) -> float | str: ...

    @property
    def nemesis(self) -> Nemesis | None: ...

    @property
    def checker(self) -> Checker | None: ...

    @property
    def invariants(self) -> Sequence[InvariantSpec]: ...

    @property
    def live_nemeses(self) -> Sequence[LiveNemesisSpec]: ...

    @property
    def protocol(self) -> object: ...

    @property
    def defect(self) -> str: ...

    @property
    def system(self) -> Cluster | None: ...

    @property
    def serves_within(self) -> float | None: ...

    @property
    def scripted(self) -> bool:
        """Whether Python code thinks out what clients do."""

    @property
    def plain(self) -> bool:
        """Whether its plans alone give its runs."""

    def backend(self) -> Backend:
        """What runs its plans in the simulator."""

    def plan(self, seed: int) -> _core.Plan:
        """What the simulator runs for a seed."""

    def replace(self, **changes: Any) -> TestSpec:
        """The same test with some fields changed."""


class Compared(Protocol):
    """What tells one `Run` of a plan from another."""

    @property
    def digest(self) -> str: ...

    @property
    def history(self) -> History: ...

    @property
    def details(self) -> Details: ...

    @property
    def verdict(self) -> str: ...

    @property
    def cause(self) -> str: ...


@dataclass
class Execution:
    """What a backend leaves of one run. `Run` has the fields of the same names."""

    #: With the faults that began during the run.
    plan: _core.Plan
    #: For `verdict.conclude`; of several violations the first counts.
    findings: list[Finding | None]
    history: History
    #: What the simulator kept; None on real servers.
    recording: _core.Recording | None = None
    checked: Verdict | None = None
    script: str = ""
    logs: dict[str, str] = field(default_factory=dict)
    details: Details = Details()
    #: The plan's faults that were due after their application, or its process, had ended.
    unreached: list[_core.FaultAction] = field(default_factory=list)
    #: Those that the run has used, which its texts must not show.
    passwords: Passwords | None = None
    #: Further lines of `Run.tested`, by their labels.
    caveats: dict[str, str] = field(default_factory=dict)
    #: The history as a Python workload made it, for `ScriptedRun`.
    workload_events: list[dict[str, Any]] = field(default_factory=list)
    # Only real servers need these; the recording has them otherwise.
    recorded: dict[str, Table] = field(default_factory=dict)
    faults: dict[str, dict[str, int]] = field(default_factory=dict)
    reproduce: str = ""


class Backend:
    """One kind of system under test, with the code that drives and judges it.

    A backend holds no state of a run. It reports findings and never makes a verdict. To add one,
    subclass this, choose it in `choosing.py`, and list it in tests/python/promises_test.py.
    """

    #: `"simulated"` or `"real"`.
    world = "simulated"
    #: Whose rules its plans keep, as in `Plan.system`.
    plan_system = "synchrodb"
    #: Whether the plan alone gives the run, without Python code.
    plain = False
    #: Whether the user's code runs in other processes, so that a second run changes nothing here.
    isolated = False
    #: Whether a run takes seconds, so that a search over many runs shows its progress.
    slow = False
    #: Whether the nodes keep their files on simulated disks.
    has_disks = True
    #: Whether the nodes write to their disks whatever clients do.
    always_writes = True
    #: Whether its nodes are a `Cluster`'s servers, which may take minutes and fail the tester.
    has_servers = False
    #: Whether its clients are known to use TCP.
    has_sockets = False
    #: What its user must keep to for runs to repeat.
    rules_of_repeating = (
        "Python code that takes part in runs draws its random numbers from what it is handed alone "
        "(`context.random` in a workload's operations, `rng` in a nemesis's `inject`), looks at no "
        "clock, and keeps no state from one run to the next: state of a run begins in "
        "`Workload.operations`, which each run calls anew")

    # ---- Making a plan.

    @property
    def vocabulary(self) -> _core.Vocabulary:
        """The roles, events and message types at which faults can aim."""
        return _core.Vocabulary()

    def layout(self, test: TestSpec, may_run: bool) -> Layout:
        """The machines of a test's plans. `may_run`: whether it may run the test to find out."""
        return Layout()

    @property
    def has_leader(self) -> bool:
        """Whether faults can aim by role."""
        return True

    @property
    def app_strikes(self) -> Strikes:
        """The faults of which `app_swarm` draws here."""
        return STRIKES

    def draw_swarm(self, swarm: Swarm, setting: Setting, rng: random.Random) -> Injection:
        """The faults of `nemesis.swarm` here."""
        return swarm_for_store(swarm, setting, rng)

    def default_options(self, test: TestSpec | None = None,
                        faults: Iterable[_core.FaultAction] = ()) -> dict[str, int]:
        """The options of a new plan, unless a test or its nemesis says otherwise."""
        if test is None:
            return default_options()
        return default_options_of(test.nemesis, _may_test_leases(test, faults))

    def properties(self) -> list[str]:
        """The names of the properties that its nodes and invariants judge."""
        return []

    def call_arguments(self) -> str:
        """What a call of `simulate` names beside its seed, with a leading comma. The user's own
        `test` may lack its system, since `simulate` and `campaign` take one."""
        return ""

    def check_host(self) -> None:
        """Raises if this machine or this build cannot run it."""
        if why := _core.why_missing(self.plan_system):
            raise _core.Unsupported(why)

    def needs(self) -> list[str]:
        """The code that it adds to a plan, as lines of `needs.need`."""
        raise NotImplementedError

    def workload_plan(self) -> _core.WorkloadPlan:
        """The plan's clients, where the plan's own workload does not run."""
        raise NotImplementedError

    def suits(self, fault: str) -> bool:
        """Whether its nodes can have the fault of this name."""
        return rows_by_name()[fault]["family"] != "threads"

    def fault_kinds(self, plan: _core.Plan | None = None) -> dict[str, str]:
        """The faults that a test could try here, each with the kind by which summaries name it.
        `plan`: one of the test's."""
        return {name: "partition" if name.startswith("partition-") else row["family"]
                for name, row in rows_by_name().items()
                if row["family"] not in ("application", "beyond", "code") and self.suits(name)
                and (row["family"] != "operator" or self.action_names)}

    @property
    def action_names(self) -> tuple[str, ...]:
        """What the user's operator can do."""
        return ()

    def check_faults(self, faults: Iterable[_core.FaultAction], workload: str) -> None:
        """Refuses faults that have nothing to strike here."""
        for action in (faults := list(faults)):
            if action.fault.startswith("app-"):
                raise _core.InvalidInput(f"nemesis: {action.fault} strikes the processes of an "
                                         f"App, but the workload is {workload}")
        self.check_actions(faults)

    def check_actions(self, faults: Iterable[_core.FaultAction]) -> None:
        """Refuses an operator's action that the test does not define."""
        for action in faults:
            if action.fault == "operator-action" and action.action not in self.action_names:
                raise _core.InvalidInput(f"nemesis: there is no action {action.action!r}; the test "
                                         f"has {', '.join(self.action_names) or 'none'}")

    # ---- Running it.

    def run(self, plan: _core.Plan, **how: Any) -> Execution:
        """`execute`, unless the plan needs code that this backend lacks. The execution's plan names
        the code that repeats it."""
        differences = compare(plan, self.needs())
        done = self.execute(plan.replace(needs=()) if plan.needs else plan, **how)
        done.findings += differences
        done.caveats.update(self.caveats())
        self.name_needs(done)
        return done

    def caveats(self) -> dict[str, str]:
        """The lines that `Run.tested` has for each of its runs, by their labels."""
        return {}

    def name_needs(self, done: Execution) -> None:
        """Writes into an execution's plan what repeats it."""
        if needs := self.replaying().needs():
            done.plan = done.plan.replace(needs=needs)

    def execute(self, plan: _core.Plan, **record: Any) -> Execution:
        """Runs a plan without needs. `record`: `trace`, `messages`, `sample_every`, `log`."""
        raise NotImplementedError

    # ---- Running it again.

    @property
    def repeatable(self) -> bool:
        """Whether a plan gives the same run each time."""
        return self.world == "simulated"

    def replaying(self) -> Backend:
        """The backend for an execution's plan, which lists the faults that this one began."""
        return self

    def state_at(self, plan: _core.Plan, time: float | str) -> State:
        """Every machine at a moment of an execution's plan."""
        raise NotImplementedError

    def may_shrink_to(self, plan: _core.Plan, smaller: _core.Plan) -> bool:
        """False for a plan that is smaller only in what means nothing here."""
        return True

    def own_code(self, verdict: str) -> list[object]:
        """The user's code that may keep a run from repeating; empty: no second run is needed."""
        return []

    def difference(self, run: Compared, other: Compared) -> str:
        """Where two `Run`s of one plan part, in words; empty: they are the same."""
        if run.digest == other.digest and run.history == other.history:
            return ""
        for one, two in zip(run.history, other.history, strict=False):
            if one != two:
                return f"event {one['index']} is {_said(one)}, and then {_said(two)}"
        return (f"their digests are {run.digest} and {other.digest}, with "
                f"{len(run.history):,} and {len(other.history):,} events")


def settings_caveat(changed: Mapping[str, str]) -> dict[str, str]:
    """A cluster's `changed_settings` as a line of `Run.tested`.

    >>> settings_caveat({"appendonly": "yes (default no)"})
    {'settings that the testbed changed': 'appendonly yes (default no)'}
    """
    words = ", ".join(f"{name} {value}" for name, value in changed.items())
    return {"settings that the testbed changed": words} if words else {}


def _may_test_leases(test: TestSpec, faults: Iterable[_core.FaultAction]) -> bool:
    """Only chrony or ntpd give a real clock an error bound that a lease can rest on. Other machines
    hold no lease, and so wait for none after a failover."""
    workload = test.workload
    return bool(
        test.defect or test.live_nemeses or not is_ours(workload) or isinstance(workload, Builtin)
        or getattr(workload, "consistency", None) == "lease"
        or any(name.startswith("lease") for name in test.options)
        or any(action.fault.startswith("clock-") for action in faults))


def _said(event: dict[str, Any]) -> str:
    shown = {name: event[name] for name in ("time", "type", "process", "f", "key", "value")}
    return repr(shown)[:300]
