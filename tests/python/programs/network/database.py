"""PostgreSQL on a machine of its own, and transactions that outlast its outages."""

import glob
import time

import psycopg2
import synchrodb as sdb


def machine():
    programs = max(glob.glob("/usr/lib/postgresql/*/bin"))
    return sdb.Machine([f"{programs}/postgres", "-D", "pgdata", "-k", "", "-h", "*"],
                       name="db", data="pgdata",
                       prepare=[f"{programs}/initdb", "-D", "pgdata", "-U", "shop", "-A", "trust"])


class Database:
    """One session."""

    def __init__(self):
        self._connection = None

    def run(self, work, *arguments):
        """Calls `work(cursor, *arguments)` in a transaction, until one has surely committed."""
        while True:
            try:
                self._connection = self._connection or psycopg2.connect(
                    "host=db user=shop dbname=postgres connect_timeout=5 keepalives_idle=5")
                with self._connection, self._connection.cursor() as cursor:
                    return work(cursor, *arguments)
            except (psycopg2.OperationalError, psycopg2.InterfaceError):
                self._connection = None
                time.sleep(0.3)

    def execute(self, statement, *values):
        """One statement as a transaction. Returns its rows."""
        def work(cursor):
            cursor.execute(statement, values)
            return cursor.fetchall() if cursor.description else []

        return self.run(work)
