"""The zygote imports this module, and so does once what each start of pytest would do again."""

from __future__ import annotations

import contextlib
import importlib

from _pytest import config

from . import pytest_item

#: What pytest imports only once it has started, and what many tests and their markers use.
_MODULES = (*(f"_pytest.{name}" for name in config.default_plugins), "_pytest._argcomplete",
            "_pytest.config.argparsing", "pdb", "unittest.mock", "synchrodb.nemesis",
            "synchrodb.pytest_plugin")

for _name in _MODULES:
    with contextlib.suppress(ImportError):  # pytest's modules differ between its versions
        importlib.import_module(_name)
pytest_item.distributions_with_plugins()
