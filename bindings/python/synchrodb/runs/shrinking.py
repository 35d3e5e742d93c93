"""Failing runs made small: the fewest faults, nodes, clients … that still violate the property.

>>> import synchrodb as sdb
>>> shape = sdb.PlanShape(time=30, beyond_budget=True, faults=["lying-sync", "crash", "loss"])
>>> runs = (sdb.simulate(sdb.generate_plan(seed, shape)) for seed in range(300))
>>> failing = next(run for run in runs if run.verdict == "violation")
>>> shrunk = shrink(failing, max_runs=300)
>>> shrunk.run.violated == failing.violated, shrunk.size["faults"] < len(failing.plan.faults)
(True, True)
"""

from __future__ import annotations

import itertools
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any, Generic

from .. import _core
from ..generators.planned import with_operations
from ..nemesis.threads import AT, AT_RANDOM
from ..records.record import R, RunRecord, repeatable_plan
from ..verdict import Finding
from .explaining import explain

#: Seconds. No server fails over in less.
_SHORTEST = 2
#: A partition that draws its sides cuts off a given node of three in one run of three.
_NOISES = 6
_FEW_HOLDS, _LONG_HOLD = 12, {"hold-us": 500_000}


@dataclass
class Shrunk(Generic[R]):
    """What `shrink` found.

    ``run``: of the smallest plan. ``property``: that it violates. ``runs``: how many it took.
    ``complete``: whether nothing more could be left out; else the budget, or Ctrl-C, ended the
    search. ``before`` and ``size``: how large the plan was, and is. ``path``: triples of what was
    made smaller, after how many runs, and the size then.
    """

    run: R
    property: str
    runs: int
    complete: bool
    before: dict[str, Any]
    size: dict[str, Any]
    path: list[tuple[str, int, dict]] = field(default_factory=list)

    @property
    def plan(self) -> _core.Plan:
        """The smallest plan."""
        return repeatable_plan(self.run)

    def _repr_html_(self) -> str:
        from ..display import markup

        return markup.shrunk(self)

    def explain(self) -> Any:
        """How it came to the violation: the `Explanation` of its run."""
        return explain(self.run)


def again(run: R, plan: _core.Plan) -> R:
    """The test, or the workload, that a run was of, under another plan.

    >>> import synchrodb as sdb
    >>> run = sdb.simulate(sdb.generate_plan(7, sdb.PlanShape(nodes=3, time=5)))
    >>> again(run, run.plan).digest == run.digest
    True
    """
    repeatable_plan(run)
    return run.under(plan)


def shrink(run: R, *, max_runs: int = 2_000, operations: bool = True,
           on_progress: Callable[[int, int, str, dict], None] | None = None) -> Shrunk[R]:
    """The smallest plan under which the run's test violates the same property.

    ``on_progress`` is called after each run with how many there were and may be, what is being made
    smaller, and the size of the best plan so far; without it, a terminal shows that for a
    `system`, whose runs take seconds. Ctrl-C keeps that plan. A run that violates nothing raises
    `InvalidInput`.

    A protocol's plan also lists its clients' operations, and loses those that are not needed. Pass
    ``operations=False`` if they depend on each other, as on one that creates the accounts.
    """
    first = repeatable_plan(run)
    run.warn_if_outdated()

    slow = run.backend.slow
    judged: dict[str, R] = {first.to_json(): run} if slow else {}

    def attempt(plan: _core.Plan, larger: _core.Plan = first) -> R:
        if not run.backend.may_shrink_to(larger, plan):
            return type(run)(Finding("unknown"))
        if slow and plan.to_json() in judged:
            return judged[plan.to_json()]
        made = again(run, plan)
        # A smaller world may trip a protocol elsewhere, as one with too few nodes does.
        if plan != first and _raised_at(made) != _raised_at(run):
            made = type(run)(Finding("unknown"))
        if slow:
            judged[plan.to_json()] = type(run)(Finding(made.verdict, made.violated))
        return made

    start = _listing_operations(run) if operations else first
    shows = on_progress is None and slow and sys.stderr.isatty()
    if slow:  # a shorter run makes every later attempt cheaper
        start = next((plan for plan in _beginnings(start)
                      if attempt(plan).violated == run.violated), start)
    start = _listing_holds(run, start)
    progress = _show_progress if shows else on_progress
    try:
        told = _core.shrink(start, attempt, max_runs, progress)
        alone = itertools.chain(
            _each_hold_lengthened(told["plan"]),
            _each_fault_stretched(told["plan"]) if slow and told["complete"] else ())
        single = next((plan for plan in alone if attempt(plan, plan).violated == run.violated),
                      None)
        if single is not None:
            told = _joined(told, _core.shrink(single, lambda plan: attempt(plan, single),
                                              max(max_runs - told["runs"], 1), progress))
    finally:
        if shows:
            print("\r\x1b[K", end="", file=sys.stderr, flush=True)
    path = [(what, runs, _size(size, run)) for what, runs, size in told["path"]]
    before = _size(told["before"], run)
    if (start.time, len(start.faults)) != (first.time, len(first.faults)):
        path.insert(0, ("time" if start.time != first.time else "holds", 0, before))
        before = {**before, "faults": len(first.faults), "time": first.time}
    return Shrunk(again(run, told["plan"]), told["property"], told["runs"], told["complete"],
                  before, path[-1][2] if path else before, path)


def needs_reordering(run: RunRecord) -> bool:
    """False if the run's plan fails in the same way on ordered links, with the same draws. True
    says nothing of other plans: shrink the run first, or search with the option `ordered-links`.

    >>> import synchrodb as sdb
    >>> from synchrodb.examples.primary_backup import Clients, PrimaryBackup
    >>> test = sdb.Test(protocol=PrimaryBackup, workload=Clients(), nodes=3, time_limit=5,
    ...                 invariants=[sdb.invariant(lambda view: "stop", at=1)])
    >>> test.simulate(0).needs_reordering()
    False
    """
    if run.verdict != "violation":
        raise _core.InvalidInput("the run violates nothing, so nothing needs reordering")
    plan = repeatable_plan(run)
    ordered = again(run, plan.replace(options={**plan.options, "ordered-links": 1}))
    return (ordered.violated, _raised_at(ordered)) != (run.violated, _raised_at(run))


def _beginnings(plan: _core.Plan) -> Iterator[_core.Plan]:
    """The plan cut off after an eighth, a quarter and a half of its time. Together these take less
    time than it does."""
    for share in (1 / 8, 1 / 4, 1 / 2):
        until = plan.faulty_time * share
        if plan.time * share >= _SHORTEST and not plan.branches:
            yield plan.replace(time=plan.time * share, faulty_time=until,
                               faults=[action for action in plan.faults if action.at <= until])


def _each_fault_stretched(plan: _core.Plan) -> Iterator[_core.Plan]:
    """Plans of one fault that lasts until all end, with a few noise keys. Several faults may be
    needed only because they do together what a longer one does alone, or because each changes the
    victims that the next one draws."""
    lasting = [action for action in plan.faults if action.lasting and len(plan.faults) > 1]
    for noise in range(_NOISES):
        for action in reversed(lasting):
            yield plan.replace(faults=[action.replace(lasting=plan.faulty_time - action.at)],
                               noise_key=plan.noise_key ^ noise)


def _each_hold_lengthened(plan: _core.Plan) -> Iterator[_core.Plan]:
    """Plans with one long hold in place of a few. The others may be needed only to bring a second
    thread to the same place in time."""
    holds = [action for action in plan.faults if action.fault == AT]
    for hold in reversed(holds) if 1 < len(holds) <= _FEW_HOLDS else ():
        yield plan.replace(faults=[hold.replace(parameters=_LONG_HOLD) if action == hold else action
                                   for action in plan.faults
                                   if action == hold or action.fault != AT])


def _joined(first: dict[str, Any], second: dict[str, Any]) -> dict[str, Any]:
    """Two results of `_core.shrink`, one after the other, as one."""
    later = [("faults", 0, second["before"]), *second["path"]]
    return {**second, "before": first["before"], "runs": first["runs"] + second["runs"],
            "path": [*first["path"], *((what, first["runs"] + runs, size)
                                       for what, runs, size in later)]}


def _show_progress(runs: int, _: int, what: str, size: dict[str, Any]) -> None:
    print(f"\rshrinking {what}: {size['faults']} faults in {size['time']:g} s, after {runs} "
          "attempts\x1b[K", end="", file=sys.stderr, flush=True)


def _listing_operations(run: RunRecord) -> _core.Plan:
    """The run's plan with its operations, if that fails in the same way; else as it is."""
    plan = repeatable_plan(run)
    if not run.script or run.cause or plan.operations is not None:
        return plan
    events = (run if run.result is not None else again(run, plan)).details.listable
    if events is None:
        return plan
    try:
        listed = again(run, with_operations(plan, events))
    except Exception:  # the workload needs its own objects, or what its generator does on the side
        return plan
    same = (listed.violated, _raised_at(listed)) == (run.violated, _raised_at(run))
    return repeatable_plan(listed) if same else plan


def _listing_holds(run: RunRecord, plan: _core.Plan) -> _core.Plan:
    """The plan with the holds that have struck in place of the random ones, if that fails in the
    same way; else as it is."""
    others = [action for action in plan.faults if action.fault != AT_RANDOM]
    if len(others) == len(plan.faults):
        return plan
    holds = again(run, plan).details.holds
    listed = plan.replace(faults=sorted([*others, *holds], key=lambda action: action.at))
    made = again(run, listed)
    return listed if (made.violated, _raised_at(made)) == (run.violated, _raised_at(run)) else plan


def _raised_at(run: RunRecord) -> list[str]:
    """The innermost frame of the exception with which a protocol ended a run, if one did; the cause
    of an application's failure."""
    if run.cause:
        return [run.cause]
    if run.violated not in ("protocol-assertion", "protocol-exception"):
        return []
    return [line for line in run.detail.splitlines() if line.startswith('  File "')][-1:]


def _size(size: dict[str, Any], run: RunRecord) -> dict[str, Any]:
    """Without what only the plan's own workload has, where Python code stands in for it."""
    if not run.script:
        return size
    return {name: much for name, much in size.items() if name not in ("kinds", "keys", "rate")}
