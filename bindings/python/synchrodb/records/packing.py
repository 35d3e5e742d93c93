"""A test by value, for another process or for a store."""

from __future__ import annotations

import pickle

from ..backends.base import TestSpec


def pickled(value: object) -> bytes:
    """With what a notebook or a script defines, which other processes cannot import. Without
    cloudpickle, such code can only be named."""
    try:
        from ..guests.copying import copied
    except ImportError:
        return pickle.dumps(value)
    return copied(value)


def packed_test(test: TestSpec | None) -> bytes | None:
    """A test with the classes that a notebook or a script defines; empty: it cannot be packed."""
    if test is None:
        return None
    try:
        return pickled(test)
    except (pickle.PicklingError, TypeError, AttributeError):
        return b""


def unpacked_test(packed: bytes | None) -> TestSpec | None:
    """The test that `packed_test` was given; None if its code is not here."""
    try:
        return pickle.loads(packed) if packed else None
    except (pickle.UnpicklingError, ImportError, AttributeError):
        return None
