"""The faults that hold threads: which are under way on each machine, and where they have struck."""

from __future__ import annotations

import collections
from typing import NamedTuple

from .. import _core
from ..guests.supervised_machine import Message
from ..guests.symbols import describe_site, short_site
from ..nemesis.descriptions import parameter
from ..nemesis.threads import AT, AT_RANDOM

#: A node's index, or the name of another machine.
Holder = int | str
#: Names take time to look up, and a plan that is being shrunk has thousands of holds.
_MOST_NAMED = 10


class Hold(NamedTuple):
    """A thread has been held, at `time` of the run, by a fault. `site`: with the file's path."""

    time: int
    holder: Holder
    site: str
    fault: _core.FaultAction


class Holds:
    """The books of one run."""

    def __init__(self) -> None:
        self.struck: list[Hold] = []
        #: When the plan's time began.
        self.origin = 0
        self._faults: dict[int, _core.FaultAction] = {}
        self._active: dict[Holder, dict[int, Message]] = collections.defaultdict(dict)

    def change(self, holder: Holder, serial: int, action: _core.FaultAction,
               begins: bool) -> list[Message]:
        """Takes the beginning or the end of a fault. Returns what the machine is to be told."""
        if not begins:
            was_active = self._active[holder].pop(serial, None)
            return [("end-holds", serial, 0, b"")] if was_active else []
        what = action.action if action.fault == AT else str(parameter(action, "per-second"))
        message = action.fault, serial, parameter(action, "hold-us") * 1_000, what.encode()
        self._faults[serial], self._active[holder][serial] = action, message
        return [message]

    def at_start(self, holder: Holder) -> list[Message]:
        """What a machine is told when it starts."""
        return list(self._active[holder].values())

    def note(self, time: int, holder: Holder, serial: int, site: str) -> Hold:
        """Takes a machine's report."""
        hold = Hold(time, holder, site, self._faults[serial])
        self.struck.append(hold)
        if hold.fault.fault == AT:
            self._active[holder].pop(serial, None)
        return hold

    def words(self, hold: Hold) -> str:
        """For the time axis."""
        is_early = len(self.struck) <= _MOST_NAMED
        where = describe_site(hold.site) if is_early else f"at {short_site(hold.site)}"
        return f"a thread is held for {parameter(hold.fault, 'hold-us') / 1e3:g} ms {where}"

    def listed(self) -> list[_core.FaultAction]:
        """The random holds that have struck, each as a fault of its own."""
        def aim(holder: Holder) -> dict[str, object]:
            return {"nodes": [holder]} if isinstance(holder, int) else {"target": holder}

        # The fault must have begun by the machine's turn.
        return [_core.FaultAction(fault=AT, at=max(time - self.origin - 1, 0) // 1_000 / 1e6,
                                  parameters={"hold-us": parameter(fault, "hold-us")},
                                  action=short_site(site)).replace(**aim(holder))
                for time, holder, site, fault in self.struck if fault.fault == AT_RANDOM]
