"""Nodes that were written for Maelstrom, each in a process of its own."""

from __future__ import annotations

import os
from dataclasses import dataclass
from typing import Any

from .. import _core
from ..verdict import conclude, excused, remark
from .base import SAMPLE_EVERY, Execution, State
from .needs import need, with_arguments
from .protocol import ProtocolNodes
from .scripted import Scripted

#: Final reads need more than the default, since they wait for recovery first.
_FINAL_PHASE = {"final-phase-ms": 40_000}
#: Seconds by which the tester may fall behind a program in real time. With more, the program's
#: timeouts fire without a fault, and these properties say nothing of it.
_MAX_LAG = 0.5
_OF_TIMING = ("availability", "liveness", "node-exit", "node-flood", "node-hang")


@dataclass(frozen=True)
class MaelstromNodes(Scripted):
    """`program`: a `Maelstrom`. In each run, its session has nodes that relay to its processes."""

    program: Any = None
    on_store = False

    def needs(self) -> list[str]:
        file, command = self.program.file, self.program.command
        program = with_arguments("Maelstrom", os.path.basename(file),
                                 *command[command.index(file) + 1:])
        return [need("protocol", program), *super().needs()]

    def execute(self, plan: _core.Plan, nodes: Any = None, **record: Any) -> Execution:
        if self.program.real_time:  # what is not recorded at once is lost
            _refuse_faults(plan)
            record = {"trace": True, "messages": True,
                      "sample_every": record.get("sample_every") or SAMPLE_EVERY}
        with self.program.session(self.workload, plan.nodes) as session:
            done = self._relays(session).execute(_with_final_phase(plan), **record)
        done.plan = done.plan.replace(options=plan.options)
        done.logs, done.peer_messages = session.logs_by_name(), session.peer_messages
        done.findings = [excused(each, _excuse(session, each.violated))
                         for each in done.findings if each]
        found = conclude(done.findings)
        if found.verdict == "unknown" or found.violated in ("liveness", "availability"):
            done.findings.append(remark(session.unanswered()))
        if self.program.real_time and found.verdict != "ok":
            done.findings.append(
                remark("The program ran in real time, so this run is not repeatable."))
        return done

    def _relays(self, session: Any) -> ProtocolNodes:
        return ProtocolNodes(session.clients, self.generator, self.checker, self.invariants,
                             self.nemeses, session.nodes())

    @property
    def repeatable(self) -> bool:
        return not self.program.real_time

    def state_at(self, plan: _core.Plan, time: float | str) -> State:
        with self.program.session(self.workload, plan.nodes) as session:
            return self._relays(session).state_at(_with_final_phase(plan), time)

    def own_code(self, verdict: str) -> list[Any]:
        return []  # a second run would start all processes again


def _excuse(session: Any, violated: str) -> str:
    lag = max(session.lags.values(), default=0)
    if violated in _OF_TIMING and lag > _MAX_LAG:
        return f"the tester fell {lag:.1f} s behind real time"
    if violated == "node-hang" and session.blocked:
        return "a node waits for something outside the simulator, or the machine is too busy"
    return ""


def _with_final_phase(plan: _core.Plan) -> _core.Plan:
    return plan.replace(options={**_FINAL_PHASE, **plan.options})


def _refuse_faults(plan: _core.Plan) -> None:
    for action in plan.faults:
        if action.fault.startswith(("clock-", "pause-")):
            raise _core.Unsupported(
                f"nemesis: {action.fault} cannot strike a program that runs in real time; it can "
                "have network faults, crashes and restarts")
