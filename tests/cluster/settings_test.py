"""CONFIG SET of a shared option, and CLIENT PAUSE, hold for the whole cluster."""

import select

import pytest
import synchrodb as sdb

from support.resp import ReplyError, encode


def restart(cluster, node, **options):
    cluster.terminate(node.id)
    node.own_options = {name.replace("_", "-"): value for name, value in options.items()}
    cluster.launch(node.id)
    cluster.wait(node.ready, f"node {node.id} is ready")


def setting(node, name):
    return node.call("CONFIG", "GET", name)[1].decode()


def accepts(node, password):
    with node.client() as client:
        try:
            return client.call("AUTH", password) == "OK"
        except ReplyError:
            return False


def is_held(client):
    return not select.select([client.socket], [], [], 0.3)[0]


def test_a_password_closes_all_nodes_survives_restarts_and_can_be_reset(cluster_of):
    with cluster_of(3, fault_injection=False) as cluster:
        one, two, three = cluster.nodes.values()
        cluster.terminate(three.id)
        cluster.wait_until_serving(one.id, two.id)
        assert one.call("CONFIG", "SET", "requirepass", "forgotten") == "OK"
        restart(cluster, three)
        restart(cluster, one)
        for node in (one, two, three):
            with pytest.raises(ReplyError, match="^NOAUTH"):
                node.call("GET", "k")
            assert accepts(node, "forgotten")
        assert not any(b"forgotten" in file.read_bytes() for file in one.data.iterdir())

        restart(cluster, two, requirepass="temporary")
        assert not accepts(two, "forgotten")
        with two.client() as client:
            client.call("AUTH", "temporary")
            assert client.call("CONFIG", "SET", "requirepass", "fresh") == "OK"
        # A start without the option does not open the node.
        restart(cluster, two)
        for node in (one, two, three):
            assert accepts(node, "fresh") and not accepts(node, "temporary")


def test_limits_and_notifications_hold_at_all_nodes_until_a_configuration_changes(cluster_of):
    with cluster_of(3, fault_injection=False, maxmemory="1gb") as cluster:
        leader = cluster.nodes[cluster.leader()]
        asked, other = (cluster.nodes[node_id] for node_id in cluster.followers())
        with pytest.raises(ReplyError, match="timeout"):
            asked.call("CONFIG", "SET", "maxmemory", "5mb", "timeout", "never")
        assert setting(leader, "maxmemory") == str(1 << 30)

        asked.call("CONFIG", "SET", "notify-keyspace-events", "E$", "slowlog-max-len", 7)
        assert [setting(node, "slowlog-max-len") for node in (asked, other)] == ["7", "128"]
        with other.client() as listener:
            listener.call("SUBSCRIBE", "__keyevent@0__:set")
            leader.call("SET", "large", "x" * (2 << 20))
            assert listener.reply()[2] == b"large"
        asked.call("CONFIG", "SET", "maxmemory", "1mb")
        with pytest.raises(ReplyError, match="^OOM"):
            other.call("SET", "more", "x")

        restart(cluster, other)
        assert setting(other, "maxmemory") == str(1 << 20)
        restart(cluster, other, maxmemory="2gb")
        assert setting(other, "maxmemory") == str(2 << 30)
        assert setting(other, "notify-keyspace-events") == setting(asked, "notify-keyspace-events")
        cluster.wait_until_level()
        newcomer = cluster.new_node(4, via=asked.id)
        cluster.add(4, via=asked.id)
        cluster.wait(lambda: setting(newcomer, "maxmemory") == str(1 << 20), "it has the limit")


def test_a_pause_holds_at_all_nodes_and_after_a_restart_until_any_node_ends_it(cluster_of):
    with cluster_of(3, fault_injection=False) as cluster:
        asked, other = (cluster.nodes[node_id] for node_id in cluster.followers())
        assert asked.call("CLIENT", "PAUSE", 600_000, "WRITE") == "OK"
        with pytest.raises(sdb.Error):
            sdb.Client([other.rpc], timeout=0.5).put("typed", "v")
        restart(cluster, other)
        with other.client() as writer:
            assert writer.call("GET", "typed") is None
            writer.send(encode("SET", "k", "v"))
            assert is_held(writer)
            assert asked.call("CLIENT", "PAUSE", 600_000, "ALL") == "OK"
            assert cluster.nodes[cluster.leader()].call("CLIENT", "UNPAUSE") == "OK"
            assert writer.reply() == "OK"


def test_a_setting_that_cannot_reach_the_cluster_is_refused(cluster_of):
    with cluster_of(3, fault_injection=False, command_timeout_ms=500) as cluster:
        alone = cluster.nodes[cluster.followers()[0]]
        cluster.kill(*(node_id for node_id in cluster.nodes if node_id != alone.id))
        for words in (("CONFIG", "SET", "maxmemory", "1mb"), ("CLIENT", "PAUSE", 60_000)):
            with pytest.raises(ReplyError, match="^CLUSTERDOWN"):
                alone.call(*words)
        assert setting(alone, "maxmemory") == "0"
