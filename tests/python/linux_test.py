"""The real kernel is the oracle: programs print the same on it and on a simulated machine.

`linux/` has the programs. A scenario that needs two machines or a fault has what Linux does written
down here.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import synchrodb as sdb
from linux import servers
from refusals_test import FORGET, OUTAGE, judge
from synchrodb import _core
from traced_test import (CLIENT, LOSE_ALL, SECOND, SERVER, crash, needs_supervisor, python,
                         refusals_of, run, simulate)

PROGRAMS = Path(__file__).with_name("linux")
sys.path.append(str(PROGRAMS))
import power  # noqa: E402 (it imports its neighbours as a program does)

pytestmark = needs_supervisor
SLEEP = "\ntime.sleep(9999)"


def command_of(program, *arguments):
    return [sys.executable, "-B", str(PROGRAMS / program), *arguments]


def on_its_disk(program, *arguments):
    """Code that runs a program, and then stays."""
    return f"import subprocess, time\nsubprocess.run({command_of(program, *arguments)}){SLEEP}"


# ---- One machine.

def file_system_of(path):
    return subprocess.check_output(["stat", "-f", "-c", "%T", path], text=True).strip()


def has_ipv6():
    return "00000000000000000000000000000001" in "".join(
        each.read_text() for each in Path("/proc/net").glob("if_inet6"))


@pytest.mark.parametrize("program", ["system_calls.py", "sockets.py", "files.py", "machine.py"])
def test_a_program_prints_what_it_prints_on_linux(program, tmp_path):
    real = subprocess.run(command_of(program), cwd=tmp_path, capture_output=True, text=True,
                          check=True).stdout.splitlines()
    # The real computer is no oracle where it lacks what a simulated one has.
    lacking = ["probe_holes", "probe_attributes", "probe_flags_of", "probe_direct",
               "probe_kernel_aio", "probe_a_file_without"]
    lacking *= file_system_of(tmp_path) not in ("ext2/ext3", "xfs")
    lacking += ["probe_both_families", "probe_datagrams_of_ipv6"] * (not has_ipv6())

    def comparable(lines):
        return [line for line in lines if not line.startswith(tuple(lacking))]

    worlds = [simulate(on_its_disk(program), seconds=300, seed=seed) for seed in (1, 2, 2)]
    for world in worlds:
        assert comparable(world.lines()) == comparable(real)
        assert not any("FAILS" in line for line in world.lines())
        assert not [text for _, _, kind, text in world.events
                    if kind == "refused" and not text.startswith("habit")]
    assert worlds[1].result.digest == worlds[2].result.digest


def test_all_that_proc_tells_repeats():
    script = ("exec 3< <(sleep 9); sleep 1; ps -eLo pid,ppid,stat,lstart,time,rss,args; "
              "ls -il /proc/$$/ /proc/$$/fd; cat /proc/sys/kernel/random/{boot_id,uuid} "
              "/proc/{uptime,stat} "
              "/proc/$$/{stat,status,mountinfo,fdinfo/3}; cd /proc/$$; cat stat")
    first = run("bash", "-c", script, seed=1)
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE):  # the real /proc has changed
        again, other = (run("bash", "-c", script, seed=seed) for seed in (1, 2))
    assert first == again and first.status == 0
    assert re.search(r"(?m)^ +1 +0 .* init$", first.output)
    assert re.search(r"S +(Thu Jan  1 00:00:00 2026|Wed Dec 31 23:59:5. 2025) .* sleep 9",
                     first.output)
    assert len(set(re.findall(r"(?m)^[0-9a-f-]{36}$", first.output + other.output))) == 4


def test_what_a_terminal_prints_is_there_at_once():
    ending = run(*python("""
import fcntl, os, termios
master, slave = os.openpty()
for count in range(1000):
    os.write(slave, b"x\\n")
    assert fcntl.ioctl(master, termios.FIONREAD, b"....")[0] == 3 + count % 2 * 3
    count % 2 and os.read(master, 9)"""))
    assert ending[:2] == ("", 0)


def test_names_resolve_through_the_usual_files():
    ending = run("sh", "-c", "getent ahostsv4 n2 | head -1; getent hosts ::1; getent hosts absent")
    assert ending.output.split() == "127.1.0.2 STREAM n2 ::1 localhost ip6-localhost".split()
    assert ending.status == 2 and not refusals_of(ending)


# ---- The disk.

def after_a_loss_of_power(code, seed, *faults, **options):
    """What a program prints, whose `first` says that its machine has not yet lost its power."""
    prelude = ("import os, time\nfirst = not os.path.exists('up')\n"
               "os.fsync(os.open('up', os.O_CREAT))\n")
    return simulate(prelude + code + SLEEP, faults=[*faults, crash(1, power=1)], seed=seed,
                    seconds=3, options=options)


def fate_of(name, seed, *faults):
    code = (f"import sys; sys.path.append({str(PROGRAMS)!r}); sys.dont_write_bytecode = True\n"
            f"import power; act, shows, _ = power.SCENARIOS[{name!r}]\n"
            "(power.prepare(), act()) if first else print('kept' if shows() else 'lost')")
    return after_a_loss_of_power(code, seed, *faults).lines()


@pytest.mark.parametrize("name", power.SCENARIOS)
def test_a_call_makes_durable_only_what_ext4_and_xfs_promise(name):
    lose_all = (0, "lost-writes", {**LOSE_ALL[2], "lasting": 2})
    assert fate_of(name, 1, lose_all) == ["kept" if power.SCENARIOS[name][2] else "lost"]


@pytest.mark.long
@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("mkfs.xfs"),
                    reason="needs root and xfsprogs")
@pytest.mark.parametrize("name", power.SCENARIOS)
def test_some_seed_loses_what_a_real_file_system_loses(name, tmp_path):
    """A copy of a mounted image is what a loss of power leaves of it."""
    script = """truncate -s 320M image; $1 image; mkdir mounted; mount -o loop image mounted; shift
        (cd mounted; "$@" act $0); cp --sparse=always image copy; umount mounted
        mount -o loop copy mounted; (cd mounted; "$@" check $0); umount mounted
        rm -r image copy mounted"""
    real = [subprocess.check_output(["unshare", "--mount", "sh", "-ec", script, name, make,
                                     *command_of("power.py")], cwd=tmp_path, text=True).strip()
            for make in ("mkfs.ext4 -q -b 4096 -E lazy_itable_init=0", "mkfs.xfs -q")]
    print(f"{name}: ext4 {real[0]}, XFS {real[1]}")
    if "lost" in real:
        assert not power.SCENARIOS[name][2]
        assert any(fate_of(name, seed) == ["lost"] for seed in range(8))


def test_a_mapped_page_does_not_undo_a_write_that_is_under_way():
    code = """
import mmap, threading
file = os.open("data", os.O_RDWR | os.O_CREAT | os.O_DSYNC)
if first:
    os.write(file, b"0")
    memory, copy = mmap.mmap(file, 1), os.open("data", os.O_RDONLY)
    for digit in b"123":
        syncer = threading.Thread(target=os.fsync, args=[copy])
        syncer.start(); os.pwrite(file, bytes([digit]), 0); syncer.join()
else:
    print(os.read(file, 1))"""
    lose_all = (0, "lost-writes", {**LOSE_ALL[2], "lasting": 2})
    assert {after_a_loss_of_power(code, seed, lose_all).lines()[0] for seed in range(8)} == {"b'3'"}


def test_each_file_loses_its_own_writes():
    code = ("files = [os.open(name, os.O_CREAT | os.O_RDWR) for name in 'ab']; os.sync()\n"
            "[os.write(each, b'x') for each in files] if first else "
            "print([os.read(each, 1) for each in files])")
    assert len({after_a_loss_of_power(code, seed).lines()[0] for seed in range(20)}) == 4


REPLACES = """
if first:
    os.write(os.open("state", os.O_CREAT | os.O_WRONLY), b"old"); os.sync()
    os.write(os.open("new", os.O_CREAT | os.O_WRONLY), b"new"); os.rename("new", "state")
    os.fsync(os.open(".", os.O_RDONLY))
else:
    print(open("state").read() or "empty")"""
RENAMES = """
if first:
    os.mkdir("a"); os.mkdir("b"); os.mkdir("a/old"); os.sync()
    os.rename("a/old", "a/new"); os.fsync(os.open("b", os.O_RDONLY))
else:
    print(*os.listdir("a"))"""


@pytest.mark.parametrize("code, lost, is_beyond", [
    (REPLACES, "empty", True), (RENAMES, "old", True),
    (RENAMES.replace("os.fsync", "int"), "old", False)])
def test_a_loss_says_if_ext4_would_have_kept_more(code, lost, is_beyond):
    lose_all = (0, "lost-writes", {**LOSE_ALL[2], "lasting": 2})
    world = after_a_loss_of_power(code, 1, lose_all)
    losses, = (text for _, _, kind, text in world.events if kind == "power-lost")
    assert world.lines() == [lost] and losses.endswith(_core.BEYOND_EXT4) == is_beyond
    on_ext4 = after_a_loss_of_power(code, 1, lose_all, **{"ext4-defaults": 1})
    assert on_ext4.lines() == ["new" if is_beyond else lost]


#: The server's sync replaces its file by a copy that is not synced.
SYNCS_ONLY_THE_NAME = """
def replace(file, fsync=os.fsync):
    os.write(new("copy"), os.pread(file, 1 << 20, 0))
    os.rename("copy", "list")
    fsync(os.open(".", 0))
os.fsync = replace
"""


@pytest.mark.parametrize("start, said", [
    (SYNCS_ONLY_THE_NAME, ["The violation needs that"]),
    (SYNCS_ONLY_THE_NAME + FORGET, ["The violation does not need that"]), ("os.fsync = int", [])])
def test_a_violation_says_if_it_needs_more_than_ext4_loses(start, said):
    lose_all = sdb.nemesis.disk("lost-writes", at=0, lasting=3, ppm=10**6)
    found = judge(start, nemesis=OUTAGE + lose_all)
    assert found.violated == "set", found.detail
    assert re.findall(r"The violation [\w ]+", found.detail) == said


def test_a_full_disk_gives_a_short_write_and_shows_in_statvfs():
    code = ("import os, time\nfree = lambda: os.statvfs('.').f_bavail * os.statvfs('.').f_frsize\n"
            "file = os.open('f', os.O_CREAT | os.O_WRONLY); print(free() >> 30); time.sleep(1.5)\n"
            "print(free(), os.write(file, bytes(9999)), free(), os.path.getsize('f'))\n"
            "try: os.write(file, b'x')\nexcept OSError as error: print(error.strerror)" + SLEEP)
    full = 1, "disk-full", {"lasting": 2, "parameters": {"free-bytes": 8192}}
    assert simulate(code, faults=[full]).lines() == [
        "8", "8192 8192 0 8192", "No space left on device"]


# ---- TCP between machines. The first listens, and is cut off from the first to the ninth second.

PARTITION = 1, "partition-isolate-one", {"lasting": 8}
READS = "try: print(connection.recv(9))\nexcept OSError as error: print(error.strerror)" + SLEEP
KEEPALIVE = ("connection.setsockopt(1, socket.SO_KEEPALIVE, 1)\n"
             "for name, value in (4, 1), (5, 1), (6, 2): connection.setsockopt(6, name, value)\n")
WRITES = "time.sleep(1.4); connection.send(b'late')\n"
LINGER = "import struct; connection.setsockopt(1, socket.SO_LINGER, struct.pack('ii', 1, {}))\n"
DIALS = ("import socket, time\ntime.sleep(1.5); connection = socket.socket()\n{}\n"
         "import os; print(os.strerror(connection.connect_ex(('n1', 7000))))" + SLEEP)
CLOSES = "connection.close(); print('closed')" + SLEEP
TIMED_OUT = "Connection timed out"


def printed(world):
    return [(round(at / SECOND, 1), text) for at, _, kind, text in world.events if kind == "output"]


@pytest.mark.parametrize("server, client, seen", [
    pytest.param(SLEEP, CLIENT + KEEPALIVE + READS, [(3.1, TIMED_OUT)], id="keepalive"),
    pytest.param(SLEEP, CLIENT + "connection.setsockopt(6, socket.TCP_USER_TIMEOUT, 2000)\n"
                 + WRITES + READS, [(3.5, TIMED_OUT)], id="user-timeout"),
    pytest.param(SLEEP, DIALS.format("connection.setsockopt(6, socket.TCP_SYNCNT, 1)"),
                 [(4.5, TIMED_OUT)], id="syn-count"),
    pytest.param(SLEEP, DIALS.format(""), [(12.5, "Success")], id="dial-backs-off"),
    pytest.param(READS, CLIENT + WRITES + SLEEP, [(14.3, "b'late'")], id="bytes-back-off"),
    pytest.param(READS, CLIENT + WRITES + CLOSES, [(1.5, "closed"), (14.3, "b'late'")], id="close"),
    pytest.param(READS, CLIENT + WRITES + LINGER.format(0) + CLOSES, [(1.5, "closed")], id="reset"),
    pytest.param(SLEEP, CLIENT + WRITES + LINGER.format(99) + CLOSES, [(14.3, "closed")],
                 id="linger")])
def test_tcp_in_a_partition(server, client, seen):
    assert printed(simulate(SERVER + server, client, faults=[PARTITION], seconds=20)) == seen


@pytest.mark.parametrize("client, seconds", [
    (DIALS.format(""), 132.5), (CLIENT + WRITES + READS, 1046.3)], ids=["dial", "bytes"])
def test_tcp_gives_up_by_default_too(client, seconds):
    forever = 1, "partition-isolate-one", {"lasting": 2000}
    world = simulate(SERVER + SLEEP, client, faults=[forever], seconds=2001)
    assert printed(world) == [(pytest.approx(seconds, abs=125 * (seconds > 900)), TIMED_OUT)]


@pytest.mark.parametrize("sends, seen", [
    ("", "b''"), ("connection.send(b'unread')\n", "Connection reset by peer")])
def test_a_kill_closes_a_connection_unless_it_has_unread_input(sends, seen):
    world = simulate(SERVER + SLEEP, CLIENT + sends + READS, faults=[crash(1, power=0)])
    assert printed(world) == [(1.0, seen)]


@pytest.mark.parametrize("closes", ["", "connection.close()"])
@pytest.mark.parametrize("power, seen", [(0, ["b'late'"]), (1, [])])
def test_bytes_that_have_not_left_go_with_the_power(closes, power, seen):
    world = simulate(SERVER + WRITES + closes + SLEEP, CLIENT + READS,
                     faults=[PARTITION, crash(3, power)], seconds=20)
    assert world.lines(1) == seen


@pytest.mark.parametrize("reuses, power, binds", [(0, 0, False), (1, 0, True), (0, 1, True)])
def test_a_port_is_held_after_a_kill_but_not_after_a_loss_of_power(reuses, power, binds):
    server = ("import socket, time\nlistener = socket.socket()\n"
              f"listener.setsockopt(1, socket.SO_REUSEADDR, {reuses})\nwhile True:\n"
              "  try: listener.bind(('', 7000)); break\n  except OSError: time.sleep(1)\n"
              "print('bound'); listener.listen(); kept = listener.accept()" + SLEEP)
    world = simulate(server, CLIENT + SLEEP, faults=[crash(1, power)], seconds=70)
    assert printed(world) == [(0, "bound"), (1.5 if binds else 61.5, "bound")]


@pytest.mark.parametrize("power", [0, 1])
def test_a_dial_ends_although_its_answer_has_died_with_the_server(power):
    deaf = 1, "one-way-loss", {"lasting": 8, "parameters": {"inbound": 0, "ppm": 1_000_000}}
    world = simulate(SERVER + SLEEP, DIALS.format(""), faults=[deaf, crash(3, power)], seconds=20)
    assert [at for at, _ in printed(world)] == [12.5]


def test_a_server_sees_the_port_of_its_client():
    client = ("import socket, time; time.sleep(0.1)\n"
              "kept = socket.create_connection(('n1', 7000), source_address=('', 5555))" + SLEEP)
    assert simulate(SERVER + "print(connection.getpeername())" + SLEEP, client).lines() == [
        "('127.1.0.2', 5555)"]


def test_dials_wait_while_the_backlog_is_full():
    server = ("import socket, time\nlistener = socket.create_server(('', 7000), backlog=1)\n"
              "time.sleep(2.5); kept = listener.accept()" + SLEEP)
    client = ("import socket, time\ntime.sleep(0.1); kept = []\n"
              "for _ in range(4):\n"
              "  kept.append(socket.create_connection(('n1', 7000))); print('open')")
    assert printed(simulate(server, client)) == [(0.1, "open"), (0.1, "open"), (3.1, "open")]


def test_a_small_send_buffer_holds_little():
    client = (CLIENT + "connection.setsockopt(1, socket.SO_SNDBUF, {}); time.sleep(1.4)\n"
              "connection.settimeout(1); sent = 0\n"
              "try:\n  while True: sent += connection.send(bytes(999))\n"
              "except TimeoutError: print(sent)" + SLEEP)
    small, large = (
        int(simulate(SERVER + SLEEP, client.format(size), faults=[PARTITION]).lines(1)[0])
        for size in (4096, 100_000))
    assert 4096 < small < 20_000 < 150_000 < large


# ---- UDP between machines.

RECEIVER = ("import socket\nend = socket.socket(type=socket.SOCK_DGRAM); end.bind(('', 7000))\n"
            "while True: data, sender = end.recvfrom(9); print(int(data), sender[0])")
SENDER = ("import socket, time\nend = socket.socket(type=socket.SOCK_DGRAM); time.sleep(0.5)\n"
          "for number in range(200): end.sendto(b'%d' % number, ('n1', 7000)); time.sleep(0.01)"
          + SLEEP)


@pytest.mark.parametrize("fault, lost, doubled, overtaken", [
    (None, False, False, False), ("loss", True, False, False), ("duplication", False, True, None),
    ("reordering", False, False, True), ("partition-isolate-one", True, False, False)])
def test_datagrams_meet_the_faults_of_links(fault, lost, doubled, overtaken):
    often = {} if fault == "partition-isolate-one" else {"parameters": {"ppm": 300_000}}
    world = simulate(RECEIVER, SENDER, faults=[(1, fault, {"lasting": 1, **often})] * bool(fault))
    numbers = [int(line.removesuffix(" 127.1.0.2")) for line in world.lines()]
    assert (len(set(numbers)) < 200, len(set(numbers)) < len(numbers)) == (lost, doubled)
    assert overtaken in (None, numbers != sorted(numbers)) and 199 in numbers
    assert not fault or world.result.faults[fault]["effective"] > 0


def test_a_datagram_to_a_closed_port_is_refused():
    client = ("import socket, time\nconnection = socket.socket(type=socket.SOCK_DGRAM)\n"
              "connection.connect(('n1', 7000)); connection.send(b'x')\n" + READS)
    assert simulate("import time" + SLEEP, client).lines(1) == ["Connection refused"]


ECHO = ("import socket\nend = socket.socket(type=socket.SOCK_DGRAM)\n"
        "end.bind(('127.0.0.1', 8125))\n"
        "kept = socket.create_server(('', 8126))\n"
        "while True: end.sendto(*end.recvfrom(99))")
ASKS = ("import socket, time\ntime.sleep(1); socket.create_connection(('echo', 8126))\n"
        "end = socket.socket(type=socket.SOCK_DGRAM); end.settimeout(5)\n"
        "end.connect(({!r}, {})); end.send(b'ping'); assert end.recv(9) == b'ping'\n")


@pytest.mark.parametrize("host, port, verdict", [
    ("echo", 8125, "ok"), ("localhost", 8125, "ok"), ("statsd.example", 8125, "ok"),
    ("echo", 8127, "violation"), ("time.example", 123, "unknown")])
def test_an_application_sends_datagrams_to_its_machines(host, port, verdict):
    app = sdb.App(processes=[sdb.Program(sys.executable, "-c", ASKS.format(host, port))],
                  machines=[sdb.Machine([sys.executable, "-c", ECHO], name="echo")])
    found = sdb.Test(workload=app).simulate(0)
    assert found.verdict == verdict, found.detail
    assert ("a datagram to time.example:123" in found.detail) == (verdict == "unknown")


# ---- Clocks.

def test_each_boot_has_its_own_monotonic_clock():
    code = ("import time\nboot = open('/proc/sys/kernel/random/boot_id').read().strip()\n"
            "print(time.monotonic(), boot)" + SLEEP)
    world = simulate(code, code, faults=[crash(1, power=0), crash(3, power=1)])
    times, boots = zip(*map(str.split, world.lines(0) + world.lines(1)), strict=True)
    first, killed, rebooted, other = map(float, times)
    assert killed - first == pytest.approx(1.5, abs=0.01) and rebooted < 100 < abs(other - first)
    assert boots[0] == boots[1] and len(set(boots)) == 3


@pytest.mark.parametrize("sleeps", [
    "libc.clock_nanosleep(0, 1, (ctypes.c_long * 2)(int(time.time()) + 50), None)",
    "file = libc.timerfd_create(0, 0)\n"
    "libc.timerfd_settime(file, 3, (ctypes.c_long * 4)(0, 0, int(time.time()) + 999), None)\n"
    "libc.read(file, ctypes.create_string_buffer(8), 8)"], ids=["sleep", "cancel-on-set"])
def test_a_step_of_the_clock_wakes_those_who_wait_for_a_time_of_day(sleeps):
    code = f"import ctypes, time\nlibc = ctypes.CDLL(None)\n{sleeps}\nprint('woken'){SLEEP}"
    step = 2, "clock-step", {"lasting": 20, "parameters": {"step-ms": 100_000}}
    assert printed(simulate(code, seconds=30, faults=[step])) == [(2, "woken")]


def print_clocks():
    import time

    time.sleep(5)
    print(f"{time.monotonic():.0f} {time.process_time():.0f}")


def test_processes_on_greenlets_have_clocks_of_their_own_too():
    found = sdb.Test(workload=sdb.App(processes=[print_clocks, print_clocks])).simulate(0)
    (one, used), (other, _) = (each.text.split() for each in found.events if each.kind == "output")
    assert one != other and used == "0"


# ---- synchrodb doctor.

def doctor(*words, prefix=()):
    return subprocess.run([*prefix, sys.executable, "-m", "synchrodb", "doctor", *words],
                          capture_output=True, text=True, check=False)


def test_the_doctor_says_what_to_change():
    assert doctor().returncode == 0
    # A user who is not mapped into its own namespace cannot make another.
    said = doctor("--", "true", prefix=["unshare", "--user"])
    assert said.returncode == 1 and "no  a program in virtual time" in said.stdout
    assert "In Docker, add" in said.stdout


@pytest.mark.parametrize("words, status, said", [
    (["--", "sleep", "9"], 0, r"has ended with status 0 after 9\.0.*\n.* nothing that matters"),
    (["--seconds", "2", "--", "sleep", "9"], 0, "still runs after 2 s"),
    (["--", sys.executable, "-c", "import ctypes; ctypes.CDLL(None).msgget(0, 0)"], 1,
     r"refused:\n  msgget  the program gets an error"),
    (["--", "cat", "/proc/net/arp"], 1,
     r"status 1 .*\n  \| .*cat: .*\n.*\n  /proc/net/arp  most programs"),
    (["--", "no-such-program"], 2, "no-such-program: no such program")])
def test_the_doctor_lists_what_a_program_is_refused(words, status, said):
    ended = doctor(*words)
    assert ended.returncode == status and re.search(said, ended.stdout + ended.stderr), ended


# ---- CPython's own tests.

SUITES = {
    "first": "socket select selectors poll epoll fcntl mmap os posix signal threading time "
             "asyncio.test_events asyncio.test_sendfile asyncio.test_sock_lowlevel "
             "asyncio.test_streams asyncio.test_subprocess",
    "second": "subprocess shutil tempfile pathlib fileio pty openpty resource wait3 wait4 "
              "fork1 thread queue glob dbm_dumb httpservers ftplib poplib telnetlib asyncore "
              "asyncio.test_unix_events asyncio.test_server asyncio.test_base_events"}
#: These may fail on a simulated machine.
LEFT_OUT = {"test_can_interrupt_tight_loops": "a thread that only computes lets no other run",
            "testSourceAddress": "the test has a race: one thread closes what another still uses"}


def endings_in(output):
    return dict(re.findall(r"^@@ (\S+) (.*)", output, re.MULTILINE))


@pytest.mark.long
@pytest.mark.skipif(not Path("/usr/lib/python3.11/test/test_os.py").exists(),
                    reason="needs Debian's libpython3.11-testsuite")
@pytest.mark.parametrize("module", " ".join(SUITES.values()).split())
def test_cpython_passes_what_it_passes_on_linux(module, tmp_path):
    command = ["/usr/bin/python3", "-B", str(PROGRAMS / "cpython.py"), f"test_{module}"]
    # Like a simulated machine, the real run has one user and no network but its loopback.
    alone = ["unshare", "--user", "--map-user=1000", "--map-group=1000", "--net", "--keep-caps",
             "sh", "-c", 'ip link set lo up; exec setpriv --inh-caps=-all --ambient-caps=-all "$@"',
             "-"]
    real = subprocess.run([*alone, *command], cwd=tmp_path, stdin=subprocess.DEVNULL,
                          capture_output=True, errors="replace", check=False,
                          start_new_session=True, env={"PATH": os.defpath, "HOME": tmp_path})
    passed = {name for name, how in endings_in(real.stdout).items() if how == "ok"}
    code = f"import subprocess, time\nsubprocess.run({command}, stdin=subprocess.DEVNULL){SLEEP}"
    simulated = endings_in("\n".join(simulate(code, seconds=3000).lines()))
    failed = {name: simulated.get(name) for name in passed if simulated.get(name) != "ok"}
    print(f"{module}: {len(passed) - 1 - len(failed)} of {len(passed) - 1}")
    assert "the-end" in passed
    assert not {name: how for name, how in failed.items() if name.split(".")[-1] not in LEFT_OUT}


# ---- Servers that need all of this.

@pytest.mark.long
@pytest.mark.parametrize("seed", range(10))
@pytest.mark.parametrize("kind", [servers.Dqlite, servers.Consul, servers.Mongo, servers.Galera])
def test_a_cluster_with_its_defaults_survives_and_repeats(kind, seed):
    if not shutil.which(kind.program):
        pytest.skip(f"needs {kind.program} on the PATH")
    faults = (sdb.nemesis.partition(sides=[[0], [1, 2]], at=1, lasting=6)
              + sdb.nemesis.crash(at=14, targets=[1]))
    test = sdb.Test(nodes=3, time_limit=20, workload=sdb.workloads.register(rate=3), nemesis=faults)
    first, again = (test.simulate(seed, system=kind(3)) for _ in range(2))
    assert first.digest == again.digest
    if kind is servers.Consul and not first.ok:  # only by its bug in docs/testbed/findings.md
        assert first.violated == "liveness" and "n1 is not ready" in first.detail
        assert "Attempting removal of failed server node: name=n1" in "".join(first.logs.values())
    else:
        assert first.ok, first.detail
