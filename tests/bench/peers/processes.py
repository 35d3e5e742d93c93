"""Where the programs are, and what the machine withholds from them."""

import os
import shutil
from pathlib import Path


class PeerError(Exception):
    """What stands in the way, in words for the user."""


def find_binary(name, remedy):
    """The full path of a program: a path, or a name looked up in PATH and the folders of servers."""
    found = shutil.which(name, path=os.environ.get("PATH", "") + ":/usr/sbin:/usr/local/sbin")
    if not found:
        raise PeerError(f"{name}: no such program; {remedy}")
    return str(Path(found).resolve(strict=True).parent / Path(found).name)


def stolen_share(before: str, after: str) -> float:
    """Of the time that the cores had work, the share for which a hypervisor withheld them, between two
    readings of /proc/stat."""
    user, nice, system, _idle, _iowait, irq, softirq, steal = (
        int(new) - int(old) for old, new in zip(before.split()[1:9], after.split()[1:9]))
    return steal / max(user + nice + system + irq + softirq + steal, 1)
