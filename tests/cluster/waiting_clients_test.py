"""No planned operation fails a blocked client whose own node stays up."""

import time

from support.resp import ReplyError, encode

TIMEOUT_SECONDS = 2

# Each blocking command, and a write that serves it.
WAITS = (
    ("BRPOP KEY 0", "LPUSH KEY job"),
    ("BLMOVE KEY KEY-taken LEFT RIGHT 600", "LPUSH KEY job"),
    ("BLMPOP 0 1 KEY LEFT", "LPUSH KEY job"),
    ("BZPOPMIN KEY 0", "ZADD KEY 1 job"),
    ("XREAD BLOCK 0 STREAMS KEY $", "XADD KEY * job 1"),
    ("XREADGROUP GROUP g c BLOCK 0 STREAMS KEY >", "XADD KEY * job 1"),
)


def reply_of(connection):
    with connection:
        try:
            return repr(connection.reply())
        except ReplyError as error:
            return str(error)


def clients_outlast(cluster, operation, leaving=None):
    """They have waited for longer than the command timeout when the operation begins."""
    nodes = [node for node in cluster.running() if node.id != leaving]
    waiting = []
    for node in nodes:
        for wait, write in WAITS:
            key = f"{{{len(waiting)}}}{time.monotonic_ns()}"
            if wait.startswith("XREADGROUP"):
                node.call("XGROUP", "CREATE", key, "g", "$", "MKSTREAM")
            connection = node.client()
            connection.send(encode(*wait.replace("KEY", key).split()))
            waiting.append((connection, wait, write.replace("KEY", key).split()))
    time.sleep(TIMEOUT_SECONDS + 0.3)
    operation()
    cluster.wait_until_serving(*(node.id for node in nodes))
    for _, _, write in waiting:
        nodes[0].call(*write, timeout=30)
    replies = [(wait, reply_of(connection)) for connection, wait, _ in waiting]
    assert [one for one in replies if "b'job'" not in one[1]] == []


def test_a_hand_over_and_a_stop_of_the_leader(cluster_of):
    with cluster_of(3, command_timeout_ms=TIMEOUT_SECONDS * 1000) as cluster:
        clients_outlast(cluster, cluster.transfer_leadership)
        leader = cluster.leader()
        clients_outlast(cluster, lambda: cluster.terminate(leader), leaving=leader)


def test_a_split_a_drain_a_merge_and_a_removal(cluster_of):
    def split():
        cluster.rebalance(4)
        cluster.set_copies(3)

    with cluster_of(4, command_timeout_ms=TIMEOUT_SECONDS * 1000) as cluster:
        clients_outlast(cluster, split)
        drained = cluster.leader_of(2)
        clients_outlast(cluster, lambda: cluster.drain(drained))
        cluster.drain(drained, undo=True)
        clients_outlast(cluster, lambda: cluster.merge(2))
        removed = cluster.leader_of(2)
        clients_outlast(cluster, lambda: cluster.remove(removed, via=removed % 4 + 1),
                        leaving=removed)


def test_a_node_that_falls_silent_loses_only_the_element_in_flight(cluster_of):
    with cluster_of(3) as cluster:
        leader = cluster.nodes[cluster.leader()]
        silent, healthy = (cluster.nodes[number] for number in cluster.followers())
        workers = [silent.client() for _ in range(12)] + [healthy.client()]
        for worker in workers:
            worker.send(encode("BLPOP", "jobs", 0))
            time.sleep(0.05)  # so that they queue in this order
        cluster.pause(silent.id)
        time.sleep(0.1)
        leader.call("RPUSH", "jobs", *range(10))
        for job in range(10, 20):
            leader.call("RPUSH", "jobs", job)
        assert workers[-1].reply() == [b"jobs", b"1"]
        assert leader.call("LRANGE", "jobs", 0, -1) == [b"%d" % job for job in range(2, 20)]
        # It was not dead after all, so its clients get their elements.
        cluster.resume(silent.id)
        jobs = {int(worker.reply()[1]) for worker in workers[:-1]}
        assert jobs == {0, *range(2, 13)}
