"""Counts orders, and retries after an error. With the argument `fixed`, a retry changes nothing."""

import sys
import time

import redis

r = redis.Redis()


def count(order):
    if "fixed" not in sys.argv:
        return r.incr("sold")
    r.sadd("orders", order)
    return r.scard("orders")


for order in range(1, 101):
    while True:
        try:
            sold = count(order)
            break
        except redis.RedisError:
            time.sleep(0.1)
    assert sold == order, "an order was counted twice"
    time.sleep(0.02)
