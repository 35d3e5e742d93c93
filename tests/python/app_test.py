"""Applications in the simulator: what is found, what repeats, and what is refused."""

import itertools
import os
import pickle
import subprocess
import sys
import tempfile
import textwrap
import warnings

import pytest
import synchrodb as sdb
from classic_bugs import BUGS, PROGRAMS, lost_job
from pages import Page
from synchrodb import nemesis
from synchrodb.__main__ import main
from synchrodb.apps.transcript import history_events
from synchrodb.guests import traced
from synchrodb.report import report
from synchrodb.traffic.resp import ConnectionLog

pytestmark = pytest.mark.filterwarnings("error::synchrodb.NotRepeatable")

HEAD = "import asyncio, os, signal, socket, sys, threading, time, redis; r = redis.Redis()\n"


@pytest.fixture
def program(tmp_path, monkeypatch):
    """Writes main.py; its code begins in line 2."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(traced, "unavailable", lambda: "this test does without it")

    def write(code):
        (tmp_path / "main.py").write_text(HEAD + textwrap.dedent(code).lstrip("\n"))
        return "main.py"

    return write


@pytest.fixture
def simulate(program):
    def run(code, faults=None, time_limit=20, copies=1, **more):
        app = sdb.App(processes=[program(code)] * copies, **more)
        return sdb.Test(workload=app, nemesis=faults, time_limit=time_limit).simulate(1)

    return run


def printed(run):
    return [event.text for event in run.events if event.kind == "output"]


def failures(test):
    return (run for run in map(test.simulate, range(100)) if not run.ok)


def digests_in_a_fresh_interpreter(seeds, hash_seed):
    file = str(PROGRAMS / "everything.py")
    code = (f"import synchrodb as sdb; app = sdb.App(processes=[{file!r}])\n"
            "test = sdb.Test(workload=app, nemesis=sdb.nemesis.app_swarm('connection', 'app'))\n"
            f"for seed in range({seeds}): run = test.simulate(seed); print(run.digest, run.cause)")
    environment = {**os.environ, "PYTHONHASHSEED": str(hash_seed), "PADDING": "x" * 999 * hash_seed}
    return subprocess.run([sys.executable, "-W", "error::UserWarning", "-c", code], check=True,
                          env=environment, stdout=subprocess.PIPE, text=True).stdout.splitlines()


# ---- Bugs.


@pytest.mark.parametrize("make, message, fault", BUGS)
def test_a_classic_bug_is_found_and_shrunk_and_its_correction_passes(make, message, fault):
    # A failure may need a second fault that shifts a request into the first. Which seeds do depends
    # on the handshake and the retries of the installed redis-py.
    for failing in itertools.islice(failures(make(fixed=False)), 4):
        assert failing.violated == "app-assertion" and message in failing.detail
        small = failing.shrink(max_runs=12).run
        assert small.cause == failing.cause
        if len(small.plan.faults) == 1:
            break
    assert len(small.plan.faults) == 1
    assert fault in small.plan.faults[0].fault and message in str(small.explain())
    assert make(fixed=True).simulate(plan=failing.plan).ok


def test_threads_asyncio_and_the_features_of_redis_work():
    test = sdb.Test(workload=sdb.App(processes=[PROGRAMS / "everything.py"]))
    run = test.simulate(1)
    assert run.ok, run.detail
    assert run.plan.nodes == 3 and run.result.virtual_seconds < 5
    assert run.digest != test.simulate(2).digest
    assert [event.text for event in run.events if event.kind == "message"] == [
        "[message, news, hello]"]
    assert set(run.history.operations["type"].tolist()) <= {"ok", "fail"}


def test_runs_repeat_in_fresh_interpreters():
    one, other = (digests_in_a_fresh_interpreter(5, hash_seed) for hash_seed in (1, 2))
    assert one == other and len(set(one)) == 5


def test_rq_runs_its_jobs_and_times_one_out(simulate):
    run = simulate("""
        import rq
        queue = rq.Queue(connection=r)
        quick, slow = queue.enqueue(pow, 2, 5), queue.enqueue("time.sleep", 9, job_timeout=2)
        rq.SimpleWorker([queue], connection=r).work(burst=True)
        assert quick.result == 32 and slow.get_status() == "failed"
        """)
    assert run.ok, run.detail


# ---- Faults of processes.


def test_a_killed_process_runs_no_finally_and_starts_anew(simulate):
    run = simulate("""
        life = r.incr("lives")
        try:
            time.sleep(2)
        finally:
            print("finally", life)
        """, nemesis.app_kill(at=1))
    assert printed(run) == ["finally 2"] and run.faults["app-kill"]["applied"] == 1


def test_only_the_paused_process_loses_time(simulate):
    run = simulate("began = time.time(); time.sleep(1); print(round(time.time() - began, 2))",
                   nemesis.app_pause(at=0.5, lasting=3, process=1), copies=2)
    assert [(event.process, event.text) for event in run.events if event.kind == "output"] == [
        ("main-0", "1.0"), ("main-1", "3.5")]


def test_a_skewed_clock_is_the_wall_clock_alone(simulate):
    run = simulate("""
        wall, steady = time.time(), time.monotonic()
        time.sleep(1)
        print(round(time.time() - wall), round(time.monotonic() - steady))
        """, nemesis.app_clock(at=0.5, offset_ms=-60_000))
    assert printed(run) == ["-59 1"]


def test_setup_and_check_meet_no_faults(program):
    def talk():
        import redis

        for _ in range(20):
            redis.Redis().incr("n")

    app = sdb.App(setup=talk, processes=[program("time.sleep(1)")], check=talk)
    faults = nemesis.connection_reset(ppm=1_000_000) + nemesis.crash(at=0.5, targets="all")
    run = sdb.Test(workload=app, nemesis=faults).simulate(1)
    assert run.ok and run.events[-1].reply == "40" and run.faults["crash"]["applied"] == 3


def test_only_applications_have_faults_of_processes(program):
    with pytest.raises(sdb.InvalidInput, match="app-kill strikes the processes of an App"):
        sdb.Test(nemesis=nemesis.app_kill(at=1))
    with pytest.raises(sdb.InvalidInput, match="process 1, but the App has processes 0 to 0"):
        sdb.Test(workload=sdb.App(processes=[program("")]), nemesis=nemesis.app_pause(process=1))
    with pytest.raises(sdb.InvalidInput, match="needs an application"):
        nemesis.swarm("application")
    assert not any(action.fault.startswith("app-") for seed in range(100)
                   for action in sdb.generate_plan(seed, sdb.PlanShape()).faults)


# ---- How programs end.


@pytest.mark.parametrize("code, violated, cause", [
    ("assert r.get('k'), 'empty'", "app-assertion", "AssertionError at main.py:2"),
    ("r.set('k', 'a')\nr.incr('k')", "app-exception", "ResponseError at main.py:3"),
    ("threading.Thread(target=lambda: 1 / 0).start()", "app-exception",
     "ZeroDivisionError at main.py:2"),
    ("async def fail(): {}[1]\nasync def main(): asyncio.create_task(fail()); "
     "await asyncio.sleep(1)\nasyncio.run(main())", "app-exception", "KeyError at main.py:2"),
    ("async def fail(): assert 0\nasync def main():\n  async with asyncio.TaskGroup() as group: "
     "group.create_task(fail())\nasyncio.run(main())", "app-assertion",
     "AssertionError at main.py:2"),
    ("sys.exit(3)", "app-exit", "exit with status 3"),
    ("lock = threading.Lock(); lock.acquire()\nthread = threading.Thread(target=lambda: "
     "lock.acquire()); thread.start()\nthread.join()", "app-deadlock",
     "deadlock at main.py:3, main.py:4"),
    ("import redis.asyncio\nasync def main():\n  c = redis.asyncio.Redis(); await c.ping()\n"
     "  await asyncio.Event().wait()\nasyncio.run(main())", "app-deadlock",
     "deadlock at main.py:5, main.py:6"),
])
def test_a_violation_names_its_line(simulate, code, violated, cause):
    run = simulate(code, time_limit=3)
    assert (run.verdict, run.violated, run.cause) == ("violation", violated, cause), run.detail


@pytest.mark.parametrize("code, words", [
    ("while True: pass", "last at main.py:2  while True: pass"),
    ("import re; re.match('(a*)*b', 'a' * 99)", "an endless loop"),
    ("import ctypes; ctypes.string_at(0)", "the interpreter crashed: Segmentation fault"),
    ("r.blpop('never')", "time limit of 3 s\n  main/main waits at main.py:2"),
    ("r.execute_command('JSON.GET', 'k')", "the server does not offer a command"),
    ("import synchrodb.guests.python.scheduler as s; s.scheduler.random = None; time.sleep(1)",
     "the simulator failed, not the program"),
])
def test_what_is_no_verdict_on_the_program_is_unknown(simulate, code, words):
    run = simulate(code, time_limit=3, cpu_limit=0.3)
    assert run.verdict == "unknown" and words in run.detail, run.detail


def test_polling_lets_time_pass(simulate):
    assert simulate("end = time.time() + 0.05\nwhile time.time() < end: pass\nr.ping()").ok


@pytest.mark.parametrize("code, name", [
    ("socket.create_connection(('db.invalid', 5432))", "a connection to db.invalid:5432"),
    ("socket.socket(socket.AF_UNIX)", "a socket of the family AF_UNIX"),
    ("socket.socket().listen()", "socket.listen"),
    ("import subprocess; subprocess.run(['true'])", "subprocess.Popen"),
    ("os.fork()", "os.fork"),
    ("import ctypes; ctypes.CDLL(None).socket(2, 1, 0); len('')", "a socket or an event loop of a "
     "C extension"),
    ("os.kill(os.getpid(), 0)", "os.kill"),
    ("asyncio.run(asyncio.start_server(print))", "asyncio's create_server"),
])
def test_without_the_supervisor_what_greenlets_lack_is_refused_by_name(simulate, code, name):
    with pytest.raises(sdb.Unsupported, match=f"(?s)^{name} is not available.*main.py:3"):
        simulate(f"try:\n  {code}\nexcept BaseException: pass")


def test_a_program_that_does_not_repeat_is_told_where(simulate, request):
    outside = tempfile.TemporaryDirectory(dir="/var/tmp")  # a run sees only a copy of /tmp
    request.addfinalizer(outside.cleanup)
    path = os.path.join(outside.name, "pipe")  # each run takes another byte from it
    os.mkfifo(path)
    with open(path, "r+b", buffering=0) as pipe:
        pipe.write(b"123456")
        with pytest.warns(sdb.NotRepeatable,
                          match="one sends SET k 1 by main at main.py:4.*SET k 2"):
            simulate(f"r.ping()\npipe = open({str(path)!r}, 'rb', buffering=0)\n"
                     "r.set('k', pipe.read(1))")


def test_bad_applications_are_refused(program):
    import redis

    client = redis.Redis()
    for processes, error, words in [
            ([], sdb.InvalidInput, "processes: 0 is outside"), (print, TypeError, "must be a list"),
            ([3], TypeError, r"processes\[0\]: must be a function"),
            ([lambda r: r], TypeError, "called without arguments"),
            ([lambda: (yield)], TypeError, "is a generator"),
            ([lambda: client], sdb.InvalidInput, "make that inside the function"),
            (["none.py"], sdb.InvalidInput, "none.py: No such file"),
            ([program("def (")], sdb.InvalidInput, "is no Python program.*line 2")]:
        with pytest.raises(error, match=words):
            sdb.App(processes=processes)
    with pytest.raises(sdb.InvalidInput, match="No module named 'absent'"):
        sdb.Test(workload=sdb.App(processes=[program("import absent")])).simulate()


# ---- Transcripts and explanations.


def test_replies_find_their_commands_in_any_pieces():
    events = []
    talk = ConnectionLog(events, "p")
    talk.sent(1, b"*3\r\n$9\r\nSUBSCRIBE\r\n$1\r\na\r\n$1\r\nb\r\n*1\r\n$4\r\nPING\r\n", "t", None)
    talk.sent(2, b"GET k\r\n", "u", None)
    for byte in (b">3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n"
                 b">3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2\r\n"
                 b">3\r\n$7\r\nmessage\r\n$1\r\na\r\n$2\r\n\r\n\r\n+PONG\r\n"):
        talk.received(3, bytes([byte]))
    assert [(event.text, event.reply) for event in events] == [
        ("SUBSCRIBE a b", "[subscribe, a, 1]"), ("PING", "PONG"), ("GET k", None),
        ("[message, a, '\\r\\n']", None)]
    assert "still owes t the reply" in events[2].note
    talk.ended(4, "reset")
    assert [event["type"] for event in history_events(events)][3:] == ["ok", "ok", "info"]


def test_the_page_keeps_a_programs_text_as_text(simulate, tmp_path):
    run = simulate("r.set('<script>', '<b>'); print('<i>\\x1b'); assert 0, '<img src=x>'")
    story = run.explain()
    page = Page(story.html(tmp_path / "story.html").read_text())
    assert not {"script", "b", "i", "img"} & {tag for tag, _ in page.elements}
    assert "SET '<script>' '<b>'" in page.text and "\x1b" not in story.text


def test_an_app_is_a_workload_like_any_other(tmp_path):
    test = lost_job(fixed=False)
    run = next(failures(test))
    done = sdb.campaign(test, [run.seed, run.seed + 1], jobs=1)
    assert done.causes[run.cause][0].row["digest"] == run.digest
    assert str(pickle.loads(pickle.dumps(run)).explain()) == str(run.explain())
    assert "app-kill" in {each["fault"] for each in run.intervals}
    assert run.at(2)[0].view.running and run.without("app-kill").ok
    entry = sdb.Store(tmp_path).save(run)
    assert entry.load().history == run.history
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        assert "a job was lost" in report(entry.path)


# ---- The command and the marker.


def test_the_command_groups_shrinks_explains_and_repeats(program, capsys):
    file = program("""
        for n in range(1, 40):
            try:
                count = r.incr("n")
            except redis.ConnectionError:
                count = r.incr("n")
            assert count == n, sys.argv[1]
            time.sleep(0.02)
        """)
    flags = ["--seeds=12", "--jobs=1", "--faults=connection-reset"]
    assert main(["app", file, *flags, "--", "2x"]) == 1
    out = capsys.readouterr().out
    assert "failed assertion: AssertionError at main.py:7" in out and "faults to 1:" in out
    assert "^ no reply: its connection broke; it may have run" in out
    story = out[out.index("AssertionError at main.py:7: 2x"):out.index("Add --debug")]
    again = story.rpartition("To repeat it: python3 -m synchrodb ")[2].split()
    assert os.path.exists(out.split()[-1])
    assert main(again) == 1 and story in capsys.readouterr().out


@pytest.mark.parametrize("code, flags, status", [
    ("r.ping()", ["--faults=none"], 0), ("r.ping()", ["--faults=meteor"], 2),
    ("r.ping()", ["--debug"], 2), ("os.fork()", [], 2), ("time.sleep(9)", ["--time-limit=1"], 3)])
def test_the_commands_exit_codes(program, code, flags, status):
    assert main(["app", program(code), "--seeds=2", "--jobs=1", *flags]) == status


def test_the_debugger_stops_at_breakpoints_and_at_the_failure(program):
    file = program("n = r.incr('n')\nbreakpoint()\nn = r.incr('n')\nassert n == 0")
    done = subprocess.run(
        [sys.executable, "-m", "synchrodb", "app", file, "--seed=1", "--faults=none", "--debug"],
        input="p n * 111\nc\np n * 111\nc\n", capture_output=True, text=True, timeout=100)
    assert done.returncode == 1 and "(Pdb) 111" in done.stdout and "(Pdb) 222" in done.stdout
