"""Probes of signals, clocks, locks and terminals, and of what tools learn from /proc."""

import ctypes
import errno
import fcntl
import mmap
import os
import pty
import select
import signal
import socket
import struct
import subprocess
import termios
import threading
import time
import tty
from signal import SIGCHLD, SIGUSR1, SIGUSR2

from probing import checked, child, events, libc, outcome, run_probes, status_of


def signal_file(*signals, flags=os.O_NONBLOCK):
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    mask = ctypes.c_ulong(sum(1 << each - 1 for each in signals))
    return libc.signalfd(-1, ctypes.byref(mask), flags)


def records_of(file):
    """The signal, the code, the sender and the status of each."""
    data = outcome(os.read, file, 1024)
    return data if isinstance(data, str) else list(struct.iter_unpack("I4xiI24xi84x", data))


def probe_signalfd_merges_signals():
    one, other = signal_file(SIGUSR1), signal_file(SIGUSR2)
    for each in SIGUSR1, SIGUSR1:
        os.kill(os.getpid(), each)
    return [events(one), events(other), records_of(one) == [(SIGUSR1, 0, os.getpid(), 0)],
            records_of(one), events(one), signal.sigpending()]


def probe_signalfd_tells_of_a_child():
    file, watch = signal_file(SIGCHLD, flags=0), select.epoll()
    watch.register(file, select.EPOLLIN)
    pid = child(lambda: 7, after=0.05)
    return [len(watch.poll(30)), records_of(file) == [(SIGCHLD, os.CLD_EXITED, pid, 7)],
            watch.poll(0)]


def probe_signalfd_of_a_parent():
    file = signal_file(SIGUSR1, flags=0)
    pid = child(lambda: records_of(file)[0][0])
    os.kill(pid, SIGUSR1)
    return status_of(pid), events(file)


def probe_signalfd_leaves_unblocked_signals():
    file, handled = signal_file(SIGUSR1), []
    signal.signal(SIGUSR1, lambda number, _: handled.append(number))
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [SIGUSR1])
    signal.raise_signal(SIGUSR1)
    return handled, records_of(file)


def probe_stopping_a_child():
    pid, seen = child(lambda: time.sleep(99)), []
    for each, option in (signal.SIGSTOP, os.WUNTRACED), (signal.SIGCONT, os.WCONTINUED):
        os.kill(pid, each)
        seen += [os.waitid(os.P_PID, pid, option | os.WNOWAIT)[3:], os.waitpid(pid, option)[1],
                 os.waitpid(pid, option | os.WNOHANG)]
    return seen


def probe_pidfd():
    file = os.pidfd_open(child(lambda: time.sleep(99)))
    before = events(file)
    signal.pidfd_send_signal(file, signal.SIGTERM)
    return [before, events(file, select.POLLIN), os.waitid(os.P_PIDFD, file, os.WEXITED)[3:],
            outcome(signal.pidfd_send_signal, file, 0)]


# ---- Clocks.

def probe_timerfd():
    file = libc.timerfd_create(time.CLOCK_MONOTONIC, os.O_NONBLOCK)
    buffers = [bytearray(4), bytearray(9)]
    idle = events(file), outcome(os.read, file, 8)
    libc.timerfd_settime(file, 0, (ctypes.c_long * 4)(0, 0, 0, 10**7), None)
    return [idle, events(file, select.POLLIN), outcome(os.read, file, 4), os.readv(file, buffers),
            buffers, events(file)]


def probe_cpu_clocks_do_not_count_sleep():
    clocks = (time.CLOCK_PROCESS_CPUTIME_ID, time.CLOCK_THREAD_CPUTIME_ID,
              time.pthread_getcpuclockid(threading.get_ident()))
    before = [time.clock_gettime(each) for each in clocks]
    time.sleep(0.5)
    used = [time.clock_gettime(each) - then for each, then in zip(clocks, before, strict=True)]
    return [0 < each < 0.25 for each in used], outcome(time.clock_gettime, 99)


def probe_a_timer_of_cpu_time():
    rang = []
    signal.signal(signal.SIGPROF, lambda number, _: rang.append(number))
    signal.setitimer(signal.ITIMER_PROF, 0.02)
    time.sleep(0.1)
    asleep = list(rang)
    while not rang:
        time.monotonic()
    return asleep, rang


# ---- Locks.

def probe_a_mutex_that_inherits_priority():
    memory, attributes = mmap.mmap(-1, 4096), ctypes.create_string_buffer(16)
    mutex = ctypes.byref(ctypes.c_char.from_buffer(memory))
    libc.pthread_mutexattr_init(attributes)
    for name in "pshared", "robust", "protocol":
        getattr(libc, f"pthread_mutexattr_set{name}")(attributes, 1)
    made = libc.pthread_mutex_init(mutex, attributes), libc.pthread_mutex_lock(mutex)
    tried = status_of(child(lambda: libc.pthread_mutex_trylock(mutex)))
    waiter = child(lambda: libc.pthread_mutex_lock(mutex))  # it ends with the mutex
    time.sleep(0.1)
    libc.pthread_mutex_unlock(mutex)
    return made, tried, status_of(waiter), errno.errorcode[libc.pthread_mutex_lock(mutex)]


def probe_semaphores():
    def change(by, flags=0, seconds=30):
        return checked(libc.semtimedop(group, struct.pack("Hhh", 0, by, flags), 1,
                                       struct.pack("ll", 0, 10**7) if seconds == 0 else None))

    at_once, undo, get_value, remove = 0o4000, 0x1000, 12, 0
    group = libc.semget(0, 1, 0o600)
    seen = [change(-1, at_once), change(-1, seconds=0)]
    waiter = child(lambda: change(-2, undo))
    seen += [change(1), change(1), status_of(waiter), libc.semctl(group, 0, get_value)]
    return seen, libc.semctl(group, 0, remove), change(1)


def probe_a_deadlock_of_record_locks():
    def lock_both(first, second, ready, go):
        fcntl.lockf(file, fcntl.LOCK_EX, 1, first)
        os.write(ready, b"x")
        os.read(go, 1)
        return outcome(fcntl.lockf, file, fcntl.LOCK_EX, 1, second) is not None

    file, one, other = os.open("locks", os.O_RDWR | os.O_CREAT), os.pipe(), os.pipe()
    both = [child(lambda: lock_both(0, 1, one[1], other[0])),
            child(lambda: lock_both(1, 0, other[1], one[0]))]
    return sorted(map(status_of, both))


# ---- Terminals.

def read_until(file, end):
    text = b""
    while end not in text and isinstance(more := outcome(os.read, file, 999), bytes):
        text += more
    return text


def probe_a_terminal_edits_lines():
    master, slave = os.openpty()
    os.write(master, b"typo\x7f\x7f\x7fwo\nmore")
    line, echo = os.read(slave, 99), read_until(master, b"more")
    tty.setraw(slave, termios.TCSAFLUSH)
    os.write(slave, b"raw\n")
    os.close(slave)
    return line, echo, read_until(master, b"never")


def probe_a_terminal_sends_signals():
    pid, master = pty.fork()
    if pid == 0:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        os.execvp("sh", ["sh", "-c", "echo ready >/dev/tty; exec sleep 99"])
    text = read_until(master, b"\n")
    time.sleep(0.2)
    os.write(master, b"\x03")
    return text, status_of(pid)


# ---- /proc and /sys.

def printed_by(*command):
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def probe_ps():
    sleeper, ended = subprocess.Popen(["sleep", "99"]), child(int)
    os.waitid(os.P_PID, ended, os.WEXITED | os.WNOWAIT)
    while "S" not in printed_by("ps", "-o", "state=", "-p", str(sleeper.pid)):
        time.sleep(0.01)
    lines = printed_by("ps", "-o", "state=,nlwp=,comm=", "--ppid", str(os.getpid())).splitlines()
    sleepers = printed_by("pgrep", "-P", str(os.getpid()), "-c", "sleep")
    return [line.split() for line in lines], sleepers


def probe_ss():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        with socket.create_connection(("127.0.0.1", port)), listener.accept()[0]:
            lines = printed_by("ss", "-Htanp", f"sport = :{port}").splitlines()
    return sorted((line.split()[0], f"pid={os.getpid()}," in line) for line in lines)


def probe_psutil():
    import psutil

    own, sleeper = psutil.Process(), subprocess.Popen(["sleep", "99"])
    with socket.create_server(("127.0.0.1", 0)) as listener, open("open", "w"), \
            socket.socket(type=socket.SOCK_DGRAM) as datagrams, \
            socket.socket(socket.AF_UNIX) as unix:
        datagrams.bind(listener.getsockname())
        unix.bind("unix")
        sockets = sorted((each.family.name, each.type.name, each.status)
                         for each in own.connections("all") if each.laddr)
        files = [os.path.basename(each.path) for each in own.open_files()]
    children = [(each.pid == sleeper.pid, each.cmdline()) for each in own.children()]
    sizes = [own.memory_info().rss, psutil.cpu_count(), psutil.virtual_memory().total,
             psutil.disk_usage(".").free]
    return [sockets, "open" in files, children, own.num_threads(), min(sizes) > 0,
            -9 < time.time() - own.create_time() < 100]


def probe_files_that_runtimes_read():
    paths = ["/sys/devices/system/cpu/possible", "/sys/devices/system/cpu/online", "/proc/mounts",
             "/proc/sys/kernel/random/boot_id", "/proc/sys/net/core/somaxconn",
             "/proc/self/mountinfo"]
    folder = os.open("/proc/self", os.O_RDONLY)
    status = os.read(os.open("status", os.O_RDONLY, dir_fd=folder), 9999)
    return [os.access(each, os.R_OK) and os.path.isfile(each) and bool(open(each).read())
            for each in paths], b"TracerPid:\t0\n" in status, os.path.isdir("/proc/sys/kernel")


def probe_priorities():
    before = os.getpriority(os.PRIO_PROCESS, 0)
    return [status_of(child(lambda: os.nice(1) == min(before + 1, 19))),
            outcome(os.sched_setaffinity, 0, []), outcome(os.sched_getaffinity, 4_000_000),
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0)), os.sched_getscheduler(0)]


if __name__ == "__main__":
    run_probes(globals())
