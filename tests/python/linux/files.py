"""Probes of files, which give the same on ext4 and on XFS."""

import ctypes
import mmap
import os
import resource
import signal
import struct

from probing import checked, libc, outcome, run_probes

AT_CWD, AT_FOLLOW, EXCHANGE = -100, 0x400, 2
PUNCH, ZERO = 3, 0x10
IO_SETUP, IO_DESTROY, IO_GETEVENTS, IO_SUBMIT = 206, 207, 208, 209


def file_with(data, name="file", flags=0):
    file = os.open(name, os.O_RDWR | os.O_CREAT | flags, 0o644)
    os.write(file, data)
    return file


def contents(name):
    with open(name, "rb") as file:
        return file.read()


def allocate(file, mode, offset, length):
    return checked(libc.fallocate(file, mode, ctypes.c_long(offset), ctypes.c_long(length)))


def exchange(one, other):
    return checked(libc.renameat2(AT_CWD, one.encode(), AT_CWD, other.encode(), EXCHANGE))


def give_name(file, name):
    link = b"/proc/self/fd/%d" % file
    return checked(libc.linkat(AT_CWD, link, AT_CWD, name.encode(), AT_FOLLOW))


def asynchronously(file, *requests, bell=None):
    """Submits each (operation, buffer, offset, flags) and waits for it; the results."""
    context, results = ctypes.c_ulong(), []
    assert libc.syscall(IO_SETUP, 4, ctypes.byref(context)) == 0
    for operation, buffer, offset, flags in requests:
        address = ctypes.addressof(ctypes.c_char.from_buffer(buffer)) if buffer else 0
        request = ctypes.create_string_buffer(struct.pack(
            "QIIHhIQQqQII", 7, 0, flags, operation, 0, file, address, len(buffer), offset, 0,
            bell is not None, bell or 0))
        event = (ctypes.c_long * 4)()
        submitted = checked(libc.syscall(IO_SUBMIT, context, ctypes.c_long(1),
                                         ctypes.byref(ctypes.c_void_p(ctypes.addressof(request)))))
        if submitted == 1:
            libc.syscall(IO_GETEVENTS, context, ctypes.c_long(1), ctypes.c_long(1), event, None)
        results.append((submitted, event[0], event[2]))
    return results, checked(libc.syscall(IO_DESTROY, context))


def probe_holes():
    file = file_with(b"0123456789")
    return [allocate(file, PUNCH, 1, 2), allocate(file, PUNCH, 9, 5), contents("file"),
            allocate(file, ZERO, 7, 5), contents("file"), allocate(file, PUNCH, 0, 0)]


def probe_exchanging_names():
    file_with(b"a file", "one")
    os.mkdir("two")
    return exchange("one", "two"), os.path.isdir("one"), contents("two"), exchange("one", "none")


def probe_a_file_without_a_name():
    file = os.open(".", os.O_TMPFILE | os.O_RDWR, 0o600)
    os.write(file, b"before, ")
    listed, named = os.listdir(), give_name(file, "named")
    os.write(file, b"after")
    return listed, named, contents("named"), os.fsync(file)


def probe_attributes():
    file = file_with(b"")
    os.setxattr(file, "user.epoch", b"7")
    os.link("file", "link")
    return [os.getxattr("link", "user.epoch"),
            [name for name in os.listxattr(file) if name.startswith("user.")],
            outcome(os.setxattr, file, "user.epoch", b"8", os.XATTR_CREATE),
            outcome(os.setxattr, file, "user.other", b"8", os.XATTR_REPLACE),
            os.removexattr(file, "user.epoch"), outcome(os.getxattr, file, "user.epoch")]


def probe_copies():
    source, target, (out, into) = file_with(b"0123456789"), file_with(b"..", "copy"), os.pipe()
    return [os.copy_file_range(source, target, 3, 1), os.sendfile(target, source, 8, 9),
            os.copy_file_range(source, target, 3), os.splice(source, into, 4, 0),
            os.splice(out, target, 2, None, 0), os.read(out, 9), contents("copy"),
            os.lseek(target, 0, os.SEEK_CUR), outcome(os.splice, source, target, 1),
            outcome(os.copy_file_range, source, source, 5, 0, 2),
            outcome(os.copy_file_range, source, os.open("copy", os.O_WRONLY | os.O_APPEND), 1, 0)]


def probe_flags_of_one_transfer():
    file, buffer = file_with(b"abc"), bytearray(9)
    return [os.pwritev(file, [b"d", b"e"], 0, os.RWF_APPEND),
            os.pwritev(file, [b"A"], 0, os.RWF_DSYNC),
            os.preadv(file, [buffer], 1, os.RWF_NOWAIT), buffer, os.lseek(file, 0, os.SEEK_CUR)]


def probe_direct_transfers_are_aligned():
    file, page = file_with(b"", flags=os.O_DIRECT), mmap.mmap(-1, 4096)
    return [os.pwrite(file, page, 4096), outcome(os.pwrite, file, page, 1),
            outcome(os.write, file, memoryview(page)[:100]), outcome(os.pread, file, 100, 4096),
            os.preadv(file, [page], 4096)]


def probe_kernel_aio():
    file, bell, page = file_with(b"", flags=os.O_DIRECT), os.eventfd(0), mmap.mmap(-1, 4096)
    page[:3], read = b"aio", mmap.mmap(-1, 8192)
    results = asynchronously(file, (1, page, 0, os.RWF_DSYNC), (3, b"", 0, 0), (0, read, 0, 0),
                             (1, page, 3, 0), bell=bell)
    return results, read[:4], os.eventfd_read(bell)


def probe_the_limit_of_sizes():
    signals, file = [], file_with(b"")
    signal.signal(signal.SIGXFSZ, lambda number, _: signals.append(number))
    resource.setrlimit(resource.RLIMIT_FSIZE, (5, resource.RLIM_INFINITY))
    return [os.write(file, bytes(9)), outcome(os.write, file, b"x"),
            outcome(os.ftruncate, file, 9), signals]


def probe_bad_syncs():
    return [checked(libc.msync(ctypes.c_void_p(address), 4096, mmap.MAP_SHARED * 4))
            for address in (8192, 8193)], outcome(os.fsync, os.pipe()[0])


def probe_a_long_listing():
    names = [f"{number:04}{'-' * 60}" for number in range(600)]
    for name in names:
        os.close(file_with(b"", name))
    listed = []
    for entry in os.scandir():
        listed.append((entry.name, entry.inode() == os.stat(entry).st_ino))
        os.remove(entry)
    return sorted(listed) == [(name, True) for name in names], os.listdir()


def probe_times():
    file_with(b"")
    os.symlink("file", "link")
    os.utime("file", ns=(-1_500_000_000, 2_000_000_001))
    os.utime("link", (3, 4), follow_symlinks=False)
    return os.stat("link").st_atime_ns, os.stat("link").st_mtime_ns, os.lstat("link").st_mtime


def probe_the_wrong_end_of_a_pipe():
    out, into = os.pipe()
    return outcome(os.write, out, b"x"), outcome(os.read, into, 1)


if __name__ == "__main__":
    run_probes(globals())
