"""A loaded cluster of a release is upgraded node by node, and back again as long as that may
be."""

import subprocess
import time

import pytest

from released import FEATURE_LEVEL, FOURTH, SECOND, THIRD, VERSION, released_server
from support.cluster import LocalCluster, Node
from support.fixtures import QUICK
from support.load import Load
from support.released_cluster import answers
from support.resp import ReplyError
from support.shards import slot_counts

WRITES = 60  # between two steps
FORMAT = FEATURE_LEVEL + 1
# A cluster with users needs a secret from this release on.
ROLLOUT = {"cluster-secret": "of-the-nodes", "cluster-secret-rollout": True}


class VersionedCluster(LocalCluster):
    """It has no secret, as a released cluster with default options."""

    def __init__(self, nodes, binaries, options):
        super().__init__(nodes, binaries, {**options, "cluster-secret": ""})

    def change_version(self, node_id, program):
        self.terminate(node_id)
        self.nodes[node_id].program = program
        self.restart(node_id)

    def begin_with(self, program):
        for node in self.nodes.values():
            node.program = program


@pytest.fixture
def cluster(binaries, released):
    """Three nodes of the release; none runs yet."""
    made = VersionedCluster(3, binaries, QUICK)
    made.begin_with(released)
    return made


def refusal(node, *words):
    with pytest.raises(ReplyError) as raised:
        node.call(*words)
    return str(raised.value)


def takes_delex(node):
    """Whether the cluster has agreed on what came after the release."""
    try:
        return node.call("DELEX", "nobody", "IFEQ", "x") == 0
    except ReplyError as error:
        assert str(error).startswith("UPGRADING "), error
        return False


def check_held_back(cluster, older):
    """`older` alone runs the release: everybody is told so."""
    newer = next(node for node in cluster.nodes.values() if node.id != older)
    assert "UPGRADING 'delex'" in refusal(newer, "DELEX", "k", "IFEQ", "v")
    assert "unknown command" in refusal(cluster.nodes[older], "DELEX", "k", "IFEQ", "v")
    if cluster.leader() == older:
        cluster.transfer_leadership(newer.id)
    told = f"held back until upgraded: node {older}\n"
    cluster.wait(lambda: "DELEX" in newer.cli("cluster", "status").partition(told)[2],
                 "the status names what is held back, by whom")


def test_node_by_node_and_back(cluster, binaries, released, seed):
    with cluster:
        with Load(cluster, seed, clients=1) as load:
            load.run_for(WRITES)
            for node_id in (1, 2):
                cluster.change_version(node_id, binaries.server)
                load.run_for(WRITES)
            check_held_back(cluster, older=3)
            # A snapshot of the newer release is one of the older, too.
            for node_id in (1, 2):
                cluster.nodes[node_id].cli("cluster", "snapshot")
                cluster.change_version(node_id, released)
                load.run_for(WRITES)
            for node_id in (3, 1, 2):
                cluster.change_version(node_id, binaries.server)
                load.run_for(WRITES)
            for node in cluster.nodes.values():
                cluster.wait(lambda: takes_delex(node), "DELEX is known to all")  # noqa: B023
            assert "held back" not in cluster.nodes[1].cli("cluster", "status")
            load.run_for(WRITES)
        print(load.verify())
        check_no_way_back(cluster, released)


def test_a_released_cluster_is_split_once_its_last_node_is_upgraded(cluster, binaries, seed):
    with cluster:
        with Load(cluster, seed, clients=1) as load:
            load.run_for(WRITES)
            for node_id in (1, 2):
                cluster.change_version(node_id, binaries.server)
            for leader in (3, 2, 1):
                if cluster.leader() != leader:
                    cluster.transfer_leadership(leader)
                done = cluster.nodes[1].cli("cluster", "split", 3, check=False)
                assert done.returncode != 0 and "UPGRADING 'groups'" in done.stderr, (
                    leader, done.stderr)
            cluster.change_version(3, binaries.server)
            cluster.wait(lambda: takes_delex(cluster.nodes[1]), "every node runs this version")
            cluster.nodes[1].cli("cluster", "split", 3)
            load.run_for(WRITES)
        print(load.verify())
        assert sorted(slot_counts(cluster)) == [5461, 5461, 5462]


def test_a_sharded_cluster_of_the_second_release(cluster, binaries, seed):
    second = released_server(SECOND)
    cluster.options["groups"] = 3
    cluster.begin_with(second)
    node = cluster.nodes[1]
    keys = ("{a}ranks", "{b}ranks", "{c}ranks")  # one in each group
    with cluster:
        with Load(cluster, seed, clients=1) as load:
            for node_id in (1, 2):
                load.run_for(WRITES)
                cluster.change_version(node_id, binaries.server)
            assert "UPGRADING 'acl'" in refusal(node, "ACL", "SETUSER", "app")
            assert "UPGRADING 'zrank'" in refusal(node, "ZRANK", keys[0], "m", "WITHSCORE")
            assert node.call("DEL", *keys, timeout=20) == 0  # what the release had goes on working
            cluster.nodes[2].cli("cluster", "snapshot")
            for node_id, program in ((2, second), (3, binaries.server), (2, binaries.server)):
                cluster.change_version(node_id, program)
                load.run_for(WRITES)
        print(load.verify())
        cluster.wait_until_level()
        assert node.call("ACL", "SETUSER", "app") == "OK"
        for key in keys:
            node.call("ZADD", key, 7, "m")
            script = "return redis.call('ZRANK', KEYS[1], 'm', 'WITHSCORE')"
            assert node.call("EVAL", script, 1, key) == [0, b"7"]
        cluster.terminate(3)
        cluster.nodes[3].program = second
        said = cluster.nodes[3].offline("--loglevel", "info").stderr
        assert f"format {FORMAT}, and this software knows 2" in said


def check_no_way_back(cluster, released):
    """The old release would misunderstand the log: it refuses the folder, and is refused as a
    peer."""
    cluster.terminate(3)
    old = cluster.nodes[3]
    old.program = released
    done = subprocess.run(old.command(), cwd=old.folder, capture_output=True, text=True, timeout=60,
                          check=False)
    assert done.returncode == 1
    assert f"format {FORMAT}, and this software knows 1: run synchrodb" in done.stderr
    old.program = None
    cluster.restart(3)

    Node.program = released
    try:
        newcomer = cluster.new_node(4, via=1)
    finally:
        Node.program = None
    why = f"which knows feature level 0, and its cluster uses {FEATURE_LEVEL}"
    cluster.wait(lambda: why in newcomer.log(), "the newcomer is told why it cannot join")
    cluster.forget(4)


@pytest.mark.parametrize("late_is_older", [True, False])
def test_a_snapshot_travels_between_releases(cluster, binaries, released, late_is_older):
    cluster.options["compaction-tail"] = 0
    cluster.begin_with(binaries.server if late_is_older else released)
    cluster.nodes[3].program = released if late_is_older else binaries.server
    with cluster:
        cluster.terminate(3)
        cluster.wait_until_serving()
        for n in range(100):
            cluster.nodes[1].call("SET", f"key{n}", "v" * 50_000)
        time.sleep(1)  # node 3 counts as absent
        for node_id in (1, 2):
            cluster.nodes[node_id].cli("cluster", "snapshot")
        cluster.restart(3)
        cluster.wait_until_level(10)
        assert "snapshot-installed" in cluster.nodes[3].log()
        assert cluster.nodes[3].status()["keys"] == cluster.nodes[1].status()["keys"]


def test_a_cluster_of_the_second_release_is_upgraded_and_then_takes_three_copies(binaries, seed):
    cluster = VersionedCluster(4, binaries, {**QUICK, "groups": 4})
    cluster.begin_with(released_server(SECOND))
    with cluster:
        with Load(cluster, seed, clients=1) as load:
            for node_id in (1, 2, 3):
                load.run_for(WRITES)
                cluster.change_version(node_id, binaries.server)
            refused = cluster.nodes[1].cli("cluster", "copies", 3, check=False).stderr
            assert "older release" in refused and "nothing was changed" in refused
            cluster.change_version(4, binaries.server)
            cluster.wait(lambda: "older release" not in cluster.nodes[1].cli(
                "cluster", "copies", 3, "--dry-run", check=False).stderr, "all are upgraded")
            assert all(group["voters"] == [1, 2, 3, 4] for group in cluster.groups())
            cluster.set_copies(3)
            load.run_for(WRITES)
        print(load.verify())
        assert [len(node.status()["groups"]) for node in cluster.running()] == [4] * 4


def voters_by_group(cluster):
    return {group["group"]: set(group["voters"]) for group in cluster.groups()}


def test_three_copies_of_the_third_release_are_upgraded_and_survive_three_deaths(binaries, seed):
    cluster = VersionedCluster(6, binaries, {**QUICK, "groups": 6, "copies": 3})
    cluster.begin_with(released_server(THIRD))

    def is_repaired():
        living = {node.id for node in cluster.running()}
        first, *others = voters_by_group(cluster).values()
        return (len(first) >= 3 and len(first & living) >= min(len(first), len(living))
                and all(len(voters) == 3 and voters <= living for voters in others)
                and all(node.http("/readyz")[0] == 200 for node in cluster.running()))

    with cluster:
        cluster.wait(lambda: storage_formats(cluster) == {3}, "the release is at its level")
        with Load(cluster, seed, clients=1) as load:
            for node_id in cluster.nodes:
                load.run_for(WRITES)
                assert voters_by_group(cluster)[1] == set(cluster.nodes)
                cluster.change_version(node_id, binaries.server)
            cluster.wait(lambda: storage_formats(cluster) == {FORMAT}, "the level has risen")
            cluster.wait(lambda: len(voters_by_group(cluster)[1]) == 5, "group 1 has five voters",
                         60)
            for node in cluster.running():
                node.call("CONFIG", "SET", "repair-after-ms", 3000)
            for _ in range(3):
                load.run_for(WRITES)
                cluster.kill(cluster.leader())
                cluster.wait(is_repaired, "the dead node's copies and vote are replaced", 120)
            load.run_for(WRITES)
        assert len(cluster.running()) == 3
        print(load.verify())


class Users:
    """Changes the users of a cluster, and remembers who may do what."""

    ADMIN = ("admin", "admin-secret")
    APP = ("app", "app-secret")

    def __init__(self, cluster):
        self.cluster = cluster
        self.readers = []  # all but the last were deleted
        node = cluster.nodes[1]
        node.call("ACL", "SETUSER", "admin", "on", ">admin-secret", "~*", "&*", "+@all")
        self.change(node, "SETUSER app on >app-secret ~* +@all -@admin")
        self.change(node, "SETUSER default resetkeys -@all +set ~harness:*")

    def change(self, node, line):
        said = answers(node, [("AUTH", *self.ADMIN), ("ACL", *line.split())])
        assert said in (["OK", "OK"], ["OK", 1]), (node.id, line, said)

    def replace_reader(self, node):
        for name in self.readers[-1:]:
            self.change(node, f"DELUSER {name}")
        self.readers.append(f"reader{len(self.readers)}")
        self.change(node, f"SETUSER {self.readers[-1]} on >secret %R~public:* +@read")

    def check(self):
        denied, unknown = {"error": "NOPERM"}, {"error": "WRONGPASS"}
        lists = []
        for node in self.cluster.running():
            asked = [("AUTH", name, "secret") for name in self.readers]
            asked += [("GET", "public:k"), ("GET", "k"), ("SET", "public:k", "v")]
            expected = [unknown] * (len(self.readers) - 1) + ["OK", None, denied, denied]
            assert answers(node, asked) == expected, node.id
            assert answers(node, [("GET", "k"), ("AUTH", *self.APP), ("ACL", "LIST")]) == [
                denied, "OK", denied], node.id
            lists.append(answers(node, [("AUTH", *self.ADMIN), ("ACL", "LIST")]))
        assert lists == lists[:1] * len(lists)


def test_flexible_quorums_refuse_the_third_release(binaries, tmp_path):
    third = released_server(THIRD)
    with VersionedCluster(1, binaries, {**QUICK, "election-quorum-surplus": 1}) as cluster:
        first = cluster.nodes[1]
        cluster.wait(lambda: storage_formats(cluster) == {FORMAT}, "it is at its level")
        del cluster.options["election-quorum-surplus"]
        older = cluster.nodes[2] = Node(cluster, 2, ["--join", first.rpc])
        older.program = third
        cluster.launch(2)
        cluster.wait(lambda: f"its cluster uses {FEATURE_LEVEL}" in older.log(),
                     "the older node is told why")
        cluster.kill(2)
        cluster.forget(2)

        first.cli("cluster", "backup", tmp_path / "backup")
        older.arguments = []
        done = older.offline("restore", "--from", tmp_path / "backup")
        assert done.returncode != 0 and "this program reads 1" in done.stderr

        cluster.terminate(1)
        done = subprocess.run([third, *first.command()[1:]], cwd=first.folder, capture_output=True,
                              text=True, timeout=30, check=False)
        assert done.returncode != 0 and "run the version that wrote it" in done.stderr


def storage_formats(cluster):
    return {int(node.identity()["storage-format"]) for node in cluster.nodes.values()}


@pytest.mark.parametrize("nodes, options", [(3, {}), (4, {"groups": 3, "copies": 3})])
@pytest.mark.parametrize("release, its_format", [(THIRD, 3), (FOURTH, 4)], ids=["third", "fourth"])
def test_a_cluster_is_upgraded_with_its_users(binaries, seed, release, its_format, nodes, options):
    older = released_server(release)
    cluster = VersionedCluster(nodes, binaries, {**QUICK, **options})
    cluster.begin_with(older)
    first, last = cluster.nodes[1], cluster.nodes[nodes]
    with cluster:
        cluster.wait(lambda: storage_formats(cluster) == {its_format}, "it is at its level")
        users = Users(cluster)
        with Load(cluster, seed, clients=1, login=Users.APP) as load:
            def step(node_id, program):
                cluster.terminate(node_id)
                node = cluster.nodes[node_id]
                node.program, node.own_options = program, {} if program == older else ROLLOUT
                cluster.restart(node_id)
                load.run_for(WRITES)
                users.replace_reader(cluster.nodes[node_id])
                users.check()

            load.run_for(WRITES)
            cluster.terminate(1)
            first.program = None
            assert "cluster-secret-rollout yes" in first.offline("--loglevel", "info").stderr
            first.program = older
            cluster.restart(1)
            for node_id in range(1, nodes):
                step(node_id, binaries.server)
            for leader in (last, first):  # each version orders the changes of both
                cluster.transfer_leadership(leader.id)
                for asked in (first, last):
                    users.replace_reader(asked)
                    users.check()
            assert f"held back until upgraded: node {last.id}\n" in first.cli("cluster", "status")
            first.cli("cluster", "snapshot")
            step(1, older)
            assert storage_formats(cluster) == {its_format}
            for node_id in (last.id, 1):
                step(node_id, binaries.server)
            cluster.wait(lambda: storage_formats(cluster) == {FORMAT}, "the level has risen")
            cluster.wait(lambda: "held back" not in first.cli("cluster", "status"),
                         "nothing is held back")
            cluster.wait(lambda: all("all members have the cluster-secret" in node.log()
                                     for node in cluster.running()), "the rollout has ended")
            cluster.nodes[2].own_options = {"cluster-secret": ROLLOUT["cluster-secret"]}
            cluster.change_version(2, binaries.server)
            load.run_for(WRITES)
            users.check()
        print(load.verify())
        cluster.terminate(last.id)
        last.program, last.own_options = older, {}
        said = last.offline("--loglevel", "info").stderr
        assert (f"format {FORMAT}, and this software knows {its_format}: "
                f"run synchrodb {VERSION}") in said
