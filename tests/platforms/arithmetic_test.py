#!/usr/bin/python3
"""A server computes the same bytes as release e963e3c1 on x86-64, so that replicas cannot diverge.

usage: arithmetic_test.py SERVER [--record]

--record freezes the replies of the families that have none yet.
"""

import gzip
import json
import socket
import sys
import tempfile
import unittest
from pathlib import Path

from arithmetic_cases import FAMILIES, commands_of, lua_of_x86_64

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench/peers"))
from servers import SynchroDb  # noqa: E402
from wire import ServerError, read_resp_reply, resp_call, resp_request  # noqa: E402

FROZEN = Path(__file__).resolve().parents[1] / "data/arithmetic.json.gz"


class OneNode(SynchroDb):
    nodes = 1


def replies_of(server):
    """By family, and the architecture that the server wrote its data folder for."""
    OneNode.program = str(Path(server).resolve(strict=True))
    with tempfile.TemporaryDirectory() as folder:
        node = OneNode(folder)
        try:
            node.start()
            replies = {family.__name__: ask(node.ports[0], commands_of(family))
                       for family in FAMILIES}
        finally:
            node.stop()
        identity = (Path(folder) / "node-1/data/node-identity").read_text()
    return replies, "arm64" if "\narchitecture arm64\n" in identity else "x86-64"


def ask(port, commands):
    resp_call(port, "FLUSHALL", timeout=60)
    replies = []
    with socket.create_connection(("127.0.0.1", port), 60) as connection:
        stream = connection.makefile("rb")
        connection.sendall(b"".join(resp_request(*command) for command in commands))
        for _ in commands:
            try:
                replies.append(repr(read_resp_reply(stream)))
            except ServerError as error:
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
