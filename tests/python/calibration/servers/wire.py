"""Connections that never block, and Redis' protocol, which clients and peers both speak."""

import _socket as socket  # without its wrapper, a server starts in two thirds of the time


class Status(str):
    """A reply such as OK, as opposed to a stored value."""


class Error(str):
    """An error reply. Its first word is its code."""


OK = Status("OK")


def encode(value):
    """A reply in Redis' protocol. A list of bytes is also how a command is sent."""
    if value is None:
        return b"$-1\r\n"
    if isinstance(value, (Status, Error)):
        return b"%b%b\r\n" % (b"+" if isinstance(value, Status) else b"-", value.encode())
    if isinstance(value, int):
        return b":%d\r\n" % value
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(encode, value))
    data = value if isinstance(value, bytes) else value.encode()
    return b"$%d\r\n%b\r\n" % (len(data), data)


def listen(address):
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    listener.bind(address)
    listener.listen()
    listener.setblocking(False)
    return listener


class Connection:
    """One socket with its buffers. What is added to `output` leaves at the next `flush`."""

    def __init__(self, connected):
        connected.setblocking(False)
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = connected
        self.input = self.output = b""
        self.open = True
        #: Of a client: the commands since MULTI, and the log index at which each key was watched.
        self.queued = None
        self.watched = {}

    @classmethod
    def to(cls, address):
        """Begins to connect. Output waits until that has succeeded."""
        connection = cls(socket.socket())
        connection.socket.connect_ex(address)
        return connection

    @classmethod
    def accepted_by(cls, listener):
        return cls(socket.socket(socket.AF_INET, socket.SOCK_STREAM, 0, listener._accept()[0]))

    def fileno(self):
        return self.socket.fileno()

    def receive(self):
        """Reads once, and yields each command that is complete, as a list of bytes."""
        try:
            data = self.socket.recv(1 << 16)
        except BlockingIOError:
            return
        except OSError as error:
            self.on_error(error)
            self.close()
            return
        if not data:
            self.on_end()
            self.close()
        self.input += data
        while self.open and (words := self._take_command()):
            yield words

    def _take_command(self):
        data, words = self.input, []
        if (end := data.find(b"\r\n")) < 0:
            return None
        for _ in range(int(data[1:end])):
            if (start := data.find(b"\r\n", end + 2)) < 0:
                return None
            end = start + 2 + int(data[end + 3:start])
            if end + 2 > len(data):
                return None
            words.append(data[start + 2:end])
        self.input = data[end + 2:]
        return words

    def flush(self):
        """Sends as much as the socket takes."""
        try:
            self.output = self.output[self.socket.send(self.output):]
        except BlockingIOError:
            pass
        except OSError as error:
            self.on_error(error)
            self.close()

    def on_error(self, error):
        """A behaviour may replace this. The connection is closed afterwards."""

    def on_end(self):
        """The same, when the peer has closed it in order."""

    def close(self):
        self.socket.close()
        self.open = False
