"""Keeps one core from halting, at the lowest priority, as `idle=poll` would. A hypervisor can take
milliseconds to resume a halted core, and a thread that waits for that core in the kernel spins meanwhile.

Usage: keep_awake.py CORE
"""

import contextlib
import os
import sys
from pathlib import Path


def spin(core: int) -> None:
    os.sched_setaffinity(0, {core})
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    if os.getsid(0) == os.getpid():  # the scheduler weighs sessions against each other first
        with contextlib.suppress(OSError):
            Path("/proc/self/autogroup").write_text("19")
    while True:
        pass


if __name__ == "__main__":
    spin(int(sys.argv[1]))
