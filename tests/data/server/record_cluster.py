#!/usr/bin/env tests/run
"""Adds a cluster with users and limited copies to the fixtures that record.py has written. Run it
once, with the release's own programs:

    tests/data/server/record_cluster.py 0.4.0 --server … --cli …

    cluster.tar.gz  the folders of four killed nodes, each with snapshots and a log after them
    cluster-backup  of that cluster, taken with the snapshots
    cluster.json    its addresses and groups, and what the release answered from each of the two
"""

import argparse
import hashlib
import json
import sys
import tarfile
from pathlib import Path

from support.cluster import Binaries, LocalCluster
from support.released_cluster import answers, placement

HERE = Path(__file__).resolve().parent


FAR_AWAY = 4_102_444_800_000  # 2100-01-01, in milliseconds
OPTIONS = {"wal-segment-mb": 1, "groups": 3, "copies": 2}
TAGS = ("{a}", "{b}", "{c}")  # one in each group
LIBRARY = "#!lua name=lib\nredis.register_function('echo', function(keys) return keys[1] end)"
SCRIPT = "return redis.call('GET', KEYS[1])"
LARGE = 300  # elements; too many for a compact encoding

USERS = {
    "first": ["SETUSER reports on >reports-secret >spare %R~first:* +@read -hget",
              "SETUSER worker on >worker-secret &news:* +publish (+set ~jobs:*)",
              "SETUSER retired off >retired-secret ~* +@all",
              "SETUSER visitor on >visitor-secret ~* +get",
              "SETUSER default resetkeys resetchannels -@all +set ~harness:*"],
    "second": ["DELUSER visitor", "SETUSER reports <spare %R~second:*",
               "SETUSER late on >late-secret ~* +get"],
}


def writes(key):
    """A value of each type, under names that begin with `key`."""
    numbered = [word for n in range(LARGE) for word in (n, f"member {n}")]
    return [
        ["SET", f"{key}string", f"value of {key}", "PXAT", FAR_AWAY],
        ["SET", f"{key}gone", 1], ["DEL", f"{key}gone"], ["SET", f"{key}expired", 1, "PXAT", 1],
        ["RPUSH", f"{key}list", *range(LARGE)], ["LPOP", f"{key}list"],
        ["HSET", f"{key}hash", "field", "value", "other", 2], ["HSET", f"{key}map", *numbered],
        ["SADD", f"{key}integers", 1, 2, 3], ["SADD", f"{key}set", *numbered],
        ["ZADD", f"{key}ranks", 1.5, "a", "-inf", "b"], ["ZADD", f"{key}board", *numbered],
        ["PFADD", f"{key}visitors", *range(LARGE)], ["SETBIT", f"{key}bits", 70, 1],
        ["GEOADD", f"{key}places", 13.361389, 38.115556, "Palermo"],
        ["XADD", f"{key}stream", "1-1", "a", 1], ["XADD", f"{key}stream", "2-1", "b", 2],
        ["XGROUP", "CREATE", f"{key}stream", "readers", 0],
        ["XREADGROUP", "GROUP", "readers", "one", "COUNT", 1, "STREAMS", f"{key}stream", ">"],
        ["EVAL", SCRIPT, 1, f"{key}string"],
        ["HPEXPIREAT", f"{key}hash", FAR_AWAY, "FIELDS", 1, "other"],
        ["HPEXPIREAT", f"{key}map", FAR_AWAY + 1, "FIELDS", 2, 77, 78],
        ["HPERSIST", f"{key}map", "FIELDS", 1, 78], ["HPEXPIREAT", f"{key}map", 1, "FIELDS", 1, 79],
        ["EVAL", "return server.call('SET', KEYS[1], 'by server.call')", 1, f"{key}scripted"],
        ["SELECT", 5], ["SET", f"{key}string", "of database 5"], ["SELECT", 0]]


def reads(key):
    return [
        ["GET", f"{key}string"], ["PEXPIRETIME", f"{key}string"],
        ["EXISTS", f"{key}gone", f"{key}expired"],
        ["LLEN", f"{key}list"], ["LRANGE", f"{key}list", -2, -1],
        ["HMGET", f"{key}hash", "field", "other"], ["HLEN", f"{key}map"], ["HGET", f"{key}map", 77],
        ["SMEMBERS", f"{key}integers"], ["SCARD", f"{key}set"],
        ["SMISMEMBER", f"{key}set", "member 77", "nobody"],
        ["ZRANGE", f"{key}ranks", 0, -1, "WITHSCORES"], ["ZRANK", f"{key}board", "member 77"],
        ["PFCOUNT", f"{key}visitors"], ["BITPOS", f"{key}bits", 1],
        ["GEOHASH", f"{key}places", "Palermo"],
        ["XRANGE", f"{key}stream", "-", "+"], ["XPENDING", f"{key}stream", "readers"],
        ["EVALSHA", hashlib.sha1(SCRIPT.encode()).hexdigest(), 1, f"{key}string"],
        ["FCALL", "echo", 1, key], ["GET", f"{key}scripted"],
        ["HPEXPIRETIME", f"{key}hash", "FIELDS", 2, "field", "other"],
        ["HPEXPIRETIME", f"{key}map", "FIELDS", 3, 77, 78, 79],
        ["SELECT", 5], ["GET", f"{key}string"], ["SELECT", 0]]


def pipelined_keys(stage):
    return [f"{stage}:{tag}pipelined:{n}" for n in range(20) for tag in TAGS]


def questions(*stages):
    """Each list is for a connection of its own, which begins as the default user."""
    data = [words for stage in stages for tag in TAGS for words in reads(f"{stage}:{tag}")]
    data += [["MGET", *pipelined_keys(stage)] for stage in stages]
    attempts = [["GET", "first:{a}string"], ["GET", "second:{b}string"],
                ["HGET", "first:{c}hash", "field"], ["PUBLISH", "news:1", "x"],
                ["PUBLISH", "other", "x"], ["SET", "jobs:1", "x", "XX"], ["SET", "k", "x", "XX"]]
    logins = [("reports", "spare"), ("reports", "wrong"),
              *((name, f"{name}-secret")
                for name in ("reports", "worker", "retired", "visitor", "late"))]
    return [[["AUTH", "admin", "admin-secret"], ["ACL", "LIST"], ["DBSIZE"], *data], attempts,
            *([["AUTH", *login], *attempts] for login in logins)]


def write(client, stage):
    for change in USERS[stage]:
        client.call("ACL", *change.split())
    for tag in TAGS:
        for words in writes(f"{stage}:{tag}"):
            client.call(*words)
    # A pipeline over all groups is committed in stages.
    client.pipeline([("SET", key, n) for n, key in enumerate(pipelined_keys(stage))])


def record(node, *stages):
    return [list(zip(asked, answers(node, asked))) for asked in questions(*stages)]


def anonymous(entry):
    entry.uid = entry.gid = entry.mtime = 0
    entry.uname = entry.gname = ""
    return entry


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("version")
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    arguments = parser.parse_args()
    target = HERE / arguments.version
    if (target / "cluster.json").exists():
        sys.exit(f"{target} has its cluster already: it is frozen")
    binaries = Binaries(arguments.server, arguments.cli)
    with LocalCluster(4, binaries, OPTIONS, fault_injection=False) as cluster:
        node = cluster.nodes[1]
        node.call("ACL", "SETUSER", "admin", "on", ">admin-secret", "~*", "&*", "+@all")
        client = node.client()
        client.call("AUTH", "admin", "admin-secret")
        client.call("FUNCTION", "LOAD", LIBRARY)
        subscriber = cluster.nodes[2].client()  # the replicated state counts it
        subscriber.call("AUTH", "admin", "admin-secret")
        subscriber.call("SUBSCRIBE", "of-the-recording")
        write(client, "first")
        cluster.drain(4)
        for each in cluster.nodes.values():
            each.cli("cluster", "snapshot")
        node.cli("cluster", "backup", target / "cluster-backup")
        contents = {"options": OPTIONS, "backup": record(node, "first")}
        write(client, "second")
        cluster.move_slots(0, 3999, group=4)
        contents["folders"] = record(node, "first", "second")
        contents["placement"] = placement(node)
        contents["addresses"] = {each.id: [each.rpc, each.address]
                                 for each in cluster.nodes.values()}
        cluster.kill(*cluster.nodes)
        with tarfile.open(target / "cluster.tar.gz", "w:gz") as tar:
            for each in cluster.nodes.values():
                tar.add(each.data, str(each.id), filter=anonymous)
    (target / "cluster.json").write_text(json.dumps(contents, separators=(",", ":")) + "\n")


if __name__ == "__main__":
    main()
