"""The names of a program's functions and lines, for explanations and for gdb."""

from __future__ import annotations

import functools
import os
import subprocess
import tempfile
from pathlib import Path

from . import traced


def _output(*words: object, given: bytes = b"") -> bytes:
    """Empty if the command fails, or if binutils are not installed."""
    try:
        return subprocess.run([str(each) for each in words], input=given, check=True,
                              capture_output=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return b""


def go_symbols(program: str, folder: Path, only: int | None = None) -> Path | None:
    """Makes a file with the names, lines and frames of a stripped Go program, from the table that
    its runtime keeps. None: it is another program. `only`: of just the function at this address."""
    if b"debug_info" in _output("readelf", "--section-headers", "--wide", program):
        return None
    source = _output(traced.supervisor_path(), "--go-symbols", program, *[only] * bool(only))
    if not source:
        return None
    assembled, linked = folder / "symbols.o", folder / "symbols"
    _output("as", "-o", assembled, given=source)
    _output("ld", f"-Ttext={source.split(maxsplit=2)[1].decode()}", "-o", linked, assembled)
    return linked if linked.exists() else None


def short_site(site: str) -> str:
    """A site as a plan names it.

    >>> short_site("/usr/bin/etcd+0x4a3f20")
    'etcd+0x4a3f20'
    """
    return os.path.basename(site)


@functools.cache
def describe_site(site: str) -> str:
    """Such as `in add at counter.c:12 (counter+0x11d3)`, as far as the program has symbols.

    >>> describe_site("/nowhere/counter+0x11d3")
    'at counter+0x11d3'
    """
    program, _, address = site.rpartition("+")
    with tempfile.TemporaryDirectory() as folder:
        symbols = go_symbols(program, Path(folder), int(address, 16)) or program
        said = _output("addr2line", "--functions", "--demangle", "--inlines", "-e", symbols,
                       address).decode(errors="replace").splitlines()
    # Of inlined functions, the outermost is most likely the user's.
    function, line = said[-2:] or ("", "?")
    if "?" not in line.rpartition(":")[2]:
        return f"in {function} at {os.path.basename(line.split(' (')[0])} ({short_site(site)})"
    function = _symbol_at(program, int(address, 16))
    return f"in {function} ({short_site(site)})" if function else f"at {short_site(site)}"


def _symbol_at(program: str, address: int) -> str:
    """addr2line would name the nearest symbol, even if it ends before the address."""
    for table in ((), ("--dynamic",)):
        for line in _output("nm", "--print-size", "--demangle", *table, program).splitlines():
            match line.decode(errors="replace").split(maxsplit=3):
                case [begin, size, "T" | "t" | "W" | "w", name]:
                    if 0 <= address - int(begin, 16) < int(size, 16):
                        return name
    return ""
