"""Nodes that look like one standalone Redis: directly, on a Unix socket, and behind HAProxy."""

import re
import stat
import subprocess
from pathlib import Path

import pytest
import redis

from support import resp
from support.processes import free_ports
from support.resp import ReplyError

MANUAL = Path(__file__).resolve().parents[2] / "docs/redis.md"


@pytest.fixture(scope="module")
def cluster(cluster_of):
    with cluster_of(3, redis_mode="standalone", unixsocket="socket", unixsocketperm=660) as made:
        yield made


def test_every_node_is_a_single_master(cluster):
    for node in cluster.nodes.values():
        info = redis.Redis(port=node.port).info()
        shown = [info[name]
                 for name in ("redis_mode", "role", "cluster_enabled", "connected_slaves")]
        assert shown == ["standalone", "master", 0, 0]
        assert node.call("HELLO")[8:12] == [b"mode", b"standalone", b"role", b"master"]
        assert node.call("ROLE")[::2] == [b"master", []]
        with pytest.raises(ReplyError, match="cluster support disabled"):
            node.call("CLUSTER", "NODES")


def test_waitaof_counts_the_disks_that_have_a_write(cluster):
    client = redis.Redis(port=cluster.nodes[2].port, single_connection_client=True)
    client.set("k", "v")
    assert client.execute_command("WAITAOF", 1, 2, 0) == [1, 2]
    assert client.execute_command("WAITAOF", 0, 3, 300) == [1, 2]


def test_a_unix_socket_outlives_a_kill_and_goes_with_a_shutdown(cluster):
    path = cluster.nodes[1].folder / "socket"
    cluster.kill(1)
    cluster.restart(1)
    cluster.wait_until_serving()
    client = redis.Redis(unix_socket_path=str(path))
    assert client.incr("by-socket") == 1 and client.client_info()["flags"] == "U"
    assert stat.S_IMODE(path.stat().st_mode) == 0o660
    cluster.terminate(1)
    assert not path.exists()

    path.write_text("precious")
    done = cluster.nodes[1].offline("--loglevel", "info")
    assert done.returncode == 1 and "(unixsocket)" in done.stderr and path.read_text() == "precious"
    path.unlink()
    cluster.restart(1)
    cluster.wait_until_serving()


def test_the_manuals_haproxy_survives_the_death_of_each_node(cluster, tmp_path):
    (port,) = free_ports(1)
    recipe = re.search(r"```haproxy\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
    recipe = recipe.replace("127.0.0.1:6379", f"127.0.0.1:{port}")
    for n, node in cluster.nodes.items():
        recipe = recipe.replace(f"node{n}:7379 check port 27379",
                                f"127.0.0.1:{node.port} check port {node.http_port}")
    assert ":7379 " not in recipe
    (tmp_path / "haproxy.cfg").write_text(recipe)

    def serves():
        try:
            return resp.call(port, "GET", "proxied", timeout=10) is None
        except OSError:
            return False

    with subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", tmp_path / "haproxy.cfg"]) as proxy:
        try:
            cluster.wait(serves, "HAProxy listens")
            counts = []
            for n in cluster.nodes:
                cluster.kill(n)
                counts += [resp.call(port, "INCR", "proxied", timeout=20) for _ in range(4)]
                cluster.restart(n)
                cluster.wait_until_level()
            assert counts == list(range(1, 13))
        finally:
            proxy.kill()


@pytest.mark.parametrize("form", [lambda text: text,
                                  lambda text: "\ufeff" + text.replace("\n", "\r\n")])
def test_redis_configuration_is_answered_with_its_equivalents(binaries, tmp_path, form):
    def refusal(*arguments):
        done = subprocess.run([binaries.server, *arguments], cwd=tmp_path, capture_output=True,
                              text=True, timeout=20, check=False)
        assert done.returncode == 2
        return done.stderr

    text = '# cache\nPort 6379\nrequirepass hunter2\nsave ""\nhz 10\nreplicaof other 6379\n'
    (tmp_path / "redis.conf").write_bytes(form(text).encode())
    for arguments in (["redis.conf"], ["--config", "redis.conf"]):
        said = refusal(*arguments)
        assert "redis.conf:2: port: use --port" in said and "initial-cluster or join" in said
        assert "without effect here: hz" in said and "hunter2" not in said
    assert "'persistence none'" in refusal("--appendonly", "yes")
