"""A move whose disk, majority or operator fails: a clear answer, and no slot or key is lost."""

import os
import pty
import re
import signal
import subprocess

import pytest

from support.shards import layout, settle, slot_counts, slow_move

KEYS = [f"key{i}" for i in range(2000)]


@pytest.fixture
def filled(sharded):
    sharded.nodes[1].client().call("MSET", *(word for key in KEYS for word in (key, key)))
    return sharded


def check_moved(cluster):
    """Slots 0 to 4095 have gone from group 1 to group 3, with their keys."""
    for node in cluster.running():
        cluster.disk(node.id)
    cluster.wait_for_slots()
    assert slot_counts(cluster) == [5462 - 4096, 5461, 5461 + 4096]
    for node in cluster.running():
        assert node.client().call("MGET", *KEYS) == [key.encode() for key in KEYS]


def test_a_move_ends_although_the_disk_of_the_targets_leader_fills_up(filled):
    victim = filled.nodes[filled.leader_of(3)]
    with slow_move(filled, "0-4095", 3, until_left=3584):
        filled.break_disk(victim.id, "--full")
    assert victim.exit_code == 1 and "no space" in victim.log()
    check_moved(filled)
    filled.restart(victim.id)
    settle(filled)
    check_moved(filled)


def test_a_move_goes_on_once_a_majority_is_back(filled):
    with slow_move(filled, "0-4095", 3, "--timeout", 3, until_left=3584) as moved:
        filled.kill(2, 3)
    assert moved.result().returncode == 3 and "knows no leader of group 1" in moved.result().stderr
    filled.restart(2)
    check_moved(filled)


def test_a_terminal_shows_the_time_left_and_ctrl_c_stops_no_move(filled, binaries):
    node = filled.nodes[1]
    for one in filled.nodes:
        filled.disk(one, sync_delay_ms=50)
    screen, terminal = pty.openpty()
    command = [binaries.cli, "--rpc-port", str(node.rpc_port), "cluster", "move", "0-4095", "3"]
    with (subprocess.Popen(command, stderr=terminal) as cli,
          open(screen, "rb", buffering=0) as shown):
        os.close(terminal)  # so that reading fails once the program has ended
        text = b""
        while not re.search(rb"\d+ of 4096 slots, [\d.]+ ?m?s left", text):
            text += shown.read(4096)
        cli.send_signal(signal.SIGINT)
        assert cli.wait(10) != 0
    assert layout(node)["slots_to_move"] > 0
    check_moved(filled)


def test_a_command_without_an_answer_says_whether_slots_move(sharded):
    with slow_move(sharded, "0-4095", 3, until_left=3072) as moved:
        sharded.kill(1)
    assert moved.result().returncode == 3 and "the moves go on" in moved.result().stderr
    sharded.wait_for_slots()
    assert layout(sharded.nodes[2])["groups"][2]["slots"][0] == [0, 4095]

    sharded.kill(2)
    for flags, said in ((["--dry-run"], "nothing was changed"), ([], "may have taken effect")):
        done = sharded.nodes[3].cli("cluster", "rebalance", "--timeout", 0.3, *flags, check=False)
        assert done.returncode == 3 and said in done.stderr, done.stderr


def test_a_node_that_is_cut_off_does_not_claim_that_the_moves_have_stalled(sharded):
    with slow_move(sharded, "0-4095", 3, "--timeout", 6, until_left=3584) as moved:
        sharded.isolate(1)
    assert moved.result().returncode == 3
    assert "cannot tell whether slots move" in moved.result().stderr
