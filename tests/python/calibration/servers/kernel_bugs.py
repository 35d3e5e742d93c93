"""Servers that expect more of their kernel than Linux gives. A kinder machine would clear them."""

import _socket as socket
import os
import struct
import time

from bugs import LastTimestampWins
from server import Server


class SyncsOnlyItsIndex(Server):
    """The journal's length is kept in a mapped file, and only that is synced."""

    def recover(self):
        import mmap

        super().recover()
        os.ftruncate(file := os.open("data/index", os.O_RDWR | os.O_CREAT), 4096)
        self.index = mmap.mmap(file, 4096)

    def save(self, records):
        self.mark()
        self.journal.append(records)
        self.index[:8] = len(self.log).to_bytes(8, "big")
        self.index.flush()


class TakesAioForSync(Server):
    """The journal is written by kernel AIO, whose completion is taken for durability."""

    def recover(self):
        import ctypes

        super().recover()
        self.libc, self.context = ctypes.CDLL(None), ctypes.c_ulong()
        with open("/sys/devices/system/cpu/possible") as processors:
            depth = 8 * (int(processors.read().split("-")[-1]) + 1)
        assert self.libc.syscall(206, depth, ctypes.byref(self.context)) == 0
        self.journal.write = self.write_asynchronously

    def write_asynchronously(self, line):
        import ctypes

        data, file, one = ctypes.create_string_buffer(line), self.journal.file, ctypes.c_long(1)
        request = ctypes.create_string_buffer(struct.pack(
            "16xHhIQQq16x", 1, 0, file, ctypes.addressof(data), len(line), os.fstat(file).st_size))
        event = (ctypes.c_long * 4)()
        self.libc.syscall(209, self.context, one, (ctypes.c_size_t * 1)(ctypes.addressof(request)))
        while self.libc.syscall(208, self.context, one, one, event, None) != 1:
            pass
        if event[2] < 0:
            raise OSError(-event[2], os.strerror(-event[2]))
        return event[2]

    def save(self, records):
        self.mark()
        self.journal.append(records)


class BindsWithoutReuse(Server):
    """The listener lacks SO_REUSEADDR, so the connections of its last life hold its port."""

    def listen(self):
        if self.restarted:
            self.mark()
        self.listener = socket.socket()
        self.listener.bind(self.addresses[self.id])
        self.listener.listen()
        self.listener.setblocking(False)


class StampsWithMonotonicClock(LastTimestampWins):
    """Writes are ordered by the monotonic clocks of the nodes, which no fault sets."""

    def write(self, client, request):
        Server.write(self, client, request | {"stamp": time.monotonic()})


class ExitsWhenLinkTimesOut(Server):
    """Links give up on a silent peer, and nothing handles that error."""

    def send(self, peer, kind, *arguments):
        known = len(self.connections)
        super().send(peer, kind, *arguments)
        for link in self.connections[known:]:
            link.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 1_000)
            link.on_error = self.on_link_error

    def on_link_error(self, error):
        if isinstance(error, TimeoutError):
            self.mark()
            raise error


class TakesEndOfStreamForHandover(Server):
    """A follower takes over without an election if its leader's stream ends in order, as that of a
    killed process does. A node that stops resets its connections."""

    def stop(self):
        for each in self.connections:
            if each.open:
                each.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    def _on_words(self, connection, words):
        self.connection = connection
        super()._on_words(connection, words)

    def on_append(self, sender, *arguments):
        self.connection.on_end = lambda: self.on_end_of_stream(sender)
        super().on_append(sender, *arguments)

    def on_end_of_stream(self, sender):
        if sender == self.leader:
            self.mark()
            self.follow(None)
            self.peers = []
            self.stand_for_election()


class TakesSendForDelivery(Server):
    """A follower acknowledges an APPEND once its kernel has taken the proposal for the leader."""

    def write(self, client, request):
        if self.leader and not self.leads and request["commands"][0][0] == "APPEND":
            self.mark()
            self.propose(request)
            self.reply(client, 1)
        else:
            super().write(client, request)
