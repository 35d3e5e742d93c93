"""Probes of TCP and UDP on a machine's own loopback."""

import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import termios
import threading
import time
from select import POLLERR, POLLHUP, POLLIN, POLLOUT, POLLPRI, POLLRDHUP
from socket import AF_INET, AF_INET6, IPPROTO_TCP, SOCK_DGRAM, SOL_SOCKET

from probing import checked, child, events, libc, outcome, run_probes, status_of

HERE = "127.0.0.1"


def listening(*options, backlog=8, address=(HERE, 0), family=AF_INET):
    listener = socket.socket(family)
    for option in options:
        listener.setsockopt(*option)
    listener.bind(address)
    listener.listen(backlog)
    return listener


def connection(*options):
    """The end that has dialled, and the other. Both have the options."""
    with listening(*options) as listener:
        dialler = socket.socket()
        for option in options:
            dialler.setsockopt(*option)
        dialler.connect(listener.getsockname())
        return dialler, listener.accept()[0]


def lingering(seconds):
    return SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, seconds)


SMALL_BUFFERS = (SOL_SOCKET, socket.SO_SNDBUF, 8192), (SOL_SOCKET, socket.SO_RCVBUF, 8192)


def reset(end):
    end.setsockopt(*lingering(0))
    end.close()


def clog(end):
    """Sends until the buffers are full; how much that took."""
    total = 0
    while select.select([], [end], [], 0.3)[1]:
        total += end.send(bytes(4096), socket.MSG_DONTWAIT)
    return total


def unused_address():
    with listening() as listener:
        return listener.getsockname()


def pending_error(end):
    return os.strerror(end.getsockopt(SOL_SOCKET, socket.SO_ERROR))


# ---- How connections end.

def probe_reset():
    ours, theirs = connection()
    theirs.send(b"last")
    reset(theirs)
    return [events(ours, POLLERR), ours.recv(9), outcome(ours.recv, 9), events(ours), ours.recv(9),
            outcome(ours.shutdown, socket.SHUT_WR), outcome(ours.getpeername)]


def probe_reset_as_epoll_shows_it():
    ours, theirs = connection()
    watch = select.epoll()
    watch.register(ours, select.EPOLLIN | select.EPOLLRDHUP)
    reset(theirs)
    return watch.poll(9)[0][1], pending_error(ours), watch.poll(0)[0][1]


def probe_write_to_a_closed_peer():
    signals = []
    signal.signal(signal.SIGPIPE, lambda number, _: signals.append(number))
    ours, theirs = connection()
    theirs.close()
    return [events(ours, POLLRDHUP), ours.send(b"x"), events(ours, POLLERR), pending_error(ours),
            outcome(ours.send, b"x", socket.MSG_NOSIGNAL), len(signals), outcome(ours.send, b"x"),
            len(signals)]


def probe_close_with_unread_input():
    ours, theirs = connection()
    ours.send(b"unread")
    events(theirs, POLLIN)
    theirs.close()
    return outcome(ours.recv, 9)


def probe_shutdown_in_both_directions():
    ours, theirs = connection()
    theirs.shutdown(socket.SHUT_RD)
    ours.shutdown(socket.SHUT_WR)
    seen = [theirs.recv(9), theirs.send(b"reply"), outcome(ours.send, b"x", socket.MSG_NOSIGNAL)]
    theirs.shutdown(socket.SHUT_WR)
    return seen, events(ours, POLLHUP), ours.recv(9), ours.recv(9)


def probe_a_reset_discards_what_is_not_sent():
    ours, theirs = connection(*SMALL_BUFFERS)
    sent = clog(ours)
    reset(ours)
    events(theirs, POLLERR)
    return len(theirs.recv(sent)) < sent, outcome(theirs.recv, 9)


def probe_linger_waits_for_the_reader():
    ours, theirs = connection(*SMALL_BUFFERS, lingering(1))
    sent, began = clog(ours), time.monotonic()
    shown = ours.getsockopt(SOL_SOCKET, socket.SO_LINGER, 8)
    ours.close()
    return shown, time.monotonic() - began > 0.9, len(theirs.makefile("rb").read()) == sent


def probe_user_timeout_with_a_closed_window():
    ours, theirs = connection(*SMALL_BUFFERS, (IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 700))
    with theirs:
        return outcome(ours.sendall, bytes(1 << 20))


def probe_a_blocked_read_keeps_its_socket():
    ours, theirs = connection()
    descriptor, results = ours.detach(), []
    reader = threading.Thread(target=lambda: results.append(outcome(os.read, descriptor, 9)))
    reader.start()
    for _ in range(2):  # once is too early if the reader only waits for Python's lock
        time.sleep(0.3)
        while ") S " not in open(f"/proc/self/task/{reader.native_id}/stat").read():
            time.sleep(0.01)
    os.close(descriptor)
    theirs.send(b"late")
    reader.join()
    return results


# ---- Ports and dials.

def probe_an_unconnected_socket():
    fresh = socket.socket()
    return [events(fresh), outcome(fresh.send, b"x", socket.MSG_NOSIGNAL), outcome(fresh.recv, 1),
            outcome(fresh.shutdown, socket.SHUT_RDWR), outcome(fresh.accept), fresh.getsockname()]


def probe_who_may_share_a_port():
    def rebinds(first, second, listens):
        with socket.socket() as holder, socket.socket() as other:
            for end, option in (holder, first), (other, second):
                end.setsockopt(SOL_SOCKET, option, 1)
            holder.bind((HERE, 0))
            if listens:
                holder.listen()
            return outcome(other.bind, ("", holder.getsockname()[1]))

    options = socket.SO_KEEPALIVE, socket.SO_REUSEADDR, socket.SO_REUSEPORT
    return [rebinds(first, second, listens) for first in options for second in options
            for listens in (False, True)]


def probe_time_wait():
    def rebinds(old, new, server_closes_first):
        with listening((SOL_SOCKET, socket.SO_REUSEADDR, old)) as listener:
            address = listener.getsockname()
            ends = [socket.create_connection(address), listener.accept()[0]]
        ends.pop(server_closes_first).close()
        ends[0].recv(1)
        ends[0].close()
        time.sleep(0.05)
        return outcome(lambda: listening((SOL_SOCKET, socket.SO_REUSEADDR, new),
                                         address=address).close())

    return [rebinds(0, 0, 0), *(rebinds(old, new, 1) for old in (0, 1) for new in (0, 1))]


def probe_the_backlog():
    listener = listening(backlog=1)
    diallers = [socket.socket() for _ in range(4)]
    for each in diallers:
        each.setblocking(False)
        each.connect_ex(listener.getsockname())
        time.sleep(0.05)
    seen = [events(each) for each in diallers]
    accepted = [listener.accept() for _ in diallers]
    return seen, len(accepted), events(diallers[-1], POLLOUT)


def probe_dialling_again():
    address, dialler = unused_address(), socket.socket()
    seen = [outcome(dialler.connect, address)]
    dialler.setblocking(False)
    seen += [outcome(dialler.connect, address), events(dialler, POLLERR), pending_error(dialler)]
    watch = select.epoll()
    watch.register(dialler, select.EPOLLOUT)
    with listening(address=address):
        seen += [outcome(dialler.connect, address), outcome(dialler.connect, address),
                 watch.poll(9)[0][1], outcome(dialler.connect, address),
                 outcome(dialler.connect, address)]
    return seen


def probe_an_edge_for_each_connection():
    listener, watch = listening(), select.epoll()
    watch.register(listener, select.EPOLLIN | select.EPOLLOUT | select.EPOLLET)
    diallers, seen = [], [watch.poll(0)]
    for _ in range(2):
        diallers.append(socket.create_connection(listener.getsockname()))
        seen.append(watch.poll(9)[0][1])
    listener.accept()
    return seen, watch.poll(0.1), events(listener)


def probe_an_edge_for_a_quick_connection():
    listener, dialler, watch = listening(), socket.socket(), select.epoll()
    dialler.setblocking(False)
    watch.register(dialler, select.EPOLLOUT | select.EPOLLET)
    watch.poll(0)
    return outcome(dialler.connect, listener.getsockname()), watch.poll(9)[0][1]


def probe_an_edge_for_each_of_many_arrivals():
    (ours, theirs), watch = connection((IPPROTO_TCP, socket.TCP_NODELAY, 1)), select.epoll()
    watch.register(ours, select.EPOLLIN | select.EPOLLET)
    for _ in range(400):
        theirs.send(b"x")
        assert watch.poll(9)
        unread = fcntl.ioctl(ours, termios.FIONREAD, bytes(4))
    return unread


def probe_listening_again():
    listener = listening(address=unused_address())
    listener.shutdown(socket.SHUT_RDWR)
    refused = outcome(socket.create_connection, listener.getsockname())
    listener.listen()
    with socket.create_connection(listener.getsockname()) as dialler:
        return refused, listener.accept()[1] == dialler.getsockname()


def probe_an_ended_socket_outlasts_many_others():
    ours, theirs = connection()
    theirs.send(b"kept")
    reset(theirs)
    for _ in range(1100):
        ends = connection()
        for end in ends:
            outcome(end.shutdown, socket.SHUT_WR)
    return ours.recv(9), outcome(ours.recv, 9)


def probe_sendfile_sends_all():
    (ours, theirs), size = connection(), 3 << 20
    os.truncate(file := os.open("file", os.O_RDWR | os.O_CREAT), size)
    reader = child(lambda: len(theirs.recv(size, socket.MSG_WAITALL)) == size)
    return os.sendfile(ours.fileno(), file, 0, size), status_of(reader)


def probe_fast_open():
    with listening() as listener, socket.socket() as dialler:
        sent = dialler.sendto(b"early", socket.MSG_FASTOPEN, listener.getsockname())
        return sent, listener.accept()[0].recv(9)


# ---- Options and flags.

def probe_options():
    ours, theirs = connection((SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 100_000)),
                              (SOL_SOCKET, socket.SO_SNDBUF, 5000))
    return [outcome(os.read, theirs.fileno(), 1), theirs.getsockopt(SOL_SOCKET, socket.SO_SNDBUF),
            ours.getsockopt(IPPROTO_TCP, socket.TCP_MAXSEG) > 0,
            ours.getsockopt(IPPROTO_TCP, socket.TCP_NODELAY),
            outcome(ours.setsockopt, IPPROTO_TCP, 200, 1),
            outcome(ours.setsockopt, IPPROTO_TCP, socket.TCP_KEEPCNT, 0),
            [each.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1) for each in (ours, listening())]]


def probe_a_small_buffer_fills_and_empties():
    ours, theirs = connection(*SMALL_BUFFERS)
    watch = select.epoll()
    watch.register(ours, select.EPOLLOUT)
    sent = clog(ours)
    unsent = fcntl.ioctl(ours, termios.TIOCOUTQ, bytes(4)) != bytes(4)
    return [sent < 100_000, unsent, watch.poll(0),
            len(theirs.recv(sent, socket.MSG_WAITALL)) == sent, len(watch.poll(9))]


def probe_waiting_for_more():
    def read(how, pair):
        ours, theirs = pair
        theirs.send(b"one")
        child(lambda: theirs.send(b"two") - 3, after=0.05)
        return how(ours)

    readers = (lambda end: end.recv(6, socket.MSG_WAITALL | socket.MSG_PEEK),
               lambda end: end.recvmsg(6, 0, socket.MSG_WAITALL),
               lambda end: (end.setsockopt(SOL_SOCKET, socket.SO_RCVLOWAT, 6), events(end, POLLIN),
                            end.recvfrom(9)))
    return [read(each, connection()) for each in readers], read(readers[1], socket.socketpair())


def probe_urgent_data():
    ours, theirs = connection()
    theirs.send(b"before!", socket.MSG_OOB)
    seen = [events(ours, POLLPRI), *(outcome(ours.recv, 1, socket.MSG_OOB) for _ in range(2))]
    theirs.send(b"after")
    return seen, ours.recv(99), ours.recv(99)


def probe_sigio():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    ours, theirs = connection()
    fcntl.fcntl(ours, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(ours, fcntl.F_SETFL, os.O_ASYNC)
    child(lambda: (theirs.send(b"x"), time.sleep(99)), after=0.05)
    return signal.sigtimedwait([signal.SIGIO], 30).si_signo


def probe_splice_between_sockets():
    (source, feeder), (target, sink), (out, into) = connection(), connection(), os.pipe()
    feeder.send(b"spliced")
    return os.splice(source.fileno(), into, 99), os.splice(out, target.fileno(), 99), sink.recv(99)


# ---- UDP and IPv6.

def datagram_socket(address=(HERE, 0), family=AF_INET):
    end = socket.socket(family, SOCK_DGRAM)
    end.bind(address)
    return end


def probe_datagrams():
    server, client = datagram_socket(("", 0)), socket.socket(type=SOCK_DGRAM)
    server.setsockopt(socket.IPPROTO_IP, 8, 1)  # IP_PKTINFO
    target = "127.0.0.9", server.getsockname()[1]
    for each in b"cut short", b"", b"peeked":
        client.sendto(each, target)
    data, control, flags, sender = server.recvmsg(3, 99)
    return [data, control, flags, sender == (HERE, client.getsockname()[1]), server.recv(9),
            server.recv(9, socket.MSG_PEEK), fcntl.ioctl(server, termios.FIONREAD, bytes(4)),
            outcome(client.send, b"x"), outcome(client.sendto, bytes(70_000), target)]


def probe_the_header_of_a_datagram():
    server, client = datagram_socket(), datagram_socket()
    for option in 12, socket.IP_RECVTOS:  # the first is IP_RECVTTL
        server.setsockopt(socket.IPPROTO_IP, option, 1)
    client.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 7)
    told = []
    for chosen, room in (b"", 99), (b"\2", 99), (b"\2", 24), (b"\2", 18), (b"\2\0", 0):
        control = [(socket.IPPROTO_IP, socket.IP_TOS, chosen)] * bool(chosen)
        told.append(outcome(client.sendmsg, [b"x"], control, 0, server.getsockname()))
        if room:
            told.append(server.recvmsg(1, room)[1:3])
    return told


def probe_a_connected_datagram_socket():
    ours, peer, stranger = datagram_socket(), datagram_socket(), datagram_socket()
    ours.connect(peer.getsockname())
    for sender, text in (stranger, b"stranger"), (peer, b"peer"):
        sender.sendto(text, ours.getsockname())
    heard = ours.recv(99)
    peer.close()
    return heard, ours.send(b"x"), events(ours, POLLERR), outcome(ours.recv, 9), events(ours)


def probe_many_messages():
    def messages(*buffers):
        vectors = [(ctypes.c_size_t * 2)(ctypes.addressof(each), 2) for each in buffers]
        fields = [field for each in vectors
                  for field in (0, 0, ctypes.addressof(each), 1, 0, 0, 0, 0)]
        return (ctypes.c_size_t * len(fields))(*fields), vectors

    receiver, sender = datagram_socket(), datagram_socket()
    sender.connect(receiver.getsockname())
    buffers = [ctypes.create_string_buffer(each, 2) for each in (b"ab", b"cd", b"", b"", b"")]
    out, into = messages(*buffers[:2]), messages(*buffers[2:])
    sent = checked(libc.sendmmsg(sender.fileno(), out[0], 2, 0))
    time.sleep(0.1)
    received = checked(libc.recvmmsg(receiver.fileno(), into[0], 3, socket.MSG_DONTWAIT, None))
    return sent, received, [each.value for each in buffers[2:]], into[0][7]


def probe_both_families_on_one_socket():
    def reach(only_v6, bound, host):
        with listening((socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, only_v6), address=(bound, 0),
                       family=AF_INET6) as listener:
            port = listener.getsockname()[1]
            if isinstance(dialler := outcome(socket.create_connection, (host, port)), str):
                return dialler
            accepted, peer = listener.accept()
            return accepted.getsockname()[0], peer[0], dialler.getsockname()[0]

    return [reach(only_v6, bound, host) for only_v6 in (0, 1) for bound in ("::", "::1")
            for host in ("::1", HERE)]


def probe_datagrams_of_ipv6():
    server, client = datagram_socket(("::", 0), AF_INET6), datagram_socket(("::1", 0), AF_INET6)
    port = server.getsockname()[1]
    client.sendto(b"six", ("::1", port))
    first = server.recvfrom(9)[1][0]
    datagram_socket().sendto(b"four", (HERE, port))
    return first, server.recvfrom(9)[1][0], outcome(datagram_socket, (HERE, port))


if __name__ == "__main__":
    run_probes(globals())
