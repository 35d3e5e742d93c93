"""One group loses its majority for good, and is recovered while the others serve."""

import json
from binascii import crc_hqx

import pytest

from support.resp import ReplyError, encode

KEYS = {f"entry:{i}": b"value %d" % i for i in range(300)}
ACCEPT = "--i-accept-data-loss"


def keys_in(slots):
    return {key for key in KEYS
            if any(a <= crc_hqx(key.encode(), 0) % 16384 <= b for a, b in slots)}


def refusal(node, *words):
    done = node.cli("cluster", "recover-group", *words, check=False)
    assert done.returncode != 0 and "nothing was changed" in done.stderr, done
    return done.stderr


def test_a_lost_group_is_left_out_and_then_forced_from_its_last_copy(cluster_of, tmp_path):
    with cluster_of(5, groups=3, copies=2, election_timeout_ms=500, wal_segment_mb=1) as cluster:
        cluster.wait_for_slots()
        cluster.nodes[1].client().call("MSET", *(word for pair in KEYS.items() for word in pair))
        groups = cluster.groups()[1:]
        group, gone = next((group, voter) for group in groups for voter in group["voters"]
                           if sum(voter in other["voters"] for other in groups) == 1)
        number, slots = group["group"], [list(pair) for pair in group["slots"]]
        asked = cluster.nodes[next(i for i in cluster.nodes if i not in group["voters"])]
        assert "has a majority" in refusal(asked, number, ACCEPT)
        assert "is running" in refusal(asked, number, "--stopped", gone, ACCEPT)
        cluster.kill(gone)

        saved = asked.cli("cluster", "backup", tmp_path / "backup", "--skip-lost", "--json")
        assert json.loads(saved)["left_out"]["slots"] == slots
        assert "PARTIAL: it lacks" in asked.cli("cluster", "backup-info", tmp_path / "backup")
        asked.cli("export", tmp_path / "snapshot.rdb", "--skip-lost", "--snapshot")
        exported = asked.cli("export", tmp_path / "dump.rdb", "--skip-lost")
        assert f"LEFT OUT: slots {slots[0][0]}-" in exported
        for name in ("dump.rdb", "snapshot.rdb"):
            dump = (tmp_path / name).read_bytes()
            dumped = {key for key in KEYS if bytes([len(key)]) + key.encode() in dump}
            assert dumped == set(KEYS) - keys_in(slots)
            assert f"it lacks the slots {slots[0][0]}-".encode() in dump[:200]

        assert "does not answer" in refusal(asked, number, ACCEPT)
        assert ACCEPT in refusal(asked, number, "--stopped", gone)
        assert "recover --help" in refusal(asked, 1, "--stopped", gone, ACCEPT, "--empty")
        for repeated in (False, True):
            told = json.loads(asked.cli("cluster", "recover-group", number, "--stopped", gone,
                                        ACCEPT, "--json"))
            assert (told["slots"], told["already"]) == (slots, repeated)
        assert asked.call("MGET", *KEYS) == list(KEYS.values())
        cluster.wait(lambda: len(cluster.groups(via=asked.id)[number - 1]["voters"]) == 2,
                     "the second copy is rebuilt")

        cluster.launch(gone)
        cluster.wait(lambda: "neither votes nor serves" in cluster.nodes[gone].log(),
                     "the removed node is shut out")

    restored = cluster_of(1)
    restored.nodes[1].offline("restore", "--from", tmp_path / "backup")
    with restored:
        values = restored.nodes[1].call("MGET", *KEYS)
        assert {key for key, value in zip(KEYS, values) if value is None} == keys_in(slots)


def test_commands_that_need_a_lost_group_lock_no_other(cluster_of):
    with cluster_of(4, groups=3, copies=1, command_timeout_ms=1500) as cluster:
        cluster.wait_for_slots()
        groups = cluster.groups()[1:]
        lost = next(group for group in groups if group["voters"] != groups[0]["voters"])
        healthy, missing = (min(keys_in(group["slots"])) for group in (groups[0], lost))
        asked = cluster.nodes[groups[0]["voters"][0]]
        asked.call("SET", healthy, "value")
        cluster.kill(lost["voters"][0])
        cluster.wait(lambda: not asked.metric(f'group_leader{{group="{lost["group"]}"}}'),
                     "the node knows of no leader")

        def log_position():
            return asked.metric('group_applied_index{group="2"}')

        before = log_position()
        requests = [[("MSET", healthy, 1, missing, 2)], [("DEL", healthy, missing)], [("FLUSHDB",)],
                    [("MULTI",), ("INCR", missing), ("APPEND", healthy, "s"), ("EXEC",)]]
        clients = [asked.client() for _ in requests]
        for client, commands in zip(clients, requests):
            client.send(b"".join(encode(*command) for command in commands))
        for client, commands in zip(clients, requests):
            with client, pytest.raises(ReplyError, match="nothing was executed"):
                for _ in commands:
                    client.reply()
        assert log_position() == before, "a lock is an entry of the log"
        assert asked.call("GET", healthy) == b"value"


def test_a_node_behind_a_broken_link_does_not_pass_as_stopped(cluster_of):
    with cluster_of(4, groups=2, copies=2) as cluster:
        cluster.wait_for_slots()
        first, group, _ = cluster.groups()
        asked = first["leader"]
        hidden = next(voter for voter in group["voters"] if voter != asked)
        cluster.cut(asked, hidden)
        cluster.cut(hidden, asked)
        said = refusal(cluster.nodes[asked], group["group"], "--stopped", hidden, ACCEPT)
        assert f"node {hidden} is running" in said


def test_an_emptied_group_without_a_copy_shuts_out_only_its_voters(cluster_of):
    with cluster_of(5, groups=2, copies=1, election_timeout_ms=500) as cluster:
        cluster.wait_for_slots()
        cluster.merge(1)
        cluster.wait(lambda: cluster.groups()[1]["voters"] == cluster.groups()[2]["voters"],
                     "the emptied group joins group 2")
        holder = cluster.groups()[1]["voters"][0]
        absent, asked = [i for i in cluster.nodes if i != holder][:2]
        cluster.transfer_leadership(asked)
        cluster.remove(absent, via=asked)
        cluster.kill(absent)
        cluster.kill(holder)
        cluster.nodes[asked].cli("cluster", "recover-group", 2, "--stopped", holder, "--empty",
                                 ACCEPT)
        cluster.wait(lambda: cluster.groups(via=asked)[2]["leader"] not in (None, 0, holder),
                     "the emptied group is founded again")
        cluster.launch(absent)
        words = ("cluster", "add", absent, cluster.nodes[absent].rpc)
        cluster.wait(lambda: cluster.nodes[asked].cli(*words, check=False).returncode == 0,
                     "the node that was away is added again")
