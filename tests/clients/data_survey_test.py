#!/usr/bin/python3
"""Every command that reads or writes keys, with every option that Redis documents, asked of Debian's
redis-server and of ours: the same replies, and the same keys afterwards.

Calls are generated from the syntax that Redis itself tells (COMMAND DOCS), with values that suit an
argument's name most of the time. The rest are errors, which are compared as well.

usage: data_survey_test.py SERVER
"""

import json
import random
import re
import subprocess

from beside_redis import BesideRedis
from support import main

SEED = 20242
CASES_PER_COMMAND = 15
GROUPS = ("string", "generic", "hash", "set", "list", "sorted-set", "bitmap", "stream", "hyperloglog", "geo")

# What every case begins with: each type, small and large.
SETUP = [
    ["MSET", "text", "hello", "number", "10"],
    ["HSET", "hash", "a", "1", "b", "2.5", "c", "x"],
    ["HSET", "longhash", "a", "x" * 65, "b", "7"],
    ["SADD", "set", "1", "2", "3"],
    ["SADD", "words", "a", "b", "1"],
    ["RPUSH", "list", "a", "b", "c", "a", "1"],
    ["RPUSH", "longlist", *["a", "b" * 3000] * 3],
    ["ZADD", "zset", "1", "a", "2", "b", "2", "c", "3.5", "d"],
    ["ZADD", "names", "0", "a", "0", "b", "0", "c", "0", "x" * 65],
    ["EXPIRE", "hash", "5000"],
    ["GEOADD", "places", "13.36", "38.11", "a", "15.08", "37.5", "b", "-179.99", "5", "c", "179.99", "5.01", "d"],
    ["PFADD", "counted", "a", "b", "c"],
    *[["XADD", "stream", f"{i}-1", "a", str(i), "b", "x"] for i in range(1, 8)],
    ["XGROUP", "CREATE", "stream", "g", "0"],
    ["XREADGROUP", "GROUP", "g", "ann", "COUNT", "3", "STREAMS", "stream", ">"],
    ["XREADGROUP", "GROUP", "g", "bob", "COUNT", "1", "STREAMS", "stream", ">"],
    ["XDEL", "stream", "2-1"],
]
KEYS = ["text", "number", "hash", "longhash", "set", "words", "list", "longlist", "zset", "names", "places", "counted",
        "stream", "none"]
OF_GROUP = {"string": ["text", "number"], "bitmap": ["text", "number"], "hash": ["hash", "longhash"],
            "set": ["set", "words"], "list": ["list", "longlist"], "sorted-set": ["zset", "names", "set"],
            "stream": ["stream"], "hyperloglog": ["counted"], "geo": ["places"]}

MEMBERS = ["a", "b", "c", "d", "1", "2", "", "new", "x" * 65]
INTEGERS = ["0", "1", "2", "3", "-1", "-2", "10", "-100", "9223372036854775807"]
NUMBERS = ["0", "1", "2", "2.5", "-1", "3.0e3", "inf", "-inf", "(1", "(2", "nan"]
STREAM_IDS = ["0", "1-1", "2-1", "5", "7-1", "9-*", "8-0", "-", "+", "(3-1", "$", ">", "x"]
VALUES = {
    "cursor": ["0", "0", "0", "x"], "count": ["1", "2", "3", "10", "0", "-1", "-3"], "numkeys": ["1", "2", "3", "0"],
    "limit": ["0", "1", "2", "-1"], "score": NUMBERS, "weight": ["1", "2", "0.5", "-1", "inf", "x"],
    "field": MEMBERS, "member": MEMBERS, "element": MEMBERS, "pivot": MEMBERS, "value": [*MEMBERS, "3", "4.5"],
    "pattern": ["*", "a*", "[ab]", "?", "x"], "type": ["hash", "string", "zset", "list", "set", "x"],
    "destination-db": ["0", "0", "1"], "rank": ["1", "2", "-1", "-2", "0"], "offset": ["0", "1", "2", "-1", "7"],
    "seconds": ["100000", "0", "-1", "x"], "milliseconds": ["100000", "0", "-1", "9223372036854775807"],
    "timeout": ["0.001", "0.001", "0.0001", "-1", "x", "nan", "inf", "1e300"],
    "increment": ["1", "-5", "2.5", "9223372036854775807", "x"],
    "longitude": ["13", "15", "179.99", "-180", "181", "x"], "latitude": ["38", "5", "-85", "86", "0"],
    "radius": ["200", "1000", "5", "0", "-1", "x"], "width": ["400", "20000", "-1"], "height": ["400", "5", "0"],
    "member1": ["a", "b", "none"], "member2": ["a", "c"], "group": ["g", "g", "new", "none"],
    "consumer": ["ann", "bob", "new"], "id": STREAM_IDS, "last-id": STREAM_IDS, "lastid": STREAM_IDS,
    "start": STREAM_IDS, "end": STREAM_IDS, "threshold": ["3", "0", "4-1", "x"], "entries-read": ["3", "-1", "-2"],
    "entries-added": ["3", "10", "-2"], "max-deleted-id": STREAM_IDS, "min-idle-time": ["0", "0", "100000", "x"],
    "ms": ["1000", "x"], "unix-time-milliseconds": ["100000", "4102444800000"],
}
SCORES = ["-inf", "+inf", "0", "1", "2", "(1", "(2", "3.5", "x"]
NAMES = ["-", "+", "[a", "(a", "[b", "(c", "[zz", "b"]

# Their answer is up to chance or to Redis' hash function.
RANDOM = {"hrandfield", "srandmember", "zrandmember", "spop", "randomkey"}
UNORDERED = {"keys", "sscan", "smembers", "sinter", "sunion", "sdiff", "hgetall", "hkeys", "hvals", "hscan", "zscan"}
# They tell of time, or of what is ours alone; or they wait.
LEFT_OUT = {"object", "wait", "migrate", "move", "dump", "restore", "restore-asking", "ttl", "pttl", "expiretime",
            "pexpiretime", "scan"}
# All that Redis has in these groups and our server lacks.
MISSING = {"migrate", "pfdebug", "pfselftest"}


class Caller:
    """Makes up calls of a command."""

    def __init__(self, rng, name, docs):
        self.rng, self.name, self.docs = rng, name, docs

    def call(self):
        argv = self.name.split("|")
        for argument in self.docs.get("arguments", []):
            argv += self.argument(argument)
        # At times one is wrong, missing or too many.
        if len(argv) > 1 and self.rng.random() < 0.1:
            at = self.rng.randrange(1, len(argv))
            argv[at:at + 1] = self.rng.choice([[], ["x"], [argv[at], argv[at]], ["-1"]])
        # By name, a range is defined where all scores are equal.
        by_name = "lex" in self.name or "BYLEX" in map(str.upper, argv)
        return ["names" if by_name and word in ("zset", "places") else word for word in argv]

    def argument(self, argument):
        flags = argument.get("flags", [])
        if "optional" in flags and (argument.get("token") == "BLOCK" or self.rng.random() < 0.6):
            return []
        times = self.rng.choice([1, 1, 2, 3]) if "multiple" in flags else 1
        token = [argument["token"]] if "token" in argument and argument["type"] != "pure-token" else []
        out = []
        for number in range(times):
            out += token if number == 0 or "multiple_token" in flags else []
            out += self.one(argument)
        return out

    def one(self, argument):
        kind, name = argument["type"], argument["name"]
        if kind == "pure-token":
            return [self.rng.choice([argument["token"], argument["token"].lower()])]
        if kind == "oneof":
            return self.argument({**self.rng.choice(argument["arguments"]), "flags": []})
        if kind == "block":
            return [word for inner in argument["arguments"] for word in self.argument(inner)]
        return [self.value(kind, name)]

    def value(self, kind, name):
        if kind == "key":
            return self.rng.choice(OF_GROUP.get(self.docs["group"], KEYS) if self.rng.random() < 0.8 else KEYS)
        if name in ("min", "max", "start", "stop") and kind != "integer":
            by_name = "lex" in self.name
            return self.rng.choice(NAMES if by_name else SCORES if self.name != "zrange" else INTEGERS + NAMES + SCORES)
        if name == "count" and self.name.endswith("scan"):
            return self.rng.choice(["100", "1000", "0", "x"])  # all at once: cursors differ
        if self.name in ("getrange", "substr"):
            return self.rng.choice(INTEGERS)  # their start and end are not stream ids
        if name in VALUES:
            return self.rng.choice(VALUES[name])
        if kind == "unix-time":
            return self.rng.choice(["4102444800", "4102444800000", "1", "x"])
        return self.rng.choice(NUMBERS if kind == "double" else INTEGERS)


def state():
    """What tells all about the keys."""
    calls = []
    for key in [*KEYS, *MEMBERS[:3]]:
        calls += [["TYPE", key], ["OBJECT", "ENCODING", key], ["GET", key], ["HGETALL", key], ["SMEMBERS", key],
                  ["LRANGE", key, "0", "-1"], ["ZRANGE", key, "0", "-1", "WITHSCORES"],
                  ["XINFO", "STREAM", key, "FULL"]]
    return [*calls, ["TTL", "hash"]]


def words_of(reply):
    return re.findall(r'[+:-]?"[^"]*"|[^\s\[\]{}]+', reply)


def timeless(reply):
    """Without what tells of the time at which a server was asked."""
    reply = re.sub(r'\b1[7-9]\d{11}(-\d+)?\b', "now", reply)
    return re.sub(r'("idle"(?:,|:) |"(?:ann|bob|new)", ):\d+', r"\1:idle", reply)


def unordered(argv):
    words = set(map(str.upper, argv))
    if argv[0].startswith("sort"):
        return "BY" in words  # what is equal by that comes in any order
    return argv[0] in UNORDERED or argv[0].startswith("geo") and not words & {"ASC", "DESC"}


def coordinates_as_doubles(reply):
    """Redis prints a coordinate with 17 decimals, and we print the same double with 17 digits."""
    return re.sub(r"\d+\.\d{12,}(e[+-]\d+)?", lambda number: repr(float(number[0])), reply)


def comparable(call, reply):
    if "HYLL" in reply:
        return reply[-20:]  # Redis keeps the last count in front
    if call[0] in ("SMEMBERS", "HGETALL"):
        return sorted(words_of(reply))
    if call[0] == "TTL" and not reply.startswith(":-"):
        return len(reply)  # the servers are asked one after the other
    if call[0] == "OBJECT":
        return re.sub('"(int|embstr|raw)"', "string", reply)  # by the value here, by its history there
    return timeless(reply)


class DataSurvey(BesideRedis):
    def test_every_command_with_every_option(self):
        ours, theirs = self.connect(self.port), self.connect(self.redis_port)
        docs = {name: described for name, described in self.docs().items() if described["group"] in GROUPS}
        known = set(re.findall(r'"([^"]+)"', ours.call([b"COMMAND", b"LIST"])))
        self.assertEqual({name.split("|")[0] for name in docs} - known, MISSING)
        names = sorted(name for name in docs if name.split("|")[0] not in LEFT_OUT | MISSING)
        self.assertGreater(len(names), 110)
        rng = random.Random(SEED)
        differences = []
        for protocol in ("2", "3"):
            for connection in (ours, theirs):
                connection.call([b"HELLO", protocol.encode()])
            for name in names:
                caller = Caller(rng, name, docs[name])
                for _ in range(CASES_PER_COMMAND):
                    argv = caller.call()
                    answers = [self.ask(connection, argv) for connection in (theirs, ours)]
                    if answers[0] != answers[1]:
                        differences.append(self.difference(argv, *answers))
        self.assertEqual(differences, [], f"{len(differences)}:\n" + "\n".join(differences[:60]))

    def docs(self):
        told = subprocess.run(["redis-cli", "-p", str(self.redis_port), "-3", "--json", "COMMAND", "DOCS"],
                              check=True, capture_output=True, text=True)
        docs = json.loads(told.stdout)
        for container in list(docs.values()):
            docs |= container.get("subcommands", {})
        return docs

    @staticmethod
    def ask(connection, argv):
        """The reply, and what all keys hold afterwards."""
        case = [["FLUSHALL"], *SETUP, argv, *state()]
        replies = connection.calls([[word.encode() for word in call] for call in case])[1 + len(SETUP):]
        reply, rest = timeless(replies[0]), replies[1:]
        if argv[0].startswith("geo"):
            reply = coordinates_as_doubles(reply)
        some = argv[0].startswith("geo") and "ANY" in map(str.upper, argv)
        failed = reply.startswith("-")
        if unordered(argv):
            reply = sorted(words_of(reply))
        if some and not failed:
            reply, rest = len(reply), []
        if argv[0].startswith("sort"):
            rest = []  # Redis changes the form of the sorted set that it reads
        if argv[0] in RANDOM and not failed:
            reply = len(words_of(reply))
            rest = [] if argv[0] == "spop" else rest
        return [reply, *(comparable(call, kept) for call, kept in zip(state(), rest))]

    @staticmethod
    def difference(argv, theirs, ours):
        calls = [argv, *state()]
        first = next(at for at, pair in enumerate(zip(theirs, ours)) if pair[0] != pair[1])
        told = [str(side[first])[:300] for side in (theirs, ours)]
        return f"{argv}: {' '.join(calls[first])[:80]}\n  redis {told[0]}\n  ours  {told[1]}"


if __name__ == "__main__":
    main()
