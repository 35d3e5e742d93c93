"""A cluster's own Python code in the simulator: its clocks, random numbers and sockets."""

import asyncio
import contextlib
import http.client
import random
import secrets
import select
import socket
import subprocess
import sys
import threading
import time
import uuid
from os import urandom
from random import randrange
from time import monotonic, sleep

import pytest
import redis
import synchrodb as sdb
from simulated_systems_test import SHORT, Redis, simulates
from synchrodb import _net
from synchrodb.servers.resp import Connection
from synchrodb.servers.socket_resp import SocketResp
from synchrodb.servers.staging import Staging
from synchrodb.workloads import ErrorReply

pytestmark = simulates
NODE = ("n1", 7001)


class Returned(Exception):
    pass


def in_simulator(function, seed=1):
    """The function's result. It can connect to a simulated Redis at NODE."""
    class Calling(Redis):
        def form(self):
            raise Returned(function())

    with pytest.raises(Returned) as returned:
        SHORT.simulate(seed, system=Calling())
    return returned.value.args[0]


def test_clocks_are_virtual_also_under_names_that_were_imported_before():
    def wait():
        began, date = monotonic(), time.time()
        sleep(20)
        time.sleep(10)
        return round(time.monotonic() - began), round(time.time() - date), time.gmtime(date).tm_year

    began = time.monotonic()
    assert in_simulator(wait) == (30, 30, 2026)
    assert time.monotonic() - began < 20


def test_a_loop_that_only_reads_the_clock_ends():
    def spin():
        until = monotonic() + 0.1
        while monotonic() < until:
            pass
        return True

    assert in_simulator(spin)


def test_the_seed_decides_random_numbers_and_leaves_those_of_the_tester_alone():
    def draw():
        return random.random(), randrange(10**9), secrets.token_hex(), uuid.uuid4(), urandom(8)

    state = random.getstate()
    first = in_simulator(draw)
    assert first == in_simulator(draw)
    assert not set(first) & set(in_simulator(draw, seed=2))
    assert random.getstate() == state


def test_threads_wait_for_each_others_locks_in_virtual_time():
    def contend():
        order, lock, began = [], threading.Lock(), monotonic()

        def hold(name):
            with lock:
                threading.Event().wait(2)
                order.append((name, round(monotonic() - began)))

        threading.Thread(target=hold, args=["first"]).start()
        sleep(1)
        hold("second")
        return order

    assert in_simulator(contend) == [("first", 2), ("second", 4)]


def test_asyncio_and_subprocesses_run_in_virtual_time():
    def wait():
        began = monotonic()
        asyncio.run(asyncio.sleep(20))
        subprocess.run(["sleep", "30"], check=True)
        return round(monotonic() - began)

    assert in_simulator(wait) == 50


def test_a_notebook_keeps_its_event_loop():
    async def cell():
        in_simulator(lambda: sleep(1))
        return asyncio.get_running_loop().is_running()

    assert asyncio.run(cell())


def test_redis_clients_reach_a_simulated_node():
    def talk():
        redis.Redis(*NODE).set("k", "v")
        with Connection("n1:7001") as connection:
            replies = [connection.call(["MGET", "k", "other"]), connection.call(["INCR", "k"]).code]
            with pytest.raises(sdb.Timeout):
                connection.call(["BLPOP", "empty", 0], timeout=2)
        with pytest.raises(sdb.Unavailable, match="refused"):
            Connection("n1:1")
        return replies

    assert in_simulator(talk) == [["v", None], "ERR"]


def test_a_file_outlives_its_socket_and_select_waits_for_bytes():
    def talk():
        with socket.create_connection(NODE) as raw:
            silent = select.select([raw], [], [], 1)[0]
            raw.sendall(b"PING\r\n")
            poll = select.poll()
            poll.register(raw, select.POLLIN)
            woken = len(poll.poll())
            file = raw.makefile("rwb")
        file.write(b"ECHO again\r\n")
        file.flush()
        return silent, woken, file.readline(), file.readline()

    assert in_simulator(talk) == ([], 1, b"+PONG\r\n", b"$5\r\n")


def test_a_file_closed_before_connect_does_not_keep_the_connection_open():
    def talk():
        with socket.socket() as raw:
            raw.makefile("rb").close()
            raw.connect(NODE)
        with pytest.raises(OSError):
            raw.sendall(b"PING\r\n")

    in_simulator(talk)


def test_http_client_gets_the_errors_of_a_real_connection():
    def talk():
        with pytest.raises(ConnectionRefusedError):
            http.client.HTTPConnection("n1", 1, timeout=1).request("GET", "/")
        connection = http.client.HTTPConnection(*NODE, timeout=1)
        connection.request("GET", "/")
        with pytest.raises((http.client.HTTPException, ConnectionError)):
            connection.getresponse()
        return True

    assert in_simulator(talk)


@pytest.mark.parametrize("escape", [
    lambda port: socket.create_connection(("127.0.0.1", port)),
    lambda port: Connection(f"127.0.0.1:{port}"),
    lambda port: subprocess.run(["redis-cli", "-h", "127.0.0.1", "-p", str(port), "PING"])],
    ids=range(3))
def test_no_connection_leaves_the_simulator_even_if_the_code_catches_its_error(escape):
    def attempt():
        with contextlib.suppress(Exception):
            escape(port)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        with pytest.raises(sdb.Unsupported, match=f"a connection to .*:{port}"):
            in_simulator(attempt)
        assert select.select([listener], [], [], 0)[0] == []


@pytest.mark.parametrize("reply", [
    b"+OK\r\n", b"-ERR no\r\n", b":-7\r\n", b"$-1\r\n", b"*-1\r\n", b"$4\r\na\r\n\xff\r\n",
    b"*3\r\n:1\r\n*1\r\n-MOVED 1\r\n$0\r\n\r\n", b"%1\r\n+k\r\n,1.5\r\n", b"~2\r\n#t\r\n_\r\n",
    b"=7\r\ntxt:abc\r\n", b"$9\r\ncut"])
def test_the_simulators_redis_client_reads_replies_as_the_real_one_does(reply):
    def serve():
        with listener.accept()[0] as accepted:
            accepted.recv(100)
            accepted.sendall(reply)

    results = []
    with socket.create_server(("127.0.0.1", 0)) as listener:
        for kind in (_net.Resp, SocketResp):
            server = threading.Thread(target=serve)
            server.start()
            client = kind(f"127.0.0.1:{listener.getsockname()[1]}", ErrorReply, 60)
            try:
                results.append(repr(client.call([b"PING"], 60)))
            except sdb.Error as error:
                results.append(type(error))
            client.close()
            server.join()
    assert results[0] == results[1]


def test_a_machine_gets_its_own_files_and_each_again_only_after_a_write():
    staging = Staging("/disk")
    for node in ("node-1", "node-2"):
        (staging.folder / node).mkdir()
        (staging.folder / node / "conf").write_text("same")
    assert list(staging.changes_for("node-1")) == ["node-1", "node-1/conf"]
    assert staging.changes_for("node-1") == {}
    (staging.folder / "node-1/conf").write_text("same")
    assert list(staging.changes_for("node-1")) == ["node-1/conf"]
    (staging.folder / "node-2/link").symlink_to("conf")
    with pytest.raises(sdb.Unsupported, match="node-2/link is a link"):
        staging.changes_for("node-2")
    staging.close()
    assert not staging.folder.exists()


def test_the_file_of_a_cluster_is_not_run_again_in_its_processes():
    assert in_simulator(lambda: __name__ in sys.modules) is False
