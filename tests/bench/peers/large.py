"""Ten times the usual sizes, beside redis: what they take of memory, how long they hold others up,
and how long a restart takes afterwards.

Usage: peers.py --large [--only redis,synchrodb] [--dir DIR] [--server PATH] [--quick]
"""

import itertools
import multiprocessing
import tempfile
import time

from processes import PeerError
from support import resp
from support.processes import resident_bytes
from support.resp import Client, ReplyError
from support.wait import wait_until

TIMES = 10
USUAL = {  # what each subject is given, TIMES as many
    "keys": 100_000,
    "bytes of a value": 300_000,
    "connections": 300,
    "expiring keys": 100_000,
    "commands in a transaction": 10_000,
}
VALUES = 50  # of the large ones
AT_ONCE = 1000  # requests sent before their replies are read
RESTART_SECONDS = 300


def connect(port):
    return Client(port, timeout=120)


def keys(caller, count, prefix="key", *more):
    for begin in range(0, count, AT_ONCE):
        caller.pipeline([("SET", f"{prefix}:{n}", "x" * 100, *more)
                         for n in range(begin, min(begin + AT_ONCE, count))])


def values(caller, size):
    for n in range(VALUES):
        caller.call("SET", f"value:{n}", "x" * size)


def expiring(caller, count):
    keys(caller, count, "expiring", "EX", 86400)


def transaction(caller, count):
    caller.call("MULTI")
    for begin in range(0, count, AT_ONCE):
        caller.pipeline([("SET", f"transaction:{n}", "x") for n in range(begin, begin + AT_ONCE)])
    replies = caller.call("EXEC")
    if len(replies) != count:
        raise PeerError(f"EXEC answered {len(replies)} of {count} commands")


def connections(caller, count):
    """All are open at once, and each is served."""
    port = caller.socket.getpeername()[1]
    held = []
    try:
        for n in range(count):
            held.append(connect(port))
            held[-1].call("SET", f"connection:{n}", "x")
    finally:
        for each in held:
            each.close()


WORK = dict(zip(USUAL, (keys, values, connections, expiring, transaction)))


def note_pauses(port, commands, stopping, longest):
    """In a process of its own: the longest that one of the commands waits, in seconds."""
    with connect(port) as caller:
        for command in itertools.cycle(commands):
            if stopping.is_set():
                return
            begin = time.monotonic()
            caller.call(*command)
            longest.value = max(longest.value, time.monotonic() - begin)
            time.sleep(0.001)


class LongestPause:
    """While it is entered; `seconds` afterwards."""

    def __init__(self, port, commands=(("SET", "peers:pause", "1"),)):
        context = multiprocessing.get_context("fork")
        self.stopping = context.Event()
        self.longest = context.Value("d", 0.0)
        self.process = context.Process(
            target=note_pauses, args=(port, commands, self.stopping, self.longest), daemon=True)
        self.failed = False
        self.seconds = 0.0

    def __enter__(self):
        self.process.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.process.join(120)
        self.failed = self.process.exitcode != 0
        self.seconds = self.longest.value


def restart(system):
    """Seconds until all nodes are back, with all that they held."""
    port = system.ports[system.leader()]
    count = resp.call(port, "DBSIZE")
    for process in system.processes:
        process.stop()
    begin = time.monotonic()
    for node in range(system.nodes):
        system.restart(node)

    def back():
        try:
            return resp.call(port, "DBSIZE", timeout=RESTART_SECONDS) == count
        except (OSError, ReplyError):
            return False

    wait_until(back, f"{system.name}: its {count} keys are back", RESTART_SECONDS)
    return time.monotonic() - begin


def measure(system_class, subject, size, folder):
    """A row of the table."""
    system = system_class(folder)
    try:
        system.start()
        node = system.leader()
        port = system.ports[node]
        begin = time.monotonic()
        with LongestPause(port) as pause, connect(port) as caller:
            WORK[subject](caller, size)
        took = time.monotonic() - begin
        return {
            "subject": subject, "size": size, "system": system.name, "seconds": took,
            "resident_mib": resident_bytes(system.processes[node]) / 2**20,
            "longest_pause_ms": None if pause.failed else pause.seconds * 1e3,
            "restart_seconds": restart(system),
        }
    finally:
        system.stop()


HEADER = (f"{'':<28}{'size':>10}  {'system':<12}{'took s':>8}{'memory MiB':>12}"
          f"{'longest pause ms':>18}{'restart s':>11}")


def line(row):
    pause = row["longest_pause_ms"]
    return (f"{row['subject']:<28}{row['size']:>10,}  {row['system']:<12}{row['seconds']:>8.1f}"
            f"{row['resident_mib']:>12.0f}{'lost' if pause is None else format(pause, '.0f'):>18}"
            f"{row['restart_seconds']:>11.1f}")


def run(systems, folder, times, say):
    """The rows, each told to `say` as soon as it is known."""
    rows = []
    say(HEADER)
    for subject, usual in USUAL.items():
        for system_class in systems:
            with tempfile.TemporaryDirectory(
                prefix="synchrodb-large-", dir=folder, ignore_cleanup_errors=True
            ) as own:
                rows.append(measure(system_class, subject, usual * times, own))
            say(line(rows[-1]))
    return rows
