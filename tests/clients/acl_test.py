#!/usr/bin/env tests/run
"""ACL rules, compared with Debian's redis-server 7.0.

usage: acl_test.py SERVER
"""

import random
import re
import shlex

from beside_redis import BesideRedis
from clients_support import main

RULES = """
    +@all -@all +@read +@write -@write +@fast -@slow -@dangerous +@string +@list +@keyspace +@pubsub
    +@scripting +@stream +@transaction +@connection -@admin +get -get +set -del +eval +client
    -client|id +client|getname +xinfo|stream -object allcommands ~a* ~b %R~b* %W~b* %RW~c
    %R~* ~* allkeys
    resetkeys resetkeys &news &n* &* resetchannels resetchannels clearselectors
""".split() + ["(+@all ~c)", "(+@read %R~*)", "(+publish &x)"]
CALLS = [
    "get a", "get b1", "set b1 v", "set b1 v get", "mget a c", "mset a 1 b 2",
    "del a c", "strlen b1",
    "copy b1 a", "rename a b1", "lpush b1 x", "lpop b1", "blmove a b left left 0",
    "sort a store b1",
    "zunionstore b1 2 a c", "xread streams a b1 0 0", "xinfo stream c", "xgroup create b1 g 0",
    "bitfield b1 get u8 0", "georadius a 0 0 1 km store b1", "eval s 1 b1", "eval_ro s 1 b1",
    "script load s", "function list", "publish news m", "spublish x m", "subscribe news note",
    "psubscribe n*", "psubscribe ne*", "unsubscribe x", "watch c", "multi", "keys *", "flushall",
    "client id", "client getname", "config get x", "object encoding c", "memory usage b1", "ping",
    "auth x", "select 1", "acl whoami", "acl list",
]

# A line that begins with "user" is sent by the user's connection.
TRANSCRIPT = """
    acl setuser ann
    acl getuser ann
    user auth ann secret
    acl setuser ann on >secret >other ~a* %R~r &news +get
    acl getuser ann
    acl list
    acl users
    user auth ann wrong
    user auth nobody secret
    user auth ann secret
    user get a
    user get b
    user set a 1
    acl setuser ann <other <other
    acl setuser ann #abc
    acl setuser ann +nosuch
    acl setuser ann +@nosuch
    acl setuser ann +client|nosuch
    acl setuser ann bogus
    acl setuser ann %X~a
    acl setuser ann (+get ~b
    acl setuser ann (on)
    acl setuser ann allkeys ~b
    acl setuser 'a b'
    acl getuser ann
    acl setuser ann (+set ~s*) +select|1
    user set s 1
    user get s
    user select 2
    user select 1
    acl setuser ann +@all -flushall -incr clearselectors
    user acl whoami
    user publish other m
    user multi
    user set a 1
    user set b 1
    user exec
    user get a
    user eval "return redis.call('get', 'r')" 0
    user eval "return redis.call('set', 'r', 1)" 0
    user eval "return redis.pcall('incr', 'a')" 0
    user eval_ro "return redis.pcall('get', 'b')" 0
    user eval "return redis.pcall('publish', 'other', 'm')" 0
    user eval "return {redis.acl_check_cmd('get', 'a'), redis.acl_check_cmd('get', 'b')}" 0
    acl setuser bob on >word ~b* +@all -hset -echo
    multi
    set a 1
    eval "return redis.pcall('get', 'a')" 0
    auth bob word
    set a 2
    set b 2
    hset b f v
    acl whoami
    echo hello
    eval "return redis.pcall('get', 'a')" 0
    auth ann wrong
    get a
    auth ann secret
    client getname
    get b
    auth default any
    eval "return redis.pcall('get', 'b')" 0
    exec
    multi
    auth bob word
    get a
    exec
    acl whoami
    auth default any
    user multi
    user auth default any
    user eval "return redis.pcall('get', 'b')" 0
    user auth ann secret
    user exec
    user multi
    user auth default any
    user get b
    user exec
    acl deluser bob
    acl setuser ann off
    user get a
    user auth ann secret
    acl dryrun ann get
    acl dryrun ann nosuch
    acl dryrun nobody get a
    acl genpass 0
    acl deluser default
    user subscribe news
    acl setuser ann resetchannels
    client kill user ann
    acl deluser ann nobody
    client kill user ann
"""


class Acl(BesideRedis):
    def pair(self):
        return [self.connect(port) for port in (self.port, self.redis_port)]

    def test_a_transcript(self):
        admins, users = self.pair(), self.pair()
        for line in TRANSCRIPT.strip().splitlines():
            words = shlex.split(line)
            connections, words = (users, words[1:]) if words[0] == "user" else (admins, words)
            with self.subTest(line):
                self.assertEqual(*(connection.call(words) for connection in connections))

    def test_random_rules_allow_the_same_calls(self):
        draw = random.Random(7)
        admins = self.pair()
        for admin in admins:
            self.addCleanup(admin.call, ["acl", "deluser", "drawn"])
        verdicts = set()
        for _ in range(150):
            rules = ["reset", *draw.choices(RULES, k=draw.randint(2, 10))]
            commands = [["acl", "setuser", "drawn", rule] for rule in rules]
            commands += [["acl", "dryrun", "drawn", *call.split()] for call in CALLS]
            for command, *replies in zip(commands, *(admin.calls(commands) for admin in admins)):
                # Of several keys that are denied, either may be named.
                ours, theirs = (re.sub("'[^']*' (key|channel)", r"\1", reply) for reply in replies)
                self.assertEqual(ours, theirs, (rules, command))
                verdicts.add(ours.split()[-1])
        self.assertLessEqual({'+"OK"', 'command"', 'key"', 'channel"'}, verdicts)


if __name__ == "__main__":
    main()
