"""Hashes and ids of objects by their order of first use.

Python takes both from an object's address, which differs from run to run. So would the order of a
set of connections, and with it that of a library's commands, or the name of Celery's reply queue.
Under the supervisor addresses repeat, but only until a new file appears in a folder on `sys.path`:
Python lists these folders, and the names take up memory.
"""

from __future__ import annotations

import builtins
import concurrent.futures
import gc
import itertools
import sys
import threading
import weakref
from typing import Any

_by_address, _address = object.__hash__, id
#: Above every address, so that the id of no other object is the same.
_FIRST_ID = 1 << 56
_DEFINED_IN_PYTHON = 1 << 9
_numbers = itertools.count(1)
#: By the address of a living object: its number, and the reference that removes this entry.
_known: dict[int, tuple[int, Any]] = {}


def _number(instance: Any) -> int:
    """0 for an object that takes no weak reference."""
    address = _address(instance)
    if address not in _known:
        try:
            reference = weakref.ref(instance, lambda _: _known.pop(address, None))
        except TypeError:
            return 0
        _known[address] = next(_numbers), reference
    return _known[address][0]


def number_from(first: int) -> None:
    """The next object gets this number."""
    global _numbers
    _numbers = itertools.count(first)


def numbered_hash(instance: Any) -> int:
    """A `__hash__` that is the same in each run."""
    return _number(instance) or _by_address(instance)


def _numbered_id(instance: Any, /) -> int:
    number = type(instance).__flags__ & _DEFINED_IN_PYTHON and _number(instance)
    return _FIRST_ID + 16 * number if number else _address(instance)


def install() -> None:
    """Gives that hash to threads, to futures, and to every class that is defined from now on and
    has no hash of its own. Classes that exist already never look at `object` again."""
    gc.get_referents(vars(object))[0]["__hash__"] = numbered_hash
    getattr(sys, "_clear_internal_caches" if sys.version_info >= (3, 13) else "_clear_type_cache")()
    vars(builtins).update(id=_numbered_id)
    for existing in (threading.Thread, concurrent.futures.Future):
        setattr(existing, "__hash__", numbered_hash)


def install_for_real_threads() -> None:
    """`install`, in a process that keeps Python's own threads. A set of `threading` has the main
    thread under its former hash, and gevent looks it up there."""
    install()
    known = vars(threading)["_dangling"]
    threads = list(known)
    known.clear()
    known.update(threads)
