"""The longest wait for a PING while one node works on a large collection, beside redis. A node that
does not answer PING sends no heartbeat either.

Usage: peers.py --collections [--only redis,synchrodb] [--dir DIR] [--server PATH] [--quick]
"""

import tempfile
import time
from collections import namedtuple
from functools import partial

from large import LongestPause, connect
from long_commands import call_unread

MILLION = 1_000_000
WIDE = "x" * 10_000
BATCHES = 2000  # in which a collection grows
BACKGROUND_SECONDS = 0.7  # for what goes on after the reply
IN_THE_BACKGROUND = ("BGSAVE", "DEL", "PEXPIRE")


def nth_consumer(n):
    if n == 0:
        return "XGROUP", "CREATE", "big", "group", 0, "MKSTREAM"
    return "XGROUP", "CREATECONSUMER", "big", "group", f"consumer:{n}"


# `element(n)` gives the arguments of `add`, or a whole command where there is no `add` that takes
# many.
# The commands run in order, on `big` and on its copy `copy`.
Kind = namedtuple("Kind", "count add element commands")
KINDS = {
    "hash": Kind(MILLION, "HSET", lambda n: (f"field:{n}", n), [
        "HGETALL big", "HSCAN big 0 COUNT 1000000", "HRANDFIELD big 200000 WITHVALUES"]),
    "list": Kind(MILLION, "RPUSH", lambda n: (f"element:{n}",), [
        "LRANGE big 0 -1", "SORT big ALPHA", "LREM big 0 absent",
        "BLMPOP 0 1 copy LEFT COUNT 1000000"]),
    "set": Kind(MILLION, "SADD", lambda n: (f"member:{n}",), [
        "SMEMBERS big", "SINTER big copy", "SUNIONSTORE result big copy", "SPOP copy 1000000"]),
    "sorted set": Kind(MILLION, "ZADD", lambda n: (n, f"member:{n}"), [
        "ZRANGE big 0 -1", "ZUNION 2 big copy WITHSCORES", "ZINTERCARD 1 big",
        "ZRANGESTORE result big 0 -1",
        "GEOSEARCH big FROMMEMBER member:0 BYRADIUS 1000 km ASC WITHDIST",
        "ZMPOP 1 copy MIN COUNT 1000000"]),
    "stream": Kind(MILLION, None, lambda n: ("XADD", "big", "*", "field", n), [
        "XREAD STREAMS big 0", "XGROUP CREATE copy group 0",
        "XREADGROUP GROUP group one STREAMS copy >",
        "XPENDING copy group - + 1000000", "XINFO STREAM copy FULL COUNT 0",
        "XAUTOCLAIM copy group other 0 0 COUNT 1000000", "XGROUP DESTROY copy group",
        "XTRIM copy MAXLEN 1"]),
    "consumers": Kind(200_000, None, nth_consumer, [
        "XINFO CONSUMERS big group", "XINFO STREAM big FULL", "XPENDING big group",
        "XGROUP DELCONSUMER copy group consumer:1", "XGROUP DESTROY copy group"]),
    "groups, 1 kB": Kind(
        10_000, None, lambda n: ("XGROUP", "CREATE", "big", f"{n:01000}", 0, "MKSTREAM"),
        ["XINFO GROUPS big", "XINFO STREAM big FULL", "XADD copy * field 1"]),
    "hash, 10 kB": Kind(10_000, "HSET", lambda n: (n, WIDE),
                        ["HGETALL big", "HDEL copy 1 2 3 4 5 6 7 8"]),
    "list, 10 kB": Kind(10_000, "RPUSH", lambda n: (WIDE,), ["LRANGE big 0 -1", "LPOP copy 10000"]),
}
FIRST = ["COPY big copy", "BGSAVE", "DUMP big"]
LAST = ["RENAME big moved", "DEL copy result", "PEXPIRE moved 1"]


def grow(caller, kind, count):
    size = max(count // BATCHES, 1)
    for begin in range(0, count, size):
        elements = [kind.element(n) for n in range(begin, begin + size)]
        if kind.add is None:
            caller.pipeline(elements)
        else:
            caller.call(kind.add, "big", *(word for element in elements for word in element))


def execute(caller, command):
    call_unread(caller, *command.split())
    if command.startswith(IN_THE_BACKGROUND):
        time.sleep(BACKGROUND_SECONDS)


def steps(caller, kind, count):
    """(name, work) for each, to be done in this order."""
    yield "idle", partial(time.sleep, BACKGROUND_SECONDS)
    yield "grow", partial(grow, caller, kind, count)
    for command in FIRST + kind.commands + LAST:
        yield command, partial(execute, caller, command)


def longest_wait_ms(port, work):
    with LongestPause(port, [("PING",)]) as pause:
        time.sleep(0.05)
        work()
    return pause.seconds * 1e3


def measure(port, kind, count):
    """(step, milliseconds) for each."""
    with connect(port) as caller:
        for step, work in steps(caller, kind, count):
            yield step, longest_wait_ms(port, work)


def run(systems, folder, quick, say):
    """The rows, each told to `say` as soon as it is known. Quick: a tenth of the elements."""
    rows = []
    say(f"{'type':<14}{'system':<12}{'longest wait, ms':>16}  during")
    for system_class in systems:
        with tempfile.TemporaryDirectory(prefix="synchrodb-big-", dir=folder) as own:
            system = system_class(own)
            system.nodes = 1  # three would also wait for each other's cores
            try:
                system.start()
                for name, kind in KINDS.items():
                    waits = {}
                    for step, ms in measure(system.ports[0], kind,
                                            kind.count // (10 if quick else 1)):
                        waits[step] = ms
                        say(f"{name:<14}{system.name:<12}{ms:>16.1f}  {step}")
                    rows.append({"type": name, "system": system.name, "longest_wait_ms": waits})
            finally:
                system.stop()
    return rows
