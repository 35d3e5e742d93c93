"""What calls make durable. `power.py act NAME` plays a scenario in an empty folder. After a loss of
power, `power.py check NAME` prints whether its change is kept or lost."""

import ctypes
import mmap
import os
import sys

from files import PUNCH, allocate, asynchronously, contents, exchange, file_with, give_name
from probing import libc, outcome

FAR = 40 << 20
OLD, NEW = b"old", b"new"
#: By name: what is done, how it shows, and whether both ext4 and XFS promise that it lasts.
SCENARIOS = {}


def scenario(shows, lasts):
    return lambda act: SCENARIOS.setdefault(act.__name__, (act, shows, lasts))


def is_new(name="data", offset=0):
    return lambda: os.path.isfile(name) and os.pread(os.open(name, os.O_RDONLY), 3, offset) == NEW


def exists(name):
    return lambda: os.path.lexists(name)


def prepare():
    os.mkdir("folder")
    for name in "data", "other", "folder/data":
        os.pwrite(file_with(OLD, name), OLD, FAR if name == "other" else 0)
    libc.syncfs(os.open(".", os.O_RDONLY))


def opened(name="data", flags=0):
    return os.open(name, os.O_RDWR | flags)


def written(name="data", offset=0, flags=0):
    os.pwrite(file := opened(name, flags), NEW, offset)
    return file


def mapped(name, offset=0):
    memory = mmap.mmap(opened(name), 0)
    memory[offset:offset + 3] = NEW
    return memory


def replaced(name="data"):
    """The file that has taken this name, and was synced before that."""
    os.fsync(file := file_with(NEW, f"{name}.tmp"))
    os.rename(f"{name}.tmp", name)
    return file


def sync_folder(name="."):
    os.fsync(os.open(name, os.O_RDONLY))


# ---- Contents.

@scenario(is_new(), lasts=False)
def write():
    written()


@scenario(is_new(), lasts=True)
def write_and_fdatasync():
    os.fdatasync(written())


@scenario(is_new(offset=3), lasts=True)
def append_and_fdatasync():
    os.fdatasync(written(offset=3))


@scenario(is_new(), lasts=False)
def fsync_of_another_file():
    written()
    os.fsync(written("other"))


@scenario(is_new(), lasts=True)
def msync():
    mapped("data").flush()


@scenario(is_new(), lasts=False)
def msync_of_another_file():
    written()
    mapped("other").flush()


@scenario(is_new(offset=3), lasts=False)
def append_and_msync_of_another_file():
    written(offset=3)
    mapped("other").flush()


@scenario(is_new(), lasts=False)
def msync_of_anonymous_memory():
    written()
    mmap.mmap(-1, 4096).flush()


@scenario(is_new("other", FAR), lasts=False)
def msync_of_another_range():
    memory = mapped("other", FAR)
    memory[:3] = NEW
    memory.flush(0, 4096)


@scenario(is_new(offset=8192), lasts=True)
def ftruncate_and_msync():
    os.ftruncate(opened(), 1 << 20)
    mapped("data", 8192).flush(8192, 4096)


@scenario(is_new(offset=3), lasts=True)
def append_with_o_dsync():
    written(offset=3, flags=os.O_DSYNC)


@scenario(is_new("other", FAR), lasts=False)
def o_dsync_of_another_range():
    written("other", FAR)
    written("other", flags=os.O_DSYNC)


@scenario(is_new(), lasts=True)
def rwf_dsync():
    os.pwritev(opened(), [NEW], 0, os.RWF_DSYNC)


@scenario(is_new(offset=3), lasts=False)
def append_and_sync_file_range():
    libc.sync_file_range(written(offset=3), ctypes.c_long(0), ctypes.c_long(0), 7)


@scenario(is_new(), lasts=False)
def aio():
    asynchronously(opened(), (1, bytearray(NEW), 0, 0))


@scenario(is_new(), lasts=True)
def aio_and_its_sync():
    asynchronously(opened(), (1, bytearray(NEW), 0, 0), (3, b"", 0, 0))


@scenario(is_new(), lasts=False)
def copy_file_range():
    os.copy_file_range(written("other"), opened(), 3)


@scenario(is_new(), lasts=True)
def splice_and_fdatasync():
    out, into = os.pipe()
    os.write(into, NEW)
    os.splice(out, file := opened(), 3)
    os.fdatasync(file)


@scenario(lambda: contents("data") == bytes(3), lasts=False)
def punch():
    allocate(opened(), PUNCH, 0, 3)


@scenario(lambda: contents("data") == bytes(3), lasts=True)
def punch_and_fdatasync():
    allocate(file := opened(), PUNCH, 0, 3)
    os.fdatasync(file)


@scenario(lambda: os.path.getsize("data") == 9999, lasts=True)
def fallocate_and_fdatasync():
    os.posix_fallocate(file := opened(), 0, 9999)
    os.fdatasync(file)


# ---- Names, modes and attributes.

@scenario(is_new("a/b/made"), lasts=True)
def create_in_new_folders_and_fsync():
    os.makedirs("a/b")
    os.fsync(file_with(NEW, "a/b/made"))


@scenario(exists("made"), lasts=True)
def create_and_fdatasync():
    os.fdatasync(file_with(b"", "made"))


@scenario(is_new(), lasts=False)
def rename():
    replaced()


@scenario(is_new(), lasts=True)
def rename_and_fsync():
    os.fsync(replaced())


@scenario(is_new(), lasts=False)
def rename_and_fdatasync():
    os.fdatasync(replaced())


@scenario(exists("segment"), lasts=False)
def rename_and_overwrite_and_fdatasync():
    os.rename("data", "segment")
    os.fdatasync(written("segment"))


@scenario(is_new("segment", 3), lasts=True)
def rename_and_append_and_fdatasync():
    os.rename("data", "segment")
    os.fdatasync(written("segment", 3))


@scenario(is_new("folder/data"), lasts=True)
def rename_and_sync_of_its_folder():
    replaced("folder/data")
    sync_folder("folder")


@scenario(is_new("folder/data"), lasts=False)
def rename_and_sync_of_another_folder():
    replaced("folder/data")
    sync_folder()


@scenario(exists("second"), lasts=True)
def link_and_fsync():
    os.link("data", "second")
    os.fsync(opened())


@scenario(lambda: os.path.isdir("data"), lasts=False)
def exchange_names():
    exchange("data", "folder")


@scenario(lambda: os.path.isdir("data") and os.path.isfile("folder"), lasts=True)
def exchange_names_and_sync_of_their_folder():
    exchange("data", "folder")
    sync_folder()


def unnamed_file(sync):
    os.write(file := os.open(".", os.O_TMPFILE | os.O_RDWR, 0o644), NEW)
    sync(file)
    give_name(file, "made")
    sync_folder()


@scenario(is_new("made"), lasts=True)
def o_tmpfile_and_fsync():
    unnamed_file(os.fsync)


@scenario(is_new("made"), lasts=False)
def o_tmpfile():
    unnamed_file(int)


@scenario(is_new("made"), lasts=True)
def o_tmpfile_mapped_before_its_link():
    os.ftruncate(file := os.open(".", os.O_TMPFILE | os.O_RDWR, 0o644), 3)
    memory = mmap.mmap(file, 3)
    give_name(file, "made")
    memory[:] = NEW
    os.fsync(file)


@scenario(is_new(), lasts=True)
def fsync_of_a_replaced_file():
    old = written()
    replaced()
    os.fsync(old)


@scenario(lambda: os.stat("data").st_mode & 0o777 == 0o600, lasts=False)
def chmod():
    os.chmod("data", 0o600)


@scenario(lambda: os.stat("data").st_mode & 0o777 == 0o600, lasts=True)
def chmod_and_fsync():
    os.chmod("data", 0o600)
    os.fsync(opened())


@scenario(lambda: outcome(os.getxattr, "data", "user.a") == NEW, lasts=False)
def setxattr():
    os.setxattr("data", "user.a", NEW)


@scenario(lambda: outcome(os.getxattr, "data", "user.a") == NEW, lasts=True)
def setxattr_and_fsync():
    os.setxattr("data", "user.a", NEW)
    os.fsync(opened())


if __name__ == "__main__":
    verb, name = sys.argv[1:]
    act, shows, _ = SCENARIOS[name]
    if verb == "act":
        prepare()
        act()
    else:
        print("kept" if shows() else "lost", flush=True)
