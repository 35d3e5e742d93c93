"""How a run learns what its plan does not say about its machines, and begins again with that."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any

from .. import _core
from ..verdict import Finding, remark


class PlayAgain(Exception):
    """The run must begin again with this plan. Each new plan follows from the last alone, so one
    plan always ends in the same run."""

    def __init__(self, plan: _core.Plan) -> None:
        super().__init__()
        self.plan = plan


def amended(plan: _core.Plan, indexes: Iterable[int], **changes: Any) -> _core.Plan:
    """The plan with these changes to some of its machines."""
    machines = list(plan.machines)
    for index in indexes:
        machines[index] = machines[index].replace(**changes)
    return plan.replace(machines=machines)


def with_machines(plan: _core.Plan, own: Sequence[_core.PlannedMachine]) -> _core.Plan:
    """The plan with a test's own machines. A mended program may have another name than the plan
    knows, so faults go to the machine of the same role and position.

    >>> old, new = (_core.PlannedMachine(name=name, role="service") for name in ("bug", "fix"))
    >>> plan = _core.Plan(machines=[old], faults=[_core.FaultAction(fault="crash", target="bug")])
    >>> with_machines(plan, [new]).faults[0].target
    'fix'
    """
    saved = {each.name: each for each in plan.machines}
    if list(saved) == [each.name for each in own]:
        return plan
    names = {each.name for each in own}
    at_place = dict(zip(_places(own), own))
    renamed = {each.name: at_place[place].name
               for place, each in zip(_places(plan.machines), plan.machines)
               if place in at_place and each.name not in names}
    old_names = {new: old for old, new in renamed.items()}
    return plan.replace(
        machines=[_with_knowledge(each, saved.get(old_names.get(each.name, each.name)))
                  for each in own],
        faults=[each.replace(target=renamed.get(each.target, each.target)) for each in plan.faults])


def _places(machines: Sequence[_core.PlannedMachine]) -> list[tuple[str, int]]:
    counts: Counter[str] = Counter()
    places = []
    for machine in machines:
        places.append((machine.role, counts[machine.role]))
        counts[machine.role] += 1
    return places


def _with_knowledge(own: _core.PlannedMachine,
                    saved: _core.PlannedMachine | None) -> _core.PlannedMachine:
    if saved is None or saved.role != own.role:
        return own
    return saved if saved.name == own.name else saved.replace(name=own.name, supervised="")


def remarks_on_hosts(plan: _core.Plan, roles: Iterable[str]) -> list[Finding]:
    """Tells which Python processes of these roles run under the supervisor, and why."""
    by_cause: dict[str, list[_core.PlannedMachine]] = {}
    for machine in plan.machines:
        if machine.supervised and machine.role in roles:
            by_cause.setdefault(machine.supervised.partition(" (")[0], []).append(machine)
    return [remark(f"{first.name} runs under the supervisor, without source lines for its commands "
                   f"and without pdb: greenlets cannot host {first.supervised}"
                   + f". The same goes for {', '.join(each.name for each in more[:5])}" * bool(more)
                   + " and more" * (len(more) > 5))
            for first, *more in by_cause.values()]


def remarks_on_prepared(saved: _core.Plan, ran: _core.Plan) -> list[Finding]:
    """Tells of machines that have begun with other files than the plan names."""
    before = {each.name: each.prepared for each in saved.machines if each.prepared}
    return [remark(f"the plan was saved with the prepared files {before[each.name]}; this run has "
                   f"{each.prepared or 'none'}")
            for each in ran.machines if before.get(each.name, each.prepared) != each.prepared]
