"""A shop has a payment service charge each order."""

import time

import flask
import requests
import synchrodb as sdb
from urllib3.util import Retry

CHARGES = "http://payments:8000/charges"


def payments():
    service, charges = flask.Flask("payments"), []

    @service.post("/charges")
    def charge():
        charges.append(flask.request.json["order"])
        return {"charge": len(charges)}, 201

    service.get("/charges")(lambda: {"orders": charges})
    service.run("0.0.0.0", 8000)


def shop():
    session = requests.Session()
    session.mount("http://", requests.adapters.HTTPAdapter(
        max_retries=Retry(total=None, connect=99, read=99, allowed_methods=None)))
    for number in range(1, 21):
        order = f"order-{number}"
        session.post(CHARGES, json={"order": order}, timeout=2).raise_for_status()
        time.sleep(0.1)


def audit():
    charged = requests.get(CHARGES, timeout=5).json()["orders"]
    for order in charged:
        assert charged.count(order) == 1, f"the books are wrong for {order}"
    assert len(charged) == 20


app = sdb.App(processes=[shop], services=[payments], check=audit)
