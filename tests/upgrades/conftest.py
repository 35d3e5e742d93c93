"""pytest tests/upgrades --server … --cli … --sim …, as tests/cluster; its fixtures are these."""

import importlib.util
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))

_CLUSTER = Path(__file__).resolve().parents[1] / "cluster/conftest.py"
_spec = importlib.util.spec_from_file_location("cluster_conftest", _CLUSTER)
_fixtures = importlib.util.module_from_spec(_spec)
_spec.loader.exec_module(_fixtures)

pytest_addoption = _fixtures.pytest_addoption
binaries = _fixtures.binaries
seed = _fixtures.seed

from released import released_server  # noqa: E402


def pytest_configure():
    # Not divided by long_suite: all tests of this folder run, whatever the environment says.
    _fixtures.exit_on_sigterm()


@pytest.fixture(scope="session")
def released():
    """The path of the first release's server."""
    return released_server()
