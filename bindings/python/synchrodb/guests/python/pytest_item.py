"""One test of pytest's as the program of a process.

pytest itself runs in that process, with the session's command line. So fixtures, `unittest` classes
and the plugins for asyncio, anyio and Django do there what they always do.
"""

from __future__ import annotations

import contextlib
import functools
import gc
import importlib.metadata
import inspect
import io
import os
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from . import hashes
from .reports import reporter

#: The name of the plugin by which a session knows that it runs in the simulator.
INSIDE = "synchrodb-inside"
#: Begins the line by which a test says that its parameters have other ids in the simulator.
RENAMED = "pytest collects this test under another id here: "
#: The line by which a process says that its test has ended without any use of the network.
UNCONNECTED = "this test has opened no connection"
#: The actions of a process on greenlets that reach no other process.
_LOCAL_ACTIONS = ("print", "denied", "resolved", "failure")
#: The audit events by which a process under the supervisor begins to use the network.
_NETWORK_EVENTS = ("socket.connect", "socket.bind", "socket.sendto")
#: The simulator itself records output, and reports what threads and finalizers raise.
_OWN_ARGUMENTS = ("-s", "-p", "no:threadexception", "-p", "no:unraisableexception", "-o",
                  "log_file=", "-W", "ignore::pytest.PytestAssertRewriteWarning")
#: Options of pytest and its plugins that belong to the outer session, with their neutral values.
_OUTER_OPTIONS: dict[str, Any] = {
    "basetemp": None, "dist": "no", "forked": False, "htmlpath": None, "json_report": False,
    "keyword": "", "lf": False, "log_file": None, "looponfail": False, "markexpr": "",
    "numprocesses": None, "report_log": None, "reruns": 0, "trace": False, "tx": [],
    "usepdb": False, "xmlpath": None}


def position_of(item: Any) -> tuple[Any, ...]:
    """A test's function and the indices of its parameters. Unlike its id, they are the same in
    each collection, even if a parameter is random or holds the time."""
    indices = item.callspec.indices if hasattr(item, "callspec") else {}
    return item.parent.nodeid, getattr(item, "originalname", item.name), *sorted(indices.items())


@functools.cache
def distributions_with_plugins() -> list[importlib.metadata.Distribution]:
    """The installed packages that offer plugins to pytest. The zygote looks for them once."""
    return [each for each in importlib.metadata.distributions()
            if any(point.group == "pytest11" for point in each.entry_points)]


@contextlib.contextmanager
def _quick_start() -> Iterator[None]:
    """Holds from the start of pytest until the test begins.

    pytest would read the metadata of every installed package at least twice. And the garbage that
    it leaves depends on whether it finds bytecode or compiles, so one collection at the end
    replaces all others: finalizers then run at the same points of the test either way.
    """
    every, thresholds = importlib.metadata.distributions, gc.get_threshold()
    with_plugins = distributions_with_plugins()

    def distributions(**query: Any) -> Any:
        caller = sys._getframe(1).f_globals.get("__name__", "").partition(".")[0]
        return with_plugins if caller in ("_pytest", "pluggy") and not query else every(**query)

    setattr(importlib.metadata, "distributions", distributions)
    gc.set_threshold(0)
    try:
        yield
    finally:
        setattr(importlib.metadata, "distributions", every)
        if not gc.get_threshold()[0]:  # else a conftest has chosen its own
            gc.set_threshold(*thresholds)
        gc.collect()


def _renumber(stage: int) -> None:
    """Gives the hashes and ids of objects a fixed start in each stage of a session. pytest uses up
    more or fewer of them with its command line, which is another when a failure is repeated."""
    hashes.number_from(stage << 32)


@dataclass(frozen=True)
class PytestItem:
    """The test `nodeid` of `file`, in a session that was started in `folder` with `arguments`.
    `libraries`: the modules that the zygote imports. `position`: as `position_of`."""

    name: str
    nodeid: str
    file: str
    folder: str
    arguments: tuple[str, ...]
    libraries: tuple[str, ...]
    position: tuple[Any, ...] = ()

    @property
    def __name__(self) -> str:
        return self.name

    def __call__(self) -> None:
        session, network = _Session(self), _NetworkWatch()
        end = self.arguments.index("--") if "--" in self.arguments else len(self.arguments)
        cache = os.path.join(tempfile.gettempdir(), "pytest-cache")
        os.chdir(self.folder)
        with contextlib.redirect_stdout(io.StringIO()) as terminal, session.start:
            session.start.enter_context(_quick_start())
            pytest.main([*self.arguments[:end], *_OWN_ARGUMENTS, "-o", f"cache_dir={cache}",
                         *self.arguments[end:]], plugins=[session])
        if not session.has_run:
            said = f"pytest did not run {self.nodeid} in the simulator:\n{terminal.getvalue()}"
            reporter.fail(ImportError(said))
        elif not network.is_used():
            print(UNCONNECTED, flush=True)


class _NetworkWatch:
    """Notes whether this process uses the network. A run's events cannot tell: they omit a
    connection that carried no command, perhaps because a fault came first."""

    def __init__(self) -> None:
        self._is_used = False
        if reporter.has_stand_ins:
            self._before_step, reporter.before_step = reporter.before_step, self._on_step
        else:
            sys.addaudithook(self._audit)

    def is_used(self) -> bool:
        """Whether it has been used so far."""
        return self._is_used or any(action[0] not in _LOCAL_ACTIONS for action in reporter.actions)

    def _on_step(self) -> None:
        self._is_used = self.is_used()
        self._before_step()

    def _audit(self, event: str, _: Any) -> None:
        self._is_used |= event in _NETWORK_EVENTS


class _Selection:
    """The plugin that leaves out the file's other tests, which may have thousands of parameters."""

    def __init__(self, item: PytestItem) -> None:
        self._item = item

    @pytest.hookimpl(tryfirst=True)
    def pytest_pycollect_makeitem(self, collector: Any, name: str, obj: Any) -> list[Any] | None:
        is_other = (inspect.isfunction(obj) and name != self._item.name
                    and name not in self._item.nodeid and collector.istestfunction(obj, name))
        return [] if is_other else None


class _Session:
    """The plugin that runs only one test, and ends the process as that test ends."""

    __name__ = INSIDE

    def __init__(self, item: PytestItem) -> None:
        self.has_run = False
        #: Closed when the test begins.
        self.start = contextlib.ExitStack()
        self._item, self._folder, self._output = item, os.getcwd(), sys.stdout

    @pytest.hookimpl(hookwrapper=True)
    def pytest_load_initial_conftests(self) -> Any:
        _renumber(stage=1)
        yield

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_cmdline_main(self, config: Any) -> Any:
        vars(config.option).update(_OUTER_OPTIONS, pyargs=False)
        config.args = [self._item.file]
        yield

    def pytest_sessionstart(self, session: Any) -> None:
        # The plugin that is registered last is asked first, even before pytest-asyncio.
        session.config.pluginmanager.register(_Selection(self._item))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_collection(self) -> Any:
        _renumber(stage=2)
        yield

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items: list[Any]) -> None:
        items[:] = ([item for item in items if item.nodeid == self._item.nodeid]
                    or [item for item in items if position_of(item) == self._item.position])[:1]

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_protocol(self, item: Any) -> Any:
        self.has_run = True
        self.start.close()
        _renumber(stage=3)
        os.chdir(self._folder)
        with contextlib.redirect_stdout(self._output):
            if item.nodeid != self._item.nodeid:
                print(f"{RENAMED}{item.name}")
            yield

    def pytest_runtest_logreport(self, report: Any) -> None:
        if report.skipped:
            is_expected = hasattr(report, "wasxfail")
            reason = report.wasxfail if is_expected else report.longrepr[2]
            reporter.end("skipped", is_expected_failure=is_expected,
                         reason=str(reason).removeprefix("Skipped: ").removeprefix("reason: "))

    def pytest_exception_interact(self, call: Any) -> None:
        error = call.excinfo.value
        if isinstance(error, pytest.fail.Exception):  # as when `pytest.raises` saw nothing raised
            error = AssertionError(error.msg).with_traceback(error.__traceback__)
        if isinstance(error, (pytest.Collector.CollectError, pytest.FixtureLookupError)):
            error = error.__cause__ or ImportError(f"{type(error).__name__}: {error}")
        reporter.fail(error)
