"""Requests with a deadline share a pool. redis-py 4.4.2 mixes up replies (redis/redis-py#2624)."""

import asyncio
import os
import random

import redis.asyncio as redis


async def user(r, name):
    for _ in range(20):
        await asyncio.sleep(random.uniform(0, 0.3))
        try:
            reply = await asyncio.wait_for(r.echo(name), 0.5)
        except (asyncio.TimeoutError, redis.RedisError):
            continue
        assert reply == name, "another user's reply"


async def main():
    r = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)
    await asyncio.gather(*(user(r, f"user{number}") for number in range(4)))


asyncio.run(main())
