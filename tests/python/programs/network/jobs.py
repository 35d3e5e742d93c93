"""Two workers take jobs from a table."""

import random
import time

import database
import synchrodb as sdb


def fill():
    database.Database().execute("""
        CREATE TABLE jobs (name text PRIMARY KEY, state text DEFAULT 'new');
        CREATE TABLE invoices (job text);
        INSERT INTO jobs SELECT 'job-' || n FROM generate_series(1, 20) n""")


def do_a_job(cursor):
    cursor.execute("SELECT name FROM jobs WHERE state = 'new' ORDER BY name LIMIT 1")
    if job := cursor.fetchone():
        cursor.execute("UPDATE jobs SET state = 'done' WHERE name = %s", job)
        cursor.execute("INSERT INTO invoices VALUES (%s)", job)
    return job


def worker():
    db = database.Database()
    while db.run(do_a_job):
        time.sleep(random.uniform(0, 0.3))


def audit():
    for job, invoices in database.Database().execute(
            "SELECT name, count(job) FROM jobs LEFT JOIN invoices ON job = name GROUP BY name"):
        assert invoices == 1, f"the books are wrong for {job}"


app = sdb.App(machines=[database.machine()], setup=fill, processes=[worker] * 2, check=audit)
