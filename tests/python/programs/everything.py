"""Uses every source of time, randomness and order that the simulator decides, and much of Redis."""

import asyncio
import concurrent.futures
import datetime
import os
import pickle
import queue
import random
import secrets
import selectors
import socket
import threading
import time
import uuid

import redis
import redis.asyncio
import redis.cluster

r = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)
now = datetime.datetime.now(datetime.timezone.utc)
assert pickle.loads(pickle.dumps(now)) == now and abs(now.timestamp() - r.time()[0]) < 2
for value in (random.random(), random.Random().random(), secrets.token_hex(), uuid.uuid1(),
              uuid.uuid4(), now, datetime.date.today(), time.strftime("%X"), time.monotonic(),
              os.getpid(), socket.gethostname(), list({"a", "b", "c", "d"})):
    r.rpush("facts", str(value))

lock = r.lock("lock", timeout=5, sleep=0.01)


def add(_):
    with lock:
        r.set("n", int(r.get("n") or 0) + 1)
    return threading.current_thread().name


with concurrent.futures.ThreadPoolExecutor(3) as pool:
    for done in concurrent.futures.as_completed([pool.submit(add, each) for each in range(6)]):
        r.rpush("facts", done.result())
assert r.get("n") == "6"

heard = queue.Queue()
subscriber = r.pubsub()
subscriber.subscribe(news=lambda message: heard.put(message["data"]), weather=heard.put)
listener = subscriber.run_in_thread(sleep_time=0.1, daemon=True)
time.sleep(0.1)
r.publish("news", "hello")
assert heard.get(timeout=2) == "hello"
listener.stop()

threading.Timer(0.5, r.rpush, ["jobs", "late"]).start()
assert r.blpop("jobs", 5) == ("jobs", "late")
assert r.pipeline().incr("a").incr("a").execute() == [1, 2]
assert r.register_script("return redis.call('INCR', KEYS[1])")(["a"]) == 3
assert redis.cluster.RedisCluster(host="localhost", port=6379).get("a") == b"3"
if redis.VERSION >= (5,):
    assert redis.Redis(protocol=3).hgetall("none") == {}
with socket.create_connection(("127.0.0.1", 6379)) as raw:
    raw.sendall(b"HELLO 3\r\n")
    selector = selectors.DefaultSelector()
    selector.register(raw, selectors.EVENT_READ)
    assert not selector.select(0) and selector.select()
    assert raw.recv(1) == b"%"


async def tasks():
    client = redis.asyncio.Redis()
    done, _ = await asyncio.wait([asyncio.create_task(client.incr("b")) for _ in range(4)])
    await client.rpush("facts", *(task.result() for task in done))
    assert await asyncio.to_thread(r.get, "b") == "4"


asyncio.run(tasks())
r.connection_pool.disconnect()
