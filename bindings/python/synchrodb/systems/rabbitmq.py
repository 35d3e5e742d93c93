"""RabbitMQ: a cluster with quorum queues, reached through pika."""

from __future__ import annotations

import contextlib
import functools
import logging
import os
import secrets
import shutil
import subprocess
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ..client import NotExecuted
from ..servers.actions import action
from ..servers.base import Cluster
from ..servers.knobs import Knobs
from ..servers.node import ProxiedNode
from .interfaces import BrokerClient, Delivery

#: The server only checks that this port is free on all addresses, which a proxied one is not.
_CHECKED_PORT = 25_672
_PEER_PORT = "[{kernel, [{inet_dist_listen_min, %(port)d}, {inet_dist_listen_max, %(port)d}]}].\n"


class RabbitClient(BrokerClient):
    """One channel with confirms. Its queues are quorum queues, or if not `durable` classic ones
    that live in memory."""

    system = "RabbitMQ"

    def __init__(self, address: str, timeout: float, durable: bool = True) -> None:
        import pika

        super().__init__(address, timeout)
        logging.getLogger("pika").setLevel(logging.CRITICAL + 1)
        host, port = address.split(":")
        self._pika, self._durable = pika, durable
        self._declared: set[str] = set()
        self._connection: Any = None
        with self._bounded():
            self._connection = pika.BlockingConnection(pika.ConnectionParameters(
                host, int(port), heartbeat=0, socket_timeout=timeout, stack_timeout=timeout))
        with self._bounded():
            self._channel = self._connection.channel()
            self._channel.confirm_delivery()

    def publish(self, queue: str, message: str) -> None:
        """A persistent message. The broker confirms one that no queue takes, unless it is
        mandatory."""
        self.declare(queue)
        with self._bounded():
            self._channel.basic_publish("", queue, message, mandatory=True,
                                        properties=self._pika.BasicProperties(delivery_mode=2))

    def receive(self, queue: str, seconds: float) -> Delivery | None:
        """basic.get."""
        self.declare(queue)
        with self._bounded():
            got, _, body = self._channel.basic_get(queue)
        if got is None:
            time.sleep(seconds)
            return None
        return Delivery(body.decode(errors="replace"), got.delivery_tag, got.redelivered)

    def acknowledge(self, queue: str, tag: int) -> bool:
        """AMQP does not confirm an acknowledgement."""
        with self._bounded():
            self._channel.basic_ack(tag)
        return False

    def declare(self, queue: str) -> None:
        """Creates a queue, unless it exists."""
        try:
            with self._bounded():
                if queue not in self._declared:
                    self._channel.queue_declare(queue, durable=self._durable, arguments={
                        "x-queue-type": "quorum" if self._durable else "classic"})
        except OSError as error:
            raise NotExecuted(str(error)) from error
        self._declared.add(queue)

    def close(self) -> None:
        """Ends the connection, which returns its messages to their queues."""
        with self._bounded():
            self._connection.close()

    @contextlib.contextmanager
    def _bounded(self) -> Iterator[None]:
        """pika's blocking calls have no timeout, but its loop runs timers meanwhile."""
        inner = self._connection and self._connection.is_open and self._connection._impl
        timer = inner and inner.ioloop.call_later(self.timeout, lambda: inner._terminate_stream(
            self._pika.exceptions.StreamLostError("timed out")))
        try:
            yield
        except self._pika.exceptions.AMQPError as error:
            raise OSError(repr(error)) from error
        except self._pika.adapters.utils.connection_workflow.AMQPConnectorException as error:
            raise OSError(repr(error)) from error
        finally:
            if timer and not inner.is_closed:
                inner.ioloop.remove_timeout(timer)


class RabbitMQ(Cluster):
    """Each node runs one server of RabbitMQ 3.8 or later. The workload `broker` uses quorum queues
    with a member on each. The operator replaces a queue's member.

    `options`: settings of rabbitmq.conf, and `durable`, which is false for transient queues. For
    the other arguments see `Cluster`.
    """

    # Debian's command in the PATH changes to another user.
    program = shutil.which("/usr/lib/rabbitmq/bin/rabbitmq-server") or "rabbitmq-server"
    how_to_install = "install Debian's rabbitmq-server"
    ports = ("client", "peer")
    client_type, client_library = RabbitClient, ("pika", "python3-pika")

    def prepare(self, node: ProxiedNode) -> list[Any]:
        """Links to its libraries without the plugins, whose search would double a start's time."""
        installed = Path(self.binary).resolve().parents[1]
        libraries = [each for each in sorted(installed.glob("plugins/*"))
                     if not each.name.startswith("rabbitmq_") or "_prelaunch" in each.name]
        return ["sh", "-ec", 'mkdir plugins; ln -s "$@" plugins', "-", *libraries]

    @property
    def _search_path(self) -> str:
        return f"{os.path.dirname(self.binary)}:{os.defpath}"

    @functools.cached_property
    def _secret(self) -> str:
        """Erlang's cookie on real processes, since whoever knows it can run code in a server."""
        return secrets.token_hex()

    def environment(self, node: ProxiedNode) -> Mapping[str, str]:
        """All files are in the node's folder. Its own Erlang comes first, with one scheduler."""
        address = node.host.replace(".", ",")
        return {"PATH": self._search_path, "RABBITMQ_PLUGINS_DIR": str(node.folder / "plugins"),
                "HOME": str(node.folder), "RABBITMQ_CONF_ENV_FILE": str(node.folder / "none"),
                "RABBITMQ_CONFIG_FILE": str(node.folder / "rabbitmq.conf"),
                "RABBITMQ_ADVANCED_CONFIG_FILE": str(node.folder / "advanced.config"),
                "RABBITMQ_ENABLED_PLUGINS_FILE": str(node.folder / "enabled_plugins"),
                "RABBITMQ_MNESIA_BASE": str(node.data), "RABBITMQ_LOG_BASE": str(node.folder),
                "RABBITMQ_LOGS": "-", "RABBITMQ_NODENAME": _name(node),
                "RABBITMQ_USE_LONGNAME": "true", "RABBITMQ_DIST_PORT": str(_CHECKED_PORT + node.id),
                "ERL_CRASH_DUMP_SECONDS": "0", "ERL_EPMD_ADDRESS": node.advertised_host,
                "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": (
                    "+S 1:1 +SDcpu 1:1 +SDio 2 +sbwt none +sbwtdcpu none +sbwtdio none "
                    f"{'-setcookie test ' * self.simulated}"
                    f"-kernel inet_dist_use_interface {{{address}}}")}

    def command(self, node: ProxiedNode) -> list[str]:
        """The server, which finds its peers in its settings."""
        settings = {"listeners.tcp.1": node.listening("client"), "loopback_users": "none",
                    "cluster_formation.peer_discovery_backend": "classic_config",
                    **{f"cluster_formation.classic_config.nodes.{each.id}": _name(each)
                       for each in self.nodes.values()}, **self.options}
        settings.pop("durable", None)
        (node.folder / "rabbitmq.conf").write_text("".join(f"{name} = {value}\n"
                                                           for name, value in settings.items()))
        # Before 3.10, rabbitmq.conf has no setting for the peers' port.
        (node.folder / "advanced.config").write_text(_PEER_PORT % {"port": node.ports["peer"]})
        if not self.simulated:
            (cookie := node.folder / ".erlang.cookie").touch(0o600)
            cookie.write_text(self._secret)
        return [self.binary]

    def client(self, node: ProxiedNode, timeout: float) -> RabbitClient:
        """With the options' type of queue."""
        return RabbitClient(node.address, timeout, bool(self.options.get("durable", True)))

    def knobs(self) -> Knobs:
        """Small files of the Raft log, and peers that are soon given up."""
        return {"raft.segment_max_entries": (8,), "raft.wal_max_size_bytes": (8_192,),
                "net_ticktime": (4, 8)}

    def form(self) -> None:
        """Declares the first queue once all nodes have joined, so that each has a member. A node
        that finds no peer would serve alone."""
        self.wait(lambda: self._evaluate(self.nodes[1], "length(nodes())")
                  == str(len(self.nodes) - 1), "the nodes have joined")
        with contextlib.closing(self.client(self.nodes[1], self.timeout)) as client:
            client.declare("q0")

    def ready(self, node: ProxiedNode) -> bool:
        """Whether it finds the queue."""
        with contextlib.closing(self.client(node, 2)) as client:
            client.declare("q0")
        return True

    @action
    def replace_member(self, node: ProxiedNode) -> None:
        """Removes the first queue's member on a node, and adds an empty one there."""
        member = '<<"/">>, <<"q0">>, node()'
        said = self._evaluate(node, f"rabbit_quorum_queue:delete_member({member}), "
                                    f"rabbit_quorum_queue:add_member({member}, 10000)")
        if said != "ok":
            raise OSError(said)

    def _evaluate(self, node: ProxiedNode, expression: str) -> str:
        """As `rabbitmqctl eval`, which would start an Erlang node of its own."""
        erl = Path(shutil.which("erl", path=self._search_path) or "erl").resolve()
        said = subprocess.run(
            [erl.with_name("erl_call"), "-address", node.listening("peer"), "-r", "-timeout", "20",
             *["-c", "test"] * self.simulated, "-e"], input=f"{expression}.\n", text=True,
            capture_output=True, check=False,
            env=None if self.simulated else {**os.environ, "HOME": str(node.folder)})
        return said.stdout.strip().removeprefix("{ok, ").removesuffix("}") or said.stderr.strip()


def _name(node: ProxiedNode) -> str:
    return f"rabbit-{node.ports['peer']}@{node.advertised_host}"
