"""A sensor stores its reading every five seconds, and outlasts a bad network."""

import time

import httpx
import synchrodb as sdb
import uvicorn


async def store_reading(scope, receive, send):
    await receive()
    await send({"type": "http.response.start", "status": 204, "headers": []})
    await send({"type": "http.response.body"})


def collector():
    uvicorn.run(store_reading, host="0.0.0.0", port=8000, lifespan="off", access_log=False,
                loop="asyncio", http="h11")


def report(client, number):
    while True:
        try:
            return client.put(f"http://collector:8000/readings/{number}", json={"degrees": 20})
        except (httpx.NetworkError, httpx.TimeoutException):
            time.sleep(0.5)


def sensor():
    with httpx.Client(verify=False) as client:
        for number in range(4):
            time.sleep(5 - time.time() % 5)
            report(client, number).raise_for_status()


app = sdb.App(processes=[sensor], services=[collector])
