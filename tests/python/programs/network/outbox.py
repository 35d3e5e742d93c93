"""Two shops write events into an outbox, and a relay passes them on."""

import functools
import random
import time

import database
import synchrodb as sdb


def create():
    database.Database().execute("""
        CREATE TABLE outbox (id serial PRIMARY KEY, event text UNIQUE);
        CREATE TABLE orders (name text PRIMARY KEY);
        CREATE TABLE published (event text);
        CREATE TABLE relay AS SELECT 0 AS position""")


def place(cursor, order):
    cursor.execute("INSERT INTO outbox (event) VALUES (%s) ON CONFLICT DO NOTHING RETURNING id",
                   [order])
    cursor.execute("INSERT INTO orders VALUES (%s) ON CONFLICT DO NOTHING", [order])


def shop(name):
    db = database.Database()
    for number in range(1, 13):
        db.run(place, f"{name}-{number}")
        time.sleep(random.uniform(0, 0.3))


def pass_on(cursor):
    cursor.execute(
        "SELECT id, event FROM outbox WHERE id > (SELECT position FROM relay) ORDER BY id")
    for number, event in cursor.fetchall():
        cursor.execute("INSERT INTO published VALUES (%s)", [event])
        cursor.execute("UPDATE relay SET position = %s", [number])


def relay():
    db = database.Database()
    while True:
        db.run(pass_on)
        time.sleep(0.2)


def audit():
    for order, events in database.Database().execute(
            "SELECT name, count(event) FROM orders LEFT JOIN published ON event = name GROUP BY 1"):
        assert events == 1, f"the books are wrong for {order}"


app = sdb.App(machines=[database.machine()], setup=create, services=[relay], check=audit,
              processes=[functools.partial(shop, name) for name in ("north", "south")])
