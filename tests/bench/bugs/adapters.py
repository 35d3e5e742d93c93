"""Systems that only the benchmark needs."""

from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Mapping
from typing import Any, ClassVar

import synchrodb as sdb


class ZooKeeperJar(sdb.ZooKeeper):
    """`binary` is the server's jar, with zookeeper-jute.jar beside it."""

    def __init__(self, nodes: int | None = None, binary: str = "") -> None:
        libraries = [f"/usr/share/java/{name}.jar" for name in ("slf4j-simple", "commons-io")]
        jute = os.path.join(os.path.dirname(binary), "zookeeper-jute.jar")
        super().__init__(nodes, classpath=":".join([jute, os.fspath(binary), *libraries]))


class GaleraClient(sdb.SqlClient):
    """With the sessions' settings of Jepsen's analysis, which are the defaults of MariaDB 12."""

    WRITE = "INSERT INTO kv VALUES (?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)"
    APPEND = "INSERT INTO kv VALUES (?, ?) ON DUPLICATE KEY UPDATE v = CONCAT(v, VALUES(v))"
    isolations: ClassVar[Mapping[str, Any]] = {
        "repeatable-read": "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION"}

    def connect(self) -> Any:
        import pymysql

        host, port = self.address.split(":")
        try:
            return pymysql.connect(
                host=host, port=int(port), user="tester", database="store", autocommit=True,
                connect_timeout=self.timeout, read_timeout=self.timeout,
                init_command="SET innodb_snapshot_isolation = ON")
        except pymysql.Error as error:
            raise OSError(*error.args) from None

    def is_conflict(self, error: Exception) -> bool:
        """A deadlock, which is also how a certification fails; or a row that has changed."""
        return error.args[:1] in ((1213,), (1020,))


class Galera(sdb.Cluster):
    """MariaDB, whose nodes get their first state by rsync. Its ports are fixed, so it runs only in
    the simulator."""

    program, client_type = "/usr/sbin/mariadbd", GaleraClient

    def __init__(self, nodes: int | None = None, binary: str | None = None) -> None:
        super().__init__(nodes, binary, timeout=90)

    def prepare(self, node: Any) -> list[str]:
        return ["sh", "-ec", f"""
            printf '%s;\\n' 'FLUSH PRIVILEGES' 'CREATE USER tester' 'GRANT ALL ON *.* TO tester' \\
                'CREATE DATABASE store' 'USE store' '{GaleraClient.TABLE}' >/tmp/sql
            {shutil.which("mariadb-install-db")} --no-defaults --datadir=$PWD/data --skip-test-db \\
                --innodb-log-file-size=4M --extra-file=/tmp/sql"""]

    def command(self, node: Any) -> list[str]:
        if not self.simulated:
            raise sdb.Unsupported("Galera runs only in the simulator")
        peers = ",".join(each.advertised_host for each in self.nodes.values())
        founds = node.id == 1 and (len(self.nodes) == 1
                                   or not (node.data / "grastate.dat").exists())
        return ["sh", "-c", 'exec "$@" --datadir=$PWD/data', "-", self.binary, "--no-defaults",
                f"--bind-address={node.host}", f"--port={node.port}", "--socket=/run/mariadb.sock",
                "--innodb-log-file-size=4M", "--binlog-format=ROW", "--wsrep-on",
                "--wsrep-provider=/usr/lib/libgalera_smm.so", "--wsrep-slave-threads=4",
                "--wsrep-provider-options=gcache.size=4M",
                f"--wsrep-cluster-address=gcomm://{peers}", f"--wsrep-node-address={node.host}",
                *["--wsrep-new-cluster"] * founds]

    def ready(self, node: Any) -> bool:
        with contextlib.closing(self.client(node, 1)) as client:
            return client.read("ready", "linearizable") is None
