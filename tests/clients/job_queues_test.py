#!/usr/bin/env tests/run
"""Job queues of Debian, unchanged: rq, Celery and Sidekiq forget no job when the leader is killed,
whether they are connected to another node or to the leader itself. Some jobs fail once, and are
retried.

usage: job_queues_test.py SERVER
"""

import gc
import json
import os
import runpy
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

import redis
import rq

from balancer import Balancer
from clients_support import FAIL_OVER_SECONDS, ClusterTest, main
from support.wait import wait_until

HERE = Path(__file__).resolve().parent / "job_queues"
JOBS = 40
FAIL_ONCE = range(0, JOBS, 10)


class ReentrantPubSub(redis.client.PubSub):
    """redis-py 6.1 deadlocks on its own lock when a subscription reconnects, with any server."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._lock = threading.RLock()


if redis.VERSION[:2] == (6, 1):
    redis.client.PubSub = ReentrantPubSub  # Celery's producer subscribes to results


class Library:
    """The producer's side of a job queue. Job N returns 2 N."""

    database: int
    worker: tuple[str, ...]  # the command; REDIS_URL says where it connects
    threads = 1  # of the worker, that wait for jobs

    def __init__(self, port: int) -> None:
        self.connection = redis.Redis("127.0.0.1", port, self.database)
        self.jobs: list[Any] = []

    @classmethod
    def url(cls, port: int) -> str:
        return f"redis://127.0.0.1:{port}/{cls.database}"

    def push(self, number: int) -> None:
        raise NotImplementedError

    def results(self) -> list[int | None]:
        """Of each job that was pushed; None while it is not done."""
        raise NotImplementedError

    def attempts(self) -> list[int]:
        """How often each job was begun."""
        return [int(count or 0) for count in self.connection.hmget("attempts", range(JOBS))]

    def close(self) -> None:
        self.connection.connection_pool.disconnect()


class Rq(Library):
    database = 2
    worker = ("sh", "-c", 'exec rq worker --url "$REDIS_URL" jobs')

    def push(self, number: int) -> None:
        queue = rq.Queue("jobs", connection=self.connection)
        self.jobs.append(queue.enqueue("rq_jobs.double", number, number in FAIL_ONCE,
                                       retry=rq.Retry(max=1)))

    def results(self) -> list[int | None]:
        return [job.result if job.get_status(refresh=True) == "finished" else None
                for job in self.jobs]


class Celery(Library):
    database = 3
    worker = (sys.executable, "-m", "celery", "--app", "celery_tasks", "worker", "--pool", "solo",
              "--loglevel", "WARNING")

    def __init__(self, port: int) -> None:
        super().__init__(port)
        os.environ["REDIS_URL"] = self.url(port)
        # An app of its own for each test.
        self.tasks = runpy.run_path(str(HERE / "celery_tasks.py"))

    def push(self, number: int) -> None:
        self.jobs.append(self.tasks["app"].send_task("double", (number, number in FAIL_ONCE)))

    def results(self) -> list[int | None]:
        return [job.get(timeout=2 * FAIL_OVER_SECONDS) for job in self.jobs]

    def close(self) -> None:
        self.jobs.clear()
        gc.collect()  # a result speaks to the cluster when it is freed
        self.tasks["app"].close()
        super().close()


class Sidekiq(Library):
    database = 4
    threads = 3
    worker = ("sidekiq", "--require", "./sidekiq_job.rb", "--concurrency", str(threads))

    def push(self, number: int) -> None:
        now = time.time()
        job = {"class": "Double", "args": [number, number in FAIL_ONCE], "jid": f"{number:024x}",
               "queue": "default", "retry": True, "created_at": now, "enqueued_at": now}
        with self.connection.pipeline() as pipeline:  # as Sidekiq's own client does
            pipeline.sadd("queues", "default").lpush("queue:default", json.dumps(job)).execute()
        self.jobs.append(number)

    def results(self) -> list[int | None]:
        # Sidekiq puts a retry off by 15 seconds or more: make it due now.
        for job in self.connection.zrangebyscore("retry", 1, "+inf"):
            self.connection.zadd("retry", {job: 0}, xx=True)
        return [None if done is None else int(done)
                for done in self.connection.hmget("done", self.jobs)]


class JobQueues(ClusterTest):
    """All three libraries go through the same fail-over, since an election takes seconds."""

    def start(self, producers: int, workers: int, libraries=(Rq, Celery, Sidekiq)) -> None:
        """Connects them to these ports."""
        self.libraries = [library(producers) for library in libraries]
        for library in self.libraries:
            self.addCleanup(library.close)
            self.start_worker(library, workers)

    def start_worker(self, library: Library, port: int) -> None:
        log = tempfile.TemporaryFile("w+")
        environment = os.environ | {"REDIS_URL": library.url(port), "PYTHONDONTWRITEBYTECODE": "1"}
        worker = subprocess.Popen(library.worker, cwd=HERE, stdout=log, stderr=subprocess.STDOUT,
                                  env=environment)

        def stop() -> None:
            worker.kill()
            worker.wait()
            log.seek(0)
            if self._outcome.result.failures or self._outcome.result.errors:
                print(f"{type(library).__name__} said:\n{log.read()}", file=sys.stderr)
            log.close()

        self.addCleanup(stop)

    def push(self, numbers: range) -> None:
        for number in numbers:
            for library in self.libraries:
                library.push(number)

    def wait_until_idle(self, node: int) -> None:
        """Until every thread of every worker is in a blocking pop at this node."""
        def idle() -> bool:
            blocked = [int(client["db"])
                       for client in observer.client_list() if "b" in client["flags"]]
            return all(blocked.count(library.database) == library.threads
                       for library in self.libraries)

        with redis.Redis("127.0.0.1", self.ports[node]) as observer:
            wait_until(idle, "the workers wait for jobs", 2 * FAIL_OVER_SECONDS)

    def wait_until_done(self) -> None:
        for library in self.libraries:
            wait_until(lambda: None not in library.results(),
                       f"{type(library).__name__}'s jobs are done", 2 * FAIL_OVER_SECONDS)

    def assert_each_job_succeeded_once(self) -> None:
        self.wait_until_done()
        for library in self.libraries:
            with self.subTest(type(library).__name__):
                self.assertEqual(library.results(), [2 * number for number in range(JOBS)])
                self.assertEqual(library.attempts(),
                                 [2 if number in FAIL_ONCE else 1 for number in range(JOBS)])

    def test_connected_to_followers(self) -> None:
        """The leader dies amid the work, and no connection breaks."""
        leader = self.cluster.leader()
        producers, workers = (node for node in range(3) if node != leader)
        self.start(producers=self.ports[producers], workers=self.ports[workers])
        self.wait_until_idle(workers)
        self.push(range(JOBS // 2))
        self.cluster.kill(leader)
        self.push(range(JOBS // 2, JOBS))
        self.assert_each_job_succeeded_once()

    def test_the_nodes_as_sentinels(self) -> None:
        """The workers, and Celery's producer, find the leader by name, then its successor."""
        os.environ["SENTINEL_PORTS"] = " ".join(map(str, self.ports))
        self.addCleanup(os.environ.pop, "SENTINEL_PORTS")
        leader, follower = self.cluster.leader(), self.follower()
        self.start(producers=self.ports[follower], workers=0, libraries=(Celery, Sidekiq))
        self.push(range(JOBS // 2))
        self.wait_until_done()
        self.wait_until_idle(leader)
        self.cluster.kill(leader)
        self.cluster.wait_until_serving(follower)
        self.push(range(JOBS // 2, JOBS))
        self.assert_each_job_succeeded_once()

    def test_connected_to_the_leader(self) -> None:
        """Every connection breaks, and the next jobs come while there is no leader.

        The workers are idle at that moment. These libraries pop a job before they note that they
        have it, so with Redis, too, they lose one whose reply is under way when the server dies."""
        leader = self.cluster.leader()
        balancer = Balancer(self.ports, first=leader)
        self.addCleanup(balancer.close)
        self.start(producers=balancer.port, workers=balancer.port)
        self.push(range(JOBS // 2))
        self.wait_until_done()
        self.wait_until_idle(leader)
        self.cluster.kill(leader)
        # redis-py replaces a connection that is closed, but does not repeat a command that it has
        # sent.
        balancer.wait_until_moved_on(FAIL_OVER_SECONDS)
        self.push(range(JOBS // 2, JOBS))
        self.assert_each_job_succeeded_once()


if __name__ == "__main__":
    main()
