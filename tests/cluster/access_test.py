"""Once clients need a password, no port does without a credential."""

import os
import subprocess

import pytest

from support.resp import ReplyError

NO_SECRET = {"cluster_secret": ""}


def backup(node, file, *login):
    plain = {name: value for name, value in os.environ.items() if name != "SYNCHRODB_PASSWORD"}
    return subprocess.run(node.cli_command(*login, "cluster", "backup", "--replace", file),
                          env=plain, capture_output=True, text=True, timeout=60, check=False)


def start_stranger(cluster, via, **options):
    """A server that tries to join."""
    node = cluster.node_class(cluster, 9, ["--join", cluster.nodes[via].rpc])
    node.own_options = {name.replace("_", "-"): value for name, value in options.items()}
    cluster.nodes[9] = node
    cluster.launch(9)
    return node


def test_a_single_node_needs_no_secret_and_then_admits_administrators_alone(cluster_of, tmp_path):
    with cluster_of(1, **NO_SECRET) as cluster:
        node, file = cluster.nodes[1], tmp_path / "backup"
        with node.client() as client:
            client.call("ACL", "SETUSER", "root", "on", ">of-root", "~*", "&*", "+@all")
            client.call("ACL", "SETUSER", "app", "on", ">of-app", "~app:*", "+@all")
            client.call("ACL", "SETUSER", "default", "off")
        for login in ([], ["-a", "guess"], ["--user", "app", "-a", "of-app"]):
            refused = backup(node, file, *login)
            assert refused.returncode == 1 and "may do everything" in refused.stderr
            assert not file.exists()
        assert backup(node, file, "--user", "root", "-a", "of-root").returncode == 0

        stranger = start_stranger(cluster, 1)
        cluster.wait(lambda: "nodes must prove who they are" in stranger.log(), "it is refused")


def test_a_cluster_gets_a_password_only_after_its_secret_was_rolled_out(cluster_of):
    with cluster_of(3, **NO_SECRET) as cluster:
        def refuses_passwords():
            for words in (("CONFIG", "SET", "requirepass", "p"),
                          ("ACL", "SETUSER", "default", "off"),
                          ("ACL", "SETUSER", "default", "-@admin")):
                with pytest.raises(ReplyError, match="share no secret.*cluster-secret-rollout"):
                    cluster.nodes[1].call(*words)

        for node in cluster.nodes.values():
            refuses_passwords()
            cluster.terminate(node.id)
            node.own_options = {"cluster-secret": "new", "cluster-secret-rollout": True}
            cluster.launch(node.id)
            cluster.wait_until_serving()
        cluster.wait(lambda: all("all members have the cluster-secret" in node.log()
                                 for node in cluster.nodes.values()), "the rollout has ended")
        stranger = start_stranger(cluster, 1)
        cluster.wait(lambda: "the cluster secret is wrong" in stranger.log(), "it is refused")
        assert cluster.nodes[1].call("CONFIG", "SET", "requirepass", "p") == "OK"


@pytest.mark.parametrize(("options", "why"), [
    ({"requirepass": "p"}, "need a password"),
    ({"rpc-bind": "0.0.0.0", "advertise-host": "localhost"}, "spans several machines")])
def test_a_node_that_would_refuse_its_peers_does_not_start(binaries, tmp_path, options, why):
    flags = [word for name, value in options.items() for word in (f"--{name}", value)]
    # The other founder is never called: the server ends before it opens a socket.
    done = subprocess.run([binaries.server, "--dir", tmp_path, "--node-id", "1", *flags,
                           "--initial-cluster", "1=localhost:17379,2=other.invalid:17379"],
                          capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == 1
    assert why in done.stderr and "cluster-secret-rollout yes" in done.stderr
