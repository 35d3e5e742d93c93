"""The pytest plugin: seeds for tests, and the line that reproduces a failing run.

It is there wherever the package is installed; elsewhere: `pytest -p synchrodb.pytest_plugin`.

- A test with the argument `synchrodb_seed` runs once for each seed: `--synchrodb-seeds=100` for 0
  to 99, or `40..60` (the end not included), or a single one as `=7`. Without the option: 10.
- `synchrodb_check(run)` fails the test unless the run is ok; `synchrodb_run(test_or_plan, seed)`
  runs and checks in one, and `synchrodb_run(test, plan="plan.json")` does so for the saved plan of
  a failure. Whatever violates is kept as a folder in `--synchrodb-store` (by default
  `.synchrodb` beside pytest's root), with its plan.
- A test marked `synchrodb_app` is an application (`synchrodb.App`): it and its fixtures run in the
  simulator for each seed, and its first failure is shrunk and explained. The marker takes `seeds`,
  the fields of a `Test`, and `services`, `machines`, `setup`, `check` and `cpu_limit` of an `App`;
  `nemesis` is `app_swarm()` by default, and may be a text such as `"connection,crash"`.
  With `--pdb` the failing run opens the debugger.
- `--synchrodb-app` runs every test as if it had that marker, except doctests, tests that use the
  fixtures above, and those marked `synchrodb_exempt`. An unmarked test that opens no connection in
  its first seed runs only that seed. The hook `pytest_synchrodb_fields(item)` of a `conftest.py`
  returns the fields that tests have in common; a test's marker overrides them one by one.
- `synchrodb_app(plan="plan.json")` runs the saved plan of a failure, and seeds only if it names
  some. Such markers can be stacked on another, whose fields they use and whose seeds follow them.
- After a failure, also of a test that Hypothesis shrank, the report names the last violating run of
  the test: its verdict, the plan's file, and the line that reproduces it.

    import synchrodb as sdb

    TEST = sdb.Test(nodes=3, time_limit=10, nemesis=sdb.nemesis.crash(every=3))

    def test_registers_are_linearizable(synchrodb_seed, synchrodb_run):
        synchrodb_run(TEST, seed=synchrodb_seed)
"""

from __future__ import annotations

import dataclasses
import functools
import inspect
import os
import shlex
import sys
from collections.abc import Iterator, Mapping, Sequence
from importlib.machinery import PathFinder
from pathlib import Path
from typing import Any

import pytest

from . import _core
from .forms import Seeds, seeds_of

_DEFAULT_SEEDS = 10
_APP_FIELDS = ("services", "machines", "actions", "setup", "check", "cpu_limit")
#: Seconds. Before its first wait, a test's process imports the project and may migrate a database.
_CPU_LIMIT = 60.0
_LATE_MARKER = ("synchrodb_app: the marker was added after the test's setup had begun, too late to "
                "run it in the simulator. Put it on the test, its class or its module, or add it "
                "in pytest_collection_modifyitems.")
_HOW_TO_EXEMPT = "To run this test outside the simulator, mark it @pytest.mark.synchrodb_exempt"
_FIXTURES = frozenset({"synchrodb_seed", "synchrodb_run", "synchrodb_check"})
_is_app = pytest.StashKey[bool]()
_is_unconnected = pytest.StashKey[bool]()


class _Hooks:
    """The hooks that a `conftest.py` may implement."""

    @pytest.hookspec
    def pytest_synchrodb_fields(self, item: Any) -> dict[str, Any] | None:
        """Returns the defaults for the arguments of a test's marker `synchrodb_app`. The answers of
        several conftests are merged, and the one nearest to the test wins."""


def pytest_addhooks(pluginmanager: Any) -> None:
    """The hooks."""
    pluginmanager.add_hookspecs(_Hooks)


def pytest_addoption(parser: Any) -> None:
    """The options."""
    group = parser.getgroup("synchrodb")
    group.addoption("--synchrodb-app", action="store_true",
                    help="run every test in the simulator, as if it had the marker synchrodb_app")
    group.addoption("--synchrodb-seeds", default=None, metavar="N|A..B|=N",
                    help="seeds of tests with synchrodb_seed or synchrodb_app: 0 to N-1, A to B-1, "
                         "or only N")
    group.addoption("--synchrodb-store", default=None, metavar="FOLDER",
                    help="where violating runs are kept (default: .synchrodb of the root)")
    group.addoption("--synchrodb-no-store", action="store_true", help="keep none")


def pytest_generate_tests(metafunc: Any) -> None:
    """A test a seed."""
    if "synchrodb_seed" not in metafunc.fixturenames:
        return
    metafunc.parametrize("synchrodb_seed", _seeds(metafunc.config, _DEFAULT_SEEDS))


def _seeds(config: Any, default: Seeds) -> Sequence[int]:
    given = config.getoption("--synchrodb-seeds")
    if given is None:
        return seeds_of(default)
    try:
        return seeds_of(given)
    except _core.InvalidInput as error:
        raise pytest.UsageError(f"--synchrodb-{error}") from None


def pytest_configure(config: Any) -> None:
    """The markers."""
    config.addinivalue_line("markers", "synchrodb_app(seeds=10, plan=None, **fields of a Test): "
                                       "runs the test against a simulated cluster, once for each "
                                       "seed or for a saved plan")
    config.addinivalue_line("markers", "synchrodb_exempt: runs the test outside the simulator, "
                                       "despite --synchrodb-app or the marker of its module")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: Any) -> None:
    """Has a marked test run as an application. Its fixtures then run in the simulator, not here."""
    if (_marker_of(item) == "synchrodb_app" or _is_of_suite(item)) and not _is_in_simulator(item):
        item.stash[_is_app] = True
        item.setup = item.teardown = lambda: None
        item.runtest = functools.partial(_run_app, item)


def _marker_of(item: Any) -> str | None:
    """The name of the closest marker that says where a test runs."""
    return next((marker.name for marker in item.iter_markers()
                 if marker.name in ("synchrodb_app", "synchrodb_exempt")), None)


def _is_of_suite(item: Any) -> bool:
    """Whether a test runs in the simulator only because of `--synchrodb-app`."""
    return (item.config.getoption("--synchrodb-app") and isinstance(item, pytest.Function)
            and _marker_of(item) is None and _FIXTURES.isdisjoint(item.fixturenames))


def _is_marked_late(item: Any) -> bool:
    return (_marker_of(item) == "synchrodb_app" and _is_app not in item.stash
            and not _is_in_simulator(item))


def _is_in_simulator(item: Any) -> bool:
    from .guests.python.pytest_item import INSIDE

    return item.config.pluginmanager.has_plugin(INSIDE)


def pytest_pyfunc_call(pyfuncitem: Any) -> bool | None:
    """Runs a marked coroutine that no plugin for asyncio or anyio has taken."""
    if not inspect.iscoroutinefunction(pyfuncitem.obj) or not _is_in_simulator(pyfuncitem):
        return None
    import asyncio

    asyncio.run(pyfuncitem.obj(**{
        name: pyfuncitem.funcargs[name] for name in inspect.signature(pyfuncitem.obj).parameters
        if name in pyfuncitem.funcargs}))
    return True


def _test_of(item: Any, fields: dict[str, Any]) -> Any:
    from . import nemesis
    from .apps.app import App
    from .guests.pytest_libraries import libraries_of_test
    from .guests.python.pytest_item import PytestItem, position_of
    from .test import Test

    config = item.config
    plugins = [getattr(plugin, "__name__", "") for plugin, _ in
               config.pluginmanager.list_plugin_distinfo() if inspect.ismodule(plugin)]
    without_coverage = ["--no-cov"] if hasattr(config.option, "no_cov") else []
    entry = PytestItem(getattr(item, "originalname", item.name), item.nodeid, str(item.path),
                       str(config.invocation_params.dir),
                       (*without_coverage, *map(str, config.invocation_params.args)),
                       libraries_of_test(item.path, config.rootpath, plugins), position_of(item))
    _send_ambiguous_conftest_by_value()
    of_app = {name: fields.pop(name) for name in _APP_FIELDS if name in fields}
    app = App(processes=[entry], name=item.name, **{"cpu_limit": _CPU_LIMIT, **of_app})
    return Test(workload=app, **{"nemesis": nemesis.app_swarm(), **fields})


def _send_ambiguous_conftest_by_value() -> None:
    """A function such as `setup` is sent to its process by its module's name. But in a suite with
    several files `conftest.py`, that name may lead the process to another one."""
    import cloudpickle

    loaded, found = sys.modules.get("conftest"), PathFinder.find_spec("conftest")
    if loaded is not None and loaded.__file__ != (found and found.origin):
        cloudpickle.register_pickle_by_value(loaded)


def _common_fields(item: Any) -> dict[str, Any]:
    fields: dict[str, Any] = {}
    for answer in reversed(item.ihook.pytest_synchrodb_fields(item=item)):
        if not isinstance(answer, Mapping):
            raise TypeError("pytest_synchrodb_fields: must return a dict or None, not "
                            f"{type(answer).__name__}")
        if "plan" in answer:
            raise TypeError("pytest_synchrodb_fields: a plan belongs in the marker of its test")
        fields.update(answer)
    return fields


def _asked_of(item: Any) -> tuple[dict[str, Any], list[Any], Sequence[int]]:
    """The fields, the saved plans and the seeds that a test's markers and conftests name."""
    markers = list(item.iter_markers("synchrodb_app"))
    if any(marker.args for marker in markers):
        raise TypeError("synchrodb_app: takes only named arguments, such as seeds=100")
    plans = [marker.kwargs["plan"] for marker in markers if marker.kwargs.get("plan") is not None]
    # The option is like a marker without fields on the whole session.
    named = [*(each.kwargs for each in markers), *[{}] * item.config.getoption("--synchrodb-app")]
    own = next((each for each in named if each.keys() != {"plan"}), named[0])
    fields = {**_common_fields(item), **own}
    seeds = fields.pop("seeds", _DEFAULT_SEEDS)
    if fields.pop("plan", None) is not None and "seeds" not in own:
        return fields, plans, range(0)
    return fields, plans, _seeds(item.config, seeds)


def _saved_plan(item: Any, plan: Any) -> _core.Plan:
    """A relative path is looked up beside the test's file, and then in the current folder."""
    from .store import read_plan

    if isinstance(plan, _core.Plan):
        return plan
    if not isinstance(plan, (str, os.PathLike)):
        raise TypeError(f"synchrodb_app: plan must be a file or a Plan, not {type(plan).__name__}")
    beside = item.path.parent / plan
    return read_plan(beside if beside.exists() else plan)


def _runs(item: Any, test: Any, plans: list[Any],
          seeds: Sequence[int]) -> Iterator[tuple[Any, bool]]:
    """Each run, and whether it is of a saved plan."""
    for plan in [_saved_plan(item, each) for each in plans]:
        yield test.simulate(plan=plan), True
    for position, seed in enumerate(seeds):
        try:
            run = test.simulate(seed)
        except _core.Unsupported as error:
            if not _is_of_suite(item):
                raise
            raise pytest.fail.Exception(f"seed {seed}: {error}\n{_HOW_TO_EXEMPT}",
                                        pytrace=False) from None
        yield run, False
        if position == 0 and _is_of_suite(item) and _has_not_connected(test, run):
            item.stash[_is_unconnected] = True
            return


def _has_not_connected(test: Any, run: Any) -> bool:
    """Of the test itself, whatever the services and the setup of its suite did."""
    from .guests.python.pytest_item import UNCONNECTED

    name = test.workload.members[0].name
    events = [event for event in run.events if event.process == name]
    # The test cannot see the connections of a C extension or of a command that it starts.
    return (all(event.kind in ("output", "fault", "notice") for event in events)
            and any(event.text.endswith(UNCONNECTED) for event in events))


def _run_app(item: Any) -> None:
    from .apps.driver import NOTHING_TESTED
    from .guests.endings import EXPECTED_FAILURE, SKIPPED

    fields, plans, seeds = _asked_of(item)
    test = _test_of(item, fields)
    failure, has_tested = None, False
    for run, is_saved in _runs(item, test, plans, seeds):
        if run.cause in (SKIPPED, EXPECTED_FAILURE):
            end = pytest.skip if run.cause == SKIPPED else pytest.xfail
            end(run.detail.partition("\n")[2])
        has_tested |= run.ok
        if run.violated == "app-connection-error":  # another seed may fail an assertion
            failure = failure or (run, is_saved)
        elif not run.ok and run.cause != NOTHING_TESTED.cause:
            failure = (run, is_saved) if run.violated or not failure else failure
            break
    if failure is not None:
        _fail_app(item, test, *failure)
    if not has_tested and _is_unconnected not in item.stash:
        item.warn(pytest.PytestWarning(f"synchrodb_app: {NOTHING_TESTED.cause}"))


def _options_of(config: Any) -> list[str]:
    """The session's command line without its tests and its seeds."""
    words = [*map(str, config.invocation_params.args)][::-1]
    for test in config.option.file_or_dir:
        if test in words:
            words.remove(test)  # the last one, since an option's value may be the same word
    words.reverse()
    return [word for before, word in zip(["", *words], words) if word != "--"
            and "--synchrodb-seeds" not in (before, word.partition("=")[0])]


def _command_of(item: Any, run: Any) -> str:
    """The command that repeats a run, in the folder in which the session was started."""
    from .guests.python.pytest_item import RENAMED

    name = item.nodeid.partition("::")[2]
    if any(event.kind == "output" and event.text.startswith(RENAMED) for event in run.events):
        name = name.partition("[")[0]
    file = os.path.relpath(item.path, item.config.invocation_params.dir)
    # Only `python3 -m` puts the current folder on the import path.
    is_module = Path(sys.argv[0]).parts[-2:] == ("pytest", "__main__.py")
    options = _options_of(item.config)
    if _is_of_suite(item) and "--synchrodb-app" not in options:  # PYTEST_ADDOPTS may have set it
        options.append("--synchrodb-app")
    return shlex.join([*["python3", "-m"] * is_module, "pytest", f"{file}::{name}",
                       f"--synchrodb-seeds=={run.seed}", *options])


def _fail_app(item: Any, test: Any, run: Any, is_saved: bool) -> None:
    again = _command_of(item, run)  # saved plans run before any seed
    which = f"the saved plan of seed {run.seed}" if is_saved else f"seed {run.seed}"
    if run.verdict != "violation":
        advice = f"\n{_HOW_TO_EXEMPT}" * _is_of_suite(item)
        pytest.fail(f"{which}: nothing can be said: {run.detail}\nTo repeat it: {again}{advice}",
                    pytrace=False)
    small = run.shrink(max_runs=150).run.replace(command=again)
    if item.config.getoption("usepdb", False):
        _debug_app(item, test, small.plan)
    if _current is not None:
        _current.saw(small)
    pytest.fail(f"{which}: {small.explain()}", pytrace=False)


def _debug_app(item: Any, test: Any, plan: _core.Plan) -> None:
    capture = item.config.pluginmanager.getplugin("capturemanager")
    capture.suspend_global_capture(in_=True)
    try:
        test.replace(workload=dataclasses.replace(test.workload, debug=True)).simulate(plan=plan)
    finally:
        capture.resume_global_capture()


class Violations:
    """The violating runs of one pytest item; the last is what Hypothesis shrank to."""

    def __init__(self):
        self.last: Any = None

    def saw(self, run: Any) -> None:
        """Notes a run."""
        if run.verdict == "violation":
            self.last = run

    def check(self, run: Any) -> Any:
        """Fails unless the run is ok; returns it."""
        __tracebackhide__ = True
        self.saw(run)
        if run.verdict == "violation":
            pytest.fail(f"{run!r}\n{run.detail}", pytrace=False)
        if run.verdict != "ok":
            pytest.fail(f"{run!r}: nothing can be said\n{run.detail}", pytrace=False)
        return run

    def run(self, what: Any, seed: int = 0, plan: Any = None) -> Any:
        """Simulates a `Test` for a seed or a saved plan, or a saved plan alone, and checks it."""
        __tracebackhide__ = True
        from .store import simulate_saved

        if isinstance(what, (_core.Plan, str, os.PathLike)):
            return self.check(simulate_saved(what))
        return self.check(what.simulate(seed) if plan is None else simulate_saved(plan, what))


_violations = pytest.StashKey[Violations]()
_current: Violations | None = None


# Of the whole session: Hypothesis runs a test many times, and has no patience with fixtures that
# are not made anew.


@pytest.fixture(scope="session")
def synchrodb_check() -> Any:
    """`synchrodb_check(run)`: fails the test unless the run is ok; returns the run."""
    return lambda run: _current.check(run)


@pytest.fixture(scope="session")
def synchrodb_run() -> Any:
    """`synchrodb_run(test, seed=…)`, `synchrodb_run(test, plan=…)` or `synchrodb_run(plan)`:
    simulates, and checks. A plan is a `Plan`, its file, or an entry's folder."""
    return lambda what, seed=0, *, plan=None: _current.run(what, seed, plan)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: Any) -> Any:
    """Notes violating runs, also those that a test looks at itself (`assert simulate(plan).ok`)."""
    global _current
    if _is_in_simulator(item):  # it starts no runs, and importing the tester would double its cost
        yield
        return
    from .runs import run as runs

    if _is_marked_late(item):  # the test would reach a real Redis
        item.runtest = functools.partial(pytest.fail, _LATE_MARKER, pytrace=False)
    _current = item.stash[_violations] = Violations()
    runs.on_run = _current.saw
    try:
        yield
    finally:
        _current = runs.on_run = None


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: Any, call: Any) -> Any:
    """Adds to a failure how to reproduce it."""
    outcome = yield
    report = outcome.get_result()
    if call.when == "call" and report.passed and _is_marked_late(item):  # by the test itself
        report.outcome, report.longrepr = "failed", _LATE_MARKER
    if call.when == "call" and _is_unconnected in item.stash:
        report.synchrodb_is_unconnected = True  # xdist passes a report's attributes on
    violations = item.stash.get(_violations, None)
    if call.when != "call" or not report.failed or violations is None or violations.last is None:
        return
    run = violations.last
    lines, command = [repr(run)], run.reproduce
    if not item.config.getoption("--synchrodb-no-store"):
        from .runs.reproducing import in_folder

        folder = _kept(item, run)
        lines.append(f"kept in: {folder}")
        command = in_folder(command, folder)
        plan = repr(str(folder / "plan.json"))
        if _is_app in item.stash:
            lines.append(f"as a regression test, add: @pytest.mark.synchrodb_app(plan={plan})")
        elif run.repeatable and (run.test is not None or not run.plan.needs):
            test = "test, plan=" * bool(run.plan.needs)
            lines.append(f"as a regression test: synchrodb_run({test}{plan})")
    if command:
        lines.append(f"reproduce: {command}")
    report.sections.append(("SynchroDB", "\n".join(lines)))


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Counts the tests of a suite that no fault could reach."""
    count = sum(hasattr(report, "synchrodb_is_unconnected")
                for report in terminalreporter.stats.get("passed", []))
    if count:
        terminalreporter.write_line(f"synchrodb: {count} test{'s' * (count > 1)} opened no "
                                    "connection, and so ran for only one seed")


def _kept(item: Any, run: Any) -> Path:
    from .store import Store

    chosen = item.config.getoption("--synchrodb-store")
    folder = Path(chosen) if chosen else Path(item.config.rootpath) / ".synchrodb"
    return Store(folder).save(run, name=item.name).path
