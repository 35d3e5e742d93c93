"""Unmodified programs under the supervisor: what they see, what they cannot reach, and the faults
of their machines."""

import contextlib
import errno
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

import pytest
import synchrodb as sdb
from synchrodb import _core
from synchrodb.guests import traced

PROGRAMS = Path(__file__).with_name("traced_programs")
SECOND = 10**9
EPOCH = 1_767_225_600 * SECOND
SCRIPT = """
from synchrodb import _core
from synchrodb.guests import traced
"""

needs_supervisor = pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())


class Ending(NamedTuple):
    output: str
    status: int | None
    told: dict
    seconds: float
    digest: int


def run(*command, seed=1, **launch):
    """Runs one program to its end, on a machine whose every connection outwards is refused."""
    machine = _core.Machine(traced.launch([command], **launch), seed, 1)
    output, status, told, inputs, deadline = b"", None, {}, [], 0
    while deadline is not None and status is None:
        outputs, now, deadline = machine.run(deadline, deadline + EPOCH, inputs)
        inputs = [("refused", number, 0, b"") for kind, number, *_ in outputs if kind == "dial"]
        deadline = now if inputs else deadline
        for kind, _, number, data in outputs:
            output += data * (kind == "output")
            status = number if kind == "exited" else status
            told.setdefault(kind, []).append(data.decode(errors="replace"))
    machine.close()
    return Ending(output.decode(), status, told, now / SECOND, machine.digest)


def refusals_of(ending):
    """Without what the C library and runtimes do without by themselves."""
    return [each for each in ending.told.get("refused-call", ()) if not each.startswith("habit")]


def python(code):
    return [sys.executable, "-B", "-u", "-c", code]


def command_lines():
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):  # it has just ended
            yield path.read_bytes()


@pytest.fixture(scope="module")
def processor(tmp_path_factory):
    binary = tmp_path_factory.mktemp("traced") / "processor"
    subprocess.run(["c++", "-O1", "-pthread", PROGRAMS / "processor.cc", "-o", binary], check=True)
    return binary


@needs_supervisor
class TestOneMachine:
    def test_waiting_takes_only_virtual_time(self):
        ending = run("sh", "-c", "sleep 86400; date")
        assert ending.output == "Fri Jan  2 00:00:00 UTC 2026\n"

    def test_a_loop_on_the_clock_ends(self):
        ending = run(*python("import time\nend = time.time() + 1\nwhile time.time() < end: pass"))
        assert ending.status == 0 and 1 < ending.seconds < 1.1

    def test_the_seed_decides_every_random_number(self, processor):
        command = ["sh", "-c", f"{processor} chance; head -c 8 /dev/urandom | od -x | head -1; "
                   f"{sys.executable} -c 'import os; print(os.urandom(8), hash(\"a\"))'"]
        first, again, other = (run(*command, seed=seed) for seed in (1, 1, 2))
        assert first == again and first.status == 0
        pairs = list(zip(first.output.splitlines(), other.output.splitlines(), strict=True))
        assert len(pairs) == 6 and all(one != two for one, two in pairs[2:])

    def test_the_seed_decides_the_order_of_threads(self):
        code = ("import os, threading\n"
                "for n in b'abc': threading.Thread(target=lambda n=n: "
                "[os.write(1, bytes([n])) for _ in range(99)]).start()")
        orders = [run(*python(code), seed=seed).output for seed in (1, 2, 3, 1)]
        assert orders[0] == orders[3] and len(set(orders)) == 3

    def test_a_spinning_thread_lets_the_others_run(self, processor):
        ending = run(processor, "spin")
        assert (ending.output, ending.status) == ("set\n", 0)
        assert run(processor, "spin") == ending

    def test_a_loop_that_counts_in_memory_takes_no_virtual_time(self, processor):
        ending = run(processor, "count")
        assert ending.status == 0 and ending.seconds < 0.001

    def test_a_trapped_instruction_keeps_the_handler_of_sigsegv(self, processor):
        assert run(processor, "blocked-rdtsc").status == 42

    def test_threads_outlive_the_main_thread(self, processor):
        assert run(processor, "main-exits")[:2] == ("alone\n", 0)

    def test_runtimes_find_what_they_expect_in_proc(self):
        ending = run("node", "-p", "const os = require('os');"
                     "`${os.cpus().length} ${os.totalmem() / 2**30} "
                     "${process.memoryUsage().rss >> 20}`")
        assert ending.output == "1 8 32\n"

    def test_a_file_outside_the_disk_has_virtual_times(self):
        ending = run("sh", "-c", "sleep 60; : > /tmp/a; sleep 60; echo > /tmp/b; "
                     "date -r /tmp/a +%T; date -r /tmp/b +%T")
        assert ending.output == "00:01:00\n00:02:00\n"

    def test_a_server_is_offered_ipv4_first(self):
        ending = run(*python("import socket; print(socket.getaddrinfo(None, 1, flags=1)[0][4])"))
        assert ending.output == "('0.0.0.0', 1)\n"

    def test_machines_share_the_mounts_of_another_process(self, tmp_path):
        script = f"mount -t tmpfs shared {tmp_path} && echo && read _"
        with subprocess.Popen(["unshare", "--map-root-user", "--mount", "sh", "-c", script],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            holder.stdout.readline()
            outputs = [run("sh", "-c", "echo x >> kept; cat kept; : > /tmp/own",
                           directory=str(tmp_path), namespace_of=holder.pid,
                           shared=[str(tmp_path)]).output for _ in range(2)]
        assert outputs == ["x\n", "x\nx\n"] and not list(tmp_path.iterdir())

    def test_a_missing_program_is_named(self):
        assert run("no-such-program")[:2] == ("no-such-program: No such file or directory\n", 127)

    def test_files_pass_from_one_life_to_the_next(self):
        files = {"folder": (None, 0o700), "folder/file": (b"one ", 0o640)}
        machine = _core.Machine(
            traced.launch([["sh", "-c", "echo two >> folder/file"]], files=files), 1, 1)
        deadline = 0
        while deadline is not None:
            deadline = machine.run(deadline, deadline, [])[2]
        assert machine.files() == {"folder": (None, 0o700), "folder/file": (b"one two\n", 0o640)}


@needs_supervisor
class TestIsolation:
    def test_no_file_outside_changes(self, tmp_path):
        (tmp_path / "kept").write_text("before")
        beside = PROGRAMS / "written-by-a-program"
        script = f"echo after > {tmp_path}/kept; cat {tmp_path}/kept; echo x > {beside}"
        assert run("sh", "-c", script).output.startswith("after\n")
        assert run("sh", "-c", f"echo x > {beside}", directory=str(PROGRAMS)).status == 0
        assert (tmp_path / "kept").read_text() == "before" and not beside.exists()

    def test_no_socket_or_pipe_outside_is_reached(self, tmp_path):
        os.mkfifo(tmp_path / "pipe")
        with socket.create_server(("127.0.0.1", 0)) as tcp, socket.socket(socket.AF_UNIX) as unix:
            unix.bind(str(tmp_path / "socket"))
            unix.listen()
            ending = run(*python(
                "import os, socket\n"
                f"print(socket.socket().connect_ex({tcp.getsockname()}))\n"
                f"print(socket.socket(socket.AF_UNIX).connect_ex('{tmp_path}/socket'))\n"
                f"os.open('{tmp_path}/pipe', os.O_RDWR)"))
            for listener in (tcp, unix):
                listener.setblocking(False)
                with pytest.raises(BlockingIOError):
                    listener.accept()
        assert ending.output.startswith("111\n111\n") and "PermissionError" in ending.output

    def test_the_testers_environment_stays_outside(self, monkeypatch):
        monkeypatch.setenv("A_SECRET", "1")
        printed = run("env", environment={"GIVEN": "yes"}).output
        assert "GIVEN=yes" in printed and "A_SECRET" not in printed

    @pytest.mark.parametrize("program", ["sleep {}", "sh -c 'while :; do :; done' {}"])
    def test_killing_the_tester_leaves_no_process(self, program):
        mark = f"9999.{os.getpid()}"
        code = (f"{SCRIPT}\nimport shlex, time\n"
                f"words = shlex.split({program!r}.format(input()))\n"
                "launch = traced.launch([words], cpu_limit=99)\n"
                "machine, deadline = _core.Machine(launch, 1, 1), 0\n"
                "while deadline < 10**9: deadline = machine.run(deadline, 0, [])[2]\n"
                "time.sleep(99)")

        def await_program(runs):
            until = time.monotonic() + 60
            while runs != any(mark.encode() in words for words in command_lines()):
                assert time.monotonic() < until
                time.sleep(0.02)

        with subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE) as tester:
            tester.stdin.write(f"{mark}\n".encode())
            tester.stdin.flush()
            await_program(True)
            tester.send_signal(signal.SIGKILL)
        await_program(False)


@needs_supervisor
class TestLimits:
    def test_a_refused_call_is_named(self):
        ending = run(*python("import ctypes; print(ctypes.CDLL(None).msgget(0, 0))"))
        assert (ending.output, refusals_of(ending)) == ("-1\n", [f"call {errno.ENOSYS} msgget"])

    def test_a_loop_that_counts_is_named(self):
        ending = run(*python("n = 0\nwhile True: n += 1"), cpu_limit=0.3)
        assert "is in an endless loop" in ending.told["gave-up"][0]

    def test_a_loop_of_system_calls_is_named(self):
        ending = run("dd", "if=/dev/zero", "of=/dev/null", "bs=1", cpu_limit=0.1)
        assert "10000 system calls without waiting" in ending.told["gave-up"][0]

    def test_a_spin_that_nobody_ends_is_named(self, processor):
        ending = run(processor, "endless")
        assert "endless loop that makes no system call" in ending.told["gave-up"][0]

    def test_a_flood_of_threads_is_named(self):
        ending = run(*python("import _thread, time\n"
                             "while True: _thread.start_new_thread(time.sleep, (99,))"))
        assert "more than 1000 threads" in ending.told["gave-up"][0]

    @pytest.mark.long
    @pytest.mark.parametrize(("code", "words"), [
        ("kept = []\nwhile True: kept.append(b'x' * 10**8)", "GiB of memory"),
        ("import os; os.mkfifo('pipe'); open('pipe')", "waits in the kernel, outside virtual time, "
         "in openat")])
    def test_slower_limits_are_named(self, code, words):
        assert words in run(*python(code), cpu_limit=100).told["gave-up"][0]


class World(NamedTuple):
    events: list
    installed: dict
    result: _core.RunResult

    def lines(self, machine=0):
        return [text for _, at, kind, text in self.events if (at, kind) == (machine, "output")]

    def times_of(self, line):
        return [at / SECOND for at, _, _, text in self.events if text == line]


def simulate(*codes, faults=(), seconds=10, seed=1, options=None):
    """A machine for each Python program. `faults`: (seconds, name, fields), all for the first."""
    actions = [sdb.FaultAction(at=at, fault=name, nodes=[0], **fields)
               for at, name, fields in faults]
    plan = sdb.Plan(seed=seed, noise_key=seed, nodes=len(codes), time=seconds + 1,
                    faulty_time=seconds, faults=actions, options=options or {})
    events, installed, begun = [], {}, []

    def step(host, now):
        if not begun:
            begun.append(host.begin_faults())
        events.extend(host.program_events())
        installed.update(host.installed_files())
        over = now >= seconds * SECOND or any(event[2] == "gave-up" for event in events)
        return None if over else seconds * SECOND

    recording = _core.run_application(
        plan, step, programs=lambda index: traced.launch([python(codes[index])]))
    return World(events, installed, recording.result)


def crash(at, power):
    return at, "crash", {"parameters": {"power-loss": power, "down-ms": 500,
                                        "while-writing-percent": 0}}


LOSE_ALL = (0, "lost-writes", {"lasting": 9, "parameters": {"ppm": 1_000_000}})
KEEPER = """
import mmap, os, time
def contents(path):
    return os.readlink(path) if os.path.islink(path) else open(path).read().strip("\\0")
if os.listdir():
    print({os.path.join(folder, name)[2:]: contents(os.path.join(folder, name))
           for folder, _, names in sorted(os.walk(".")) for name in sorted(names)})
    print(oct(os.stat("moved").st_mode), os.stat("link").st_nlink)
    time.sleep(99)
def put(name, text, sync, flags=0):
    file = os.open(name, os.O_CREAT | os.O_RDWR | flags)
    os.write(file, text)
    if sync: os.fsync(file)
    return file
os.mkdir("folder")
log = put("folder/log", b"synced", True, os.O_APPEND)
os.rename("folder", "moved")
os.chmod("moved", 0o700)
os.link("moved/log", "link")
os.symlink("target", "symbolic")
memory = mmap.mmap(put("mapped", b"....", False), 4)
memory[:2] = b"ms"
memory.flush()
put("direct", b"O_SYNC", False, os.O_SYNC)
put("emptied", b"full", True)
os.write(log, b" unsynced")
memory[2:] = b"no"
os.truncate("emptied", 0)
os.rename("direct", "renamed")
put("new", b"new", False)
time.sleep(99)
"""
EVERYTHING = ["{'emptied': '', 'link': 'synced unsynced', 'mapped': 'msno', 'new': 'new', "
              "'renamed': 'O_SYNC', 'symbolic': 'target', 'moved/log': 'synced unsynced'}",
              "0o40700 2"]
SERVER = """
import socket, time
listener = socket.create_server(("", 7000))
connection = listener.accept()[0]
"""
CLIENT = """
import socket, time
time.sleep(0.1)
connection = socket.create_connection(("n1", 7000))
"""


@needs_supervisor
class TestFaults:
    def test_a_kill_keeps_all_that_was_written(self):
        assert simulate(KEEPER, faults=[crash(1, power=0)]).lines() == EVERYTHING

    def test_a_loss_of_power_keeps_what_was_synced(self):
        assert simulate(KEEPER, faults=[LOSE_ALL, crash(1, power=1)]).lines() == [
            "{'direct': 'O_SYNC', 'emptied': 'full', 'link': 'synced', 'mapped': 'ms..', "
            "'symbolic': 'target', 'moved/log': 'synced'}", "0o40700 2"]

    def test_unusual_writes_and_the_facts_of_a_file_survive(self):
        code = """
import ctypes, os, time
if not os.listdir():
    time.sleep(0.5)
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.c_void_p
    protected, reopened, _ = (os.open(name, os.O_CREAT | os.O_RDWR) for name in "cba")
    os.write(protected, b"old"), os.write(reopened, b"long and old")
    memory = ctypes.c_void_p(libc.mmap(0, 3, 1, 1, protected, 0))
    libc.mprotect(memory, 3, 3)
    ctypes.memmove(memory, b"new", 3)
    os.write(os.open(f"/dev/fd/{reopened}", os.O_WRONLY | os.O_TRUNC), b"new")
    os.utime("a", (5, 5))
print([(open(name).read(), os.stat(name).st_mtime % 1000 // 0.5, os.stat(name).st_ino)
       for name in "abc"])
time.sleep(99)
"""
        before, after = simulate(code, faults=[crash(1, power=0)]).lines()
        assert before == after and before.startswith("[('', 10.0,") and before.count("new") == 2

    def test_the_kernel_writes_back_by_itself(self):
        idle = KEEPER.replace("time.sleep(99)", "while True: time.sleep(1)")
        lose_all = (31, *LOSE_ALL[1:])
        world = simulate(idle, faults=[lose_all, crash(32, power=1)], seconds=41)
        assert world.lines() == EVERYTHING

    @pytest.mark.parametrize(("fault", "parameters", "error"), [
        ("disk-full", {"free-bytes": 0}, "No space left on device"),
        ("sync-failure", {"ppm": 1_000_000}, "Input/output error")])
    def test_a_failing_disk_excuses_an_exit(self, fault, parameters, error):
        code = ("import os, time\nfile = os.open('f', os.O_CREAT | os.O_WRONLY | os.O_APPEND)\n"
                "while True: os.write(file, b'x'); os.fsync(file); time.sleep(0.1)")
        world = simulate(code, faults=[(1, fault, {"lasting": 0.5, "parameters": parameters})])
        assert world.lines()[-1].endswith(error)
        assert [kind for _, _, kind, _ in world.events if kind not in ("output", "refused")] == [
            "started", "exited-on-disk-fault", "started"]

    def test_a_sync_outside_the_disk_is_named(self):
        world = simulate("import os, time\nos.fsync(os.open('/tmp/synced', os.O_CREAT))\n"
                         "time.sleep(99)")
        assert world.events[-1][2:] == (
            "refused", "harmless 0 a sync of /tmp/synced, which is not on the machine's disk")

    def test_a_new_life_has_other_process_ids(self):
        first, second = simulate("import os, time; print(os.getpid()); time.sleep(99)",
                                 faults=[crash(1, power=0)]).lines()
        assert first != second or not os.path.exists("/proc/sys/kernel/ns_last_pid")

    def test_a_cluster_sees_and_changes_its_servers_files_before_each_start(self):
        class Counting(sdb.Redis):
            def command(self, node):
                lives, stale = node.folder / "lives", node.folder / "stale"
                number = len(lives.read_text()) if lives.exists() else 0
                if stale.exists():
                    shutil.rmtree(stale)
                script = (f"echo life {number} $(ls -d stale); printf x >> lives; "
                          'mkdir -p stale/in; truncate -s 99M large; exec "$@"')
                return ["sh", "-c", script, "-", *super().command(node)]

        test = sdb.Test(time_limit=4, workload=sdb.workloads.set(rate=5),
                        nemesis=sdb.nemesis.crash(at=[1, 2], power_loss=False, down_ms=100))
        run = test.simulate(1, system=Counting(options={"appendfsync": "always"}))
        assert run.ok and [line for line in run.logs["node-1"].splitlines()
                           if line.startswith("life")] == ["life 0", "life 1", "life 2"]

    def test_a_restart_is_a_sigterm(self):
        code = ("import signal, sys, time\n"
                "signal.signal(15, lambda *_: (time.sleep(1), print('bye'), sys.exit(3)))\n"
                "time.sleep(99)")
        world = simulate(code, faults=[(1, "restart", {})])
        assert [kind for _, _, kind, _ in world.events if kind != "refused"] == [
            "started", "stopping", "output", "stopped", "started"]
        assert world.times_of("bye") == [pytest.approx(2, abs=0.01)]

    def test_a_pause_stops_programs_and_a_step_moves_only_the_wall_clock(self):
        code = ("import time\nbegan, wall = time.monotonic(), time.time()\ntime.sleep(1.5)\n"
                "print(round(time.monotonic() - began), abs(time.time() - wall - 3) > 0.01)\n"
                "time.sleep(99)")
        pause = (1, "pause-clock-running", {"lasting": 2})
        assert simulate(code, faults=[pause]).lines() == ["3 False"]
        step = (2, "clock-step", {"lasting": 5, "parameters": {"step-ms": 100_000}})
        assert simulate(code, faults=[pause, step]).lines() == ["3 True"]

    def test_a_partition_holds_bytes_until_it_heals(self):
        world = simulate(SERVER + "print(connection.recv(9), connection.getpeername()[0])\n"
                         "time.sleep(99)",
                         CLIENT + "time.sleep(2); connection.send(b'late'); time.sleep(99)",
                         faults=[(1, "partition-isolate-one", {"lasting": 4})])
        assert world.times_of("b'late' 127.1.0.2") == [pytest.approx(5.3, abs=0.05)]
        assert world.result.faults["partition-isolate-one"]["effective"] > 0

    def test_a_slow_reader_holds_the_sender_back(self):
        world = simulate(
            SERVER + "time.sleep(3)\npieces = iter(lambda: connection.recv(1 << 20), b'')\n"
            "print(sum(map(len, pieces))); time.sleep(99)",
            CLIENT + "connection.sendall(bytes(5_000_000)); connection.close(); print('sent')\n"
            "time.sleep(99)")
        assert world.lines() == ["5000000"] and world.times_of("sent")[0] > 3

    @pytest.mark.parametrize(("power", "setup", "noticed"), [
        (0, "", [1]), (1, "", []), (1, "time.sleep(3); connection.send(b'x')", [3]),
        (1, "connection.setsockopt(1, socket.SO_KEEPALIVE, 1); "
            "connection.setsockopt(6, socket.TCP_KEEPIDLE, 5)", [5])])
    def test_a_machine_without_power_is_silent_until_it_is_asked(self, power, setup, noticed):
        world = simulate(SERVER + "time.sleep(99)",
                         f"{CLIENT}{setup}\ntry: connection.recv(1)\n"
                         "finally: print('noticed'); time.sleep(99)", faults=[crash(1, power)])
        assert [round(at) for at in world.times_of("noticed")] == noticed

    def test_a_flood_of_output_is_named(self):
        world = simulate("import time\nwhile True: print('x' * 60_000); time.sleep(0.001)")
        assert world.events[-1][2:] == (
            "gave-up", "a program floods its output: more than 64 MiB in one run")

    def test_a_changed_file_or_folder_has_another_fingerprint(self, tmp_path):
        code = f"import os, time; open('{tmp_path}/f'); os.listdir('{tmp_path}'); time.sleep(99)"
        (tmp_path / "f").write_text("one")
        before = simulate(code).installed
        assert simulate(code).installed == before
        (tmp_path / "f").write_text("three")
        (tmp_path / "new").touch()
        after = simulate(code).installed
        assert {path for path in before if before[path] != after[path]} == {
            str(tmp_path), f"{tmp_path}/f"}

    def test_a_fault_of_the_engine_is_refused(self):
        with pytest.raises(sdb.InvalidInput, match="snapshot-now cannot strike programs"):
            simulate("", faults=[(1, "snapshot-now", {})])


@needs_supervisor
def test_one_message_says_what_to_do_without_namespaces():
    # A user who is not mapped into its own namespace cannot make another.
    said = subprocess.run(["unshare", "--user", sys.executable, "-c", f"{SCRIPT}traced.require()"],
                          capture_output=True, text=True, check=False).stderr.splitlines()[-1]
    assert "cannot isolate programs: unshare: Operation not permitted" in said
    assert "In Docker" in said and "test.on(cluster)" in said
