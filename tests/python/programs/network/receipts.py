"""A shop stores orders in PostgreSQL, and a worker gets a task from Redis to write each receipt."""

import time

import database
import redis
import synchrodb as sdb


def insist(*command):
    while True:
        try:
            with redis.Redis(socket_timeout=5) as tasks:
                return tasks.execute_command(*command)
        except redis.RedisError:
            time.sleep(0.3)


def create():
    database.Database().execute("""
        CREATE TABLE orders (name text PRIMARY KEY, has_receipt boolean DEFAULT false);
        CREATE TABLE sales (name text PRIMARY KEY)""")


def place(cursor, order):
    cursor.execute("INSERT INTO orders VALUES (%s) ON CONFLICT DO NOTHING", [order])
    insist("RPUSH", "tasks", order)
    cursor.execute("INSERT INTO sales VALUES (%s) ON CONFLICT DO NOTHING", [order])


def shop():
    db = database.Database()
    for number in range(1, 13):
        db.run(place, f"order-{number}")
        time.sleep(0.2)


def worker():
    db = database.Database()
    while True:
        if order := (insist("LINDEX", "taken", 0)
                     or insist("BLMOVE", "tasks", "taken", "LEFT", "RIGHT", 2)):
            db.execute("UPDATE orders SET has_receipt = true WHERE name = %s", order.decode())
            insist("LREM", "taken", 0, order)


def audit():
    for order, has_receipt in database.Database().execute("SELECT * FROM orders"):
        assert has_receipt, f"the books are wrong for {order}"


app = sdb.App(machines=[database.machine()], setup=create, processes=[shop], services=[worker],
              check=audit)
