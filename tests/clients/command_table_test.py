#!/usr/bin/env tests/run
"""What COMMAND reports of every command and subcommand, compared with Debian's redis-server 7.0:
arity, flags, key range, ACL categories, tips, key specifications, and the keys of calls.

usage: command_table_test.py SERVER
"""

from beside_redis import BesideRedis
from clients_support import main
from support import resp
from support.resp import ReplyError

FIELDS = ("arity", "flags", "first key", "last key", "key step", "categories", "tips", "key specs")

# Deliberate differences: (a command and one of FIELDS) or a call, with our answer and the reason.
DIFFERENCES = {
    **{(prefix + name, "flags"): (["pubsub", "noscript", "loading", "stale", "no_multi"],
                                  "refused in a transaction, which Redis allows")
       for prefix in ("", "p", "s") for name in ("subscribe", "unsubscribe")},
    **{(name, "flags"): (["write"], "accepted while memory is full")
       for name in ("xgroup|create", "xgroup|createconsumer")},
    **{(name, "arity"): (-3, "WITHSCORE, as in Redis 7.2") for name in ("zrank", "zrevrank")},
    "pfmerge a": ([["a", ["RW", "access", "insert"]]],
                  "the call is valid, but Redis 7.0 finds no keys without a source"),
    "set a b ifeq c": ([["a", ["RW", "access", "update"]]],
                       "IFEQ reads the value; Redis 7.0 lacks the option"),
    "sort a store store alpha": ([["a", ["RO", "access"]], ["store", ["OW", "update"]]],
                                 "Redis 7.0 takes the destination for a second STORE"),
}

# The commands of Redis that have no row here.
LACKING = """
    cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|delslots cluster|delslotsrange
    cluster|flushslots cluster|saveconfig cluster|set-config-epoch
    module|load module|loadex module|unload script|debug
    migrate restore-asking psync replconf sync pfdebug pfselftest
"""

# Calls of the commands whose keys, or whose access to them, depend on the arguments.
COUNTS = ("1 a", "2 a b", "1 a b", "0 a", "-1 a", "3 a b", "x a", "9223372036854775807 a")
COUNTED = ("sintercard {}", "zdiff {}", "zinter {}", "zintercard {}", "zunion {}",
           "zdiffstore d {}", "zinterstore d {}", "zunionstore d {}",
           "lmpop {} left", "zmpop {} min", "blmpop 0 {} left", "bzmpop 0 {} min",
           "eval s {}", "eval_ro s {}", "evalsha s {}", "evalsha_ro s {}",
           "fcall f {}", "fcall_ro f {}")
STORES = ("", "store b", "STOREDIST b", "store b storedist c", "store b store c", "asc store")
CALLS = [
    *(call.format(count) for call in COUNTED for count in COUNTS),
    *(f"georadius a 1 2 3 km {store}" for store in STORES),
    *(f"georadiusbymember a store 3 km {store}" for store in STORES),
    "eval s 0", "sort a", "sort store", "sort a store b", "sort a STORE b store c",
    "sort a by store alpha", "sort a get store alpha", "sort a limit store 1 store b",
    "sort a store", "sort a by w_* get v_* store b", "sort_ro a", "sort_ro a by w_* get v_*",
    "xread streams a 0", "xread count 1 block 0 STREAMS a b 0 0", "xread streams streams 0",
    "xread streams a b 0", "xread count 1 a b", "xreadgroup group g c streams a b > >",
    "xreadgroup group streams streams noack streams a >",
    "set a get", "set get b", "set a b nx GET", "bitfield a", "bitfield a get u8 0",
    "bitfield a overflow sat get u8 0", "bitfield a get u8 0 set u8 0 1", "bitfield a get u8",
    "bitfield a incrby u8 0 1", "xgroup nosuch a", "xinfo nosuch a",
]


def as_text(reply):
    if isinstance(reply, list):
        return [as_text(element) for element in reply]
    return reply.decode() if isinstance(reply, bytes) else reply


def ask(port, *words):
    try:
        return as_text(resp.call(port, "COMMAND", *words, timeout=30))
    except ReplyError as error:
        return str(error)


def without_notes(key_spec):
    """Redis explains some key specifications in prose."""
    return key_spec[2:] if key_spec[0] == "notes" else key_spec


def rows_of(port):
    rows = {}
    for command in ask(port):
        for info in (command, *command[9]):
            rows[info[0]] = dict(zip(FIELDS, (*info[1:8], [without_notes(s) for s in info[8]])))
    return rows


def as_map(pairs):
    return dict(zip(pairs[::2], pairs[1::2]))


def key_spec_indexes(docs):
    """Of the key arguments in an entry of COMMAND DOCS, each once, in their order."""
    fields = as_map(docs)
    found = [fields["key_spec_index"]] if fields.get("type") == "key" else []
    for argument in fields.get("arguments", []):
        found += key_spec_indexes(argument)
    return list(dict.fromkeys(found))


class CommandTable(BesideRedis):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ours, cls.theirs = rows_of(cls.port), rows_of(cls.redis_port)
        cls.shared = sorted(cls.ours.keys() & cls.theirs.keys())

    def compare(self, what, ours, theirs):
        with self.subTest(what):
            if what in DIFFERENCES:
                self.assertEqual(ours, DIFFERENCES[what][0])
                self.assertNotEqual(ours, theirs, "this is no difference")
            else:
                self.assertEqual(ours, theirs)

    def compare_keys(self, call):
        ours, theirs = (ask(port, "GETKEYSANDFLAGS", *call.split())
                        for port in (self.port, self.redis_port))
        self.compare(call, ours, theirs)
        keys = [key for key, _ in ours] if isinstance(ours, list) else ours
        self.assertEqual(ask(self.port, "GETKEYS", *call.split()), keys, call)

    def test_rows(self):
        self.assertEqual(self.theirs.keys() - self.ours.keys(), set(LACKING.split()))
        for name in self.shared:
            for field in FIELDS:
                self.compare((name, field), self.ours[name][field], self.theirs[name][field])

    def test_key_arguments_point_to_their_specifications(self):
        ours, theirs = (as_map(ask(port, "DOCS")) for port in (self.port, self.redis_port))
        for name in sorted(ours.keys() & theirs.keys()):
            self.compare((name, "docs"), *(key_spec_indexes(docs[name]) for docs in (ours, theirs)))

    def test_keys_of_every_command(self):
        for name in self.shared:
            arity = self.theirs[name]["arity"]
            words = name.split("|")
            least = max(abs(arity), 2)  # COMMAND GETKEYS takes no name alone
            longer = () if (name, "arity") in DIFFERENCES else (least + 1, least + 4)
            for count in (least, *longer):
                self.compare_keys(" ".join(words + list("abcdefghijkl"[:count - len(words)])))

    def test_keys_that_depend_on_arguments(self):
        movable = {name for name in self.shared if "movablekeys" in self.theirs[name]["flags"]}
        self.assertEqual(movable - {call.split()[0] for call in CALLS}, set())
        for call in CALLS + [what for what in DIFFERENCES if isinstance(what, str)]:
            self.compare_keys(call)


if __name__ == "__main__":
    main()
