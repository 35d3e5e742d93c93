"""Checksums of all the code and values that a campaign's subject reaches.

The user's own functions and classes count by their bytecode and by whatever they name, so neither
comments, line numbers, a notebook's cell numbers nor unrelated code make a difference. Installed
packages, this one included, count by their files, and the standard library by Python's version.

They are taken in a fresh process, as the workers are: those import a module as it is on disk, not
as the caller once loaded it.
"""

from __future__ import annotations

import contextlib
import copyreg
import dis
import functools
import hashlib
import importlib
import itertools
import os
import re
import sys
import sysconfig
import types
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

_ATOMS = (type(None), bool, float, complex, str, bytes, type(...), type(NotImplemented))
_ATTRIBUTE_LOADS = ("LOAD_ATTR", "LOAD_METHOD")
# What Python notes in a class without a bearing on what it does; some of it only when asked.
_BOOKKEEPING = {"__doc__", "__module__", "__dict__", "__weakref__", "__annotations__",
                "__slotnames__", "__dataclass_fields__", "__firstlineno__", "_abc_impl"}


def fingerprint(subject: Any) -> dict[str, str]:
    """A checksum for each part of a subject, by a name that its user knows.

    >>> def defined(source):
    ...     return eval(source, {"__name__": "__main__"})
    >>> before = fingerprint(defined("lambda number: 2 * number"))
    >>> differences(before, fingerprint(defined("lambda number: 2 * number  # twice")))
    []
    >>> differences(before, fingerprint(defined("lambda number: 3 * number")))
    ['<lambda>']
    """
    walk = _Walk({})
    walk.note("Python", f"{sys.implementation.name} {sys.version_info[:2]}")
    walk.note("the test's values", walk.words(subject))
    walk.library(__name__)
    while walk.waiting:
        walk.define(walk.waiting.pop())
    return {name: _checksum(" ".join(sorted(words))) for name, words in sorted(walk.parts.items())}


def differences(one: Mapping[str, str], other: Mapping[str, str]) -> list[str]:
    """The names of the parts in which two fingerprints differ."""
    return sorted(name for name in {*one, *other} if one.get(name) != other.get(name))


class _Walk:
    """Puts values in words. Functions and classes appear in them by name and number; each is
    defined once, as a part of its own, so that a difference can be named."""

    def __init__(self, within: Mapping[int, int]) -> None:
        self.parts: dict[str, list[str]] = {}
        self.waiting: list[Any] = []
        self._labels: dict[int, tuple[str, Any]] = {}  # keeps the object, so that its id stays
        self._namesakes: dict[str, int] = {}
        self._said: dict[int, tuple[str, Any]] = {}  # likewise
        self._within = dict(within)  # the values that are being put in words, and their depth

    def note(self, part: str, words: str) -> None:
        self.parts.setdefault(part, []).append(words)

    def library(self, module: str | None) -> bool:
        """Whether a module is not the user's own; notes the package that it comes with."""
        name = (module or "").partition(".")[0]
        checksum = _library_checksum(name)
        if checksum:
            self.parts[f"the package {name}"] = [checksum]
        return checksum is not None

    def words(self, value: Any) -> str:
        if type(value) is int:
            return hex(value)  # repr refuses very long ones
        if type(value) in _ATOMS:
            return repr(value)
        if isinstance(value, (type, types.FunctionType)):
            return self._label(value)
        if id(value) in self._within:
            return f"cycle {len(self._within) - self._within[id(value)]}"
        if id(value) not in self._said:
            self._within[id(value)] = len(self._within)
            self._said[id(value)] = (_checksum(self._contents(value)), value)
            del self._within[id(value)]
        return self._said[id(value)][0]

    def _label(self, value: Any) -> str:
        if id(value) not in self._labels:
            name = f"{value.__module__}.{value.__qualname__}"
            self._namesakes[name] = self._namesakes.get(name, 0) + 1
            self._labels[id(value)] = (f"{name} {self._namesakes[name]}", value)
            self.waiting.append(value)
        return self._labels[id(value)][0]

    def _contents(self, value: Any) -> str:
        kind = type(value)
        if kind in (list, tuple):
            return f"{kind.__name__} {[self.words(each) for each in value]}"
        if kind in (dict, types.MappingProxyType):
            return f"dict {[(self.words(key), self.words(each)) for key, each in value.items()]}"
        if isinstance(value, (set, frozenset)):
            # Sorted before they are numbered: their own order differs from process to process.
            members = sorted(value, key=lambda each: _Walk(self._within).words(each))
            return f"set {self.words([kind, members])}"
        if isinstance(value, types.CodeType):
            return self.words([value.co_code, value.co_consts, value.co_names, value.co_varnames,
                               value.co_freevars, value.co_argcount, value.co_kwonlyargcount,
                               value.co_exceptiontable])
        if isinstance(value, types.ModuleType):
            if self.library(value.__name__):
                return value.__name__
            return self.words(sorted(item for item in vars(value).items()
                                     if not item[0].startswith("__")))
        if isinstance(value, property):
            return self.words([kind, value.fget, value.fset, value.fdel])
        if isinstance(value, functools.cached_property):
            return self.words([kind, value.func])
        if isinstance(value, types.MethodType):
            return self.words([value.__func__, value.__self__])
        if isinstance(value, (staticmethod, classmethod)):
            return self.words([kind, value.__func__])
        return self.words([kind, _state(value)])

    def _named(self, value: Any, name: str, uses: _Uses, above: tuple[Any, ...] = ()) -> str:
        """A value as code sees it under a name: of the user's own module only the attributes that
        it names, unless it computes names or hands the module on."""
        if (not isinstance(value, types.ModuleType) or self.library(value.__name__)
                or uses.may_reach_all(name)):
            return self.words(value)
        if value in above:
            return value.__name__
        return str([(each, self._named(vars(value)[each], each, uses, (*above, value)))
                    for each in uses.names if each in vars(value)])

    def define(self, value: Any) -> None:
        """Notes what a function or a class is."""
        said = self._class(value) if isinstance(value, type) else self._function(value)
        if said:
            self.note(value.__qualname__, f"{self._label(value)} {said}")

    def _class(self, cls: type) -> list[str]:
        if self.library(cls.__module__) and _is_importable(cls):
            return []
        members = sorted(item for item in vars(cls).items() if item[0] not in _BOOKKEEPING)
        return [self.words([type(cls), cls.__bases__, members])]

    def _function(self, function: types.FunctionType) -> list[str]:
        enclosed = {}
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (),
                              strict=True):
            with contextlib.suppress(ValueError):  # not assigned yet
                enclosed[name] = cell.cell_contents
        # Not by its own __module__: a library's decorator copies that of the user's function.
        if self.library(function.__globals__.get("__name__")):
            return [self.words([*enclosed.values()])] if enclosed else []
        uses = _Uses(function.__code__)
        for name in sorted({step.argval for step in uses.steps
                            if step.opname in ("LOAD_GLOBAL", "LOAD_NAME")}):
            if name in function.__globals__:
                words = self._named(function.__globals__[name], name, uses)
                self.note(name, f"in {self._label(function)} {words}")
        reached = [*enclosed.items(),
                   *_imported(uses.steps, function.__globals__.get("__package__"))]
        return [self.words([function.__code__, function.__defaults__, function.__kwdefaults__,
                            vars(function)]),
                *(self._named(each, name, uses) for name, each in reached)]


class _Uses:
    """What a function, with those within it, does with names."""

    def __init__(self, code: types.CodeType) -> None:
        codes = list(_nested(code))
        self.names = sorted({name for each in codes for name in each.co_names})
        self.steps = [step for each in codes for step in _steps(each)]
        pairs = list(itertools.pairwise(self.steps))
        # Loaded for something else than an attribute: stored, passed or returned.
        self._handed_on = {step.argval for step, after in pairs
                           if _loads_name(step) and after.opname not in _ATTRIBUTE_LOADS}
        # What an import binds is handed on with its alias, and whenever others see that.
        for step, after in pairs:
            if step.opname in ("IMPORT_NAME", "IMPORT_FROM") and (
                    after.opname in ("STORE_GLOBAL", "STORE_NAME")
                    or after.opname.startswith("STORE_") and after.argval in self._handed_on):
                self._handed_on.add(step.argval)

    def may_reach_all(self, name: str) -> bool:
        """Whether any attribute of a module of this name may be used, here or elsewhere."""
        return name in self._handed_on or "getattr" in self.names or "__dict__" in self.names


def _steps(code: types.CodeType) -> Iterator[dis.Instruction]:
    """The instructions, each with one effect: Python 3.13 fuses two loads or stores of locals."""
    for step in dis.get_instructions(code):
        if fused := re.fullmatch(r"(\w+_FAST\w*?)_((?:LOAD|STORE)_FAST\w*)", step.opname):
            for opname, name in zip(fused.groups(), step.argval, strict=True):
                yield step._replace(opname=opname, argval=name)
        elif step.opname != "EXTENDED_ARG":
            yield step


def _loads_name(step: dis.Instruction) -> bool:
    return ("LOAD_" in step.opname and step.opname not in ("LOAD_CONST", "LOAD_CLOSURE")
            and isinstance(step.argval, str))


def _checksum(words: str) -> str:
    return hashlib.sha256(words.encode(errors="backslashreplace")).hexdigest()[:16]


def _state(value: Any) -> Any:
    """What pickle keeps of an object; None for such as a lock or an open file."""
    try:
        reducer = copyreg.dispatch_table.get(type(value))
        reduced: Any = reducer(value) if reducer else value.__reduce_ex__(4)
    except Exception:  # whatever a class raises to refuse
        return None
    if isinstance(reduced, str):  # a global of that name, such as a function behind a cache
        return reduced, getattr(value, "__wrapped__", None)
    # The fourth and fifth are iterators over its items.
    return [*reduced[:3], *(part and list(part) for part in reduced[3:5])]


def _nested(code: types.CodeType) -> Iterator[types.CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _nested(constant)


def _imported(steps: list[dis.Instruction],
              package: str | None) -> Iterator[tuple[str, types.ModuleType]]:
    """The modules that a function's own import statements give it, and the names in those."""
    for level, wanted, step in zip(steps, steps[1:], steps[2:], strict=False):
        if step.opname == "IMPORT_NAME":
            with contextlib.suppress(ImportError):  # a run that gets there will say so
                yield step.argval, importlib.__import__(step.argval, {"__package__": package}, None,
                                                        wanted.argval or (), level.argval)


def _is_importable(cls: type) -> bool:
    """False for a class that a library made for the user, as `make_dataclass` does."""
    found = sys.modules.get(cls.__module__)
    for name in cls.__qualname__.split("."):
        found = getattr(found, name, None)
    return found is cls or not cls.__flags__ & 1 << 9  # Py_TPFLAGS_HEAPTYPE


@functools.cache
def _library_checksum(name: str) -> str | None:
    """Of the files of a top-level package or module that is installed; empty for the standard
    library; None for the user's own."""
    spec = getattr(sys.modules.get(name), "__spec__", None)
    if name == "__main__" or spec is None:
        return None
    if spec.origin in ("built-in", "frozen"):
        return ""
    roots = [Path(root) for root in spec.submodule_search_locations or [spec.origin]]
    installed = any({"site-packages", "dist-packages"} & set(root.parts) for root in roots)
    if not installed and name != __name__.partition(".")[0]:
        return "" if roots[0].is_relative_to(sysconfig.get_path("stdlib")) else None
    checksum = hashlib.sha256()
    for file in (file for root in roots for file in _code_files(root)):
        with file.open("rb") as opened:
            checksum.update(hashlib.file_digest(opened, "sha256").digest())
    return checksum.hexdigest()


def _code_files(root: Path) -> list[Path]:
    if root.is_file():
        return [root]
    return sorted(Path(folder, name) for folder, _, names in os.walk(root, followlinks=True)
                  for name in names if name.endswith((".py", ".so")))
