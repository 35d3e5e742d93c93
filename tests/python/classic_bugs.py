"""Applications with three classic bugs, and their corrections."""

import contextlib
import functools
import time
from pathlib import Path

import redis
import synchrodb as sdb

PROGRAMS = Path(__file__).resolve().parent / "programs"


def fill():
    r = redis.Redis()
    r.set("stock", 10)
    r.rpush("jobs", *range(10))


def sell(fixed):
    r = redis.Redis()
    stock = 1
    while stock > 0:
        with contextlib.suppress(redis.exceptions.LockNotOwnedError, redis.WatchError):
            with r.lock("lock", timeout=1), r.pipeline() as sale:
                if fixed:
                    sale.watch("stock")
                stock = int(r.get("stock"))
                if stock > 0:
                    time.sleep(0.2)
                    sale.multi()
                    sale.set("stock", stock - 1).incr("sold").execute()


def none_oversold():
    assert int(redis.Redis().get("sold")) == 10, "sold more than the stock"


def work(name, fixed):
    r = redis.Redis()
    while job := ((r.lindex(name, 0) or r.lmove("jobs", name)) if fixed else r.lpop("jobs")):
        time.sleep(0.2)
        r.pipeline().sadd("done", job).delete(name).execute()


def all_done():
    assert redis.Redis().scard("done") == 10, "a job was lost"


def expired_lock(fixed):
    app = sdb.App(setup=fill, processes=[functools.partial(sell, fixed)] * 2, check=none_oversold)
    return sdb.Test(workload=app, nemesis=sdb.nemesis.app_swarm("app-pause"))


def retried_increment(fixed):
    program = sdb.Program(PROGRAMS / "retried_increment.py", ["fixed"] * fixed)
    return sdb.Test(workload=sdb.App(processes=[program]), nemesis=sdb.nemesis.app_swarm())


def lost_job(fixed):
    workers = [functools.partial(work, name, fixed) for name in ("first", "second")]
    return sdb.Test(workload=sdb.App(setup=fill, processes=workers, check=all_done),
                    nemesis=sdb.nemesis.app_swarm("app"))


#: Each with the message of its assertion, and the fault that it needs.
BUGS = [(expired_lock, "sold more than the stock", "app-pause"),
        (retried_increment, "an order was counted twice", ""),
        (lost_job, "a job was lost", "app-kill")]
