"""A node's folder is copied, and both machines run. Only one process counts as the node."""

import shutil

import pytest

from support.resp import ReplyError


def twin_of(cluster, node_id):
    """Another machine, with a copy of the node's folder and the node's id. It does not run yet."""
    original = cluster.nodes[node_id]
    twin = cluster.node_class(cluster, 100 + node_id, [])
    command = twin.command()
    command[command.index("--node-id") + 1] = str(node_id)
    twin.command = lambda: command
    shutil.copytree(original.data, twin.data)
    cluster.nodes[twin.id] = twin
    return twin


def await_kept_out(cluster, node):
    def says_so():
        try:
            status, text = node.http("/readyz")
        except OSError:
            return False
        return status == 503 and "is a copy of the folder" in text

    cluster.wait(says_so, f"node {node.id} says that its folder is a copy")
    with pytest.raises(ReplyError, match="^CLUSTERDOWN .*a copy"):
        node.call("GET", "k")


def test_the_old_machine_of_a_moved_node_stays_out_even_where_the_new_one_is_down(cluster_of):
    with cluster_of(3, fault_injection=False) as cluster:
        cluster.transfer_leadership(1)
        cluster.terminate(3)
        moved = twin_of(cluster, 3)
        cluster.launch(moved.id)
        cluster.wait_until_serving(moved.id)
        cluster.wait(lambda: moved.rpc in (cluster.nodes[2].data / "addresses").read_text(),
                     "node 2 has met the new machine")
        cluster.terminate(2)
        assert cluster.nodes[1].call("SET", "k", "only at node 1 and the new machine") == "OK"
        cluster.kill(1, moved.id)

        # Node 2 and the old machine would be a majority without that write.
        cluster.launch(2)
        cluster.launch(3)
        await_kept_out(cluster, cluster.nodes[3])
        cluster.launch(moved.id)
        cluster.wait_until_serving(2, moved.id)
        assert cluster.nodes[2].call("GET", "k") == b"only at node 1 and the new machine"


def test_a_clone_of_a_running_node_does_not_take_its_place_later(cluster_of):
    with cluster_of(3, fault_injection=False) as cluster:
        cluster.wait_until_level()
        cluster.pause(3)
        clone = twin_of(cluster, 3)
        cluster.resume(3)
        cluster.launch(clone.id)
        await_kept_out(cluster, clone)
        assert cluster.nodes[3].call("SET", "k", "v") == "OK"

        cluster.terminate(3, clone.id)
        cluster.launch(clone.id)
        await_kept_out(cluster, clone)
        cluster.launch(3)
        cluster.wait_until_serving(3)
        assert cluster.nodes[3].call("GET", "k") == b"v"
