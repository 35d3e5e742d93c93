"""Divides the tests of a file between the gate and `make test-long`.

Without the environment variable SYNCHRODB_LONG_TESTS the long tests are left out. If it is 1, only
they run, and a file that has none passes.

With unittest, a long test has the decorator `long`, and its file ends in this module's `main()`.
With pytest, it has the marker `long`, and its folder's conftest.py calls `register()`.
"""

import os
import sys
import unittest

_NO_TESTS_COLLECTED = 5  # pytest's exit code


def _in_long_suite() -> bool:
    return os.environ.get("SYNCHRODB_LONG_TESTS") == "1"


# unittest


def long(method):
    method.long = True
    return method


class _Loader(unittest.TestLoader):
    def getTestCaseNames(self, case):
        return [name for name in super().getTestCaseNames(case)
                if hasattr(getattr(case, name), "long") == _in_long_suite()]


def main(**options) -> None:
    """Like `unittest.main`. A test that is named on the command line runs in either suite."""
    result = unittest.main(module="__main__", testLoader=_Loader(), exit=False, **options).result
    raise SystemExit(0 if result.wasSuccessful() else 1)


# pytest


def register(config) -> None:
    """Makes this module a plugin."""
    if not config.pluginmanager.has_plugin(__name__):
        config.addinivalue_line("markers", "long: runs in `make test-long`, and not in the gate")
        config.pluginmanager.register(sys.modules[__name__], __name__)


def pytest_collection_modifyitems(config, items) -> None:
    wanted, others = [], []
    for item in items:
        is_long = item.get_closest_marker("long") is not None
        (wanted if is_long == _in_long_suite() else others).append(item)
    config.hook.pytest_deselected(items=others)
    items[:] = wanted


def pytest_sessionfinish(session, exitstatus) -> None:
    if exitstatus == _NO_TESTS_COLLECTED and _in_long_suite():
        session.exitstatus = 0
