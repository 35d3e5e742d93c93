"""Python files and functions that run in processes of their own."""

from __future__ import annotations

import ast
import functools
import inspect
import os
import pickle
import re
import shlex
import shutil
import tokenize
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from .. import _core

#: The argument after which a command such as `node worker.js` is named.
_SCRIPT = re.compile(r"[\w./-]+\.(?:[cm]?js|ts|py|rb|php|pl|lua|sh|jar)")


@dataclass(frozen=True, init=False)
class Program:
    """A Python file that runs as `python3 FILE ARGUMENTS…` would run it, and is read once; or any
    other command, which runs under the supervisor. Its arguments are a list, or single texts.

    >>> from synchrodb.examples import own_cluster
    >>> Program(own_cluster.__file__, ["--verbose"]).arguments
    ('--verbose',)
    >>> Program("sh", "-c", "redis-cli ping").command[1:]
    ('-c', 'redis-cli ping')
    """

    path: str | os.PathLike[str]
    arguments: Sequence[str] = ()
    source: str = field(init=False, repr=False)
    #: The absolute path, as frames name it.
    file: str = field(init=False, repr=False)
    #: Empty for a Python file.
    command: tuple[str, ...] = field(init=False, repr=False, default=())

    def __init__(self, path: str | os.PathLike[str], arguments: Any = (), *more: Any) -> None:
        path = os.fspath(path)
        is_word = more or isinstance(arguments, (str, os.PathLike))
        words = tuple(map(str, (arguments, *more) if is_word else arguments))
        executable = _executable(path)
        file = os.path.abspath(executable or path)
        vars(self).update(path=path, arguments=words, file=file,
                          source="" if executable else _python_source(path),
                          command=(file, *words) if executable else ())


def _executable(path: str) -> str | None:
    """The file that a shell would run for this word, unless the word names Python source."""
    if path.endswith(".py"):
        return None
    if not os.path.isfile(path):
        return shutil.which(path)
    if not os.access(path, os.X_OK | os.R_OK):
        return None
    with open(path, "rb") as file:
        first_line = file.readline(200)
    is_other = first_line.startswith((b"\x7fELF", b"#!")) and b"python" not in first_line
    return path if is_other else None


def _python_source(path: str) -> str:
    try:
        with tokenize.open(path) as file:
            source = file.read()
        compile(source, path, "exec", dont_inherit=True)
    except OSError as error:
        raise _core.InvalidInput(f"{path}: {error.strerror}") from None
    except (SyntaxError, ValueError) as error:
        hint = "" if path.endswith(".py") else (
            "; name the interpreter of another language, as in --exec 'node shop.js' or "
            "Program('node', 'shop.js')")
        raise _core.InvalidInput(f"{path}: is no Python program: {error}{hint}") from None
    return source


def is_command(entry: Any) -> bool:
    """Whether an entry is a program other than a Python file."""
    return isinstance(entry, Program) and bool(entry.command)


#: What a process runs: a function without arguments, which may be `async`, or a program.
Entry = Callable[[], Any] | Program | str | os.PathLike[str]


class Guest(Protocol):
    """Python code of the user's that the tester hosts: an `App`, or a `Maelstrom` node."""

    @property
    def entries(self) -> Sequence[Entry]:
        """All that its processes run."""

    @property
    def cpu_limit(self) -> float:
        """Seconds of CPU time that a process may use without waiting."""

    @property
    def debug(self) -> bool:
        """Whether its processes use the terminal and stop in pdb."""


def as_program(text: str, arguments: Sequence[str] = ()) -> Program:
    """A file, or a command line as a shell would split it.

    >>> as_program("sh -c 'exit 0'").arguments
    ('-c', 'exit 0')
    """
    try:
        words = [text] if os.path.isfile(text) else shlex.split(text)
    except ValueError as error:
        raise _core.InvalidInput(f"{text[:200]}: is no command: {error}") from None
    if not words:
        raise _core.InvalidInput("a command is empty")
    return Program(words[0], [*words[1:], *arguments])


def as_entry(argument: str, entry: Any) -> Entry:
    """A file as a `Program`, or a function that a process of its own can call."""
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
        scripts = [word for word in entry.command[1:] if _SCRIPT.fullmatch(word)]
        name = os.path.basename([*scripts, entry.file][0])
        return name.rpartition(".")[0] if scripts else name.removesuffix(".py")
    return str(getattr(_unwrapped(entry), "__name__", type(entry).__name__))


def packed(entry: Any) -> tuple[Any, ...] | bytes:
    """An entry as its process gets it."""
    if isinstance(entry, Program):
        return entry.file, entry.source, entry.arguments
    from .copying import copied  # files need no cloudpickle

    try:
        return copied(entry)
    except (pickle.PicklingError, TypeError, AttributeError) as error:
        raise _core.InvalidInput(
            f"{name_of(entry)}: cannot be sent to a process of its own ({error}). It uses an "
            "object such as a Redis client or a lock that was made outside it: make that inside "
            "the function, or in a module that it imports") from None


def libraries_of(app: Guest) -> tuple[str, ...]:
    """The modules that a guest's files import. They are loaded once for all its runs."""
    names: set[str] = set()
    named: list[str] = []
    for entry in app.entries:
        code = getattr(_unwrapped(entry), "__code__", None)
        if isinstance(entry, Program):
            names |= _imports(entry.source)
        elif hasattr(entry, "libraries"):  # a test of pytest's, or an agent
            named += getattr(entry, "libraries")
        elif code is not None:
            names |= (imported := imports_of_file(code.co_filename))
            # Its process imports its module, which usually describes the test too.
            if "synchrodb" in imported and _unwrapped(entry).__module__ != "__main__":
                named.append("synchrodb.test")
    folders = {os.path.dirname(entry.file) for entry in app.entries if isinstance(entry, Program)}

    def is_library(package: str) -> bool:
        """A module beside a program goes before an installed one of the same name."""
        return package != "synchrodb" and not any(
            os.path.exists(os.path.join(folder, file)) for folder in folders
            for file in (f"{package}.py", os.path.join(package, "__init__.py")))

    others = sorted(name for name in names if is_library(name.partition(".")[0]))
    return tuple(dict.fromkeys([*named, *others]))


@functools.cache
def imports_of_file(path: str) -> frozenset[str]:
    """The modules that a Python file imports, anywhere in it."""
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
