"""An operator's commands wait for groups that are electing a leader."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

ELECTION_TIMEOUT_MS = 2500


def ask_during_an_outage(node, commands, seconds, end_outage):
    """Runs the commands at once; their JSON, by name. None may fail or warn."""
    def ask(words):
        done = node.cli("cluster", *words, "--json", check=False)
        assert (done.returncode, done.stderr) == (0, ""), words
        return json.loads(done.stdout)

    ending = threading.Timer(seconds, end_outage)
    ending.start()
    try:
        with ThreadPoolExecutor(len(commands)) as pool:
            return dict(zip((words[0] for words in commands), pool.map(ask, commands)))
    finally:
        ending.join()


@pytest.mark.parametrize("groups", [1, pytest.param(2, marks=pytest.mark.long)])
def test_commands_wait_longer_where_elections_take_longer(cluster_of, tmp_path, groups):
    """The outage outlasts the 5 s that suffice with the default election timeout."""
    with cluster_of(3, groups=groups, election_timeout_ms=ELECTION_TIMEOUT_MS) as cluster:
        asked, away = (cluster.nodes[node_id] for node_id in cluster.followers())
        cluster.kill(cluster.leader(), away.id)
        commands = [("backup", tmp_path / "backup"), ("snapshot",), ("cancel-moves",),
                    ("split", 3, "--dry-run"), ("add", asked.id, asked.rpc)]
        ask_during_an_outage(asked, commands, 5.5, lambda: cluster.launch(away.id))


def test_placement_waits_for_a_group_whose_leader_it_still_believes_in(cluster_of):
    with cluster_of(3, groups=3, copies=1, election_timeout_ms=1200) as cluster:
        asked = cluster.nodes[cluster.leader()]
        away = cluster.followers()[0]
        cluster.pause(away)
        commands = [("drain", away, "--dry-run"), ("copies", 2, "--dry-run")]
        said = ask_during_an_outage(asked, commands, 3, lambda: cluster.resume(away))
        assert said["drain"]["relocations"] and said["copies"]["relocations"]


def test_a_transfer_without_a_target_names_the_successor_and_not_the_elected_leader(cluster_of):
    cluster = cluster_of(3, fast_failover=False)
    asked = cluster.nodes[1]
    asked.own_options["election-priority"] = 9
    with cluster:
        cluster.transfer_leadership(2)
        cluster.wait_until_level()
        term = asked.status()["term"]
        cluster.kill(2)
        successor = asked.administration(30).transfer_leader(0)
        assert asked.status()["term"] >= term + 2
        assert cluster.leader() == successor
