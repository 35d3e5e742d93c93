#!/usr/bin/env tests/run
"""A server computes the same bytes as release e963e3c1 on x86-64, so that replicas cannot diverge.

usage: arithmetic_test.py SERVER [--record]

--record freezes the replies of the families that have none yet.
"""

import gzip
import json
import sys
import unittest
from pathlib import Path

from arithmetic_cases import FAMILIES, commands_of, lua_of_x86_64
from support.cluster import Binaries, EmptyCluster
from support.resp import ReplyError, encode

FROZEN = Path(__file__).resolve().parents[1] / "data/arithmetic.json.gz"


def replies_of(server):
    """By family, and the architecture that the server wrote its data folder for."""
    with EmptyCluster(1, Binaries(server)) as cluster:
        node = cluster.nodes[1]
        replies = {family.__name__: ask(node, commands_of(family)) for family in FAMILIES}
        identity = (node.data / "node-identity").read_text()
    return replies, "arm64" if "\narchitecture arm64\n" in identity else "x86-64"


def ask(node, commands):
    replies = []
    with node.client(timeout=60) as client:
        client.call("FLUSHALL")
        client.send(b"".join(encode(*command) for command in commands))
        for _ in commands:
            try:
                reply = client.reply()
                # The frozen replies have simple strings as bytes.
                replies.append(repr(reply.encode() if isinstance(reply, str) else reply))
            except ReplyError as error:
                replies.append(str(error))
    return replies


def frozen():
    return json.loads(gzip.decompress(FROZEN.read_bytes())) if FROZEN.exists() else {}


class Arithmetic(unittest.TestCase):
    def test_replies_are_those_of_the_release(self):
        replies, architecture = replies_of(SERVER)
        for family in FAMILIES:
            if family is lua_of_x86_64 and architecture != "x86-64":
                continue
            name = family.__name__
            cases = zip(commands_of(family), frozen()[name], replies[name], strict=True)
            wrong = [f"{' '.join(map(str, command))[-150:]}: {got[:200]}, not {wanted[:200]}"
                     for command, wanted, got in cases if got != wanted]
            with self.subTest(name):
                self.assertFalse(len(wrong), "replies differ:\n" + "\n".join(wrong[:20]))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    SERVER = sys.argv.pop(1)
    if sys.argv[1:] == ["--record"]:
        text = json.dumps(replies_of(SERVER)[0] | frozen(), indent=0)
        FROZEN.write_bytes(gzip.compress(text.encode(), mtime=0))
    else:
        unittest.main()
