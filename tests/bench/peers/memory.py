"""Resident memory of a node with a million small keys of each type, beside redis: right after the
last write, when a node still holds the log since its last snapshot, and at rest.

Usage: peers.py --memory [--only redis,synchrodb] [--dir DIR] [--server PATH] [--quick]
"""

import contextlib
import tempfile
import time

from large import connect
from long_commands import resident_mib

KEYS = 1_000_000
AT_ONCE = 200
REST_SECONDS = 30  # for the snapshot of a quiet node, and for the allocator to return what it frees
VALUES = {
    "strings of 10 bytes": ("SET", "x" * 10),
    "strings of 100 bytes": ("SET", "x" * 100),
    "hashes of 3 fields": ("HSET", "name", "a short name", "visits", 1234, "state", "active"),
    "lists of 3": ("RPUSH", "first", "second", "third"),
    "sets of 3": ("SADD", "first", "second", "third"),
    "sorted sets of 3": ("ZADD", 1, "first", 20, "second", 300, "third"),
}


def fill(system, count, command, *arguments):
    with connect(system.ports[system.leader()]) as caller:
        for begin in range(0, count, AT_ONCE):
            caller.pipeline([(command, f"key:{n}", *arguments)
                             for n in range(begin, begin + AT_ONCE)])


def run(systems, folder, quick, say):
    """The rows. All systems rest at the same time. Quick: a tenth of the keys."""
    rows, started = [], []
    with contextlib.ExitStack() as stack:
        for what, command in VALUES.items():
            say(f"writing {what}")
            for system_class in systems:
                system = system_class(stack.enter_context(tempfile.TemporaryDirectory(
                    prefix="synchrodb-memory-", dir=folder, ignore_cleanup_errors=True)))
                stack.callback(system.stop)
                system.start()
                fill(system, KEYS // 10 if quick else KEYS, *command)
                started.append(system)
                rows.append({"values": what, "system": system.name,
                             "written_mib": resident_mib(system)})
        time.sleep(REST_SECONDS)
        say(f"\n{'':<28}{'system':<12}{'MiB when written':>18}{'MiB at rest':>13}")
        for row, system in zip(rows, started):
            row["rested_mib"] = resident_mib(system)
            say(f"{row['values']:<28}{row['system']:<12}"
                f"{row['written_mib']:>18.0f}{row['rested_mib']:>13.0f}")
    return rows
