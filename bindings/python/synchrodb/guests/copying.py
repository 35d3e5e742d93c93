"""Copies the user's functions and objects for a process of their own."""

from __future__ import annotations

import io
import random
from typing import Any

import cloudpickle


class Copier(cloudpickle.CloudPickler):  # type: ignore[misc]
    """After `from random import choice`, a function holds the tester's own generator. Its copy gets
    that of its process, which the seed decides."""

    def reducer_override(self, value: Any) -> Any:
        if value is vars(random)["_inst"]:
            return getattr, (random, "_inst")
        return super().reducer_override(value)


def copied(value: Any) -> bytes:
    """What `pickle.loads` takes."""
    Copier(file := io.BytesIO()).dump(value)
    return file.getvalue()
