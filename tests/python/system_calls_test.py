"""The trace of system calls, and what becomes of programs that do not repeat."""

import itertools
import pickle
import re
import sys

import pytest
import synchrodb as sdb
from maelstrom_supervisor_test import ECHO, echo
from simulated_systems_test import SHORT, Objects, Redis
from synchrodb.__main__ import main
from synchrodb.guests import system_calls, traced
from traced_test import PROGRAMS, run

pytestmark = [pytest.mark.filterwarnings("error::synchrodb.NotRepeatable"),
              pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def application(script):
    program = sdb.Program("sh", "-ec", f'{script}\nredis-cli -u "$REDIS_URL" ping')
    return sdb.Test(workload=sdb.App(processes=[program]), time_limit=10)


def traced_run(*command):
    with system_calls.tracing(), system_calls.CallLog() as log:
        ending = run(*command)
    return ending, log


# ---- The trace.

def test_a_trace_has_paths_results_waits_and_signals():
    _, log = traced_run("sh", "-c", "cat /nowhere 'a\tb'; readlink /dev/fd; sleep 2; kill -USR1 $$")
    calls = list(system_calls.SystemCalls(log))
    shown = [(call.program, call.call) for call in calls]
    assert ("cat", 'openat(AT_FDCWD, "/nowhere", 0) = ENOENT') in shown
    assert ("cat", r'openat(AT_FDCWD, "a\x09b", 0) = ENOENT') in shown
    assert ("cat", "exit_group(1)") in shown
    assert ("readlink", 'readlink("/dev/fd") = 13') in shown  # it passes the filter without a trace
    begin, end = (call for call in calls if call.name == "clock_nanosleep")
    assert (begin.result, end.result, end.arguments) == ("waits", "0", "0, 0, 2.000000000 s")
    assert (end.time - begin.time) // 10**6 == 2_000
    assert re.fullmatch(r"2\.\d{6} node-1 sh\[\d+] signal\(SIGUSR1\)", str(calls[-1]))


def test_a_trace_changes_nothing_and_repeats():
    command = [sys.executable, "-B", PROGRAMS.with_name("linux") / "system_calls.py"]
    with system_calls.CallLog() as plain:
        ending = run(*command)
    (one, first), (other, second) = traced_run(*command), traced_run(*command)
    assert ending.status == 0 and ending == one == other
    assert plain.outline == first.outline and not plain.trace
    assert first.trace.splitlines() == second.trace.splitlines()


def test_the_servers_of_a_system_are_traced_in_the_time_of_the_run():
    done = SHORT.replace(nemesis=sdb.nemesis.crash(at=0.5)).simulate(1, system=Redis())
    starts = [event.time for event in done.machine_events if event.kind == "started"]
    calls = pickle.loads(pickle.dumps(done)).system_calls()
    execs = [call for call in calls if call.name == "execve"]
    assert [call.time // 10**6 for call in execs] == [time // 10**6 for time in starts]
    assert len(starts) == 2 and {call.machine for call in calls} == {"node-1"}
    late = done.system_calls(since=starts[1] / 1e9)
    assert list(late) == [call for call in calls if call.time >= starts[1]]
    assert calls.is_complete and 0 < len(late) < len(calls)


def test_a_trace_is_bounded_and_says_so(monkeypatch):
    monkeypatch.setattr(system_calls, "MAX_TRACE_BYTES", 30_000)
    calls = application("for i in $(seq 99); do /bin/true; done").simulate(1).system_calls()
    assert not calls.is_complete and 200 < len(calls) < 1_500
    assert "The trace ends here" in str(calls).splitlines()[-1]


def test_a_trace_has_no_passwords(monkeypatch):
    monkeypatch.setenv("VAULT_TOKEN", "tiger-lily-7")
    text = str(application('redis-cli -u "$REDIS_URL" auth snow-drop-8; test ! -e /snow-drop-8\n'
                           'echo "$VAULT_TOKEN" >"key-$VAULT_TOKEN"').simulate(1).system_calls())
    assert '"key-(password)"' in text and '"/(password)"' in text
    assert "tiger-lily" not in text and "snow-drop" not in text


def test_the_commands_write_the_trace_of_one_run(tmp_path, capsys):
    app = ["app", "--exec", "redis-cli ping", "--faults=none", "--no-store"]
    assert main([*app, "--seed=1", "--system-calls=app.txt"]) == 0
    assert re.search(r"redis-cli redis-cli\[\d+] connect\(3, 127.0.0.1:6379\)",
                     (tmp_path / "app.txt").read_text())
    echo(tmp_path / "node", ECHO % "true")
    node = ["maelstrom", "-w", "echo", "./node", "--node-count=2", "--time-limit=0.5", "--no-store"]
    assert main([*node, "--seed=1", "--system-calls=node.txt"]) == 0
    lines = (tmp_path / "node.txt").read_text().splitlines()
    assert {line.split()[1] for line in lines} == {"n0", "n1"}
    for command in app, node:
        assert main([*command, "--system-calls=many.txt"]) == 2
        assert "give --seed or --plan" in capsys.readouterr().err
    assert main([*app, "--seed=1", "--system-calls=no/folder"]) == 2


# ---- Runs that do not repeat.

@pytest.fixture
def drift(tmp_path, monkeypatch):
    """Gives a symbolic link the next of these targets whenever a machine is launched."""
    def begin(targets):
        link, launch, remaining = tmp_path / "link", traced.launch, iter(targets)

        def launch_with_next_target(*arguments, **named):
            link.unlink(missing_ok=True)
            link.symlink_to(next(remaining))
            return launch(*arguments, **named)

        monkeypatch.setattr(traced, "launch", launch_with_next_target)
        return link

    return begin


def growing():
    return (str(10**power) for power in itertools.count())


def names_the_readlink(words, machine):
    call = rf'\d+\.\d{{6}} {machine} readlink\[\d+] readlink\("\S+/link"\) = \d+'
    return re.search(rf"first system call that differs:\n  one run: +{call}\n  the other: {call}",
                     words)


def test_an_application_that_passes_differently_is_unknown_and_the_call_is_named(drift):
    test = application(f'redis-cli -u "$REDIS_URL" set k "$(readlink {drift(growing())})"')
    with pytest.warns(sdb.NotRepeatable):
        done = test.simulate(1)
    assert (done.verdict, done.cause) == ("unknown", "the run does not repeat")
    assert names_the_readlink(done.detail, "sh"), done.detail


def test_an_application_that_fails_differently_is_unknown_and_the_call_is_named(drift):
    link = drift(growing())
    done = application(f'redis-cli -u "$REDIS_URL" set k "$(readlink {link})"; exit 1').simulate(1)
    assert done.verdict == "unknown" and names_the_readlink(done.detail, "sh"), done.detail


def test_a_system_that_fails_differently_names_the_call(drift):
    system = Redis(f"readlink {drift(growing())}; sleep 999")
    done = SHORT.replace(checker=Objects()).simulate(system=system)
    assert done.verdict == "unknown" and names_the_readlink(done.detail, "node-1"), done.detail


def test_a_node_that_fails_differently_names_the_call(drift, tmp_path):
    test = echo(tmp_path / "node", ECHO % f"sleep 0.00$(readlink {tmp_path}/link | wc -c)")
    drift(growing())
    done = test.replace(checker=Objects()).simulate(1)
    assert (done.verdict, done.cause) == ("unknown", "the run does not repeat")
    assert names_the_readlink(done.detail, "n0"), done.detail


def test_other_bytes_of_the_same_length_are_noticed(drift):
    done = SHORT.simulate(system=Redis(f"readlink {drift('abcdefgh')}; sleep 999"))
    assert done.ok
    with pytest.raises(sdb.Error, match=r"has other bytes in each run:\n.* readlink\(.*\) = 1\n"):
        done.again()
    assert done.verdict == "unknown" and done.detail.startswith("the run does not repeat")


def test_a_difference_that_never_comes_again_is_named_too(drift):
    link = drift(itertools.chain(["/"] * 2, itertools.repeat("/nowhere")))  # a probe comes first
    system = Redis(f"if test -e {link}; then test -e /etc; else : </dev/null; fi; sleep 999")
    first = SHORT.simulate(1, system=system)
    assert first.ok
    with pytest.warns(sdb.NotRepeatable, match="it had the digest"):
        second = SHORT.simulate(1, system=system)
    assert first.verdict == second.verdict == "unknown"
    assert re.search(r'one run: +\S+ node-1 sh\[\d+] newfstatat\(…\)\n'
                     r'  the other: \S+ node-1 sh\[\d+] openat\(AT_FDCWD, "/dev/null", 0\) = 3',
                     second.detail), second.detail


def test_a_program_that_was_edited_may_give_another_run(tmp_path):
    script = tmp_path / "beside.sh"
    system, runs = Redis(f". {script}"), []
    for word in "one", "another":
        script.write_text(f"echo {word}; sleep 999")
        runs.append(SHORT.simulate(1, system=system))
    assert runs[0].digest != runs[1].digest and runs[0].ok and runs[1].ok
