"""Values in words that are the same in every process."""

from __future__ import annotations

import re
from typing import Any


def described(value: Any) -> str:
    """`repr(value)` without the addresses of objects that have no words of their own.

    >>> class Mine:
    ...     pass
    >>> described([Mine(), 3]) == described([Mine(), 3])
    True
    """
    return re.sub(r" at 0x[0-9a-f]+", "", repr(value))


def is_ours(code: Any) -> bool:
    """Whether a class, a function, or the class of an object comes with this package.

    >>> from synchrodb import workloads
    >>> is_ours(workloads.bank()), is_ours(len)
    (True, False)
    """
    module = getattr(code, "__module__", None) or type(code).__module__
    return module.partition(".")[0] == "synchrodb"
