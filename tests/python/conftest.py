"""What the tests of the Python package share."""

import random
import subprocess
import sys
import time

import hypothesis
import pytest
from synchrodb.processes import is_taken

# No folder beside the sources that remembers failures.
hypothesis.settings.register_profile("here", database=None)
hypothesis.settings.load_profile("here")


@pytest.fixture
def python():
    """Runs a program in a process of its own; gives its output."""
    def run(code, **how):
        done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True,
                              timeout=120, **how)
        assert done.returncode == 0, done.stderr
        return done.stdout

    return run


@pytest.fixture
def port() -> int:
    """For `LocalCluster(3, port=…)`: all nine ports are free, and below those that the kernel gives
    to outgoing connections."""
    while True:
        first = random.SystemRandom().randrange(2_000, 12_000)
        if not any(is_taken(first + node + offset)
                   for node in range(3) for offset in (0, 10_000, 20_000)):
            return first


@pytest.fixture
def eventually():
    """Waits until something is so."""
    def wait(condition, seconds=20):
        until = time.monotonic() + seconds
        while not condition():
            assert time.monotonic() < until, "it did not come to be so"
            time.sleep(0.02)

    return wait
