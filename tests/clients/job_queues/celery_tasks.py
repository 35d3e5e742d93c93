"""Tasks of the Celery worker that job_queues_test.py starts."""

import os

from celery import Celery

app = Celery("tasks", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task(name="double", bind=True, max_retries=3, default_retry_delay=0)
def double(self, number, fails):
    app.backend.client.hincrby("attempts", str(number))
    if fails and self.request.retries == 0:
        raise self.retry()
    return 2 * number
