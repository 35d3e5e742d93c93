"""A shop has a payment service charge each order."""

import time

import flask
import requests
import synchrodb as sdb

CHARGES = "http://payments:8000/charges"


def payments():
    service, charges = flask.Flask("payments"), []

    @service.post("/charges")
    def charge():
        charges.append(flask.request.json["order"])
        return {"charge": len(charges)}, 201

    service.get("/charges")(lambda: {"orders": charges})
    service.run("0.0.0.0", 8000)


def pay(order):
    while True:
        try:
            return requests.post(CHARGES, json={"order": order}, timeout=2).raise_for_status()
        except requests.RequestException:
            time.sleep(0.2)


def shop():
    for number in range(1, 21):
        pay(f"order-{number}")
        time.sleep(0.1)


def audit():
    charged = requests.get(CHARGES, timeout=5).json()["orders"]
    for order in charged:
        assert charged.count(order) == 1, f"the books are wrong for {order}"
    assert len(charged) == 20


app = sdb.App(processes=[shop], services=[payments], check=audit)
