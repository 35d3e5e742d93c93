"""A TCP balancer in front of a test's nodes, on the loopback."""

import contextlib
import select
import socket
import threading
from collections.abc import Sequence

HOST = "127.0.0.1"


class Balancer:
    """Passes each connection to the first of the ports that accepts it. When either side closes, so
    does the other: clients of a node that dies have to connect again, and reach the next one."""

    def __init__(self, ports: Sequence[int], first: int) -> None:
        self._ports = [*ports[first:], *ports[:first]]
        self._listener = socket.create_server((HOST, 0))
        self.port: int = self._listener.getsockname()[1]
        self._changed = threading.Condition()
        self._open: dict[socket.socket, int] = {}  # the port that each client was passed to
        self._acceptor = threading.Thread(target=self._accept, daemon=True)
        self._acceptor.start()

    def close(self) -> None:
        """Takes no more connections. Those that are open end with their clients."""
        self._listener.shutdown(socket.SHUT_RDWR)  # wakes accept()
        self._acceptor.join()
        self._listener.close()

    def wait_until_moved_on(self, seconds: float) -> None:
        """Until every connection to the first node has been closed."""
        with self._changed:
            if not self._changed.wait_for(lambda: self._ports[0] not in self._open.values(),
                                          seconds):
                raise TimeoutError("connections to the first node are still open")

    def _accept(self) -> None:
        with contextlib.suppress(OSError):  # it was closed
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._serve, args=(client,), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with client:
            for port in self._ports:
                try:
                    node = socket.create_connection((HOST, port))
                except OSError:
                    continue
                with self._changed:
                    self._open[client] = port
                with node, contextlib.suppress(OSError):
                    _forward(client, node)
                break
        with self._changed:
            self._open.pop(client, None)
            self._changed.notify_all()


def _forward(one: socket.socket, other: socket.socket) -> None:
    """In both directions, until either closes."""
    for side in (one, other):
        side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while True:
        for source in select.select([one, other], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            (other if source is one else one).sendall(data)
