"""The arguments of nemeses, checked."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Literal, NoReturn, get_args

from .. import _core
from ..forms import NodeOrName, is_node_name

Target = Literal["leader", "follower", "followers", "random", "minority", "majority", "all"]
#: Whom a fault strikes: a word, a protocol's role, a node's name or index, or several.
Targets = Target | str | int | Sequence[NodeOrName]
#: A time: a number of seconds, or a text such as `"200ms"`.
Seconds = float | str
#: One time, or several.
Moments = Seconds | Sequence[Seconds]

TARGETS: tuple[str, ...] = get_args(Target)


def refuse(argument: str, why: str) -> NoReturn:
    """Raises the error of an argument that cannot be."""
    raise _core.InvalidInput(f"{argument}: {why}")


def seconds(value: Any, argument: str) -> float:
    """A time: a number of seconds, or a text such as `"1.5s"` or `"200ms"`.

    >>> seconds("200ms", "every")
    0.2
    """
    try:
        return _core.seconds(value)
    except (TypeError, ValueError) as error:
        said = str(error).partition(": ")[2]
        raise type(error)(f"{argument}: {said}") from None


def hyphenated(argument: str, values: Mapping[str, Any]) -> dict[str, Any]:
    """Names as tables and servers have them; Python's have underscores for hyphens.

    >>> hyphenated("options", {"pre_vote": False})
    {'pre-vote': False}
    >>> hyphenated("options", {"pre_vote": False, "pre-vote": True})
    Traceback (most recent call last):
    synchrodb.InvalidInput: options.pre-vote: is given twice, once as pre_vote
    """
    made: dict[str, Any] = {}
    for name, value in values.items():
        known = name.replace("_", "-") if isinstance(name, str) else name
        if known in made:
            other = name if name != known else known.replace("-", "_")
            refuse(f"{argument}.{known}", f"is given twice, once as {other}")
        made[known] = value
    return made


def listed(times: Any) -> list[Any]:
    """One time, or several, as a list.

    >>> listed("200ms"), listed([1, 2])
    (['200ms'], [1, 2])
    """
    several = isinstance(times, Iterable) and not isinstance(times, str)
    return list(times) if several else [times]


def checked_targets(targets: Any) -> str | tuple[NodeOrName, ...]:
    """A word, or names and indexes of nodes. The `Test` checks these, since it knows its roles
    and its nodes.

    >>> checked_targets("leader"), checked_targets("n1,n3"), checked_targets([0, "n3"])
    ('leader', ('n1', 'n3'), (0, 'n3'))
    """
    if isinstance(targets, str):
        if not targets:
            refuse("targets", f"is empty; give a role, or one of {', '.join(TARGETS)}")
        names = tuple(word.strip() for word in targets.split(","))
        return names if all(map(is_node_name, names)) else targets
    several = tuple(targets) if isinstance(targets, Sequence) else (targets,)
    indexes = [one for one in several if not is_node_name(one)]
    for one in indexes:
        if isinstance(one, bool) or not isinstance(one, int):
            raise TypeError(f"targets: must be a word, or names or indexes of nodes, not {one!r}"
                            + "; give each other machine a fault of its own" * isinstance(one, str))
    if not several or min(indexes, default=0) < 0:
        refuse("targets", "needs indexes of nodes, from 0, or their names")
    return several


def choose(argument: str, kind: str, kinds: Sequence[str]) -> str:
    """`kind`, which must be one of `kinds`."""
    if kind not in kinds:
        refuse(argument, f"{kind!r} is none of {', '.join(kinds)}")
    return kind
