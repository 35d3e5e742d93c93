#!/usr/bin/python3
"""Job queues of Debian, unchanged: rq, Celery and Sidekiq work at one node while the leader is killed, and
forget no job. Some jobs fail once, and are retried.

usage: job_queues_test.py SERVER
"""

import gc
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis
import rq

from support import FAIL_OVER_SECONDS, ClusterTest, main

HERE = Path(__file__).resolve().parent / "job_queues"
sys.path.insert(0, str(HERE))
JOBS = 40
FAIL_ONCE = range(0, JOBS, 10)


class JobQueues(ClusterTest):
    def setUp(self):
        super().setUp()
        self.leader = self.cluster.leader()
        self.at_work, self.asking = [port for node, port in enumerate(self.ports) if node != self.leader]

    def start(self, *command, database):
        """A worker that is connected to a node which stays."""
        url = f"redis://127.0.0.1:{self.at_work}/{database}"
        log = tempfile.TemporaryFile("w+")
        worker = subprocess.Popen(command, cwd=HERE, stdout=log, stderr=subprocess.STDOUT,
                                  env=os.environ | {"REDIS_URL": url, "PYTHONDONTWRITEBYTECODE": "1"})

        def stop():
            worker.kill()
            worker.wait()
            log.seek(0)
            if self._outcome.result.failures or self._outcome.result.errors:
                print(f"{command[0]} said:\n{log.read()}", file=sys.stderr)
            log.close()

        self.addCleanup(stop)

    def push(self, push):
        """JOBS times, and the leader dies meanwhile."""
        pushed = []
        for number in range(JOBS):
            if number == JOBS // 2:
                self.cluster.kill(self.leader)
            pushed.append(push(number))
        return pushed

    def wait_for(self, done):
        deadline = time.monotonic() + 2 * FAIL_OVER_SECONDS
        while not done():
            self.assertLess(time.monotonic(), deadline, "jobs are not done")
            time.sleep(0.05)

    def assert_retried(self, connection: redis.Redis) -> None:
        attempts = {int(number): int(count) for number, count in connection.hgetall("attempts").items()}
        self.assertEqual(attempts, {number: 2 if number in FAIL_ONCE else 1 for number in range(JOBS)})

    def test_rq(self):
        connection = redis.Redis(port=self.asking, db=2)
        self.addCleanup(connection.close)
        queue = rq.Queue("jobs", connection=connection)
        self.start("rq", "worker", "--url", f"redis://127.0.0.1:{self.at_work}/2", "jobs", database=2)
        jobs = self.push(lambda number: queue.enqueue("rq_jobs.double", number, number in FAIL_ONCE,
                                                      retry=rq.Retry(max=1)))
        self.wait_for(lambda: all(job.get_status(refresh=True) == "finished" for job in jobs))
        self.assertEqual([job.result for job in jobs], [2 * number for number in range(JOBS)])
        self.assert_retried(connection)

    def test_celery(self):
        os.environ["REDIS_URL"] = f"redis://127.0.0.1:{self.asking}/3"
        from celery_tasks import app, double
        self.addCleanup(app.close)
        self.addCleanup(gc.collect)  # a result speaks to the cluster when it is freed
        self.start(sys.executable, "-m", "celery", "--app", "celery_tasks", "worker", "--pool", "solo",
                   "--loglevel", "WARNING", database=3)
        results = self.push(lambda number: double.delay(number, number in FAIL_ONCE))
        self.assertEqual([result.get(timeout=2 * FAIL_OVER_SECONDS) for result in results],
                         [2 * number for number in range(JOBS)])

    def test_sidekiq(self):
        connection = redis.Redis(port=self.asking, db=4, decode_responses=True)
        self.addCleanup(connection.close)
        self.start("sidekiq", "--require", "./sidekiq_job.rb", "--concurrency", "3", database=4)

        def push(number):
            now = time.time()
            job = {"class": "Double", "args": [number, number in FAIL_ONCE], "jid": f"{number:024x}",
                   "queue": "default", "retry": True, "created_at": now, "enqueued_at": now}
            with connection.pipeline() as pipeline:  # as Sidekiq's own client does
                pipeline.sadd("queues", "default").lpush("queue:default", json.dumps(job)).execute()

        self.push(push)

        def done() -> bool:
            # Sidekiq puts a retry off by 15 seconds or more: make it due now.
            for job in connection.zrangebyscore("retry", 1, "+inf"):
                connection.zadd("retry", {job: 0}, xx=True)
            return connection.hlen("done") == JOBS

        self.wait_for(done)
        self.assert_retried(connection)
        self.assertEqual(connection.hgetall("done"), {str(number): str(2 * number) for number in range(JOBS)})


if __name__ == "__main__":
    main()
