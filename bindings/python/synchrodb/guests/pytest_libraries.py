"""The libraries that the zygote imports for a test of pytest's.

They follow from source files alone, never from what the session has imported so far, so a seed
gives the same run whichever tests came before it.
"""

from __future__ import annotations

import ast
import functools
import os
import sys
from collections.abc import Iterable, Iterator
from importlib.machinery import PathFinder
from pathlib import Path

from .python import frames

_FOR_PYTEST = f"{__package__}.python.preload_pytest"
_FOR_DJANGO = f"{__package__}.python.preload_django"


def libraries_of_test(file: Path, root: Path, plugins: Iterable[str]) -> tuple[str, ...]:
    """The `plugins`, and the installed modules that a test's file and its conftests import, also
    through the project's own modules. Python's own modules are left out: they load quickly, and
    without them most files of a suite need the same zygote."""
    conftests = [folder / "conftest.py" for folder in file.parents if folder.is_relative_to(root)]
    names = {*plugins, *_installed_imports((file, *conftests), tuple(sys.path))}
    # Many of Django's modules need the project's settings, so a fixed list stands in for them.
    of_django = {name for name in names if name.partition(".")[0] == "django"}
    uses_django = bool(of_django or os.environ.get("DJANGO_SETTINGS_MODULE"))
    return _FOR_PYTEST, *[_FOR_DJANGO] * uses_django, *sorted(names - of_django)


@functools.cache
def _installed_imports(files: tuple[Path, ...], path: tuple[str, ...]) -> frozenset[str]:
    names: set[str] = set()
    seen, waiting = set(files), list(files)
    while waiting:
        file = waiting.pop()
        for level, module, members in _imports_of(file, in_functions=file == files[0]):
            if not level and module.partition(".")[0] in {*sys.stdlib_module_names, "synchrodb"}:
                continue
            folders = (str(file.parents[:level][-1]),) if level else path
            found = {each for member in ("", *members)
                     for each in _files_of(f"{module}.{member}".strip("."), folders)}
            own = {Path(each) for each in found if frames.is_own(each)}
            if found and not own and not level:
                names.add(module)
            waiting += own - seen
            seen |= own
    return frozenset(names)


@functools.cache
def _files_of(module: str, folders: tuple[str, ...]) -> tuple[str, ...]:
    """The files of a module and of the packages above it. None of them is run."""
    files = []
    for part in filter(None, module.split(".")):
        if (found := PathFinder.find_spec(part, folders)) is None:
            break
        files += [found.origin] if found.origin else []
        folders = tuple(inner for each in folders if os.path.isdir(inner := f"{each}/{part}"))
    return tuple(files)


@functools.cache
def _imports_of(file: Path, in_functions: bool) -> list[tuple[int, str, list[str]]]:
    """Each import as the number of its leading dots, its module, and the names that it takes."""
    try:
        tree = ast.parse(file.read_bytes())
    except (OSError, SyntaxError, ValueError):  # a missing conftest, or an extension module
        return []
    imports: list[tuple[int, str, list[str]]] = []
    for node in ast.walk(tree) if in_functions else _unconditional(tree.body):
        if isinstance(node, ast.Import):
            imports += [(0, alias.name, []) for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            imports.append((node.level, node.module or "", [alias.name for alias in node.names]))
    return imports


def _unconditional(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    """The statements that an import of their module is sure to try."""
    for node in body:
        yield from _unconditional(node.body) if isinstance(node, ast.Try) else [node]
