"""Commands that take long, beside redis: how long everybody else waits meanwhile, whether the
leader keeps its place, and what they leave in memory.

Usage: peers.py --large, after the sizes; --long alone (both with --only, --dir, --server, --quick)
"""

import tempfile
import time

from large import LongestPause, connect
from support import resp
from support.processes import resident_bytes
from support.resp import ReplyError, encode

MIB = 1 << 20
KEYS = 3_000_000
AT_ONCE = 10_000  # keys of an MSET while they are made
END = b"the end of all replies"
# What another client does meanwhile, in turn.
OTHERS = [("SET", "other", 1), ("GET", "other"),
          ("EVAL", "return redis.call('rpush', KEYS[1], 1)", 1, "jobs"),
          ("BLPOP", "jobs", 0.001), ("PUBLISH", "news", 1)]
SETTLE_SECONDS = 15  # until unused memory has gone back to the system


def names(begin, end):
    return [b"key:%d" % n for n in range(begin, end)]


def mset(caller, begin, end):
    caller.call("MSET", *(word for name in names(begin, end) for word in (name, b"x" * 20)))


def fill(caller, count):
    for begin in range(0, count, AT_ONCE):
        mset(caller, begin, min(begin + AT_ONCE, count))


def set_value(caller, size):
    caller.call("SET", "large", b"x" * size)


def add_members(caller, count):
    caller.call("ZADD", "members", *(word for n in range(count) for word in (n, b"member:%d" % n)))


def call_unread(caller, *words):
    """The reply is passed over unread: to understand it takes longer than to make it."""
    caller.socket.sendall(encode(*words) + encode("ECHO", END))
    tail = b""
    while not tail.endswith(END + b"\r\n"):
        got = caller.socket.recv(1 << 20)
        if not got:
            raise ConnectionError("the connection was closed")
        if not tail and got.startswith(b"-"):
            raise ReplyError(got.partition(b"\r")[0][1:].decode(errors="replace"))
        tail = (tail + got)[-len(END) - 2:]


def all_keys(caller, _):
    call_unread(caller, "KEYS", "*")


def delete(caller, count):
    caller.call("DEL", *names(0, count))


def flush(caller, _):
    caller.call("FLUSHALL")


def overwrite(caller, count):
    for _ in range(count):
        set_value(caller, 4_000_000)


def steps(share):
    """(what, how, with which number, whether memory is looked at once it has settled), in order."""
    most = KEYS // share
    return [
        ("SET of 8 MiB", set_value, 8 * MIB - 100, False),
        ("SET of 20 MB", set_value, 20_000_000, False),
        ("MSET of 100,000 keys", lambda caller, count: mset(caller, 0, count), 100_000, False),
        ("DEL of 100,000 keys", delete, 100_000, False),
        ("ZADD of 8 MiB", add_members, 250_000, False),
        (f"{most:,} keys, by MSET", fill, most, True),
        (f"KEYS * of {most:,}", all_keys, 0, False),
        (f"DEL of {most // 3:,} keys", delete, most // 3, False),
        (f"FLUSHALL of {most - most // 3:,}", flush, 0, True),
        ("200 SETs of 4 MB", overwrite, 200, True),
    ]


def term(port):
    """Of a cluster; 0 where there is none."""
    for line in resp.call(port, "INFO", timeout=60).decode().splitlines():
        if line.startswith("synchrodb_term:"):
            return int(line.partition(":")[2])
    return 0


def resident_mib(system):
    return max(resident_bytes(process) for process in system.processes) / 2**20


def measure(system, share):
    """A row for each step."""
    port = system.ports[system.leader()]
    before = term(port)
    for what, work, number, settles in steps(share):
        begin = time.monotonic()
        lost = ""
        with LongestPause(port, OTHERS) as pause:
            try:
                with connect(port) as caller:
                    begin = time.monotonic()
                    work(caller, number)
            except (OSError, ReplyError) as error:
                lost = str(error)
            took = time.monotonic() - begin
        if settles:
            time.sleep(SETTLE_SECONDS)
        after = term(port)
        yield {
            "step": what, "system": system.name, "seconds": took, "failure": lost,
            "longest_pause_ms": None if pause.failed else pause.seconds * 1e3,
            "resident_mib": resident_mib(system), "new_terms": after - before,
        }
        before = after


HEADER = (f"{'':<28}{'system':<12}{'took s':>8}{'longest pause ms':>18}{'memory MiB':>12}"
          f"{'new terms':>11}")


def line(row):
    pause = row["longest_pause_ms"]
    return (f"{row['step']:<28}{row['system']:<12}{row['seconds']:>8.2f}"
            f"{'lost' if pause is None else format(pause, '.0f'):>18}{row['resident_mib']:>12.0f}"
            f"{row['new_terms']:>11}{'  ' + row['failure'] if row['failure'] else ''}")


def run(systems, folder, quick, say):
    """The rows, each told to `say` as soon as it is known. Quick: a tenth of the keys."""
    rows = []
    say(HEADER)
    for system_class in systems:
        with tempfile.TemporaryDirectory(
            prefix="synchrodb-long-", dir=folder, ignore_cleanup_errors=True
        ) as own:
            system = system_class(own)
            try:
                system.start()
                for row in measure(system, 10 if quick else 1):
                    rows.append(row)
                    say(line(row))
            finally:
                system.stop()
    return rows
