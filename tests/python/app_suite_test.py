"""The option `--synchrodb-app` on whole suites, and what the zygote may share between seeds."""

import os
import re
import shlex
import subprocess
import sys
import textwrap

import pytest
from synchrodb.guests import traced
from synchrodb.guests.pytest_libraries import libraries_of_test

HEAD = """
import random, socket, time, unittest
import pytest, redis

def is_simulated():
    return socket.gethostname() == "app0"
"""
#: Writes a line to the outer session's output for each run, with what the test has printed.
SPY = """
import synchrodb as sdb

def pytest_collection_finish(session):
    if not session.config.pluginmanager.has_plugin("synchrodb-inside"):
        simulate = sdb.Test.simulate
        def spy(test, *arguments, **named):
            run = simulate(test, *arguments, **named)
            print(f"\\nran {test.workload.name} {run.seed}:",
                  *(event.text for event in run.events if event.kind == "output"))
            return run
        sdb.Test.simulate = spy
"""


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        head = HEAD if "test_" in name else ""
        (folder / name).write_text(head + textwrap.dedent(text))


def python(folder, *arguments, **environment):
    return subprocess.run([sys.executable, *arguments], cwd=folder, text=True, timeout=500,
                          capture_output=True, env={**os.environ, **environment}).stdout


@pytest.fixture
def suite(tmp_path):
    """Runs pytest on some files. Returns each test's outcome, and the whole output."""
    def run(files, *flags, **environment):
        write(tmp_path, files)
        out = python(tmp_path, "-m", "pytest", "-p", "synchrodb.pytest_plugin", "-rA",
                     "--synchrodb-no-store", *flags, **environment)
        found = re.findall(r"^(PASSED|FAILED|ERROR) \S*::(?:test_)?(\S+)", out, re.MULTILINE)
        return {name: outcome for outcome, name in found}, out

    return run


def seeds_run(out, name):
    return [int(seed) for seed in re.findall(rf"^ran test_{name} (\d+):", out, re.MULTILINE)]


def test_the_option_marks_all_tests_but_the_exempt_ones(suite):
    outcomes, out = suite({
        "pytest.ini": "[pytest]\naddopts = --synchrodb-app --doctest-modules --strict-markers",
        "conftest.py": SPY + "def pytest_synchrodb_fields(): return dict(seeds=2, nemesis=None)",
        "test_mine.py": """
            def documented():
                '''>>> assert not is_simulated()'''

            def test_plain():
                assert is_simulated() and redis.Redis().incr("runs") == 1

            class Case(unittest.TestCase):
                def test_method(self):
                    test_plain()

            @pytest.mark.synchrodb_exempt
            class TestOutside:
                def test_exempt(self):
                    assert not is_simulated()

                @pytest.mark.synchrodb_app(seeds=3)
                def test_marked(self):
                    test_plain()

            @pytest.fixture
            def checker(synchrodb_check): pass

            def test_own_fixture(checker):
                assert not is_simulated()
            """})
    names = ["mine.documented", "plain", "method", "exempt", "marked", "own_fixture"]
    assert outcomes == dict.fromkeys(names, "PASSED"), out
    assert [seeds_run(out, name) for name in names[1:4]] == [[0, 1], [0, 1], []], out
    assert seeds_run(out, "marked") == [0, 1, 2] and "no connection" not in out, out


def test_a_test_that_opens_no_connection_runs_one_seed(suite):
    outcomes, out = suite({"conftest.py": SPY + textwrap.dedent("""
        def audit():
            import redis
            redis.Redis().ping()

        def pytest_synchrodb_fields(item):
            return dict(nemesis=None, check=audit if item.name == "test_audited" else None)
        """), "test_mine.py": """
        def test_pure():
            print("no end of line", end="")

        def test_audited():
            time.sleep(1)

        def test_wrong():
            assert 1 + 1 == 3

        def test_silent():
            socket.create_connection(("localhost", 6379)).close()

        @pytest.mark.synchrodb_app
        def test_marked():
            pass
        """}, "--synchrodb-app", "--synchrodb-seeds=3..5")
    passed = dict.fromkeys(["pure", "audited", "silent", "marked"], "PASSED")
    assert outcomes == {**passed, "wrong": "FAILED"}, out
    assert [seeds_run(out, name) for name in passed] == [[3], [3], [3, 4], [3, 4]], out
    assert "synchrodb: 2 tests opened no connection" in out and "2 warnings" in out, out


@pytest.mark.long
@pytest.mark.skipif(bool(traced.unavailable()), reason=traced.unavailable())
def test_the_connections_of_a_tests_commands_count(suite):
    _, out = suite({"conftest.py": SPY + "def pytest_synchrodb_fields(): return {'nemesis': None}",
                    "test_mine.py": """
        import subprocess

        def test_local():
            subprocess.run(["true"], check=True)

        def test_cli():
            subprocess.run(["redis-cli", "incr", "n"], check=True)
        """}, "--synchrodb-app", "--synchrodb-seeds=2")
    assert (seeds_run(out, "local"), seeds_run(out, "cli")) == ([0], [0, 1]), out
    assert "2 passed" in out and "1 test opened no connection" in out, out


def test_the_nearest_conftest_gives_a_field_unless_the_marker_does(suite):
    conftest = """
        import redis

        def {0}():
            redis.Redis().set("by", "{0}")

        def pytest_synchrodb_fields():
            return dict(setup={0}, {1})
        """
    test = "def test_{}(): assert redis.Redis().get('by') == {}\n".format
    outcomes, out = suite({
        "conftest.py": conftest.format("root", "seeds=1, nemesis=None"),
        "a/conftest.py": conftest.format("near", ""), "a/test_a.py": test("near", b"near"),
        "test_z.py": f"{test('root', b'root')}@pytest.mark.synchrodb_app(setup=None)\n"
                     f"{test('own', None)}"}, "--synchrodb-app", "a/test_a.py", "test_z.py")
    assert outcomes == dict.fromkeys(["near", "root", "own"], "PASSED"), out


def test_bad_fields_and_other_servers_fail_with_advice(suite):
    outcomes, out = suite({"conftest.py": """
        def pytest_synchrodb_fields(item):
            return {"test_list": [], "test_plan": {"plan": "plan.json"}}.get(item.name)
        """, "test_mine.py": """
        def test_list(): pass
        def test_plan(): pass
        def test_other_server():
            with socket.create_connection(("localhost", 8443)) as connection:
                connection.sendall(b"\\x16\\x03\\x01 hello")
                connection.recv(1)
        """}, "--synchrodb-app")
    assert outcomes == dict.fromkeys(["list", "plan", "other_server"], "FAILED"), out
    for advice in ("a dict or None, not list", "belongs in the marker", "mark.synchrodb_exempt"):
        assert advice in out, out


def test_the_printed_command_repeats_a_failure(suite, tmp_path):
    _, out = suite({"conftest.py": "def pytest_synchrodb_fields(): return {'nemesis': None}",
                    "test_mine.py": """
        def test_lucky():
            assert redis.Redis().ping() * random.random() < 0.7
        """}, "--synchrodb-seeds=50", PYTEST_ADDOPTS="--synchrodb-app")
    again = python(tmp_path, *shlex.split(re.search("To repeat it: python3 (.*)", out)[1]))
    failure = re.search(r"seed \d+: .*", out)[0], re.search(r"assert \(True \* 0.*", out)[0]
    assert all(each in again for each in ("1 failed", *failure)), again


def test_a_seed_gives_one_run_whatever_ran_before_and_whatever_is_cached(suite, tmp_path):
    files = {"conftest.py": SPY, "state.py": "calls = []", "test_a.py": """
        import yaml
        def test_earlier(): redis.Redis().ping()
        """, "test_b.py": """
        import gc, state

        class Thing: pass
        AT_IMPORT = id(Thing())

        def test_later():
            state.calls.append(1)
            assert state.calls == [1] and gc.isenabled() and gc.get_threshold()[0]
            print(AT_IMPORT, id(Thing()), gc.get_count(), random.random(), time.time())
            redis.Redis().ping()
        """}
    write(tmp_path, files)
    flags = "--synchrodb-app", "--synchrodb-seeds=2"
    cold = suite({}, *flags, "test_b.py", PYTHONDONTWRITEBYTECODE="1")[1]
    warm = suite({}, *flags, PYTHONDONTWRITEBYTECODE="")[1]
    assert [*tmp_path.glob("__pycache__/test_b*")]
    runs = [re.findall(r"^ran test_later \d: \d+.*", out, re.MULTILINE) for out in (cold, warm)]
    assert runs[0] == runs[1] and len(set(runs[0])) == 2, cold + warm


def test_a_library_that_reads_the_users_settings_is_imported_for_each_seed(suite, tmp_path):
    outcomes, out = suite({
        "site-packages/framework.py": "import settings", "settings.py": """
        import sys
        IMPORTED_BY_TEST = "conftest" in sys.modules
        """, "conftest.py": "", "pytest.ini": "[pytest]\npythonpath = site-packages",
        "test_mine.py": """
        import framework
        def test_settings(): assert framework.settings.IMPORTED_BY_TEST
        """}, "--synchrodb-app")
    assert outcomes == {"settings": "PASSED"}, out


def test_libraries_are_found_through_conftests_and_the_projects_modules(tmp_path, monkeypatch):
    write(tmp_path, {
        "conftest.py": "import greenlet\ndef rarely(): import hypothesis",
        "test_mine.py": "from shop import views\ndef test(): import missing, cloudpickle",
        "shop/__init__.py": "", "shop/views.py": "from .models import Order",
        "shop/models.py": "from . import views\nimport pluggy, django.db\nif False: import anyio"})
    monkeypatch.syspath_prepend(tmp_path)
    found = libraries_of_test(tmp_path / "test_mine.py", tmp_path, ["plugin"])
    assert [name.rpartition(".")[2] for name in found] == [
        "preload_pytest", "preload_django", "cloudpickle", "greenlet", "pluggy", "plugin", "pytest",
        "redis"]
