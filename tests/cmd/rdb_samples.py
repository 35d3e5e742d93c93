#!/usr/bin/env tests/run
"""Sample data for imports, and what a server holds.

usage: rdb_samples.py SERVER FILE

Saves the samples with a redis-server or valkey-server. That made the files in
tests/fuzz/corpus/rdb_file/ which are named after a server's version.
"""

import os
import shutil
import struct
import sys
from pathlib import Path

import redis

from support.processes import RedisServer

FAR_MS = 4_102_444_800_000  # in the year 2100
LIBRARY = b"#!lua name=samples\nredis.register_function('answer', function() return 42 end)"


def length(number):
    return b"\x81" + struct.pack(">Q", number)


def text(data):
    return length(len(data)) + data


def file_of_valkey(**hashes):
    """Each hash is a list of (field, value, expiry), with -1 for no expiry."""
    records = [b"\x16" + text(name.encode()) + length(len(fields))
               + b"".join(text(field) + text(value) + struct.pack("<q", expiry)
                          for field, value, expiry in fields)
               for name, fields in hashes.items()]
    return b"VALKEY080" + b"".join(records) + b"\xff" + bytes(8)


def client(port, db=0, **options):
    """Its replies are as the server sends them."""
    connection = redis.Redis("127.0.0.1", port, db, socket_timeout=60, **options)
    connection.response_callbacks.clear()
    return connection


def attempt(server, *words):
    """False if the server's version lacks the command."""
    try:
        server.execute_command(*words)
    except redis.ResponseError as error:
        if not str(error).startswith(("unknown command", "Invalid stream ID")):
            raise
        return False
    return True


def fill(port):
    """Each type in each of its encodings."""
    server = client(port)
    do = server.execute_command
    long = b"long " * 20
    do("MSET", "empty", "", "int8", -5, "int16", 1000, "int32", -70000, "int64", 2**40,
       "compressed", long, b"\xac\xed\x00\x05t\r\n\xff", bytes(range(256)), "", "no name")
    do("RPUSH", "list", "a", 1, -4000, 2**40, "", long)
    do("RPUSH", "long list", *(b"%d" % i + long for i in range(100)))
    do("SADD", "integers", 1, -2, 70000)
    do("SADD", "set", "a", "b", 3)
    do("SADD", "wide set", "a", long)
    do("HSET", "hash", "a", 1, "b", "")
    do("HSET", "wide hash", "a", 1, "b", long)
    do("ZADD", "scores", 1, "a", 0.1, "b", "-inf", "c", 1e300, 4)
    do("ZADD", "wide scores", 1, "a", "inf", long, -2.5, "c")
    do("PFADD", "counter", "a", "b", "c")
    do("GEOADD", "places", 13.36, 38.11, "Palermo")
    for name in ("int8", "list", "hash"):
        do("PEXPIREAT", name, FAR_MS)
    fill_streams(do)
    client(port, 1).execute_command("RPUSH", "jobs", "a")
    client(port, 15).execute_command("SET", "list", "a string here")
    attempt(server, "FUNCTION", "LOAD", LIBRARY)
    # These two keep the encoding of a hash whose fields expire.
    for name, value in (("persisted", "v"), ("wide persisted", long)):
        do("HSET", name, "f", value, "g", 2)
        if attempt(server, "HPEXPIREAT", name, FAR_MS, "FIELDS", 1, "f"):
            do("HPERSIST", name, "FIELDS", 1, "f")


def fill_streams(do):
    for i in range(1, 121):
        do("XADD", "stream", f"{i}-{i % 3}", *(("a", i) if i % 10 else ("b", "x", "c", "y")))
    do("XGROUP", "CREATE", "stream", "idle", "$")
    do("XGROUP", "CREATE", "stream", "busy", 0)
    do("XGROUP", "CREATECONSUMER", "stream", "busy", "waiting")
    do("XREADGROUP", "GROUP", "busy", "ada", "COUNT", 3, "STREAMS", "stream", ">")
    do("XCLAIM", "stream", "busy", "bob", 0, "2-2", "RETRYCOUNT", 7)
    do("XDEL", "stream", "1-1", "120-0")  # the first stays pending
    do("XGROUP", "CREATE", "no entries", "group", "$", "MKSTREAM")


def fill_expiring_fields(port):
    """If the server has them."""
    server = client(port, 2)
    for name, value in (("field expiry", 1), ("wide field expiry", "x" * 100)):
        server.execute_command("HSET", name, "f", value)
        if not attempt(server, "HPEXPIREAT", name, FAR_MS, "FIELDS", 1, "f"):
            server.execute_command("DEL", name)


def fill_unsupported(port):
    """What SynchroDB cannot hold, as far as the server has it. Returns the keys' names."""
    server = client(port, 2)
    stream = [("XADD", "1-1", "a", 1), ("XGROUP CREATE", "g", 0),
              ("XCLAIM", "g", "c", 0, "1-1", "FORCE")]
    recipes = {
        "vectors": [("VADD", "VALUES", 2, 1, 1, "e")],
        "array": [("ARSET", 0, "text", 1, 3.5, "x" * 30), ("ARINSERT", "y")],
        "released": [*stream, ("XNACK", "g", "FAIL", "IDS", 1, "1-1")],
        "producers": [("XADD", "IDMP", "p", "i", "*", "a", 1)],
    }
    names = []
    for name, commands in recipes.items():
        if all(attempt(server, command, name, *words) for command, *words in commands):
            names.append(name)
        else:
            server.execute_command("DEL", name)
    return names


def pairs(flat):
    return dict(zip(flat[::2], flat[1::2]))


def stream_of(do, name):
    groups = {}
    for group in map(pairs, do("XINFO", "GROUPS", name)):
        consumers = sorted(pairs(one)[b"name"]
                           for one in do("XINFO", "CONSUMERS", name, group[b"name"]))
        pending = [(entry, owner, deliveries) for entry, owner, _, deliveries
                   in do("XPENDING", name, group[b"name"], "-", "+", 10**9)]
        groups[group[b"name"]] = (group[b"last-delivered-id"], consumers, pending)
    last_id = pairs(do("XINFO", "STREAM", name))[b"last-generated-id"]
    return do("XRANGE", name, "-", "+"), last_id, groups


def contents(port, databases=range(16)):
    """Type, value and expiry by (database, name), read with each type's own commands."""
    readers = {
        b"string": lambda do, name: do("GET", name),
        b"list": lambda do, name: do("LRANGE", name, 0, -1),
        b"set": lambda do, name: set(do("SMEMBERS", name)),
        b"hash": lambda do, name: pairs(do("HGETALL", name)),
        b"zset": lambda do, name: {member: float(score) for member, score
                                   in pairs(do("ZRANGE", name, 0, -1, "WITHSCORES")).items()},
        b"stream": stream_of,
    }
    found = {}
    for database in databases:
        do = client(port, database).execute_command
        for name in do("KEYS", "*"):
            kind = do("TYPE", name)
            found[database, name] = (kind, readers[kind](do, name), expiry_of(do, name))
    return found


def expiry_of(do, name):
    try:
        return do("PEXPIRETIME", name)
    except redis.ResponseError:  # Redis 6 lacks it, so FAR_MS has to stand for every expiry
        return -1 if do("PTTL", name) < 0 else FAR_MS


def save(program, file):
    with RedisServer(program=os.path.abspath(shutil.which(program) or program)) as server:
        fill(server.port)
        fill_expiring_fields(server.port)
        print("unsupported:", fill_unsupported(server.port))
        client(server.port).execute_command("SAVE")
        Path(file).write_bytes((server.folder / "dump.rdb").read_bytes())


if __name__ == "__main__":
    save(*sys.argv[1:])
