"""The arguments with which a cluster was made, for the code that reproduces a run."""

from __future__ import annotations

import inspect
import os
from collections.abc import Mapping, Sequence
from typing import Any

from ..display.described import described
from ..display.passwords import without_passwords


def source_of(value: Any) -> str:
    """Python code for a value, as far as there is any. It is the same in every process.

    >>> source_of({"b", "a"}), source_of(len)
    ("{'a', 'b'}", 'len')
    """
    if isinstance(value, os.PathLike):
        return repr(os.fspath(value))
    if isinstance(value, (set, frozenset)) and value:
        return f"{{{', '.join(sorted(map(source_of, value)))}}}"
    if inspect.isroutine(value) or inspect.isclass(value):
        return str(value.__name__)
    return described(value)


class Arguments:
    """Those of one call of a constructor, as text: the values may change, or not be copyable.

    >>> def __init__(self, nodes=2, mode="good", **more): ...
    >>> arguments = Arguments([2, "bad"], {"port": 7000})
    >>> arguments.omit(port=7000)
    >>> arguments.as_code(__init__, nodes=3)
    "3, mode='bad'"
    """

    def __init__(self, positional: Sequence[Any], named: Mapping[str, Any]) -> None:
        self._positional = [source_of(value) for value in positional]
        self._named = {name: source_of(value) for name, value in named.items()}
        self._omitted: dict[str, str] = {}

    def omit(self, **values: Any) -> None:
        """Leaves out the arguments that have these names and values."""
        self._omitted = {name: source_of(value) for name, value in values.items()}

    def as_code(self, constructor: Any, nodes: int) -> str:
        """What stands between the parentheses, with so many nodes and without default values.
        Passwords are masked."""
        parameters = dict(list(inspect.signature(constructor).parameters.items())[1:])
        names = [name for name, each in parameters.items()
                 if each.kind is each.POSITIONAL_OR_KEYWORD]
        positional, named = self._positional, dict(self._named)
        if len(positional) <= len(names):  # otherwise some have no name
            positional, named = [], {**dict(zip(names, positional)), **named}
            if "nodes" in parameters:
                named["nodes"] = str(nodes)
            if names[:1] == ["nodes"]:
                positional = [named.pop("nodes")]
        defaults = {name: source_of(each.default) for name, each in parameters.items()}
        given = [f"{name}={named[name]}" for name in {**defaults, **named} if name in named
                 and named[name] not in (defaults.get(name), self._omitted.get(name))]
        return without_passwords(", ".join([*positional, *given]))
