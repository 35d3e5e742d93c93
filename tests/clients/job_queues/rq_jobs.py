"""The job of the rq worker that job_queues_test.py starts."""

import rq


def double(number: int, fails_once: bool) -> int:
    attempt = rq.get_current_job().connection.hincrby("attempts", str(number))
    if fails_once and attempt == 1:
        raise RuntimeError("once")
    return 2 * number
