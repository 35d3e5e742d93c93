"""Python values on their way between the tester and one of its agents."""

from __future__ import annotations

import contextlib
import io
import pickle
import sys
import threading
from collections.abc import Iterable, Iterator
from types import ModuleType
from typing import Any

import cloudpickle

from ..guests.copying import Copier
from ..guests.python import frames

#: What pickling raises for a value that cannot leave its process, such as a socket or a lock.
UNPICKLABLE = (pickle.PicklingError, TypeError, AttributeError, ValueError, RecursionError)
_HEADER = 4
#: It marks a message without shared objects. No pickle begins with it.
_PLAIN = b"\0"
_registry = threading.Lock()


def own_modules(code: Iterable[Any]) -> list[ModuleType]:
    """The user's modules that define these classes, their bases, and these functions."""
    names = dict.fromkeys(getattr(part, "__module__", "") for each in code
                          for part in getattr(each, "__mro__", [each]))
    modules = (sys.modules.get(name) for name in names if name.partition(".")[0] != "synchrodb")
    return [module for module in modules
            if module and (file := getattr(module, "__file__", None)) and frames.is_own(file)]


@contextlib.contextmanager
def _by_value(modules: Iterable[ModuleType]) -> Iterator[None]:
    with _registry, contextlib.ExitStack() as stack:
        for module in modules:
            if module.__name__ not in cloudpickle.cloudpickle.list_registry_pickle_by_value():
                cloudpickle.register_pickle_by_value(module)
                stack.callback(cloudpickle.unregister_pickle_by_value, module)
        yield


class _NotPlain(Exception):
    pass


class _PlainPickler(pickle.Pickler):
    """Takes only built-in values and the testbed's own tuples, such as a call and its outcome. It
    is several times as fast, since no Python code looks at the built-in ones."""

    def reducer_override(self, value: Any) -> Any:
        kind = value if isinstance(value, type) else type(value)
        if kind.__module__.startswith("synchrodb.") and issubclass(kind, (tuple, str)):
            return NotImplemented
        raise _NotPlain


class Codec:
    """One side's. Instances that both sides have travel as numbers, and so keep their identity.

    The code of `modules` is copied, since an agent may be unable to import them, and importing a
    script would run it.

    >>> tester, agent = Codec(), Codec()
    >>> shared = ValueError()
    >>> copy = agent.loads(tester.dumps(shared, share=[shared]))
    >>> tester.loads(agent.dumps({"it": copy}))["it"] is shared
    True
    """

    def __init__(self, modules: Iterable[ModuleType] = ()) -> None:
        self.modules = list(modules)
        self._shared: list[Any] = []
        self._numbers: dict[int, int] = {}

    def dumps(self, value: Any, share: Iterable[Any] | None = None) -> bytes:
        """With `share`, which only the tester gives, both sides have these objects and the user's
        classes from now on."""
        if not share:
            with contextlib.suppress(_NotPlain):
                _PlainPickler(file := io.BytesIO(), pickle.HIGHEST_PROTOCOL).dump(value)
                return _PLAIN + file.getvalue()
        file, new = io.BytesIO(), list(share or ())
        names = {"__main__", *(module.__name__ for module in self.modules)}

        def number(each: Any) -> int | None:
            known = self._numbers.get(id(each))
            if (known is None and share is not None and isinstance(each, type)
                    and (each.__module__ in names or "<locals>" in each.__qualname__)):
                new.append(each)
            return known

        pickler = Copier(file, pickle.HIGHEST_PROTOCOL)
        pickler.persistent_id = number
        with _by_value(self.modules):
            pickler.dump(value)
            added = list({id(each): each for each in new}.values())
            pickler.dump(added)
        self._add(added)
        return file.getvalue()

    def loads(self, data: bytes) -> Any:
        """The value that the other side has sent."""
        if data.startswith(_PLAIN):
            return pickle.loads(data[1:])
        unpickler = pickle.Unpickler(io.BytesIO(data))
        setattr(unpickler, "persistent_load", self._shared.__getitem__)
        value = unpickler.load()
        self._add(unpickler.load())
        return value

    def _add(self, objects: list[Any]) -> None:
        for each in objects:
            self._numbers[id(each)] = len(self._shared)
            self._shared.append(each)


def framed(message: bytes) -> bytes:
    """A message as it travels on a connection."""
    return len(message).to_bytes(_HEADER, "little") + message


def take_frames(received: bytearray) -> Iterator[bytes]:
    """Takes the complete messages from the front of a connection's bytes.

    >>> list(take_frames(bytearray(framed(b"one") + framed(b"two")[:-1])))
    [b'one']
    """
    while len(received) >= (end := _HEADER + int.from_bytes(received[:_HEADER], "little")):
        message = bytes(received[_HEADER:end])
        del received[:end]
        yield message
