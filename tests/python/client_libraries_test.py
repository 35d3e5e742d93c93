"""Client libraries, as they are, against their own servers in the simulator."""

import asyncio
import glob
import importlib.util
import shutil
import threading

import pytest
import redis
import synchrodb as sdb
from simulated_systems_test import simulates
from synchrodb import nemesis, workloads

pytestmark = simulates

POSTGRES = max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
CERTIFICATE = ("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
               "-subj /CN=node -keyout key.pem -out certificate.pem")
UPSERT = "INSERT INTO t VALUES ({0}, {1}) ON CONFLICT (key) DO UPDATE SET value = excluded.value"


class Library(sdb.KeyValueClient):
    """A subclass connects in `open`, and names the errors of its library."""

    def __init__(self, address, timeout):
        super().__init__(address, timeout)
        host, _, port = address.rpartition(":")
        self.open(host, int(port))


class System(sdb.Cluster):
    def ready(self, node):
        self.client_type(node.address, 5).read("ready", "linearizable")
        return True


class RedisPy(Library):
    def open(self, host, port):
        self.client = redis.Redis(host, port, socket_timeout=self.timeout, decode_responses=True,
                                  ssl=True, ssl_cert_reqs="none")

    def read(self, key, consistency):
        return self.client.get(key)

    def write(self, key, value):
        self.client.set(key, value)


class RedisWithTls(System):
    program, client_type, unknown_errors = "redis-server", RedisPy, (redis.BusyLoadingError,)

    def prepare(self, node):
        return CERTIFICATE.split()

    def command(self, node):
        return [self.binary, "--bind", node.host, "--port", 0, "--tls-port", node.port,
                "--tls-cert-file", "certificate.pem", "--tls-key-file", "key.pem",
                "--tls-auth-clients", "no", "--protected-mode", "no", "--appendonly", "yes",
                "--appendfsync", "always"]


class Psycopg(Library):
    def open(self, host, port):
        import psycopg

        type(self).unknown_errors = (psycopg.OperationalError,)
        self.client = psycopg.connect(host=host, port=port, user="me", dbname="postgres",
                                      sslmode="require", autocommit=True, connect_timeout=2)

    def read(self, key, consistency):
        return (self.client.execute("SELECT value FROM t WHERE key = %s", [key]).fetchone()
                or [None])[0]

    def write(self, key, value):
        self.client.execute(UPSERT.format("%s", "%s"), [key, value])


class Asyncpg(Library):
    def open(self, host, port):
        import asyncpg

        type(self).unknown_errors = (asyncpg.PostgresConnectionError, asyncpg.InterfaceError,
                                     asyncpg.exceptions.OperatorInterventionError)
        self.wait = asyncio.new_event_loop().run_until_complete
        self.client = self.wait(asyncpg.connect(host=host, port=port, user="me", ssl="require",
                                                database="postgres", timeout=self.timeout,
                                                command_timeout=self.timeout))

    def read(self, key, consistency):
        return self.wait(self.client.fetchval("SELECT value FROM t WHERE key = $1", key))

    def write(self, key, value):
        self.wait(self.client.execute(UPSERT.format("$1", "$2"), key, value))


class Postgres(System):
    program = f"{POSTGRES}/postgres"

    def prepare(self, node):
        return ["sh", "-ec", f"""{POSTGRES}/initdb -D data -U me -A trust; cd data; {CERTIFICATE}
                echo 'host all all all trust' >>pg_hba.conf
                echo 'CREATE TABLE t (key text PRIMARY KEY, value text)' |
                    {self.binary} --single -D . postgres"""]

    def command(self, node):
        return [self.binary, "-D", "data", "-h", node.host, "-p", node.port, "-k", "", "-l",
                "--ssl_cert_file=certificate.pem", "--ssl_key_file=key.pem"]


class Kazoo(Library):
    def open(self, host, port):
        from kazoo import client, exceptions, handlers

        type(self).unknown_errors = (exceptions.KazooException,
                                     handlers.threading.KazooTimeoutError)
        self.client = client.KazooClient(self.address)
        self.client.start(self.timeout)

    def read(self, key, consistency):
        self.client.sync_async("/").get(timeout=self.timeout)
        if self.client.exists_async(key).get(timeout=self.timeout):
            return self.client.get_async(key).get(timeout=self.timeout)[0].decode() or None

    def write(self, key, value):
        self.client.ensure_path_async(key).get(timeout=self.timeout)
        self.client.set_async(key, value.encode()).get(timeout=self.timeout)

    def close(self):
        self.client.stop()


class ZooKeeper(System):
    program, client_type, ports = "java", Kazoo, ("client", "quorum", "vote")

    def command(self, node):
        (node.data / "myid").write_text(str(node.id))
        (node.folder / "zoo.cfg").write_text(
            f"tickTime=500\ninitLimit=10\nsyncLimit=5\ndataDir=data\nclientPort={node.port}\n"
            "admin.enableServer=false\n" + "".join(
                f"server.{each.id}={each.advertised('quorum')}:{each.ports['vote']}\n"
                for each in self.nodes.values()))
        return [self.binary, "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                "-cp", "/usr/share/java/zookeeper.jar",
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg"]


class Grpc(Library):
    def open(self, host, port):
        import etcd3
        import grpc

        type(self).unknown_errors = (etcd3.Etcd3Exception, grpc.RpcError)
        self.client = etcd3.client(host, port, timeout=self.timeout)

    def read(self, key, consistency):
        value = self.client.get(key)[0]
        return value and value.decode()

    def write(self, key, value):
        self.client.put(key, value)


class Pymongo(Library):
    def open(self, host, port):
        import pymongo

        type(self).unknown_errors = (pymongo.errors.PyMongoError,)
        self.client = pymongo.MongoClient(host, port, journal=True, retryWrites=False,
                                          serverSelectionTimeoutMS=2000, socketTimeoutMS=2000)

    def read(self, key, consistency):
        return (self.client.test.t.find_one(key) or {}).get("value")

    def write(self, key, value):
        self.client.test.t.replace_one({"_id": key}, {"value": value}, upsert=True)

    def close(self):
        self.client.close()


class MongoDB(System):
    """Debian has no mongod. Put conda-forge's `mongodb=4.2` on the PATH, or its test is skipped."""

    program, client_type = "mongod", Pymongo

    def command(self, node):
        return [self.binary, "--dbpath", "data", "--bind_ip", node.host, "--port", node.port,
                "--nounixsocket", "--setParameter", "diagnosticDataCollectionEnabled=false"]


class Pika(Library):
    """A key is a queue, and its value the one message in it."""

    def open(self, host, port):
        import pika

        type(self).unknown_errors = (pika.exceptions.AMQPError,)
        self.channel = pika.BlockingConnection(pika.ConnectionParameters(host, port)).channel()
        self.channel.confirm_delivery()

    def declare(self, key):
        self.channel.queue_declare(key, arguments={"x-max-length": 1})

    def read(self, key, consistency):
        self.declare(key)
        delivery, _, value = self.channel.basic_get(key)
        if delivery:
            self.channel.basic_reject(delivery.delivery_tag)
            self.declare(key)  # it is answered once the message is back
            return value.decode()

    def write(self, key, value):
        self.declare(key)
        self.channel.basic_publish("", key, value)


class RabbitMQ(System):
    program, client_type = "/usr/lib/rabbitmq/bin/rabbitmq-server", Pika

    def environment(self, node):
        return {"RABBITMQ_MNESIA_BASE": str(node.data), "RABBITMQ_LOGS": "-",
                "RABBITMQ_LOG_BASE": str(node.data),
                "RABBITMQ_NODE_PORT": str(node.port), "RABBITMQ_DIST_PORT": "25672",
                "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-rabbit loopback_users []"}

    def command(self, node):
        return [self.binary]


class Paho(Library):
    """A key is a topic, and its value the retained message."""

    def open(self, host, port):
        from paho.mqtt import client

        self.client, self.values, self.marked = client.Client(), {}, threading.Semaphore(0)
        self.client.on_message = lambda _, __, got: self.values.update({got.topic: got.payload})
        self.client.on_unsubscribe = lambda *_: self.marked.release()
        self.client.connect(host, port)
        self.client.loop_start()

    def read(self, key, consistency):
        self.values.pop(key, None)
        self.client.subscribe(key)
        self.client.unsubscribe(key)
        if not self.marked.acquire(timeout=self.timeout):
            raise TimeoutError
        return self.values[key].decode() if key in self.values else None

    def write(self, key, value):
        self.client.publish(key, value, qos=1, retain=True).wait_for_publish()

    def close(self):
        self.client.disconnect()


class Mosquitto(System):
    program, client_type = "/usr/sbin/mosquitto", Paho

    def command(self, node):
        (node.folder / "conf").write_text(
            f"listener {node.port} {node.host}\nallow_anonymous true\n")
        return [self.binary, "-c", "conf"]


def with_client(kind, client):
    return type(kind.__name__, (kind,), {"client_type": client})


OUTAGE = nemesis.power_outage(at=1)
PAUSE = nemesis.pause(at=1, lasting=0.3)
#: The library's module, its system, the number of nodes and of clients, and a fault.
HEAVY = [
    ("psycopg", with_client(Postgres, Psycopg), 1, 2, OUTAGE),
    ("asyncpg", with_client(Postgres, Asyncpg), 1, 2, OUTAGE),
    ("kazoo", ZooKeeper, 3, 2, OUTAGE), ("etcd3", with_client(sdb.Etcd, Grpc), 3, 2, OUTAGE),
    ("pymongo", MongoDB, 1, 2, PAUSE), ("pika", RabbitMQ, 1, 1, PAUSE),
    ("paho", Mosquitto, 1, 1, PAUSE)]
CASES = [("redis", RedisWithTls, 1, 2, OUTAGE),
         *(pytest.param(*each, marks=pytest.mark.long) for each in HEAVY)]


@pytest.mark.parametrize("library, kind, nodes, clients, faults", CASES,
                         ids=lambda value: value if isinstance(value, str) else "")
def test_a_library_serves_a_workload_and_repeats(library, kind, nodes, clients, faults):
    if not (importlib.util.find_spec(library) and shutil.which(kind.program)):
        pytest.skip(f"{library} or {kind.program} is missing")
    test = sdb.Test(time_limit=4, workload=workloads.register(clients=clients, rate=20),
                    nemesis=faults, system=kind(nodes))
    run = test.simulate(1)
    assert run.ok and run.counts["ok"] > 10, run.detail
    assert run.again().digest == run.digest
