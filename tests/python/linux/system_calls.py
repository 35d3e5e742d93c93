"""Prints what many system calls do. The output must be the same on Linux and in the simulator."""

import ctypes
import errno
import fcntl
import mmap
import multiprocessing
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

libc = ctypes.CDLL(None, use_errno=True)


class Rang(Exception):
    pass


def ring(*_):
    raise Rang


def outcome(call, *arguments):
    try:
        return call(*arguments)
    except OSError as error:
        return errno.errorcode.get(error.errno, type(error).__name__)
    except Rang:
        return "interrupted"


def connected():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        client = socket.create_connection(listener.getsockname())
        server, address = listener.accept()
    assert address == client.getsockname() == server.getpeername()
    return client, server


def later(function, *arguments):
    timer = threading.Timer(0.02, function, arguments)
    timer.start()
    return timer


def half_close():
    client, server = connected()
    client.sendall(b"ask")
    client.shutdown(socket.SHUT_WR)
    heard = server.recv(9), server.recv(9)
    server.sendall(b"answer")
    server.close()
    return heard, outcome(client.send, b"more"), client.recv(9), client.recv(9)


def close_with_unread_input():
    client, server = connected()
    client.sendall(b"unread")
    select.select([server], [], [])
    server.close()
    return outcome(client.recv, 9), outcome(client.send, b"x")


def zero_linger():
    client, server = connected()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    server.close()
    return outcome(client.recv, 9)


def large_blocking_write():
    client, server = connected()
    sent = bytes(range(256)) * 40_000
    writer = threading.Thread(target=lambda: (client.sendall(sent), client.close()))
    writer.start()
    time.sleep(0.02)
    received = server.recv(1 << 20, socket.MSG_WAITALL)
    assert len(received) == 1 << 20
    received += b"".join(iter(lambda: server.recv(1 << 16), b""))
    writer.join()
    return received == sent


def full_buffers():
    client, server = connected()
    client.setblocking(False)
    total = 0
    while isinstance(sent := outcome(client.send, bytes(10_000)), int) and total < 1 << 27:
        total += sent
    return sent, len(server.recv(1))


def receive_all_and_timeout():
    client, server = connected()
    client.sendall(b"ab")
    timer = later(client.sendall, b"cd")
    whole = server.recv(4, socket.MSG_WAITALL)
    timer.join()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20_000))
    return whole, outcome(server.recv, 1)


def send_file():
    client, server = connected()
    with open(__file__, "rb") as file:
        os.sendfile(client.fileno(), file.fileno(), 3, 6)
        os.sendfile(client.fileno(), file.fileno(), None, 3)
        return server.recv(9, socket.MSG_WAITALL), file.tell()


def after_the_peers_end():
    client, server = connected()
    server.sendall(b"last")
    server.close()
    time.sleep(0.02)
    client.send(b"x")
    time.sleep(0.02)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return client.recv(9), client.recv(9), outcome(client.send, b"x"), client.getsockname()[0]


def shut_down_for_reading():
    client, server = connected()
    server.shutdown(socket.SHUT_RD)
    client.send(b"ignored")
    time.sleep(0.02)
    server.send(b"heard")
    return client.recv(9)


def shared_port_and_names():
    with socket.create_server(("127.0.0.1", 0), reuse_port=True) as first:
        socket.create_server(first.getsockname(), reuse_port=True).close()
        socket.create_connection(first.getsockname())
        first.accept()
    return socket.getaddrinfo("localhost", 1, socket.AF_INET, socket.SOCK_STREAM)[0][4]


def large_datagram():
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as receiver:
        receiver.bind("datagrams")
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(bytes(5000), "datagrams")
        return len(receiver.recv(9000))


def main_thread_takes_signals():
    results = []
    for number, cause in ((signal.SIGTERM, lambda: later(os.kill, os.getpid(), signal.SIGTERM)),
                          (signal.SIGCHLD, lambda: subprocess.Popen(["sleep", "0.05"]))):
        bystander = threading.Timer(99, print)
        bystander.start()
        before, began = signal.signal(number, ring), time.monotonic()
        results.append((outcome(lambda: (cause(), time.sleep(30))), time.monotonic() - began < 29))
        signal.signal(number, before)
        bystander.cancel()
        bystander.join()
    return results


def ports():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = listener.getsockname()
        taken = outcome(socket.socket().bind, address)
    return taken, outcome(socket.socket().connect, address), outcome(socket.socket().recv, 1)


def edge_triggered_accepts():
    listener = socket.create_server(("127.0.0.1", 0))
    epoll = select.epoll()
    epoll.register(listener, select.EPOLLIN | select.EPOLLET)
    seen = [len(epoll.poll(0.01))]
    for _ in range(2):
        with socket.create_connection(listener.getsockname()):
            seen += [len(epoll.poll(5)), len(epoll.poll(0.01))]
            listener.accept()[0].close()
    return seen


def named_unix_socket():
    listener, client = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
    listener.bind("socket")
    listener.listen()
    timer = later(client.connect, "socket")
    server = listener.accept()[0]
    timer.join()
    read_end, write_end = os.pipe()
    socket.send_fds(client, [b"x"], [write_end])
    os.write(socket.recv_fds(server, 1, 1)[1][0], b"passed")
    return os.read(read_end, 9)


def signals_interrupt():
    signal.signal(signal.SIGALRM, ring)
    silent, _ = os.pipe()
    lock = threading.Lock()
    lock.acquire()
    child = subprocess.Popen(["sleep", "100"])
    waits = [(time.sleep, 100), (os.read, silent, 1), (select.select, [silent], [], []),
             (select.epoll().poll,), (signal.pause,), (lock.acquire,), (os.waitpid, child.pid, 0),
             (socket.create_server(("127.0.0.1", 0)).accept,)]
    results = [outcome(lambda: (signal.setitimer(signal.ITIMER_REAL, 0.05), call(*arguments)))
               for call, *arguments in waits]
    child.kill()
    return results, child.wait()


def blocked_signals():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    nothing = signal.sigtimedwait([signal.SIGUSR1], 0.01)
    timer = later(os.kill, os.getpid(), signal.SIGUSR1)
    waited = signal.sigwait([signal.SIGUSR1])
    timer.join()
    descriptor = libc.signalfd(-1, struct.pack("Q120x", 1 << signal.SIGUSR1 - 1), 0)
    os.kill(os.getpid(), signal.SIGUSR1)
    return nothing, waited, os.read(descriptor, 128)[0]


def timer_descriptor():
    descriptor = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
    libc.timerfd_settime(descriptor, 0, struct.pack("4l", 0, 10**7, 0, 10**7), None)
    time.sleep(0.05)
    return struct.unpack("Q", os.read(descriptor, 8))[0] >= 4


def process_groups():
    family = subprocess.Popen(["sh", "-c", "sleep 100 & echo; wait"], stdout=subprocess.PIPE,
                              start_new_session=True)
    family.stdout.readline()
    os.killpg(family.pid, signal.SIGTERM)
    limited = subprocess.run(["timeout", "0.05", "sleep", "100"], check=False)
    crashed = subprocess.run([sys.executable, "-c", "import ctypes; ctypes.string_at(0)"],
                             check=False)
    return family.stdout.read(), family.wait(), limited.returncode, crashed.returncode


def process_pool():
    with multiprocessing.get_context("spawn").Pool(2) as pool:
        return pool.map(abs, range(-3, 0))


def locks():
    results = []
    for lock in (fcntl.flock, fcntl.lockf):
        with open("lock", "w") as held:
            lock(held, fcntl.LOCK_EX)
            if (child := os.fork()) == 0:
                with open("lock", "a") as wanted:
                    lock(wanted, fcntl.LOCK_EX)
                    wanted.write("second")
                os._exit(0)
            time.sleep(0.02)
            print("first", file=held, end=" ", flush=True)
            lock(held, fcntl.LOCK_UN)
            os.waitpid(child, 0)
        with open("lock") as file:
            results.append(file.read())
    return results


def files():
    os.makedirs("a/b")
    descriptor = os.open("a/b/file", os.O_CREAT | os.O_RDWR, 0o600)
    os.writev(descriptor, [b"one", b"two"])
    os.pwrite(descriptor, b"!", 1)
    os.posix_fallocate(descriptor, 0, 8)
    with mmap.mmap(descriptor, 8) as memory:
        memory[7:] = b"m"
        memory.flush()
    os.rename("a", "c")
    os.link("c/b/file", "link")
    with open("link", "ab") as appended:
        appended.write(b"end")
    return (os.lseek(descriptor, 0, os.SEEK_CUR), os.pread(descriptor, 99, 0),
            os.stat("link").st_nlink, outcome(os.rmdir, "c"), outcome(os.fsync, os.pipe()[0]),
            outcome(os.write, os.open("link", os.O_RDONLY), b"x"), outcome(os.write, 999, b"x"),
            libc.write(descriptor, 8, 1), errno.errorcode[ctypes.get_errno()])


if __name__ == "__main__":
    for check in (half_close, close_with_unread_input, zero_linger, large_blocking_write,
                  full_buffers, receive_all_and_timeout, send_file, after_the_peers_end,
                  shut_down_for_reading, shared_port_and_names, large_datagram, ports,
                  edge_triggered_accepts, named_unix_socket, main_thread_takes_signals,
                  signals_interrupt, blocked_signals, timer_descriptor, process_groups,
                  process_pool, locks, files):
        print(check.__name__, check(), flush=True)
