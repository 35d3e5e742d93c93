"""Waiting for a condition, with a deadline."""

import time

from synchrodb import ClusterError

# How long anything may take on a busy machine. It is a timeout, and no measure of speed.
DEADLINE = 30


def wait_until(condition, what="the condition holds", seconds=DEADLINE, retry_on=()):
    """Polls until `condition()` is true, and returns its value.

    After `seconds` it raises ClusterError with `what`: a text, or a function that gives one, such
    as a node's `log`. An exception of the types in `retry_on` counts as false.
    """
    deadline = time.monotonic() + seconds
    pause = 0.002  # most conditions hold within a few milliseconds
    while True:
        last_error = None
        try:
            if value := condition():
                return value
        except retry_on as error:
            last_error = error
        if time.monotonic() > deadline:
            said = what() if callable(what) else what
            raise ClusterError(f"not within {seconds:g} s: {said}") from last_error
        time.sleep(pause)
        pause = min(1.5 * pause, 0.05)


def holds_for(seconds, condition, what="the condition holds"):
    """Polls for so long, and raises ClusterError as soon as `condition()` is false. For what must
    not happen, which no condition can wait for."""
    end = time.monotonic() + seconds
    while True:
        last = time.monotonic() > end
        if not condition():
            raise ClusterError(f"not for {seconds:g} s: {what}")
        if last:
            return
        time.sleep(0.05)
