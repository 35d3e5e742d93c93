"""What the simulator refuses is recorded, and excuses only the violations that it may have caused."""

import os
import socket
import struct
import subprocess
import sys
from pathlib import Path

import pytest
import synchrodb as sdb
from app_deployed_test import runs, write  # noqa: F401 (a fixture)
from synchrodb.guests import traced
from traced_test import python, refusals_of, run, simulate

# flake8: noqa: F811
pytestmark = pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())

PRELUDE = """
import contextlib, ctypes, os, socket, sys, time
from socket import socket as Socket, AF_PACKET, AF_UNIX, SOCK_DGRAM
libc = ctypes.CDLL(None, use_errno=True)
def c(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "a call of the C library")
def attempt(code):
    with contextlib.suppress(OSError):
        exec(code)
def new(name):
    return os.open(name, os.O_RDWR | os.O_CREAT)
"""

#: Each works on Linux, given a network and the permission. With the words that name its refusal.
REFUSED = {
    "c(libc.fallocate(new('a'), 8, ctypes.c_long(0), ctypes.c_long(9)))": "fallocate with mode 8",
    "os.setxattr(new('a'), 'security.label', b'7')": "the attribute security.label",
    "c(libc.msgget(0, 0o600))": "msgget",
    "new('/run/a'); os.rename('/run/a', 'moved')": "of /run/a",
    "os.utime('/etc/hostname')": "a change of the real file /etc/hostname",
    "open('/proc/net/arp')": "/proc/net/arp",
    "open(f'/proc/{os.getpid()}/schedstat')": "/schedstat",
    "os.stat('/sys/class/block')": "/sys/class/block",
    "open('/dev/kmsg')": "/dev/kmsg",
    "Socket(AF_PACKET)": "sockets of the family 17",
    "Socket().connect(('192.0.2.1', 9))": "a connection to 192.0.2.1",
    "Socket().bind(('192.0.2.1', 9))": "the address 192.0.2.1",
    "Socket(socket.AF_INET6).connect(('2001:db8::1', 9))": "IPv6 beyond the machine",
    "Socket(type=SOCK_DGRAM).sendto(b'x', ('192.0.2.1', 9))": "a datagram to 192.0.2.1",
    "Socket(type=SOCK_DGRAM).setsockopt(0, socket.IP_ADD_MEMBERSHIP, bytes(8))": "multicast",
    "Socket(AF_UNIX).connect('/run/other.sock')": "the Unix socket /run/other.sock"}


@pytest.mark.parametrize("code", REFUSED)
def test_an_error_that_linux_would_not_give_is_recorded(code):
    world = simulate(f"{PRELUDE}try: exec({code!r})\nexcept OSError: print('failed', flush=True)\n"
                     "time.sleep(99)", seconds=1)
    assert world.lines() == ["failed"]
    assert any(kind == "refused" and REFUSED[code] in text and not text.startswith("habit")
               for _, _, kind, text in world.events), world.events


def test_an_error_that_linux_gives_too_is_not_recorded():
    ending = run(*python(PRELUDE + """
for code in ("open('absent')", "open('/proc/99999/stat')", "open('/proc/self/absent')",
             "os.getxattr(new('a'), 'user.epoch')",
             "os.listxattr('absent')", "open('/dev/shm/absent')", "os.mkdir('/etc')"):
    try:
        exec(code)
    except OSError as error:
        print(error.errno)
os.write(new("/tmp/from"), b"abc")
print(os.listxattr("a"), os.sendfile(new("/tmp/to"), new("/tmp/from"), 0, 9))
"""))
    assert (ending.output.split(), refusals_of(ending)) == ("2 2 2 61 2 2 17 [] 3".split(), [])


# ---- Servers.

#: Keeps a list in a file. Its arguments are code for its start and for each request.
SERVER = PRELUDE + """
host, port, at_start, at_request = sys.argv[1:]
path, is_restart, began = "list", os.path.exists("started"), time.monotonic()
os.fsync(new("started"))
exec(at_start)
file, listener = new(path), socket.create_server((host, int(port)))
while True:
    with listener.accept()[0] as client, contextlib.suppress(ConnectionError):
        if (line := client.makefile("rb").readline()).endswith(b"\\n"):
            age = time.monotonic() - began
            exec(at_request)
            os.pwrite(file, line[:-1], os.fstat(file).st_size)
            os.fsync(file)
            client.sendall(os.pread(file, 1 << 20, 0) + b"\\n")
"""


class ListClient(sdb.KeyValueClient):
    def ask(self, suffix):
        host, port = self.address.split(":")
        with socket.create_connection((host, int(port)), self.timeout) as connection:
            connection.sendall(f"{suffix}\n".encode())
            reply = connection.makefile().readline()
        if not reply.endswith("\n"):
            raise OSError("the reply is cut off")
        return reply[:-1]

    def append(self, key, suffix):
        self.ask(suffix)

    def read(self, key, consistency):
        return self.ask("") or None


class ListServer(sdb.Cluster):
    client_type = ListClient

    def command(self, node):
        return [sys.executable, "-I", "-S", "-c", SERVER, node.host, node.port,
                self.options["start"], self.options["request"]]


def judge(start="", request="", **test):
    test = sdb.Test(nodes=1, time_limit=4, workload=sdb.workloads.set(rate=10), **test)
    return test.simulate(0, system=ListServer(1, options={"start": start, "request": request}))


OUTAGE = sdb.nemesis.power_outage(at=1.5)
FORGET = "os.ftruncate(new('list'), 0)"
LATE_EXIT = "age < 2 or sys.exit(5)"


@pytest.mark.parametrize("start, serving, nemesis, violated, named", [
    (f"os.system('echo setup | cat'); os.fsync(new('/tmp/lock')); {FORGET}", "", OUTAGE, "set",
     "a sync of /tmp/lock"),
    (FORGET, "libc.msgget(0, 0)", OUTAGE, "set", "msgget"),
    ("path = '/tmp/list'", "age < 2 or os.ftruncate(file, 0)", None, "set", "a sync of /tmp/list"),
    ("libc.msgget(0, 0)", LATE_EXIT, None, "node-exit", "msgget"),
    ("", f"attempt('Socket(AF_PACKET)'); {LATE_EXIT}", None, "node-exit", "family 17"),
    ("attempt('Socket(AF_PACKET)'); is_restart and sys.exit(5)", "", OUTAGE, "node-exit", "family 17"),
    ("attempt(\"open(f'/proc/{os.getpid()}/schedstat')\"); is_restart and time.sleep(999)", "", OUTAGE,
     "liveness", "/proc/PID/schedstat")])
def test_a_refusal_that_cannot_have_caused_a_violation_stands_beside_it(start, serving, nemesis,
                                                                        violated, named):
    found = judge(start, serving, nemesis=nemesis)
    assert found.violated == violated, found.detail
    assert named in found.detail.partition("the simulator refused: ")[2]


@pytest.mark.parametrize("start, serving, nemesis, named", [
    ("path = '/tmp/list'", "", OUTAGE, "a sync of /tmp/list"),
    ("", "age < 2 or Socket(AF_PACKET)", None, "family 17"),
    ("", "age < 2 or open('/sys/fs/cgroup/memory.max')", None, "/sys/fs/cgroup/memory.max"),
    ("attempt('Socket(AF_PACKET)')", "age < 2 or Socket(AF_PACKET)", None, "family 17"),
    ("is_restart and open('/proc/net/arp')", "", OUTAGE, "/proc/net/arp"),
    ("if is_restart: attempt('Socket(AF_PACKET)'); time.sleep(999)", "", OUTAGE, "family 17"),
    ("", f"age < 0.3 or libc.msgget(0, 0); {LATE_EXIT}", None, "msgget")])
def test_a_refusal_that_may_have_caused_a_violation_excuses_it(start, serving, nemesis, named):
    found = judge(start, serving, nemesis=nemesis)
    reasons, explained, _ = found.detail.partition("That may explain a violation")
    assert found.verdict == "unknown" and explained and named in reasons, found.detail


def test_a_server_that_cannot_start_is_told_all_that_was_refused():
    with pytest.raises(sdb.Error, match="the simulator refused: .*/sys/fs/cgroup/cpu.max"):
        judge("open('/sys/fs/cgroup/cpu.max')")


# ---- Applications.

@pytest.mark.parametrize("code, verdict", [
    ("attempt('Socket(AF_PACKET)'); r.incr('n'); assert False", "violation"),
    ("r.incr('n'); attempt('Socket(AF_PACKET)'); [r.incr('n') for _ in range(9)]; assert False",
     "violation"),
    ("r.incr('n'); print('Read-only file system'); open('/absent/proc/file')", "violation"),
    ("r.incr('n'); attempt('Socket(AF_PACKET)'); assert False", "unknown"),
    ("try: open('/sys/fs/cgroup/cpu.max')\nfinally: [r.incr('n') for _ in range(9)]", "unknown")])
def test_an_application_is_excused_only_by_a_probe_that_it_has_not_survived(write, code, verdict):
    found, = runs(write(f"os.system('true')\n{PRELUDE}\n{code}"))
    assert found.verdict == verdict and "under the supervisor" in found.detail, found.detail


# ---- The sandbox.

def test_tmp_is_copy_on_write_whatever_is_mounted_below_it():
    prepare = """mount -t tmpfs none /tmp; cd /tmp; mkdir -p 'a b/volume' 'a b/plain' other
        mount -t tmpfs none 'a b/volume'; head -c 2000000 /dev/zero >large; ln -s other link
        for each in . 'a b' 'a b/volume' 'a b/plain' other; do echo old >"$each/file"; done"""
    change = """cd /tmp; for each in . 'a b' 'a b/volume' 'a b/plain' link; do
        echo new >>"$each/file"; mktemp -p "$each" >/dev/null; cat "$each/file"; done; : >large"""
    tester = ("import sys, traced_test; ending = traced_test.run('sh', '-ec', sys.argv[1])\n"
                "print(ending.output, traced_test.refusals_of(ending))")
    paths = [Path(__file__).parent, *map(Path, sys.path)]
    if any(each.is_relative_to("/tmp") for each in paths):
        pytest.skip("the test would hide its own files")
    shown = subprocess.run(
        ["unshare", "--user", "--map-root-user", "--mount", "sh", "-ec",
         f'{prepare}; "$0" -c "$1" "$2"; cat file */file */*/file', sys.executable, tester, change],
        env=os.environ | {"PYTHONPATH": os.pathsep.join(map(str, paths))}, capture_output=True,
        text=True, check=True).stdout
    assert shown.startswith("old\nnew\n" * 5) and shown.endswith("]\n" + "old\n" * 6)
    assert "a change of the real file /tmp/large" in shown


# ---- A real database, which syncs a lock file in /tmp.

POSTGRES = max(Path("/usr/lib/postgresql").glob("*/bin"), default=None)


class PostgresClient(sdb.KeyValueClient):
    def query(self, text):
        """The first value of the last row."""
        host, port = self.address.split(":")
        with socket.create_connection((host, int(port)), self.timeout) as connection:
            stream, value = connection.makefile("rb"), None
            for kind, body in (b"", b"\0\3\0\0user\0postgres\0\0"), (b"Q", text.encode() + b"\0"):
                connection.sendall(kind + struct.pack("!i", len(body) + 4) + body)
                while kind != b"Z":
                    if len(head := stream.read(5)) < 5:
                        raise OSError("the reply is cut off")
                    kind, body = head[:1], stream.read(int.from_bytes(head[1:]) - 4)
                    if kind == b"E":
                        raise OSError(body)
                    value = body[6:].decode() if kind == b"D" else value
            return value or None

    def append(self, key, suffix):
        self.query(f"INSERT INTO parts VALUES ('{suffix}')")

    def read(self, key, consistency):
        return self.query("SELECT string_agg(part, '') FROM parts")


class Postgres(sdb.Cluster):
    client_type, timeout = PostgresClient, 60

    def command(self, node):
        return ["sh", "-ec", f"""PATH={POSTGRES}:$PATH
            if [ ! -f data/PG_VERSION ]; then
                initdb -N -A trust -U postgres -D data >/dev/null
                echo 'host all all 127.0.0.0/8 trust' >>data/pg_hba.conf
                echo 'CREATE TABLE parts (part text)' | postgres --single -D data postgres; sync
            fi
            exec postgres -D data -h {node.host} -p {node.port} -k /tmp {self.options["flags"]}"""]

    def ready(self, node):
        return self.client(node, 1).query("SELECT 1") == "1"


@pytest.mark.long
@pytest.mark.skipif(POSTGRES is None, reason="needs PostgreSQL")
@pytest.mark.parametrize("flags, verdict", [("", "ok"), ("-c synchronous_commit=off", "violation")])
def test_postgresql_is_convicted_only_if_it_acknowledges_before_its_sync(flags, verdict):
    test = sdb.Test(nodes=1, time_limit=3, workload=sdb.workloads.set(rate=30), nemesis=OUTAGE)
    for seed in range(2):
        found = test.simulate(seed, system=Postgres(1, options={"flags": flags}))
        assert found.verdict == verdict and "a sync of /tmp/.s.PGSQL" in found.detail, found.detail
