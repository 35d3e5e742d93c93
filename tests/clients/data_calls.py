"""Calls of every command that reads or writes keys, made up from the syntax that Redis itself tells
(COMMAND DOCS), and the keys that they are asked of.

A sound call has arguments that suit the command, the keys and each other. A wild one has anything
that suits an argument's name, and is an error more often than not.
"""

import json
import subprocess

GROUPS = ("string", "generic", "hash", "set", "list", "sorted-set", "bitmap", "stream",
          "hyperloglog", "geo")
# They tell of what is each server's own: its bytes, cursors and replicas.
LEFT_OUT = {"object", "wait", "dump", "restore", "restore-asking", "scan"}
# All that Redis has in these groups and our server lacks.
MISSING = {"migrate", "pfdebug", "pfselftest"}

# What every case begins with: each type, small and large.
SETUP = [
    ["MSET", "text", "hello", "number", "10", "other", "yellow", "w:a", "3", "w:b", "1", "w:c", "2",
     "w:1", "9", "w:2", "8", "w:3", "7"],
    ["HSET", "hash", "a", "1", "b", "2.5", "c", "x"],
    ["HSET", "longhash", "a", "x" * 65, "b", "7"],
    ["SADD", "set", "1", "2", "3"],
    ["SADD", "words", "a", "b", "1"],
    ["RPUSH", "list", "a", "b", "c", "a", "1"],
    ["RPUSH", "longlist", *["a", "b" * 3000] * 3],
    ["ZADD", "zset", "1", "a", "2", "b", "2", "c", "3.5", "d"],
    ["ZADD", "names", "0", "a", "0", "b", "0", "c", "0", "x" * 65],
    ["EXPIRE", "hash", "5000"],
    ["EXPIRE", "other", "5000"],
    ["GEOADD", "places", "13.36", "38.11", "a", "15.08", "37.5", "b", "-179.99", "5", "c", "179.99",
     "5.01", "d"],
    ["PFADD", "counted", "a", "b", "c"],
    *[["XADD", "stream", f"{i}-1", "a", str(i), "b", "x"] for i in range(1, 8)],
    ["XGROUP", "CREATE", "stream", "g", "0"],
    ["XREADGROUP", "GROUP", "g", "ann", "COUNT", "3", "STREAMS", "stream", ">"],
    ["XREADGROUP", "GROUP", "g", "bob", "COUNT", "1", "STREAMS", "stream", ">"],
    ["XDEL", "stream", "2-1"],
    ["XADD", "events", "3-1", "c", "y"],
    ["XGROUP", "CREATE", "events", "g", "0"],
]
KEYS = ["text", "number", "other", "hash", "longhash", "set", "words", "list", "longlist", "zset",
        "names", "places", "counted", "stream", "events", "none"]
OF_GROUP = {"string": ["text", "number", "other"], "bitmap": ["text", "number", "other"],
            "hash": ["hash", "longhash"],
            "set": ["set", "words"], "list": ["list", "longlist"], "sorted-set": ["zset", "names"],
            "stream": ["stream", "stream", "stream", "events"], "hyperloglog": ["counted"],
            "geo": ["places"]}
COMBINE_SETS = ("zunion", "zinter", "zdiff")  # they take plain sets too

MEMBERS = ["a", "b", "c", "d", "1", "2", "", "new", "x" * 65]
INTEGERS = ["0", "1", "2", "3", "-1", "-2", "10", "-100", "9223372036854775807"]
NUMBERS = ["0", "1", "2", "2.5", "-1", "3.0e3", "inf", "-inf", "(1", "(2", "nan"]
STREAM_IDS = ["0", "1-1", "2-1", "5", "7-1", "9-*", "8-0", "-", "+", "(3-1", "$", ">", "x"]
SCORES = ["-inf", "+inf", "0", "1", "2", "(1", "(2", "3.5", "x"]
NAMES = ["-", "+", "[a", "(a", "[b", "(c", "[zz", "b"]
# Pending, deleted, not delivered yet, never added.
ENTRIES = ["1-1", "2-1", "3-1", "4-1", "5-1", "9-1"]
PLACES = ["a", "b", "c", "d"]
LENGTHS = ["5", "200", "400", "20000", "700000"]

# Values by an argument's name, or by "command name" where that command means something else by it.
SOUND = {
    "cursor": ["0"], "count": ["1", "2", "3", "10"], "limit": ["0", "1", "2"],
    "offset": ["0", "1", "2", "7"], "score": ["0", "1", "2", "2.5", "-1", "3.0e3", "inf"],
    "weight": ["1", "2", "0.5", "-1", "0", "inf"], "field": MEMBERS, "member": MEMBERS,
    "element": MEMBERS, "pivot": MEMBERS[:3], "value": [*MEMBERS, "3", "4.5"],
    "pattern": ["*", "a*", "[ab]", "?"], "keys pattern": ["*", "l*", "[hs]*", "w:?"],
    "sort pattern": ["w:*", "w:*", "#", "nosort", "h*sh->a"], "destination-db": ["0", "1"],
    "db": ["1", "15"], "rank": ["1", "2", "-1", "-2"], "num-matches": ["0", "1", "2"],
    "len": ["0", "1", "2", "4"], "index": ["0", "1", "-1", "4"],
    "lrem count": ["0", "1", "-1", "2"], "hrandfield count": ["1", "2", "10", "-5"],
    "srandmember count": ["1", "2", "10", "-5"], "zrandmember count": ["1", "2", "10", "-5"],
    "seconds": ["500000", "300"], "milliseconds": ["500000", "50000000"], "timeout": ["0.001"],
    "unix-time-seconds": ["4102444800", "4102444800", "1"],
    "unix-time-milliseconds": ["4102444800000", "100000"], "increment": ["1", "-5", "200"],
    "decrement": ["1", "-5"], "incrbyfloat increment": ["1", "2.5", "-0.25"],
    "hincrbyfloat increment": ["1", "2.5", "-0.25"], "zincrby increment": ["1", "2.5", "-inf"],
    "bit": ["0", "1"], "setbit value": ["0", "1"],
    "encoding": ["u1", "u4", "u8", "i5", "i8", "i16", "u63", "i64"],
    "bitfield offset": ["0", "3", "13", "#1", "#2", "100"],
    "bitfield value": ["0", "1", "-1", "200", "-129", "70000", "9223372036854775807",
                       "-9223372036854775808"],
    "bitfield increment": ["1", "-1", "200", "-300", "9223372036854775807", "-9223372036854775808"],
    "longitude": ["13", "15", "14.2", "179.99", "-180"], "latitude": ["38", "37.5", "5"],
    "radius": LENGTHS, "width": LENGTHS, "height": LENGTHS, "member1": PLACES, "member2": PLACES,
    "georadiusbymember member": PLACES, "geosearch member": PLACES, "geosearchstore member": PLACES,
    "group": ["g"], "groupname": ["g"], "xgroup|create groupname": ["new"],
    "consumer": ["ann", "bob", "new"], "consumername": ["ann", "bob", "new"], "id": ENTRIES,
    "xadd id": ["8-0", "9-*", "7-*", "12"], "xread id": ["0", "3-1", "5", "$"],
    "xreadgroup id": [">", ">", "0", "1-1"], "last-id": ["7-1", "9-0", "20"],
    "xread milliseconds": ["1"], "xreadgroup milliseconds": ["1"],
    "threshold": ["0", "3", "5", "9"],
    "xtrim count": ["0", "3", "10"], "xadd count": ["0", "3", "10"],
    "entries_read": ["0", "3", "-1"], "entries_added": ["7", "10"],
    "max_deleted_entry_id": ["0-0", "2-1", "5-0"],
    "min-idle-time": ["0", "0", "0", "100000"], "ms": ["0", "500000"],
}
WILD = {
    "cursor": ["0", "0", "0", "x"], "count": ["1", "2", "3", "10", "0", "-1", "-3"],
    "numkeys": ["1", "2", "3", "0"], "limit": ["0", "1", "2", "-1"], "score": NUMBERS,
    "weight": ["1", "2", "0.5", "-1", "inf", "x"], "field": MEMBERS, "member": MEMBERS,
    "element": MEMBERS, "pivot": MEMBERS, "value": [*MEMBERS, "3", "4.5"],
    "pattern": ["*", "a*", "[ab]", "?", "x"], "destination-db": ["0", "0", "1", "16"],
    "rank": ["1", "2", "-1", "-2", "0"], "offset": ["0", "1", "2", "-1", "7"],
    "seconds": ["500000", "0", "-1", "x"],
    "milliseconds": ["500000", "0", "-1", "9223372036854775807"],
    "unix-time-seconds": ["4102444800", "4102444800000", "1", "x"],
    "unix-time-milliseconds": ["100000", "4102444800000"],
    "timeout": ["0.001", "0.001", "0.0001", "-1", "x", "nan", "inf", "1e300"],
    "increment": ["1", "-5", "2.5", "9223372036854775807", "x"],
    "encoding": ["u8", "I8", "i64", "u64", "i0", "8"],
    "longitude": ["13", "15", "179.99", "-180", "181", "x"],
    "latitude": ["38", "5", "-85", "86", "0"], "radius": ["200", "1000", "5", "0", "-1", "x"],
    "width": ["400", "20000", "-1"], "height": ["400", "5", "0"], "member1": ["a", "b", "none"],
    "member2": ["a", "c"], "group": ["g", "g", "new", "none"], "groupname": ["g", "g", "new"],
    "consumer": ["ann", "bob", "new"], "consumername": ["ann", "new", ""], "id": STREAM_IDS,
    "last-id": STREAM_IDS, "threshold": ["3", "0", "4-1", "x"], "entries_read": ["3", "-1", "-2"],
    "entries_added": ["3", "10", "-2"], "max_deleted_entry_id": STREAM_IDS,
    "xread milliseconds": ["1", "-1", "0.5", "x"],
    "xreadgroup milliseconds": ["1", "-1", "0.5", "x"],
    "min-idle-time": ["0", "0", "100000", "x"], "ms": ["1000", "x"],
}
# The ends of a range, by what it is of: sound lower ones, sound upper ones, wild ones.
RANGES = {
    "rank": (["0", "1", "2", "-3", "-100"], ["-1", "-2", "1", "3", "10"], INTEGERS),
    "score": (["-inf", "0", "1", "(1", "2"], ["+inf", "2", "(2", "3.5"], SCORES),
    "name": (["-", "[a", "(a", "[b"], ["+", "[b", "(c", "[zz"], NAMES),
    "id": (["-", "0", "2-1", "(3-1", "4"], ["+", "3", "7-1", "(5-1"], STREAM_IDS),
}


def documented(redis_port):
    """What Redis tells of the commands of its data types, and of their subcommands, by name."""
    told = subprocess.run(["redis-cli", "-p", str(redis_port), "-3", "--json", "COMMAND", "DOCS"],
                          check=True, capture_output=True, text=True)
    docs = json.loads(told.stdout)
    for container in list(docs.values()):
        docs |= container.get("subcommands", {})
    # Of this choice it tells only that it is a string.
    docs["bitop"]["arguments"][0] = {"name": "operation", "type": "oneof", "arguments": [
        {"name": token, "type": "pure-token", "token": token}
        for token in ("AND", "OR", "XOR", "NOT")]}
    return {name: described for name, described in docs.items() if described["group"] in GROUPS}


def tokens_of(syntax):
    """The words that name options, in a command or in one of its arguments."""
    own = {syntax["token"]} if "token" in syntax else set()
    return own.union(*map(tokens_of, syntax.get("arguments", [])))


class Caller:
    """Makes up calls of a command."""

    def __init__(self, rng, name, docs):
        self.rng, self.name, self.docs = rng, name, docs
        self.family = name.removesuffix("_ro")

    def call(self):
        """A sound one or a wild one."""
        if self.rng.random() < 0.5:
            return self.sound_call()
        argv = self.draw(sound=False, wanted=set())
        # At times one is wrong, missing or too many.
        if len(argv) > 1 and self.rng.random() < 0.2:
            at = self.rng.randrange(1, len(argv))
            argv[at:at + 1] = self.rng.choice([[], ["x"], [argv[at], argv[at]], ["-1"]])
        return self.with_equal_scores(argv)

    def sound_call(self, wanted=None):
        """With the token that is wanted. Options that exclude each other may still meet in it."""
        needed = "~" if wanted == "LIMIT" else None  # by a stream's trimming
        return self.with_equal_scores(self.draw(sound=True, wanted={wanted, needed}))

    def with_equal_scores(self, argv):
        """By name, a range is defined where all scores are equal."""
        by_name = "lex" in self.name or "BYLEX" in map(str.upper, argv)
        return ["names" if by_name and word in ("zset", "places") else word for word in argv]

    def draw(self, sound, wanted):
        self.sound, self.wanted = sound, wanted
        self.key_count = self.rng.choice([1, 2, 2, 3])
        # First the shape: what an argument means can depend on a token behind it.
        parts = [part for argument in self.docs.get("arguments", [])
                 for part in self.argument(argument)]
        self.tokens = {part for part in parts if isinstance(part, str)}
        return self.name.split("|") + [
            self.rng.choice([part, part.lower()] if isinstance(part, str) else self.values(part))
            for part in parts]

    def argument(self, argument):
        """Tokens, and the syntax of each value between them."""
        flags = argument.get("flags", [])
        if ("optional" in flags and not self.wanted & tokens_of(argument)
                and self.rng.random() < 0.6):
            return []
        token = [argument["token"]] if "token" in argument else []
        out = []
        for number in range(self.times(argument) if "multiple" in flags else 1):
            out += token if number == 0 or "multiple_token" in flags else []
            out += self.one(argument)
        return out

    def times(self, argument):
        one_for_each_key = argument["type"] == "key" or argument["name"] in ("weight", "id")
        return self.key_count if self.sound and one_for_each_key else self.rng.choice([1, 1, 2, 3])

    def one(self, argument):
        kind, inner = argument["type"], argument.get("arguments", [])
        if kind == "oneof":
            choices = [choice for choice in inner if self.wanted & tokens_of(choice)] or inner
            return self.argument({**self.rng.choice(choices), "flags": []})
        if kind == "block":
            return [part for each in inner for part in self.argument(each)]
        return [] if kind == "pure-token" else [argument]

    def values(self, argument):
        """What this argument may be."""
        name = argument["name"]
        if argument["type"] == "key":
            return self.keys()
        if name in ("min", "max", "start", "stop", "end"):
            return self.ends(name)
        if name == "count" and self.name.endswith("scan"):
            # All at once: cursors differ.
            return ["100", "1000"] if self.sound else ["100", "0", "x"]
        if name == "numkeys" and self.sound:
            return [str(self.key_count)]
        table = SOUND if self.sound else WILD
        values = table.get(f"{self.family} {name}") or table.get(name)
        if values is None and self.sound:
            raise KeyError(f"no sound values for {name} of {self.name}")
        return values or (NUMBERS if argument["type"] == "double" else INTEGERS)

    def keys(self):
        suitable = OF_GROUP.get(self.docs["group"], KEYS)
        if self.family == "sort":
            suitable = ["list", "set", "set", "words", "zset"]
        if self.name.startswith(COMBINE_SETS):
            suitable = [*suitable, "words"]
        if self.rng.random() < 0.8:
            return suitable
        return ["none"] if self.sound else KEYS

    def ends(self, name):
        if self.docs["group"] == "stream":
            of = "id"
        elif "lex" in self.name or "BYLEX" in self.tokens:
            of = "name"
        elif "score" in self.name or self.name == "zcount" or "BYSCORE" in self.tokens:
            of = "score"
        else:
            of = "rank"
        lower, upper, wild = RANGES[of]
        if not self.sound:
            return INTEGERS + NAMES + SCORES if self.name in ("zrange", "zrangestore") else wild
        backwards = "REV" in self.tokens and of != "rank"
        return lower if (name in ("min", "start")) != backwards else upper
