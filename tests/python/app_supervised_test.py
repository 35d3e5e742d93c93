"""Applications under the supervisor: any program as a process, and real Redis as the server."""

import sys
import textwrap

import pytest
import synchrodb as sdb
from app_deployed_test import assert_ok, runs, write  # noqa: F401 (a fixture)
from synchrodb import nemesis
from synchrodb.__main__ import main
from synchrodb.apps.redis_conf import options_of
from synchrodb.guests import traced

pytestmark = [pytest.mark.filterwarnings("error::synchrodb.NotRepeatable"),
              pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())]
# flake8: noqa: F811


def shell(script):
    return sdb.Program("sh", "-ec", script)


def commands(run):
    return [(event.text, event.reply) for event in run.events
            if event.kind == "command" and not event.is_handshake]


# ---- Any program.


def test_a_command_reaches_redis_under_its_own_name_and_writes_only_its_own_files(write, tmp_path):
    run, = runs(shell("redis-cli -h cache.internal -p 7000 -a pw incr n > out; grep -qx 1 out"),
                check=write("assert r.get('n') == b'1'"))
    assert run.ok and commands(run) == [("incr n", "1"), ("GET n", "1")], run.detail
    assert not (tmp_path / "out").exists()


def test_a_command_is_killed_started_again_and_stopped_as_a_service(write):
    service = shell("trap 'redis-cli set stopped 1; exit 9' TERM; redis-cli incr lives; "
                    "while sleep 1; do :; done")
    assert_ok(runs(services=[service], faults=nemesis.app_kill(at=1.5), time_limit=6,
                   check=write("assert r.mget('lives', 'stopped') == [b'2', b'1']")))


def test_a_failure_in_another_language_has_its_kind_and_line(write, tmp_path, capsys):
    (tmp_path / "shop.js").write_text("\nrequire('assert').ok(process.argv[2] == 'a', 'oversold')")
    assert main(["app", "--exec", "node shop.js", "--seed=0", "--faults=none", "--no-store", "--",
                 "b"]) == 1
    out = capsys.readouterr().out
    assert out.startswith("violation of app-assertion") and "at shop.js:2: oversold" in out
    assert "app '--exec=node shop.js' --faults=none --seed 0 -- b" in out


@pytest.mark.parametrize("script, verdict, words", [
    ("echo bad >&2; exit 3", "violation", "exit with status 3\nIn sh\n  bad"),
    ("echo 'Error: read ECONNRESET' >&2; exit 1", "violation", "Error: read ECONNRESET"),
    ("echo 'EROFS ENOSYS /proc/x a.sock cross-device link'; exit 3", "violation", "status 3"),
    ("cat /proc/net/arp", "unknown", "the simulator refused: /proc/net/arp"),
    ("touch /etc/mine", "unknown", "a change of the real file /etc/mine"),
    ("redis-cli -s /run/redis.sock ping", "unknown", "use TCP"),
    ("while :; do :; done", "unknown", "the simulator gave up on sh")])
def test_what_is_not_a_commands_fault_is_unknown(write, script, verdict, words):
    run, = runs(shell(script), cpu_limit=0.3)
    assert run.verdict == verdict and words in run.detail, run.detail
    assert (run.violated == "app-connection-error") == ("ECONNRESET" in script)


def test_python_that_forks_goes_over_to_the_supervisor_alone_and_says_so(write):
    forking = write("""
        if os.fork() == 0:
            sys.exit(redis.Redis().incr("n"))
        assert os.waitstatus_to_exitcode(os.wait()[1]) == 2, "the child " + "counted"
        """, "forking")
    run, = runs(forking, setup=write("r.get('n')"))
    assert run.cause == "AssertionError at forking.py:4" and "the child counted" in run.detail
    assert "forking runs under the supervisor" in run.detail and "os.fork" in run.detail
    commands = [event for event in run.events if event.kind == "command"]
    assert [event.site is None for event in commands if "SETINFO" not in event.text] == [False, True]


@pytest.mark.parametrize("last, violated", [
    ("echo 'AssertionError: unpaid'; exit 1", "app-assertion"), ("kill -ABRT $$", "app-exit"),
    ("echo 'AssertionError: of a job'; exit 143", "")])
def test_a_command_that_fails_while_it_stops_is_blamed(write, last, violated):
    service = shell(f'stop() {{ {last}; }}; trap stop TERM; while sleep 1; do :; done')
    run, = runs(write("r.incr('n')"), services=[service], time_limit=4)
    assert (run.verdict, run.violated) == ("violation" if violated else "ok", violated), run.detail


WORKERS = """
    import multiprocessing as mp, multiprocessing.pool
    def audit():
        assert 1 > 2, "unpaid"
    class Auditor(mp.Process):
        def run(self): audit()
    def wait(worker):
        worker.start(); worker.join()
    if __name__ == "__main__":
        r.incr("n")
        """


@pytest.mark.parametrize("code", [
    "wait(Auditor())", "wait(mp.get_context('spawn').Process(target=audit))",
    "mp.pool.ThreadPool(1).apply_async(audit).wait()",
    "import gevent; kept = gevent.spawn(audit); kept.join()",
    "import gevent; gevent.spawn(audit); gevent.sleep(1); os._exit(0)"])
def test_an_assertion_that_ends_a_worker_is_a_violation(write, code):
    run, = runs(write(WORKERS + code))
    assert run.cause == "AssertionError at main.py:4" and run.violated, run.detail


def test_failures_of_workers_that_the_program_handles_are_not_blamed(write):
    assert_ok(runs(write(WORKERS + """wait(mp.Process(target=sys.exit, args=[1]))
        pool = mp.pool.ThreadPool(1)
        pool.apply_async(audit, error_callback=print).wait()
        import contextlib, gevent
        with contextlib.suppress(AssertionError):
            pool.apply(audit)
        with contextlib.suppress(AssertionError):
            gevent.spawn(audit).get()
        """)))


def test_pdb_is_offered_only_for_a_failure_on_greenlets(write, capsys):
    words = ["app", "--seeds=1", "--faults=none", "--no-store", "--no-shrink"]
    assert main([*words, "--exec=false", "--setup", write("r.incr('n')", "setup")]) == 1
    assert "--debug" not in capsys.readouterr().out
    assert main([*words[:-1], write("r.incr('n'); sys.exit(True)")]) == 1
    out = capsys.readouterr().out
    assert "--debug" in out and "exit with status 1" in out and "Seed 0, without faults:" in out


def test_a_second_service_is_a_machine(write, tmp_path):
    (tmp_path / "price").write_text("12")
    web = sdb.Program(sys.executable, "-m", "http.server", "8000")
    assert_ok(runs(write("r.incr('price')", "raise"), machines=[web], setup=write("""
        with socket.create_connection(("prices.internal", 8000)) as web:
            web.sendall(b"GET /price HTTP/1.0\\r\\n\\r\\n")
            r.set("price", b"".join(iter(lambda: web.recv(999), b"")).split()[-1])
        """), check=write("assert r.get('price') == b'13'", "check")))


def test_bad_commands_are_refused(write, tmp_path, capsys):
    (tmp_path / "shop.js").write_text("const a = 1;")
    for flags, words in [(["shop.js"], "--exec 'node shop.js'"), (["--exec= "], "is empty"),
                         (["--exec='"], "is no command"), (["--exec=absent"], "No such file"),
                         ([], "give a program"), (["--exec=true", "--binary=x"], "need --server"),
                         (["--exec=true", "--server=redis", "--redis-conf=none"], "No such file")]:
        assert main(["app", *flags]) == 2 and words in capsys.readouterr().err


# ---- Real Redis.


def on(system, file, faults=None, time_limit=20):
    test = sdb.Test(workload=sdb.App(processes=[file]), nemesis=faults, time_limit=time_limit)
    return test.simulate(1, system=system)


def test_a_deployments_redis_conf_is_used(write, tmp_path, capsys):
    (tmp_path / "more.conf").write_text('rename-command KEYS ""\nrename-command FLUSHALL wipe\n')
    (tmp_path / "redis.conf").write_text(textwrap.dedent("""
        # It's ours.
        port 6400
        requirepass "open sesame"
        daemonize yes
        maxmemory-policy allkeys-lfu
        include more.conf
        """))
    file = write("""
        r = redis.Redis("cache", 6400, password="open sesame")
        assert r.config_get("maxmemory-policy", "appendonly") == {
            "maxmemory-policy": "allkeys-lfu", "appendonly": "no"}
        assert r.execute_command("wipe") and "keys" not in r.command()
        """)
    assert main(["app", file, "--server=redis", "--redis-conf=redis.conf", "--seed=0",
                 "--faults=none"]) == 0, capsys.readouterr()


def test_redis_conf_is_read_as_redis_reads_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "etc/parts").mkdir(parents=True)
    for name in "21":
        (tmp_path / f"etc/parts/{name}.conf").write_text(f"save {name} 1\r\n")
    conf = tmp_path / "etc/redis.conf"
    conf.write_text("\ufeff" + r"""# It's ours.
        include parts/*.conf
        include etc/parts/1.conf
        include absent/*.conf
        words a\ 'b\'c\n' "\x41\t\"" d"e f" "" #g
        """, encoding="utf-8")
    options = options_of(conf)
    assert options["save"] == [["1", "1"], ["2", "1"], ["1", "1"]]
    assert options["words"] == [["a\\", "b'c\\n", 'A\t"', "de f", "", "#g"]]
    for line, words in [('a "b"c', "a quotation"), (r"a 'b\'", "a quotation"),
                        ("include absent", "absent: No such file"), ("include", "include takes"),
                        ("include *.conf", "includes itself")]:
        conf.write_text(f"\n{line}")
        with pytest.raises(sdb.InvalidInput, match=f"redis.conf:2: {words}"):
            options_of(conf)


def test_a_restart_forgets_scripts_and_a_crash_forgets_data(write):
    run = on(sdb.Redis(options=options_of()), write("""
        sha = r.script_load("return 1"); r.set("k", 1)
        time.sleep(3)
        assert redis.Redis().script_exists(sha) == [False] and redis.Redis().get("k")
        redis.Redis().set("later", 1)
        time.sleep(4)
        assert redis.Redis().mget("k", "later") == [b"1", None]
        """), nemesis.restart(at=1) + nemesis.crash(at=4, while_writing_percent=0))
    assert run.ok, run.detail


@pytest.mark.parametrize("options, cause", [
    ("", "BLPOP waits for ever on a dead connection at main.py:2"),
    ("socket_keepalive=True, socket_keepalive_options={socket.TCP_KEEPIDLE: 3}",
     "ConnectionError at main.py:2")], ids=["silent", "keepalive"])
def test_a_connection_is_silent_after_a_loss_of_power(write, options, cause):
    run = on(sdb.Redis(), write(f"redis.Redis(retry=None, {options}).blpop('jobs')"),
             nemesis.crash(at=1, while_writing_percent=0), time_limit=8)
    assert (run.verdict, run.cause) == ("violation", cause), run.detail


def test_a_failover_loses_an_acknowledged_write(write):
    run = on(sdb.RedisSentinel(3), write("""
        import redis.sentinel
        time.sleep(1); r.set("order", 1); time.sleep(6)
        master = redis.sentinel.Sentinel([("n2", 26379), ("n3", 26379)]).master_for("mymaster")
        assert master.get("order")
        """), nemesis.fault("partition-isolate-leader", at=0.5, lasting=10))
    assert run.cause == "AssertionError at main.py:5", run.detail
    story = str(run.explain())
    assert "SET order 1 -> OK  (server n1)" in story and "is the new master" in story


@pytest.mark.long
def test_the_master_may_have_another_name_and_a_cluster_serves_its_client(write, capsys):
    file = write("import redis.sentinel\n"
                 "redis.sentinel.Sentinel([('s', 26379)]).master_for('shop').incr('n')")
    words = ["app", file, "--server=sentinel", "--seed=0", "--faults=none"]
    assert main(words) == 3 and "give --master-name=shop" in capsys.readouterr().out
    assert main([*words, "--master-name=shop"]) == 0
    file = write("c = redis.RedisCluster('cluster.internal', 7000)\n"
                 "assert [c.incr(key) for key in 'abcdef'] == [1] * 6")
    assert main(["app", file, "--server=cluster", "--seed=0", "--faults=none"]) == 0
