"""Shifts the wall clock of a running server that reads it through the C library.

A preloaded library adds the nanoseconds in a mapped file to CLOCK_REALTIME. libfaketime cannot do
this job: Debian's Redis, which uses jemalloc, hangs with it. This library calls neither dlsym
nor malloc. Programs in Go and static binaries bypass it.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import struct
import subprocess
from collections.abc import Iterable
from pathlib import Path

from .. import _core

_OFFSET_FILE = "clock-offset"
_SOURCE = r"""
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* offset;

__attribute__((constructor)) static void map_offset(void) {
  const char* path = getenv("SYNCHRODB_CLOCK_OFFSET");
  int file = path ? open(path, O_RDONLY) : -1;
  if (file < 0) return;
  void* mapped = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
  if (mapped != MAP_FAILED) offset = mapped;
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (syscall(SYS_clock_gettime, clock, now) != 0) return -1;
  if (offset && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
    int64_t shifted = now->tv_sec * 1000000000 + now->tv_nsec + *offset;
    if (shifted < 0) shifted = 0;
    now->tv_sec = shifted / 1000000000;
    now->tv_nsec = shifted % 1000000000;
  }
  return 0;
}

int gettimeofday(struct timeval* now, void* zone) {
  struct timespec exact;
  if (clock_gettime(CLOCK_REALTIME, &exact) != 0) return -1;
  now->tv_sec = exact.tv_sec;
  now->tv_usec = exact.tv_nsec / 1000;
  return zone ? syscall(SYS_gettimeofday, NULL, zone) : 0;
}

time_t time(time_t* result) {
  struct timespec exact;
  if (clock_gettime(CLOCK_REALTIME, &exact) != 0) return -1;
  if (result) *result = exact.tv_sec;
  return exact.tv_sec;
}
"""


def build(folder: Path) -> Path:
    """Compiles the library into a folder. `Unsupported` says why it cannot."""
    compiler = shutil.which("cc")
    if compiler is None:
        raise _core.Unsupported("shifting a clock needs a C compiler, and PATH has no cc")
    library = folder / "clock-shift.so"
    done = subprocess.run([compiler, "-shared", "-fPIC", "-x", "c", "-", "-o", library],
                          input=_SOURCE, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise _core.Unsupported(f"cc cannot build the clock library: {done.stderr[-500:]}")
    return library


def environment(library: Path, folder: Path) -> dict[str, str]:
    """The variables for a server that starts in `folder`. An offset that was set there stays."""
    if not (folder / _OFFSET_FILE).exists():
        set_offset(folder, 0)
    # A relative path, since LD_PRELOAD cannot hold one with a space or a colon.
    preloaded = [os.path.relpath(library, folder), os.environ.get("LD_PRELOAD", "")]
    return {"LD_PRELOAD": " ".join(preloaded).strip(),
            "SYNCHRODB_CLOCK_OFFSET": str(folder / _OFFSET_FILE)}


def set_offset(folder: Path, nanoseconds: int) -> None:
    """Takes effect at once."""
    file = os.open(folder / _OFFSET_FILE, os.O_WRONLY | os.O_CREAT, 0o600)  # mapped: never truncate
    try:
        os.write(file, struct.pack("=q", nanoseconds))
    finally:
        os.close(file)


def is_loaded(pids: Iterable[int]) -> bool:
    """Whether every one of these processes that still runs has the library at work."""
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            maps = Path(f"/proc/{pid}/maps").read_bytes()
            if maps and f"/{_OFFSET_FILE}\n".encode() not in maps:
                return False
    return True
