"""Debian's redis-server and a node of ours, side by side, and their replies as text."""

import re
import socket
import sys
import tempfile
import time
import unittest
from pathlib import Path

from support import ClusterTest, resp_call

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench/peers"))
from processes import Process, free_ports  # noqa: E402
from wire import resp_request  # noqa: E402


class Connection:
    """Replies as the text in which tests/data keeps them.

    That text is the same for some types. With `strict`, no two types read alike: a set is ~[…], a
    push >[…], a verbatim string ="txt:…", and RESP3's null is _, while nil and nil-array are those
    of RESP2.
    """

    def __init__(self, port, strict=False):
        self.strict = strict
        self.socket = socket.create_connection(("127.0.0.1", port), 30)
        self.file = self.socket.makefile("rb")
        self.address = "%s:%d" % self.socket.getsockname()
        self.id = self.call([b"CLIENT", b"ID"])[1:]

    def close(self):
        self.file.close()
        self.socket.close()

    def call(self, argv):
        self.socket.sendall(resp_request(*argv))
        return self.read()

    def calls(self, commands):
        self.socket.sendall(b"".join(resp_request(*argv) for argv in commands))
        return [self.read() for _ in commands]

    def read(self):
        line = self.file.readline()[:-2]
        if not line:
            return "closed"
        kind, rest = line[:1], line[1:]
        if kind in b"+-":
            return kind.decode() + quote(rest)
        if kind in b":,#(":
            return kind.decode() + rest.decode()
        if kind == b"_":
            return "_" if self.strict else "nil"
        if kind == b"$":
            return "nil" if rest == b"-1" else quote(self.file.read(int(rest) + 2)[:-2])
        if kind == b"=":
            data = self.file.read(int(rest) + 2)[:-2]
            return "=" + quote(data) if self.strict else quote(data[4:])
        if kind == b"*" and rest == b"-1":
            return "nil-array"
        if kind in b"*~>":
            mark = kind.decode() if self.strict and kind != b"*" else ""
            return mark + "[" + ", ".join([self.read() for _ in range(int(rest))]) + "]"
        if kind != b"%":
            raise ValueError(f"not a reply: {line!r}")
        pairs = [self.read() + ": " + self.read() for _ in range(int(rest))]
        return "{" + ", ".join(pairs) + "}"


ESCAPED = re.compile(rb'[^ !#-\[\]-~]')  # what cannot be printed, the quote and the backslash


def quote(data):
    return '"' + ESCAPED.sub(lambda found: b"\\x%02x" % found[0][0], data).decode() + '"'


class BesideRedis(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="synchrodb-survey-")
        cls.addClassCleanup(folder.cleanup)
        ours, rpc, http, theirs = free_ports(4)
        cls.port, cls.redis_port = ours, theirs
        commands = {
            "ours": [ClusterTest.server, "--port", ours, "--rpc-port", rpc, "--http-port", http,
                     "--persistence", "none"],
            "redis": ["redis-server", "--port", theirs, "--save", "",
                      "--enable-debug-command", "yes"],
        }
        for name, command in commands.items():
            process = Process(command, Path(folder.name) / name)
            process.start()
            cls.addClassCleanup(process.stop)
        for port in (ours, theirs):
            deadline = time.monotonic() + 30
            while True:
                try:
                    resp_call(port, "SET", "ready", "1")
                    break
                except Exception:
                    if time.monotonic() > deadline:
                        raise
                    time.sleep(0.02)

    def connect(self, port, strict=False):
        connection = Connection(port, strict)
        self.addCleanup(connection.close)
        return connection
