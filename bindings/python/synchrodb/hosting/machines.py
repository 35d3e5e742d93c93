"""Steps the processes of a run's machines, and carries out the faults that strike them.

The world runs in the tester's process. Each process here is a real one that runs only when it is
sent a step, one at a time, so the order of everything comes from the plan.
"""

from __future__ import annotations

import functools
import heapq
import itertools
import os
import signal
from collections.abc import Callable
from typing import Any

from .. import _core
from ..display.passwords import Passwords, without_passwords
from ..guests import endings, traced
from ..guests.python.native.watch import SIMULATED_INBOX, report_in
from ..nemesis.descriptions import describe_fault, parameter
from ..nemesis.threads import AT, AT_RANDOM
from ..traffic.event import Event
from .arranging import PlayAgain, amended
from .holds import Holds
from .hosts import Hosts
from .network import Network, Nodes
from .processes import Process

SECOND = 10**9
KILLED = "its process was killed; it may have run"
_ENDED = "its process ended before the reply came"
#: A process that a fault restarts is killed so long after SIGTERM, as Docker does it.
_GRACE = 10 * SECOND
_PAUSES, _CLOCKS = ("app-pause", "pause-clock-running"), ("app-clock", "clock-offset")
_ENDINGS = ("app-kill", "crash", "restart", "power-outage")

#: As `ApplicationHost.fault_changes` lists them: the serial number, the action, whether it begins,
#: and its victims among the plan's machines.
FaultChange = tuple[int, _core.FaultAction, bool, list[int]]


class HostedMachines:
    """Open it with `with`. In each step of the world, call `take_news` and then `run`. `identity`:
    what is run, in words."""

    def __init__(self, plan: _core.Plan, nodes: Nodes, identity: str, events: list[Event],
                 passwords: Passwords) -> None:
        self.plan, self.events, self.passwords = plan, events, passwords
        self.hosts, self.holds = Hosts(plan, identity), Holds()
        self.network = Network(plan, nodes, events, passwords, self._on_dial)
        self.network.local[SIMULATED_INBOX] = self._take_report
        #: Hears of each connection from one process to a port of another.
        self.on_dial: Callable[[Process, Process, int], None] = lambda *_: None
        #: The real files that a process was kept from changing, each with the line that tried.
        self.denied: dict[str, str] = {}
        #: By their positions among the plan's machines.
        self.processes: dict[int, Process] = {}
        self.host: Any = None
        self.now = 0
        #: Whether a watcher has ended the run.
        self.is_over = False
        #: Those that have been started, in that order.
        self._started: list[Process] = []
        self._timers: list[tuple[int, int, Callable[[], object]]] = []
        self._order = itertools.count()

    def __enter__(self) -> HostedMachines:
        return self

    def __exit__(self, *error: Any) -> None:
        # Only an interruption can leave a zygote in the middle of a request.
        is_orderly = error[1] is None or isinstance(error[1], Exception)
        try:
            for process in self._started if is_orderly else ():
                if process.life is not None:
                    process.life.end()
        finally:
            self.hosts.__exit__(*((None, None, None) if is_orderly else error))

    def add(self, process: Process) -> Process:
        """Makes a process known to faults and to those who dial its name."""
        self.processes[process.index] = process
        self.network.directory.add(process)
        return process

    def start(self, process: Process) -> None:
        """Has a process start in the next turn, unless it runs or is due to."""
        if process not in self._started:
            self._started.append(process)
        elif not process.done:
            return
        process.done, process.deadline = False, max(self.now, 1)

    def stop(self, process: Process, why: str = KILLED) -> None:
        """Ends a process for good. `why`: what its open requests are told."""
        process.done = True
        self._end_life(process, why)

    def terminate(self, process: Process) -> None:
        """Sends a process SIGTERM."""
        process.is_stopping = True
        process.news.append((int(signal.SIGTERM), "signal", b""))

    def after(self, nanoseconds: int, action: Callable[[], object]) -> None:
        """Has `run` call a function so much later."""
        heapq.heappush(self._timers, (self.now + nanoseconds, next(self._order), action))

    def note(self, text: str, process: str = "") -> None:
        """Records something that befalls a process, or all."""
        self.events.append(Event("notice", self.now, text, process))

    def begin_faults(self) -> None:
        """Syncs the disks, unless the plan wants the first boot struck. Then the faults begin."""
        for process in self._started:
            if process.life is not None and not self.plan.options.get("strike-first-boot"):
                process.life.sync()
        self.holds.origin = self.now
        self.host.begin_faults()

    def end_faults(self) -> None:
        """Also starts the processes that a fault has left down."""
        self.host.end_faults()
        for process in self._started:
            if process.life is None and process.lives and process.deadline is not None:
                self.host.set_power(process.client, True)
                process.deadline = min(process.deadline, self.now)

    # ---- A step.

    def take_news(self, host: _core.ApplicationHost, now: int) -> None:
        """Takes what has arrived on the connections."""
        self.host, self.now = host, now
        self.network.step(host, now)

    def run(self) -> None:
        """Runs all that can run now."""
        now, timers = self.now, self._timers
        while timers and timers[0][0] <= now:
            heapq.heappop(timers)[2]()
        for process in self._started:
            turn = process.next_turn(now)
            if turn is not None and turn <= now and not self.is_over:
                self._advance(process)

    def next_turn(self, latest: int) -> int:
        """When to be called again."""
        now = self.now
        if self._timers:
            latest = min(latest, self._timers[0][0])
        for process in self._started:
            if (turn := process.next_turn(now)) is not None and turn < latest:
                latest = turn
        return max(now, latest)

    def _advance(self, process: Process) -> None:
        if process.life is None:
            process.has_failed = False
            process.lives += 1
            process.is_booting = process.role == "machine" or bool(
                self.plan.machines[process.index].ports)
            process.life = self.hosts.start(process, self.host)
            process.life.send_holds(self.holds.at_start(process.name))
        news, process.news = process.news, []
        for each in news:
            self.network.delivered(process, *each)
        life = process.life
        actions, process.deadline, ending = life.step(
            self.now, sum(process.clock_offsets.values()), news)
        for kind, *facts in actions:
            if kind == "failure":
                self._on_failure(process, facts[0])
            elif kind == "print":
                self._on_print(process, *facts)
            elif kind == "held":
                self._on_held(process, *facts)
            elif kind == "denied":
                self.denied.setdefault(facts[0], endings.Sources(process.guest).cited(facts[1]))
            else:
                getattr(self.network, kind)(process, *facts)
            if process.life is not life:
                return
        if ending is not None:
            self._on_ending(process, ending)

    def _on_print(self, process: Process, text: str, *place: Any) -> None:
        if not process.is_agent:
            self.events.append(Event("output", self.now, text, process.name, *place))
            self.events[-1].routine = process.is_booting

    def _on_held(self, process: Process, serial: int, site: str) -> None:
        hold = self.holds.note(self.now, process.name, serial, site)
        self.host.count_hit(hold.fault.fault)
        if hold.fault.fault == AT:
            self._note_fault(f"in {process.name}, {self.holds.words(hold)}", process, hold.fault)

    def _take_report(self, process: Process, _: int) -> Callable[[bytes], None]:
        """Serves a connection on which a process under the supervisor reports a failure."""
        received = bytearray()

        def take(data: bytes) -> None:
            received.extend(data)
            if (failure := report_in(bytes(received))) is not None:
                self._on_failure(process, failure)

        return take

    def _on_failure(self, process: Process, failure: dict[str, Any]) -> None:
        if not process.watcher.on_failure(process, failure):
            self.is_over = True
            self._end_life(process, _ENDED)

    def _on_ending(self, process: Process, ending: dict[str, Any]) -> None:
        if ending["kind"] == "refused":
            self._move_to_supervisor(process, ending)
        down_for = process.down_for
        self._end_life(process, _ENDED)
        if down_for is not None and ending["kind"] in ("done", "exit"):
            self._start_again(process, down_for)
        else:
            process.watcher.on_ending(process, ending)

    def _end_life(self, process: Process, why: str, loses_power: bool = False) -> None:
        if loses_power:
            process.lost_power_at = self.now
            self.host.set_power(process.client, False)
        resets = process.life.resets_at_kill(self.now) if process.life and not loses_power else []
        if process.life is not None and (losses := process.life.end(loses_power)):
            folder = os.path.basename(process.data.path) if process.data else "data"
            self.note("the loss of power takes " + losses.replace(" data/", f" {folder}/"),
                      process.name)
        self.network.close_all(process, why, resets)
        process.life, process.news, process.deadline, process.down_for = None, [], None, None

    # ---- What the plan did not know.

    def _move_to_supervisor(self, process: Process, ending: dict[str, Any]) -> None:
        where = (f"{process.lane(ending['thread'])} at "
                 f"{endings.Sources(process.guest).cited(ending['site'])}")
        if reason := traced.unavailable():
            raise _core.Unsupported(f"{ending['what']} is not available on greenlets\n  {where}\n"
                                    f"The supervisor could run it, but: {reason}")
        alike = [index for index, each in self.processes.items() if each.entry == process.entry
                 and (not each.is_agent or each.role == process.role)]
        why = " ".join(without_passwords(f"{ending['what']} ({where})").split())
        raise PlayAgain(amended(self.plan, alike, supervised=why))

    def _on_dial(self, process: Process, server: Process, port: int) -> None:
        self.on_dial(process, server, port)
        planned = self.plan.machines[server.index]
        # Faults of the network find the links of a machine only if the plan says that it serves.
        if self.plan.faults and not planned.ports and planned.role != "machine":
            raise PlayAgain(amended(self.plan, [server.index], ports=[port]))

    # ---- Faults.

    def strike(self, serial: int, action: _core.FaultAction, begins: bool,
               victims: list[int]) -> bool:
        """Carries out a fault of processes among the plan's machines. False: it is another."""
        if action.fault.startswith("app-"):
            victims = [parameter(action, "process")]
        if action.fault in (AT, AT_RANDOM):
            return self._change_holds(serial, action, begins, victims)
        if not victims or action.fault not in (*_PAUSES, *_CLOCKS, *_ENDINGS):
            return False
        for process in (self.processes[index] for index in victims):
            if process.done or process not in self._started:
                continue
            if not begins:
                self._relieve(process, serial, action)
            elif self._hit(process, serial, action):
                self.host.count_hit(action.fault)
        return action.fault != "power-outage"

    def _change_holds(self, serial: int, action: _core.FaultAction, begins: bool,
                      victims: list[int]) -> bool:
        for process in (self.processes[index] for index in victims):
            inputs = self.holds.change(process.name, serial, action, begins)
            if process.life is not None:
                process.life.send_holds(inputs)
            if begins and action.fault == AT_RANDOM:
                self._note_fault(describe_fault(action, process=process.name), process, action)
        return bool(victims)

    def _hit(self, process: Process, serial: int, action: _core.FaultAction) -> bool:
        if action.fault in _ENDINGS and action.fault != "app-kill" and process.life is None:
            return False
        self._note_fault(describe_fault(action, plain=True, process=process.name), process, action)
        if action.fault in _PAUSES:
            process.pauses.add(serial)
        elif action.fault in _CLOCKS:
            process.clock_offsets[serial] = parameter(action, "offset-ms") * 10**6
            self._show_step(process)
        elif action.fault == "restart":
            process.down_for = parameter(action, "down-ms") * 10**6
            self.terminate(process)
            self.after(_GRACE, functools.partial(self._kill_if_late, process, process.lives))
        else:
            is_outage = action.fault == "power-outage"
            down_for = 0 if is_outage else parameter(action, "down-ms") * 10**6
            loses_power = is_outage or action.fault == "crash" and parameter(action, "power-loss")
            self._end_life(process, KILLED, bool(loses_power))
            if loses_power:
                self.after(down_for, functools.partial(self.host.set_power, process.client, True))
            self._start_again(process, down_for)
        return True

    def _relieve(self, process: Process, serial: int, action: _core.FaultAction) -> None:
        if process.clock_offsets.pop(serial, None):
            self._show_step(process)
        if serial in process.pauses:
            process.pauses.remove(serial)
            self._note_fault(f"the pause of {process.name} ends", process, action)

    def _show_step(self, process: Process) -> None:
        """A program may sleep until a time of day."""
        if process.life is not None:
            process.deadline = self.now

    def _note_fault(self, words: str, process: Process, action: _core.FaultAction) -> None:
        self.events.append(Event("fault", self.now, words, process.name,
                                 planned=(action.fault, action.at)))

    def _kill_if_late(self, process: Process, life: int) -> None:
        if process.lives == life and (down_for := process.down_for) is not None:
            self.note(f"is killed, since it has not stopped within {_GRACE / SECOND:g} s",
                      process.name)
            self._end_life(process, KILLED)
            self._start_again(process, down_for)

    def _start_again(self, process: Process, down_for: int) -> None:
        process.deadline, process.is_stopping = self.now + down_for, False
        process.watcher.on_ending(process, None)
