"""Servers that need much of Linux, with their default settings: /sys, /proc, kernel AIO and UDP."""

import base64
import contextlib
import http.client
import json
import shutil
import socket

import synchrodb as sdb


def request(address, timeout, method, path, body=None):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=timeout)) as connection:
        connection.request(method, path, body)
        reply = connection.getresponse()
        return reply.status, reply.read().decode()


class ConsulClient(sdb.KeyValueClient):
    def read(self, key, consistency):
        status, text = request(self.address, self.timeout, "GET", f"/v1/kv/{key}?consistent")
        if status not in (200, 404):
            raise OSError(text)
        return base64.b64decode(json.loads(text)[0]["Value"]).decode() if status == 200 else None

    def write(self, key, value):
        status, text = request(self.address, self.timeout, "PUT", f"/v1/kv/{key}", value)
        if status != 200:
            raise OSError(text)


class Consul(sdb.Cluster):
    program, client_type, timeout = "consul", ConsulClient, 90

    def command(self, node):
        return [self.binary, "agent", "-server", "-data-dir", "data", "-node", f"n{node.id}",
                "-bootstrap-expect", len(self.nodes), "-bind", node.host, "-client", node.host,
                "-http-port", node.port,
                *(f"-retry-join={each.advertised_host}" for each in self.nodes.values())]

    def ready(self, node):
        return self.client(node, 1).read("ready", None) is None


class DqliteClient(sdb.KeyValueClient):
    def ask(self, method, key, value=None):
        text = request(self.address, self.timeout, method, f"/{key}", value)[1].strip()
        if text.startswith("Error") and "no rows" not in text:
            raise OSError(text)
        return None if text.startswith("Error") else text

    def read(self, key, consistency):
        return self.ask("GET", key)

    def write(self, key, value):
        self.ask("PUT", key, value)


class Dqlite(sdb.Cluster):
    """The demo of go-dqlite, which is a table behind HTTP."""

    program, client_type, timeout = "dqlite-demo", DqliteClient, 90
    ports = ("client", "peer")

    def command(self, node):
        join = ["--join", self.nodes[1].advertised("peer")] * (node.id != 1)
        return [self.binary, "--api", node.listening("client"), "--db", node.listening("peer"),
                "--dir", "data", *join]

    def ready(self, node):
        return self.client(node, 1).read("ready", None) is None


class MongoClient(sdb.KeyValueClient):
    """Speaks OP_MSG itself: Debian's pymongo is older than MongoDB 8 allows."""

    def run(self, database="test", **command):
        import bson

        body = bytes(5) + bson.encode(command | {"$db": database})
        host, port = self.address.split(":")
        with socket.create_connection((host, int(port)), self.timeout) as connection:
            connection.sendall(b"".join(each.to_bytes(4, "little")
                                        for each in (16 + len(body), 1, 0, 2013)) + body)
            stream = connection.makefile("rb")
            size = int.from_bytes(stream.read(4), "little")
            if len(rest := stream.read(max(size - 4, 0))) != size - 4:
                raise OSError("the reply is cut off")
        reply = bson.decode(rest[17:])
        if not reply["ok"] or {"writeErrors", "writeConcernError"} & reply.keys():
            raise OSError(str(reply))
        return reply

    def read(self, key, consistency):
        found = self.run(find="values", filter={"_id": key}, maxTimeMS=900,
                         readConcern={"level": "linearizable"})["cursor"]["firstBatch"]
        return found[0]["value"] if found else None

    def write(self, key, value):
        self.run(update="values",
                 updates=[{"q": {"_id": key}, "u": {"value": value}, "upsert": True}])


class Mongo(sdb.Cluster):
    """Version 8.0. A new primary of 8.3 counts in a loop until another thread runs."""

    program, client_type, timeout = "mongod", MongoClient, 120

    def command(self, node):
        (node.folder / "data").mkdir(exist_ok=True)
        return [self.binary, "--replSet", "set", "--dbpath", "data", "--bind_ip", node.host,
                "--port", node.port]

    def form(self):
        members = [{"_id": each.id, "host": each.advertised("client")}
                   for each in self.nodes.values()]
        self.wait(lambda: self.client(self.nodes[1], 10).run(
            "admin", replSetInitiate={"_id": "set", "members": members}), "the set is initiated")

    def ready(self, node):
        return "primary" in self.client(node, 1).run("admin", hello=1)


class GaleraClient(sdb.KeyValueClient):
    def query(self, text, *values):
        import pymysql

        host, port = self.address.split(":")
        try:
            with pymysql.connect(host=host, port=int(port), user="tester", autocommit=True,
                                 connect_timeout=self.timeout, read_timeout=self.timeout,
                                 init_command="SET wsrep_sync_wait = 1") as connection:
                cursor = connection.cursor()
                cursor.execute(text, values or None)
                return cursor.fetchone()
        except pymysql.Error as error:
            raise OSError(*error.args) from None

    def read(self, key, consistency):
        return (self.query("SELECT v FROM store.kv WHERE k = %s", key) or [None])[0]

    def write(self, key, value):
        self.query("REPLACE INTO store.kv VALUES (%s, %s)", key, value)


class Galera(sdb.Cluster):
    """MariaDB, whose nodes get their first state by rsync."""

    program, client_type, timeout = "/usr/sbin/mariadbd", GaleraClient, 180

    def prepare(self, node):
        return ["sh", "-ec", f"""
            printf '%s;\\n' 'FLUSH PRIVILEGES' 'CREATE USER tester' 'GRANT ALL ON *.* TO tester' \\
                'CREATE DATABASE store' \\
                'CREATE TABLE store.kv (k VARCHAR(64) PRIMARY KEY, v TEXT)' >/tmp/sql
            {shutil.which("mariadb-install-db")} --no-defaults --datadir=$PWD/data --skip-test-db \\
                --extra-file=/tmp/sql"""]

    def command(self, node):
        peers = ",".join(each.advertised_host for each in self.nodes.values())
        founds = node.id == 1 and not (node.folder / "data" / "grastate.dat").exists()
        return ["sh", "-c", 'exec "$@" --datadir=$PWD/data', "-", self.binary, "--no-defaults",
                f"--bind-address={node.host}", f"--port={node.port}", "--socket=/run/mariadb.sock",
                "--binlog-format=ROW", "--wsrep-on", "--wsrep-provider=/usr/lib/libgalera_smm.so",
                f"--wsrep-cluster-address=gcomm://{peers}", f"--wsrep-node-address={node.host}",
                *["--wsrep-new-cluster"] * founds]

    def ready(self, node):
        return self.client(node, 1).read("ready", None) is None
