"""`synchrodb replay --gdb`, with the real gdb."""

import contextlib
import random
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import synchrodb as sdb
from racy_servers import compiled, racing
from synchrodb.__main__ import main
from synchrodb.guests import traced

pytestmark = pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())

CRASHING = """
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
int* volatile nowhere;
__attribute__((noinline)) void visit(int round) { if (round == 3) *nowhere = 1; }
int main(void) {
  for (int round = 0; round < 9; ++round) {
    if (fork() == 0) visit(-1), exit(0);
    wait(0), sleep(1), visit(round);
  }
}"""


@pytest.fixture(scope="module")
def stored(tmp_path_factory):
    folder = tmp_path_factory.mktemp("gdb")

    def store(language, **how):
        test = racing(compiled(language, folder), "lost-update", True, seconds=4, **how)
        return sdb.Store(folder / "store").save(test.simulate(1)).path

    return store


@contextlib.contextmanager
def replaying(folder, *words):
    """Gives the process, what it has said of the moment, and the file of gdb's commands."""
    with subprocess.Popen([sys.executable, "-m", "synchrodb", "replay", folder, *words], text=True,
                          stdout=subprocess.PIPE, cwd=Path(__file__).parent) as replay:
        try:
            moment, command = replay.stdout.readline(), replay.stdout.readline()
            assert command.startswith("  gdb -x "), moment
            yield replay, moment, command.split()[-1]
        finally:
            replay.kill()


def debugged(folder, words, *commands):
    """What gdb prints, after the moment. The run must end with its digest."""
    with replaying(folder, *words.split()) as (replay, moment, file):
        gdb = subprocess.run(["gdb", "-batch", "-nx", "-x", file,
                              *(f"--eval-command={each}" for each in commands)], text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
        assert "It has the same digest" in replay.stdout.read(), gdb.stdout
    return moment + gdb.stdout


def times_in(said):
    return [float(each) for each in re.findall(r"(?m)^(\d+\.\d{9}) s$", said)]


def test_threads_breakpoints_and_steps_while_time_stands_still(stored):
    said = debugged(stored("c", nemesis=None), "--gdb n1 --at 1.5s", "info threads", "break add",
                    "continue", "backtrace", "monitor time", "shell sleep 0.2", "stepi",
                    "monitor time", "finish", "next", "next", "set var count = 0", "call add(1)")
    assert re.match(r"n1 is halted, at 1\.[5-9]\d+ s, in /.*server-c", said)
    assert "waits in accept" in said and re.search(r"#1 .* in serve .* at .*server\.c:\d+", said)
    first, second = times_in(said)
    assert first == second >= 1.5 and "Value returned is" in said
    assert "Writing to memory is not allowed" in said and "may-call-functions is off" in said


def test_going_back_to_earlier_breakpoints_amid_holds(stored):
    look = "monitor time", "print count"
    said = debugged(stored("c"), "--gdb n1 --at 1s", "break add", "continue", *look, "continue",
                    *look, "finish", "reverse-continue", *look, "reverse-continue", *look,
                    "continue", *look, "stepi", "print $pc", "stepi", "reverse-stepi", "print $pc")
    first, second = times_in(said)[:2]
    assert first < second and times_in(said)[2:] == [second, first, second], said
    *counts, there, again = re.findall(r"(?m)^\$\d+ = (.*)$", said)
    assert counts[2:] == [counts[1], counts[0], counts[1]]
    assert there == again


def test_a_stripped_go_program_has_names_lines_and_frames(stored):
    said = debugged(stored("go", nemesis=None), "--gdb node-1 --at 1", "break main.add", "continue",
                    "backtrace", "delete", "continue", "continue")
    assert re.search(r"#0 .*main\.add .* at .*server\.go:2\d\n#1 .* main\.serve .*server\.go:\d+\n"
                     r"#2 .* main\.main\.\w+ ", said), said
    assert "The machine is about to be stopped" in said and "SIGKILL" in said


def test_without_a_time_it_halts_at_the_crash_and_children_have_breakpoints(tmp_path):
    subprocess.run(["cc", "-g", "-xc", "-", "-o", tmp_path / "crashing"], input=CRASHING, text=True,
                   check=True)
    app = sdb.App(processes=[sdb.Program(str(tmp_path / "crashing"))])
    run = sdb.Test(workload=app, time_limit=20, system=sdb.Redis()).simulate(0)
    said = debugged(sdb.Store(tmp_path / "store").save(run).path, "--gdb crashing", "backtrace",
                    "break visit", "reverse-continue", "reverse-continue", "reverse-continue",
                    "continue")
    assert "halted at its crash" in said and "#0 " in said
    assert re.findall(r"Breakpoint 1, visit \(round=(-?\d)\)", said) == ["3", "-1", "2", "-1"], said


def test_ctrl_c_ends_a_replay_that_waits_for_gdb(stored):
    with replaying(stored("c", nemesis=None), "--gdb", "n1") as (replay, moment, _):
        replay.send_signal(signal.SIGINT)
        assert replay.wait(30) == 130 and "shortly before its end" in moment


@pytest.mark.parametrize("words, message", [
    ("--gdb n2", "'n2' is none of node-1"), ("--at 1", "--at: needs --gdb"),
    ("--gdb n1 --at 99", "n1 last runs at"), ("--gdb n1 --at soon", "soon")])
def test_what_cannot_be_debugged_is_refused(stored, capsys, words, message):
    assert main(["replay", str(stored("c", nemesis=None)), *words.split()]) == 2
    assert message in capsys.readouterr().err


def test_a_damaged_go_program_is_read_or_refused(tmp_path):
    whole = Path(compiled("go", tmp_path)).read_bytes()
    table = re.search(rb"[\xf0\xf1]\xff\xff\xff\0\0\x01\x08", whole).start()
    sections, rng, codes = int.from_bytes(whole[40:48], "little"), random.Random(1), set()
    for _ in range(60):
        damaged = bytearray(whole)
        begin, size = rng.choice([(16, 48), (sections, 1_000), (table, 72), (table, 400_000)])
        for _ in range(1 + size // 200):
            damaged[begin + rng.randrange(size)] = rng.randrange(256)
        (tmp_path / "damaged").write_bytes(damaged)
        codes.add(subprocess.run([traced.supervisor_path(), "--go-symbols", tmp_path / "damaged"],
                                 stdout=subprocess.DEVNULL, timeout=60).returncode)
    assert codes == {0, 1}
