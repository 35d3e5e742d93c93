"""Tasks of the Celery worker that job_queues_test.py starts."""

import os

from celery import Celery

url = os.environ["REDIS_URL"]
sentinels = os.environ.get("SENTINEL_PORTS", "").split()
if sentinels:
    url = ";".join(f"sentinel://127.0.0.1:{port}/{url.rpartition('/')[2]}" for port in sentinels)
app = Celery("tasks", broker=url, backend=url)
if sentinels:
    app.conf.broker_transport_options = {"master_name": "mymaster"}
    app.conf.result_backend_transport_options = {"master_name": "mymaster"}


@app.task(name="double", bind=True, max_retries=3, default_retry_delay=0)
def double(self, number, fails):
    app.backend.client.hincrby("attempts", str(number))
    if fails and self.request.retries == 0:
        raise self.retry()
    return 2 * number
