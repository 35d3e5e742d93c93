"""The buffers of all clients together stay within maxmemory-clients."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from support.cluster import Node
from support.resp import Client, encode
from support.wait import wait_until

MIB = 1 << 20
LIMIT = 40 * MIB


@pytest.fixture
def node(cluster_of: Callable[..., Any]) -> Iterator[Node]:
    with cluster_of(1, maxmemory_clients="40mb", wal_segment_mb=16) as cluster:
        yield cluster.nodes[1]


def store(node: Node, key: str, size: int) -> None:
    assert node.call("SETRANGE", key, size - 1, "x", timeout=60) == size


def stalled_reader(node: Node, key: str) -> Client:
    """A client that has asked for the key, and takes nothing once the reply has begun."""
    client = node.client()
    client.send(encode("GET", key))
    client.socket.recv(1)
    return client


def evicted(node: Node) -> int:
    return int(node.metric("evicted_clients_total"))


def test_slow_readers_are_evicted_and_others_are_served(node: Node) -> None:
    store(node, "page", 12 * MIB)
    idle = node.client()
    assert idle.call("PING") == "PONG"
    readers = [stalled_reader(node, "page") for _ in range(20)]
    # Three fit into the limit, and the largest is not counted.
    assert evicted(node) == len(readers) - 4
    assert "evicted_clients:16" in str(node.call("INFO", "stats"))
    assert idle.call("STRLEN", "page") == 12 * MIB
    for reader in readers:
        reader.close()


def test_one_reply_may_be_larger_than_the_limit(node: Node) -> None:
    store(node, "page", 12 * MIB)
    store(node, "film", 2 * LIMIT)
    with stalled_reader(node, "page"), stalled_reader(node, "page"):
        assert len(node.call("GET", "film", timeout=60)) == 2 * LIMIT
    assert evicted(node) == 0


def test_a_client_can_be_exempted(node: Node) -> None:
    store(node, "page", 30 * MIB)
    exempt = node.client()
    exempt.call("CLIENT", "NO-EVICT", "on")
    exempt.send(encode("GET", "page"))
    readers = [stalled_reader(node, "page") for _ in range(4)]
    assert evicted(node) == len(readers) - 2
    assert len(exempt.reply()) == 30 * MIB


@pytest.mark.parametrize("unfinished", [
    encode("SET", "key", bytes(12 * MIB))[:-100],
    encode("MULTI") + encode("SET", "key", bytes(MIB)) * 12], ids=["command", "transaction"])
def test_unfinished_input_counts(node: Node, unfinished: bytes) -> None:
    writers = [node.client() for _ in range(10)]
    for writer in writers:
        try:
            writer.send(unfinished)
        except OSError:
            pass  # it was evicted while it sent
    wait_until(lambda: evicted(node) >= len(writers) - 4, node.log)
    assert node.call("EXISTS", "key") == 0


def test_a_message_counts_once_however_many_wait_for_it(node: Node) -> None:
    def stalled_subscribers(channels: list[str]) -> list[Client]:
        clients = [node.client() for _ in channels]
        for client, channel in zip(clients, channels):
            client.call("SUBSCRIBE", channel)
        for channel in set(channels):
            for _ in range(80):
                node.call("PUBLISH", channel, bytes(MIB // 4), timeout=60)
        return clients

    for client in stalled_subscribers(["news"] * 8):
        client.close()
    assert evicted(node) == 0
    apart = stalled_subscribers([f"inbox:{number}" for number in range(8)])
    assert 0 < evicted(node) < len(apart)
