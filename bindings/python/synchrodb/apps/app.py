"""An application as a workload: programs and functions that talk to Redis."""

from __future__ import annotations

import ast
import functools
import inspect
import os
import pickle
import tokenize
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from .. import _core
from ..workloads.base import Workload


@dataclass(frozen=True)
class Program:
    """A Python file that runs as `python3 FILE ARGUMENTS…` would run it. It is read once.

    >>> from synchrodb.examples import own_cluster
    >>> Program(own_cluster.__file__, ["--verbose"]).arguments
    ('--verbose',)
    """

    path: str | os.PathLike[str]
    arguments: Sequence[str] = ()
    source: str = field(init=False, repr=False)
    #: The absolute path, as frames name it.
    file: str = field(init=False, repr=False)

    def __post_init__(self) -> None:
        path = os.fspath(self.path)
        if isinstance(self.arguments, str):
            raise TypeError("arguments: must be a list of texts, not one text")
        try:
            with tokenize.open(path) as file:
                source = file.read()
            compile(source, path, "exec", dont_inherit=True)
        except OSError as error:
            raise _core.InvalidInput(f"{path}: {error.strerror}") from None
        except (SyntaxError, ValueError) as error:
            raise _core.InvalidInput(f"{path}: is no Python program: {error}") from None
        vars(self).update(path=path, arguments=tuple(map(str, self.arguments)), source=source,
                          file=os.path.abspath(path))


#: What a process runs: a function without arguments, which may be `async`, or a Python file.
Entry = Callable[[], Any] | Program | str | os.PathLike[str]


@dataclass(frozen=True, kw_only=True)
class App(Workload):
    """A program that uses Redis, as a workload. It finds the cluster at `REDIS_URL`, or at
    localhost:6379. Its failed assertion, uncaught exception or deadlock is the violation.

    `setup` runs first, without faults. Then all `processes` run at once, under the faults, whose
    times count from this moment. `check` runs when they have ended and the cluster has healed.
    Each runs in a process of its own: they share only the cluster. Each of the three phases may
    take the test's `time_limit`.

    `cpu_limit`: seconds of CPU time that a process may use without waiting; then it counts as an
    endless loop. `debug`: the processes use the terminal, `breakpoint()` stops in pdb, and so does
    a failure.

    >>> import synchrodb as sdb
    >>> def count():
    ...     import redis
    ...     client = redis.Redis()
    ...     client.set("n", int(client.get("n") or 0) + 1)
    >>> def audit():
    ...     import redis
    ...     assert redis.Redis().get("n") == b"3", "lost update"
    >>> run = sdb.Test(workload=App(processes=[count] * 3, check=audit)).simulate(seed=1)
    >>> run.verdict, run.violated
    ('violation', 'app-assertion')
    """

    processes: Sequence[Entry]
    setup: Entry | None = None
    check: Entry | None = None
    name: str = "app"
    cpu_limit: float = 5.0
    debug: bool = False

    def __post_init__(self) -> None:
        if isinstance(self.processes, str) or not isinstance(self.processes, Sequence):
            raise TypeError("processes: must be a list of functions or files, not "
                            f"{type(self.processes).__name__}")
        if not 1 <= len(self.processes) <= 1_000:
            raise _core.InvalidInput(f"processes: {len(self.processes)} is outside 1 to 1,000")
        if not 0 < self.cpu_limit < 1e6:
            raise _core.InvalidInput(f"cpu_limit: {self.cpu_limit} is outside 0 to a million s")
        vars(self).update(
            processes=tuple(_checked(f"processes[{position}]", entry)
                            for position, entry in enumerate(self.processes)),
            setup=None if self.setup is None else _checked("setup", self.setup),
            check=None if self.check is None else _checked("check", self.check),
            clients=len(self.processes))

    def __repr__(self) -> str:
        parts = [f"processes=[{', '.join(map(name_of, self.processes))}]"]
        parts += [f"{phase}={name_of(entry)}" for phase in ("setup", "check")
                  if (entry := getattr(self, phase)) is not None]
        return f"App({', '.join(parts)})"


def _checked(argument: str, entry: Any) -> Entry:
    if isinstance(entry, (str, os.PathLike)):
        return Program(entry)
    if isinstance(entry, Program):
        return entry
    if not callable(entry):
        raise TypeError(f"{argument}: must be a function or a Python file, not "
                        f"{type(entry).__name__}")
    if inspect.isgeneratorfunction(entry) or inspect.isasyncgenfunction(entry):
        raise TypeError(f"{argument}: {name_of(entry)} is a generator, so calling it runs nothing")
    try:
        inspect.signature(entry).bind()
    except TypeError as error:
        raise TypeError(f"{argument}: {name_of(entry)} is called without arguments ({error}); "
                        "give them with functools.partial") from None
    except ValueError:
        pass  # it has no signature
    packed(entry)
    return entry


def _unwrapped(entry: Any) -> Any:
    return _unwrapped(entry.func) if isinstance(entry, functools.partial) else entry


def name_of(entry: Any) -> str:
    """What a process is called in explanations."""
    if isinstance(entry, Program):
        return os.path.basename(entry.file).removesuffix(".py")
    return str(getattr(_unwrapped(entry), "__name__", type(entry).__name__))


def entries_of(app: App) -> list[Any]:
    """All that an application runs."""
    return [entry for entry in (app.setup, *app.processes, app.check) if entry is not None]


def packed(entry: Any) -> tuple[Any, ...] | bytes:
    """An entry as its process gets it."""
    if isinstance(entry, Program):
        return entry.file, entry.source, entry.arguments
    import cloudpickle

    try:
        return bytes(cloudpickle.dumps(entry))
    except (pickle.PicklingError, TypeError, AttributeError) as error:
        raise _core.InvalidInput(
            f"{name_of(entry)}: cannot be sent to a process of its own ({error}). It uses an "
            "object such as a Redis client or a lock that was made outside it: make that inside "
            "the function, or in a module that it imports") from None


def libraries_of(app: App) -> tuple[str, ...]:
    """The modules that the application's files import. They are loaded once for all its runs."""
    names: set[str] = set()
    for entry in entries_of(app):
        code = getattr(_unwrapped(entry), "__code__", None)
        if isinstance(entry, Program):
            names |= _imports(entry.source)
        elif code is not None:
            names |= _imports_of_file(code.co_filename)
    return tuple(sorted(name for name in names if name.partition(".")[0] != "synchrodb"))


@functools.cache
def _imports_of_file(path: str) -> frozenset[str]:
    try:
        with tokenize.open(path) as file:
            return _imports(file.read())
    except (OSError, SyntaxError, ValueError):  # a notebook's cell has no file
        return frozenset()


@functools.cache
def _imports(source: str) -> frozenset[str]:
    names: set[str] = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names.update(alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            names.add(node.module)
    return frozenset(names)
