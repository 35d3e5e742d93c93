"""What an operator does with several groups, sees of them, and is refused."""

import json
import os
import pty
import re
import socket
import subprocess
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from redis import Redis
from synchrodb import InvalidInput

from support.load import Load
from support.resp import ReplyError
from support.shards import IN_1, IN_2, IN_3, layout, settle, slot_counts, slow_move


def at_terminal(node, *words, rpc_port=None):
    screen, terminal = pty.openpty()
    command = [node.cluster.binaries.cli, "-p", str(node.port),
               "--rpc-port", str(rpc_port or node.rpc_port), *words]
    with open(screen, "rb", buffering=0) as shown:
        subprocess.run(command, stdin=terminal, stdout=terminal, timeout=30, check=True)
        text = shown.read(65536).decode()
    os.close(terminal)
    return text


def test_cluster_shards_is_a_table_for_people_and_redis_command_for_programs(shared):
    node = shared.nodes[1]
    assert at_terminal(node, "cluster", "shards").split()[:3] == ["GROUP", "LEADER", "VOTERS"]
    for words in ["CLUSTER", "SHARDS"], *([flag, "cluster", "shards"]
                                          for flag in ("--raw", "--no-raw", "--json")):
        assert "slots" in at_terminal(node, *words), words
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert "slots" in at_terminal(node, "cluster", "shards", rpc_port=closed.getsockname()[1])
    assert node.cli("cluster", "shards").startswith("slots\n")


def test_slots_are_evened_out_once_auto_rebalance_is_on(sharded):
    sharded.move_slots(0, 999, 2)
    for node in sharded.running():
        assert node.call("CONFIG", "GET", "auto-rebalance") == [b"auto-rebalance", b"no"]
        node.call("CONFIG", "SET", "auto-rebalance", "yes")
    assert slot_counts(sharded) == [4462, 6461, 5461]
    sharded.wait(lambda: sorted(slot_counts(sharded)) == [5461, 5461, 5462], "the slots are even")


def test_all_groups_follow_a_change_of_members(sharded, seed):
    with Load(sharded, seed, clients=1) as load:
        fourth = sharded.new_node(4, via=1)
        sharded.nodes[1].cli("cluster", "add", 4, fourth.rpc)
        sharded.wait_until_serving(4)
        leaver = next(group["leader"] for group in layout(fourth)["groups"][1:]
                      if group["leader"] != 4)
        fourth.cli("cluster", "remove", leaver)
        sharded.forget(leaver)
        voters = [group["voters"] for group in layout(fourth)["groups"]]
        assert voters == [sorted(sharded.nodes)] * 3
        victim = next(i for i in sharded.nodes if i != 4)
        sharded.kill(victim)
        load.run_for(writes=100)
        sharded.restart(victim)
    print(load.verify())


def test_a_distant_node_gets_its_vote_in_a_busy_group(sharded):
    fourth, client = sharded.new_node(4, via=1), sharded.nodes[sharded.leader_of(2)].client()
    # A node knows of a link, and can delay it, only once it has heard of the peer.
    sharded.nodes[1].cli("cluster", "add", 4, fourth.rpc, "--learner")
    sharded.wait(lambda: len(layout(fourth)["groups"]) == 3, "it has all groups")
    for near in 1, 2, 3:
        sharded.link(near, 4, delay_ms=100)
        sharded.link(4, near, delay_ms=100)
    with ThreadPoolExecutor() as pool:
        added = pool.submit(sharded.nodes[1].cli, "cluster", "add", 4, fourth.rpc, "--timeout", 20)
        while not added.done():
            client.call("SET", IN_2, "busy")
            time.sleep(0.005)
        added.result()
    assert [group["voters"] for group in layout(sharded.nodes[1])["groups"]] == [[1, 2, 3, 4]] * 3


def test_watch_names_the_group_of_each_change_and_cannot_resume_from_one_index(shared, tmp_path):
    node, stop = shared.nodes[1], threading.Event()
    client = node.client()

    def write():
        while not stop.wait(0.05):
            client.call("MSET", "k{b}", "x", "k{c}", "x", "k{a}", "x")

    def told():
        return re.findall(rb"^(\d):\d+ put \W?(k\{.\})", out.read_bytes(), re.MULTILINE)

    out, err = tmp_path / "out", tmp_path / "err"
    with open(out, "wb") as stdout, open(err, "wb") as stderr:
        watch = subprocess.Popen(
            node.cli_command("watch", "k", "--from", "1"), stdout=stdout, stderr=stderr)
    writer = threading.Thread(target=write)
    writer.start()
    try:
        shared.wait(lambda: len(told()) >= 30 and len(set(told())) >= 3, "all keys have changed")
        assert watch.poll() is None
    finally:
        watch.kill()
        watch.wait()
        stop.set()
        writer.join()
    assert b"not remembered" in err.read_bytes()
    assert set(told()) == {(b"1", b"k{b}"), (b"2", b"k{c}"), (b"3", b"k{a}")}


def test_moves_leave_no_sessions_behind(cluster_of):
    with cluster_of(1, groups=2) as cluster:
        def move_back_and_forth(times):
            for group in [2, 1] * times:
                cluster.move_slots(0, 0, group)
            return cluster.groups()[0]["memory_bytes"]
        cluster.wait_for_slots()
        before = move_back_and_forth(2)
        assert move_back_and_forth(15) < before + 1000


def test_metrics_have_one_family_for_all_groups(shared):
    page = shared.nodes[1].get("/metrics")
    assert set(Counter(re.findall(r"^# TYPE (\S+)", page, re.M)).values()) == {1}
    assert re.search(r'(synchrodb_group_slots{group="\d"} 546\d\n){3}', page)


def test_info_and_the_log_name_each_group(shared):
    node = shared.nodes[1]
    node.client().call("MSET", IN_2, 1, f"{{{IN_2}}}too", 1, IN_3, 1)
    shared.wait_until_level()
    info = Redis(port=node.port).info("groups")
    assert (info["synchrodb_groups"], info["synchrodb_groups_led"]) == (3, 1)
    told = [info[f"group{number}"] for number in (1, 2, 3)]
    assert [(one["leader"], one["slots"], one["keys"]) for one in told] == [
        (one["leader"], slots, one["keys"])
        for one, slots in zip(layout(node)["groups"], slot_counts(shared))]
    assert all(one["term"] > 0 and one["applied_index"] > 0 for one in told)
    assert all(f"raft/{number}" in node.log() for number in (2, 3))


def test_changes_since_the_last_save_are_those_of_all_groups(cluster_of):
    with cluster_of(1, groups=3) as cluster:
        client = Redis(port=cluster.nodes[1].port)
        client.save()
        for number in range(50):
            client.set(IN_3, number)
        assert client.info("persistence")["rdb_changes_since_last_save"] >= 50


def test_only_slots_that_change_their_group_are_listed_and_counted(sharded):
    node = sharded.nodes[1]
    planned = json.loads(node.cli("cluster", "move", "0-5,3-8,0-5", 2, "--dry-run", "--json"))
    assert [one["slots"] for one in planned["moves"]] == [[0, 8]]
    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=300)  # the first move takes seconds
    node.cli("cluster", "move", "5000-11000,5000-11000", 2, "--no-wait")  # group 2 has 5462-10922
    assert layout(node)["slots_to_move"] == 540
    assert "synchrodb_slots_to_move 540" in node.cli("cluster", "metrics")


def test_a_move_that_is_cancelled_fails(sharded):
    with slow_move(sharded, "0-16383", 3) as moved:
        sharded.nodes[2].cli("cluster", "cancel-moves")
    astray = 16384 - slot_counts(sharded)[2]
    assert moved.result().returncode == 1
    assert f"{astray} slots are not where they were to go" in moved.result().stderr


def test_a_merge_that_is_cancelled_fails_and_does_not_resume(sharded):
    node = sharded.nodes[1]
    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=50)
    with ThreadPoolExecutor() as pool:
        merged = pool.submit(node.cli, "cluster", "merge", 1, check=False)
        sharded.wait(lambda: slot_counts(sharded)[0] > 5462, "slots have moved")
        sharded.nodes[2].cli("cluster", "cancel-moves")
    assert "the merge was cancelled" in merged.result().stderr
    assert slot_counts(sharded)[2] > 0 and layout(node)["slots_to_move"] == 0


def test_a_node_without_a_leader_says_that_its_groups_may_be_stale(sharded):
    assert not layout(sharded.nodes[1])["may_be_stale"]
    assert "out of date" not in sharded.nodes[1].cli("cluster", "groups")
    stranger = sharded.new_node(4, via=1)
    sharded.wait(lambda: stranger.cli("cluster", "groups", check=False).returncode == 0,
                 "node 4 answers")
    assert "out of date" in stranger.cli("cluster", "groups")
    sharded.forget(4)

    cut_off, removed = sharded.followers()
    sharded.isolate(cut_off)
    sharded.wait(lambda: layout(sharded.nodes[cut_off])["may_be_stale"],
                 "the node misses its leader", 10)
    sharded.heal()
    settle(sharded)
    sharded.remove(removed, via=cut_off)
    sharded.wait(lambda: layout(sharded.nodes[removed])["may_be_stale"],
                 "the removed node has no leader", 10)


def test_a_wrong_argument_is_an_error_in_json_too(shared):
    for words in ["move", 5, 0], ["move", "x", 2], ["split"]:
        done = shared.nodes[1].cli("cluster", *words, "--json", check=False)
        assert done.returncode == 2 and json.loads(done.stdout)["error"], words


def test_a_plan_does_not_undo_one_that_ends_while_it_is_on_its_way(sharded):
    leader, lagging = (sharded.nodes[sharded.leader_of(group)] for group in (1, 2))
    sharded.link(leader.id, lagging.id, delay_ms=250)
    leader.call("SET", IN_1, "to catch up with")
    with ThreadPoolExecutor() as pool:
        late = pool.submit(lagging.cli, "cluster", "move", "0-9", 1, "--no-wait", "--json",
                           check=False)
        time.sleep(0.06)  # so that it has caught up before it hears of the other plan
        leader.cli("cluster", "move", "0-9", 3)
    told = json.loads(late.result().stdout).get("moves", [])
    sharded.heal()
    settle(sharded)
    assert slot_counts(sharded)[0] == (5462 if told else 5452)


def test_numbers_with_leading_zeros_are_decimal(shared):
    for words, said in ((["move", 0, "010"], "no group 10"),
                        (["transfer-leader", "010"], "node 10 ")):
        assert said in shared.nodes[1].cli("cluster", *words, check=False).stderr
    assert "10" in shared.nodes[1].cli("cluster", "split", "010", "--dry-run").split()


def test_a_transfer_says_that_it_is_of_group_1_alone(shared):
    done = shared.nodes[1].cli("cluster", "transfer-leader", check=False)
    assert done.returncode == 0 and done.stdout.startswith("leader: "), done.stderr
    assert "only group 1" in done.stderr


def test_what_cannot_be_done_is_refused_in_words(sharded):
    node = sharded.nodes[1]
    before = [group["slots"] for group in layout(node)["groups"]]
    for words, said in [
        (["move", "0-9", 4], "there is no group 4"),
        (["move", "9-0", 2], "are not slots"),
        (["move", "16384", 2], "are not slots"),
        (["move", "1,,2", 2], "are not slots"),
        (["move", ",".join(["0-16383"] * 5), 2], "named too often"),
        (["split", 2], "`cluster merge`"),
        (["remove", 1], "ask another node"),
    ]:
        done = node.cli("cluster", *words, check=False)
        assert done.returncode != 0 and said in done.stderr, words
    for first, last, group, said in [(0, 99_999, 2, "slots are 0 to"), (-1, 1, 2, "slots are 0 to"),
                                     (0, 9, -1, "no group -1")]:
        with pytest.raises(InvalidInput, match=said):
            sharded.move_slots(first, last, group)
    assert "no slot has to move" in node.cli("cluster", "move", "0-9", 1)
    assert "0-9    1     2" in node.cli("cluster", "move", "0-9", 2, "--dry-run")
    assert "cluster merge" in node.cli("cluster", "split", "--help")
    client = node.client()
    client.call("MULTI")
    client.call("DBSIZE")
    with pytest.raises(ReplyError, match="CROSSSLOT .* a transaction cannot hold a command that "
                                         "needs all.* nothing was executed$"):
        client.call("EXEC")
    assert [group["slots"] for group in layout(node)["groups"]] == before

    for one in sharded.nodes:
        sharded.disk(one, sync_delay_ms=20)
    node.cli("cluster", "move", "0-16383", 2, "--no-wait")
    assert "are being moved" in node.cli("cluster", "move", "0-16383", 1, check=False).stderr
    node.cli("cluster", "cancel-moves")
    owned = [sum(last - first + 1 for first, last in group["slots"])
             for group in layout(node)["groups"]]
    assert sum(owned) == 16384 and owned[2] > 0
