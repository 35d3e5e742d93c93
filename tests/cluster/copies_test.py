"""Limited copies on real servers: each group is on a few nodes, and any node answers everything."""

import contextlib
import json
import re
import time

import pytest

from support.load import Load
from support.resp import ReplyError, encode
from support.shards import layout, shards

QUICK = {"election_timeout_ms": 500, "wal_segment_mb": 1}
KEYS = {f"key:{i}": b"value %d" % i for i in range(600)}


def fill(node):
    node.client().call("MSET", *(word for pair in KEYS.items() for word in pair))


def has_all_keys(node):
    return node.client().call("MGET", *KEYS) == list(KEYS.values())


def replicas(cluster):
    """By node: the groups with slots that it has, by its own word."""
    return {node.id: [group["group"] for group in node.status()["groups"][1:]]
            for node in cluster.running()}


def refusal(node, *words):
    done = node.cli("cluster", *words, check=False)
    assert done.returncode != 0, done.stdout
    assert "nothing was changed" in done.stderr
    return done.stderr


@pytest.fixture(scope="module")
def four(cluster_of):
    with cluster_of(4, groups=4, copies=2, **QUICK) as cluster:
        fill(cluster.nodes[1])
        yield cluster


def keys_of(group, node):
    link = node.client()
    slots = {key: link.call("CLUSTER", "KEYSLOT", key) for key in KEYS}
    return [key for key in KEYS if any(a <= slots[key] <= b for a, b in group["slots"])]


def is_full(node, *command):
    try:
        node.call(*command)
    except ReplyError as error:
        return "OOM" in str(error)
    return False


def absent_key(cluster, node, prefix):
    """One of a group that the node lacks."""
    for number in range(100):
        slot = node.call("CLUSTER", "KEYSLOT", f"{prefix}{number}")
        for group in cluster.groups():
            if node.id not in group["voters"] and any(a <= slot <= b for a, b in group["slots"]):
                return f"{prefix}{number}"
    raise AssertionError("the node has every key")


def test_each_node_holds_its_share_and_answers_for_all(four):
    assert [len(groups) for groups in replicas(four).values()] == [2, 2, 2, 2]
    for node in four.running():
        assert has_all_keys(node)
        held = sum(group["keys"] for group in node.status()["groups"])
        assert 0.4 < held / len(KEYS) < 0.6
    told = layout(four.nodes[1])
    assert told["copies"] == 2 and told["groups"][0]["slots"] == []
    assert [node["replicas"] for node in told["nodes"]] == [2, 2, 2, 2]


def test_listeners_hear_of_groups_that_their_node_lacks(four):
    node, other = four.nodes[1], four.nodes[2].client()
    queue, cached = absent_key(four, node, "queue"), absent_key(four, node, "cached")
    with node.client(timeout=20) as listener:
        listener.send(encode("BLPOP", queue, 20))
        other.call("RPUSH", queue, "job")
        assert listener.reply() == [queue.encode(), b"job"]

        tracking = node.client()
        tracking.call("CLIENT", "TRACKING", "ON", "REDIRECT", listener.call("CLIENT", "ID"))
        listener.call("SUBSCRIBE", "__redis__:invalidate")
        tracking.call("GET", cached)
        other.call("SET", cached, "1")
        assert listener.reply()[2] == [cached.encode()]

        listener.call("SUBSCRIBE", "news")
        other.call("EVAL", "redis.call('DEL', KEYS[1]) redis.call('PUBLISH', 'news', 'hello')", 1,
                   cached)
        assert listener.reply() == [b"message", b"news", b"hello"]


def test_what_cannot_be_done_is_refused_at_once(four):
    node = four.nodes[1]
    assert "5 copies need as many hosts" in refusal(node, "copies", 5)
    assert "node 9 is not a member" in refusal(node, "drain", 9)
    assert "only groups 2 to 5 take slots" in refusal(node, "move", 7, 1)
    assert "`cluster split`" in refusal(node, "merge", 5)
    assert node.cli("cluster", "copies", 0, check=False).returncode == 2
    planned = json.loads(node.cli("cluster", "drain", 4, "--dry-run", "--json"))["relocations"]
    assert len(planned) == 2 and all(4 in one["from"] and 4 not in one["to"] for one in planned)

    def try_drain():
        return node.cli("cluster", "drain", 4, "--dry-run", check=False)

    for one in four.running()[:3]:
        one.call("CONFIG", "SET", "maxmemory", 1)
    four.wait(lambda: "maxmemory" in try_drain().stderr, "a drain does not fit")
    for one in four.running():
        one.call("CONFIG", "SET", "maxmemory", 0)
    four.wait(lambda: try_drain().returncode == 0, "it fits again")
    four.wait(lambda: len(replicas(four)[4]) == 2, "node 4 has its share again")
    four.wait_for_slots()


def test_a_backup_is_restored_onto_nodes_that_each_load_their_share(four, cluster_of, tmp_path):
    four.nodes[3].cli("cluster", "backup", tmp_path / "backup")
    restored = cluster_of(4, copies=1, groups=4, **QUICK)
    for node in restored.nodes.values():
        done = node.offline("restore", "--from", tmp_path / "backup")
        assert "holds group 1 and 1 of the backup's 4 other groups" in done.stdout, done.stderr
    with restored:
        assert has_all_keys(restored.nodes[2])
        assert sorted(replicas(restored).values()) == [[2], [3], [4], [5]]


def test_survivors_that_each_lack_groups_are_recovered_together(cluster_of, tmp_path):
    with cluster_of(3, groups=3, copies=2, **QUICK) as cluster:
        fill(cluster.nodes[1])
        cluster.wait_until_level()
        cluster.terminate(1)
        cluster.terminate(2)
        words = ("recover", "--i-accept-data-loss", "--to")
        assert "INCOMPLETE: slots" in cluster.nodes[1].offline(*words, tmp_path / "alone").stdout
        done = cluster.nodes[1].offline(*words, tmp_path / "together", "--with",
                                        cluster.nodes[2].folder / "data")
        assert done.returncode == 0 and "INCOMPLETE" not in done.stdout, done.stderr
    restored = cluster_of(1)
    restored.nodes[1].offline("restore", "--from", tmp_path / "together")
    with restored:
        assert has_all_keys(restored.nodes[1])


def test_a_cluster_in_use_takes_copies_merges_and_goes_back(cluster_of):
    with cluster_of(3, groups=3, **QUICK) as cluster:
        node = cluster.nodes[1]
        fill(node)
        assert "2 copies need as many hosts" in refusal(node, "copies", 2)
        cluster.set_copies(2)
        assert [len(groups) for groups in replicas(cluster).values()] == [2, 2, 2]
        node.cli("cluster", "merge", 1)
        assert [bool(group["slots"]) for group in cluster.groups()] == [False, True, False, False]
        node.cli("cluster", "split", 4)
        node.cli("cluster", "copies", "all")
        assert list(replicas(cluster).values()) == [[2, 3, 4, 5]] * 3
        assert has_all_keys(cluster.nodes[3])


def values_on_disk(node):
    """The numbers of the keys whose values are in any of the node's files."""
    found = set()
    for path in node.folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            found.update(int(number) for number in re.findall(rb"value (\d+)", path.read_bytes()))
    return found


def test_a_drained_node_keeps_no_values_not_even_from_before_the_copies_were_limited(cluster_of):
    with cluster_of(3, groups=2, **QUICK) as cluster:
        node = cluster.nodes[3]
        fill(node)
        cluster.set_copies(2)
        assert values_on_disk(node)
        cluster.drain(3)
        cluster.wait(lambda: not values_on_disk(node), "its files have no values", 20)
        cluster.kill(3)
        cluster.restart(3)
        assert not values_on_disk(node) and has_all_keys(node)


def test_a_dead_node_is_replaced_and_drops_its_old_replicas_when_it_returns(cluster_of):
    with cluster_of(4, groups=4, copies=3, repair_after_ms=1000, **QUICK) as cluster:
        fill(cluster.nodes[1])
        cluster.kill(4)
        cluster.wait(lambda: list(replicas(cluster).values()) == [[2, 3, 4, 5]] * 3, "a repair", 60)
        assert shards(cluster.nodes[1])["nodes"][4]["state"] == "dead"
        cluster.wait_for_slots()
        cluster.nodes[1].call("SET", "late", "write")
        cluster.restart(4)
        cluster.wait(lambda: [len(groups) for groups in replicas(cluster).values()] == [3] * 4,
                     "node 4 has its share", 60)
        assert has_all_keys(cluster.nodes[4]) and cluster.nodes[4].call("GET", "late") == b"write"

        cluster.wait_for_slots()
        cluster.drain(1)
        for node_id in (2, 3, 4):
            cluster.nodes[node_id].call("CONFIG", "SET", "repair-after-ms", 600_000)
        assert "3 copies need as many hosts" in refusal(cluster.nodes[1], "drain", 2)


@pytest.mark.parametrize("nodes", [6, pytest.param(9, marks=pytest.mark.long)])
def test_nodes_that_die_one_at_a_time_serve_on_the_last_three(cluster_of, nodes):
    with cluster_of(nodes, groups=3, copies=3, repair_after_ms=1000, **QUICK) as cluster:
        def voters():
            return [group["voters"] for group in cluster.groups(via=cluster.running()[0].id)]

        cluster.wait(lambda: len(voters()[0]) == 5, "group 1 has five voters")
        follower = min(set(cluster.nodes) - set(voters()[0]))
        cluster.nodes[follower].cli("cluster", "transfer-leader", follower)
        fill(cluster.nodes[follower])
        for left in range(nodes - 1, 2, -1):
            cluster.kill(cluster.leader())
            living = {node.id for node in cluster.running()}
            counts = [min(left, 5), 3, 3, 3]
            cluster.wait(lambda: [len(living & set(ids)) for ids in voters()] == counts
                         and set(voters()[0]) <= living, "a repair", 60)
        for node in cluster.running():
            assert has_all_keys(node) and node.call("PUBLISH", "news", "repaired") == 0


def test_a_group_without_a_majority_is_named_and_waits_for_a_removed_node(cluster_of):
    with cluster_of(3, groups=3, copies=1, **QUICK) as cluster:
        cluster.wait_for_slots()
        fill(cluster.nodes[1])
        (lost,) = (group for group in cluster.groups()[1:] if group["voters"] == [3])
        other = 2 if lost["group"] != 2 else 3
        cluster.kill(3)
        cluster.wait(lambda: "has no leader" in shards(cluster.nodes[1])["obstacle"], "a loss")
        cluster.wait(cluster.leader_or_none, "group 1 has a leader")
        assert "(slots " in refusal(cluster.nodes[1], "move", lost["slots"][0][0], other)
        cluster.nodes[1].cli("cluster", "remove", 3)
        cluster.launch(3)
        at = lost["group"] - 1
        cluster.wait(lambda: shards(cluster.nodes[1])["groups"][at]["leader"] in (1, 2),
                     "the removed node has handed its group over")
        assert has_all_keys(cluster.nodes[1])


def test_keys_are_served_while_group_1_has_no_leader(cluster_of):
    with cluster_of(3, groups=3, copies=1, **QUICK) as cluster:
        node = cluster.nodes[1]
        (own,) = (group for group in cluster.groups()[1:] if group["voters"] == [1])
        key = keys_of(own, node)[0]
        cluster.kill(2, 3)
        cluster.wait(lambda: not node.status()["groups"][0]["leader"], "group 1 has no leader")
        assert node.call("SET", key, "written") == "OK"
        assert node.call("GET", key) == b"written"


def restart_with_limit(cluster, node, maxmemory):
    """CONFIG SET would give all nodes the limit."""
    cluster.terminate(node.id)
    node.own_options["maxmemory"] = maxmemory
    cluster.launch(node.id)
    cluster.wait(node.ready, f"node {node.id} is ready")


def test_a_group_refuses_growth_while_a_follower_is_full(cluster_of):
    with cluster_of(2, groups=1, copies=2, **QUICK) as cluster:
        cluster.wait_for_slots()
        leader_id = cluster.groups()[1]["leader"]
        leader, follower = cluster.nodes[leader_id], cluster.nodes[3 - leader_id]
        fill(leader)
        restart_with_limit(cluster, follower, 1)
        cluster.wait(lambda: cluster.groups()[1]["leader"] == leader_id
                     and is_full(leader, "SET", "key", 1), "the leader refuses a write")
        follower.call("CONFIG", "SET", "maxmemory", 0)
        cluster.wait(lambda: not is_full(leader, "SET", "key", 1), "it takes writes again")


def test_a_full_group_refuses_its_part_of_a_transaction(cluster_of):
    with cluster_of(2, groups=2, copies=1, **QUICK) as cluster:
        cluster.wait_for_slots()
        node = cluster.nodes[1]
        fill(node)
        groups = cluster.groups()[1:]
        low, high = (keys_of(group, node)[0] for group in groups)  # the higher group coordinates
        # The other node has room for writes, but not for the lower group.
        other = cluster.nodes[groups[1]["leader"]]
        first, own = (group["memory_bytes"] for group in other.status()["groups"])
        used = first + own
        restart_with_limit(cluster, other, (used + own // 2) * 10 // 9)
        cluster.wait(lambda: "maxmemory" in node.cli("cluster", "drain", groups[0]["leader"],
                                                     "--dry-run", check=False).stderr, "no room")
        restart_with_limit(cluster, cluster.nodes[groups[0]["leader"]], 1)
        cluster.wait(lambda: is_full(node, "SET", low, 1), "the lower group is full")
        assert is_full(node, "MSET", low, 2, high, 2)
        assert node.call("GET", high) == KEYS[high]
        assert node.call("DEL", low, high) == 2


def test_a_lost_group_holds_up_neither_other_groups_nor_subscribers(cluster_of):
    with cluster_of(3, groups=3, copies=1, **QUICK) as cluster:
        cluster.wait_for_slots()
        _, sound, _, lost = cluster.groups()
        node = cluster.nodes[sound["leader"]]
        fill(node)
        pairs = list(zip(keys_of(sound, node), keys_of(lost, node)))[:20]
        cluster.kill(lost["leader"])
        cluster.wait(lambda: not shards(node)["groups"][3]["leader"], "a group is lost")
        with node.client() as writer:
            writer.send(b"".join(encode("SET", key, 1) for pair in pairs for key in pair))
            cluster.wait(lambda: node.call("GET", pairs[0][0]) == b"1", "the first SET has run", 3)
        subscriber, began = node.client(), time.monotonic()
        for channel in range(10):
            subscriber.call("SUBSCRIBE", channel)
        assert time.monotonic() - began < 10  # only the first waits 2 s for the group's feed


def test_wait_counts_no_copy_that_is_still_to_be_made(cluster_of):
    with cluster_of(5, groups=1, copies=3, **QUICK) as cluster:
        cluster.wait_for_slots()
        kept, other, last = cluster.groups()[1]["voters"]
        cluster.kill(*(set(cluster.nodes) - {kept, other, last}))
        cluster.nodes[kept].cli("cluster", "copies", 5, "--no-wait")
        cluster.kill(last)
        link = cluster.nodes[kept].client()
        link.call("SET", "key", "value")
        assert link.call("WAIT", 2, 100) < 2


def test_a_new_node_gets_what_its_dry_run_shows_and_no_more_than_fits(cluster_of):
    with cluster_of(1, groups=6, copies=1, **QUICK) as cluster:
        cluster.wait_for_slots()
        first = cluster.nodes[1]
        link = first.client()
        for key in KEYS:
            link.call("SET", key, b"x" * 20_000)
        first.call("SAVE")
        assert "node 2 does not answer" in refusal(first, "add", 2, first.rpc, "--dry-run")
        cluster.options["maxmemory"] = 3_500_000  # a group has 2 MB
        second = cluster.new_node(2, via=1)
        words = ("cluster", "add", 2, second.rpc)
        cluster.wait(lambda: first.cli(*words, "--dry-run", check=False).returncode == 0, "a join")
        (planned,) = json.loads(first.cli(*words, "--dry-run", "--json"))["relocations"]
        assert cluster.groups(via=1)[0]["voters"] == [1]
        cluster.disk(2, sync_delay_ms=100)  # the planner looks again while the copy is under way
        first.cli(*words)
        assert replicas(cluster)[2] == [planned["group"]]


def test_a_learner_without_persistence_gets_no_share_and_one_without_slots_no_recovery(cluster_of):
    with cluster_of(1, groups=2) as cluster:
        cluster.set_copies(1)
        learner = cluster.new_node(2, via=1)
        cluster.add(2, via=1, learner=True)
        cluster.wait(lambda: learner.cli("cluster", "snapshot", check=False).returncode == 0
                     and shards(learner)["copies"] == 1, "node 2 has caught up")
        cluster.terminate(2)
        assert "add --to FILE" in learner.offline("recover", "--i-accept-data-loss").stderr

        cluster.options["persistence"] = "none"
        volatile = cluster.new_node(3, via=1)
        added = cluster.nodes[1].cli("cluster", "add", 3, volatile.rpc, check=False)
        assert "node 3 has no persistence" in added.stderr


def test_an_import_may_be_larger_than_a_node(cluster_of, tmp_path):
    values = {f"large:{i}": b"%1000d" % i for i in range(6_000)}
    with cluster_of(1) as source:
        source.nodes[1].client().call("MSET", *(word for pair in values.items() for word in pair))
        source.nodes[1].cli("export", tmp_path / "dump.rdb")
    with cluster_of(3, groups=3, copies=1, maxmemory=4_000_000, **QUICK) as cluster:
        cluster.wait_for_slots()
        cluster.nodes[1].cli("import", tmp_path / "dump.rdb")
        assert cluster.nodes[2].client().call("MGET", *values) == list(values.values())


def test_a_strict_pipeline_over_six_groups_takes_few_entries(cluster_of):
    with cluster_of(1, groups=6) as cluster:
        node = cluster.nodes[1]

        def entries():
            return sum(group["last_index"] for group in node.status()["groups"])

        # In one piece: what arrives apart is executed apart.
        pipeline = b"".join(encode("SET", f"key:{number}", number) for number in range(256))
        with node.client() as client:
            counts = []
            for _ in range(6):  # the first rounds open sessions, and enlarge the input buffer
                before = entries()
                client.send(pipeline)
                assert {client.reply() for _ in range(256)} == {"OK"}
                time.sleep(0.5)  # the entries that end the transaction count too
                counts.append(entries() - before)
        assert max(counts) <= 64 and min(counts[3:]) <= 16, counts


@pytest.mark.long
def test_three_nodes_grow_to_seven_and_back_under_load_kills_and_a_lost_zone(cluster_of, seed):
    cluster = cluster_of(3, groups=12, copies=3, election_timeout_ms=1000, wal_segment_mb=1)
    for node in cluster.nodes.values():
        node.own_options["zone"] = f"zone-{node.id % 3}"
    with cluster:
        first = cluster.nodes[1]
        with Load(cluster, seed, clients=1) as load:
            load.run_for(writes=200)
            for node_id in (4, 5, 6, 7):
                cluster.options["zone"] = f"zone-{node_id % 3}"
                node = cluster.new_node(node_id, via=1)
                node.own_options["zone"] = cluster.options.pop("zone")
                first.cli("cluster", "add", node_id, node.rpc, "--no-wait")
                cluster.kill(node_id - 2)
                load.run_for(writes=50)
                cluster.restart(node_id - 2)
                cluster.wait_for_slots()
            assert sorted(map(len, replicas(cluster).values())) == [4, 4, 4, 6, 6, 6, 6]
            cluster.kill(2, 5)
            load.run_for(writes=200)
            cluster.restart(2, 5)
            for node_id in (7, 6, 5, 4):
                cluster.wait_for_slots()
                cluster.drain(node_id, wait=False)
                cluster.lose_power(3)
                load.run_for(writes=50)
                cluster.restart(3)
                cluster.wait_for_slots()
                first.cli("cluster", "remove", node_id)
                cluster.forget(node_id)
            load.run_for(writes=50)
        print(load.verify())
        assert list(replicas(cluster).values()) == [list(range(2, 14))] * 3
