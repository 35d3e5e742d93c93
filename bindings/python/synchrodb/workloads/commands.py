"""What the workloads of Redis' types share: commands drawn from patterns, alone and in
transactions, judged for linearizability (`synchrodb.checkers.commands`).

Clients work on a few pairs of keys, and move on to new pairs as time passes. An operation that was
never answered stays open for the rest of its pair's history and may double the search, so short
histories keep it decidable under faults. The final phase reads every pair that was ever in use.

To add a command, write its pattern into the workload, and a method of its name into the model.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Generator, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, ClassVar

from .. import _core, generators
from ..checkers.commands import CommandChecker, CommandModel
from ..generators import Context
from .base import (
    CONSISTENCIES,
    Call,
    ErrorReply,
    Outcome,
    Workload,
    completed,
    completed_read,
    failed,
    read,
    transaction,
    write,
)

#: How many operations a pair of keys gets, on average, until another takes its place.
_OPERATIONS_OF_A_PAIR = 100
_SHARES = {"read": 3, "write": 5, "multi": 2, "block": 1}
_OF_EVERY_TYPE = ("DEL {key}", "COPY {key} {other} REPLACE", "RENAME {key} {other}")
_ONE_OF_EVERY_TYPE_IN = 16
#: How errors begin that mean "not executed". The last two are those of a cluster that does not have
#: the type yet, as in simulated upgrades.
_REFUSALS = ("EXECABORT", "UPGRADING", "ERR unknown command")


@dataclass(frozen=True)
class CommandWorkload(Workload):
    """Operations are ``read``, ``write`` and ``block``, whose value is a command, ``multi``, whose
    value is two to ``longest`` commands, and in the end ``read-all``. A completed one has the reply
    as its value, and what was asked as ``asked``.

    ``keys``: how many pairs of keys are in use at a time. ``consistency``: of reads. ``block_ms``:
    the timeout of blocking commands.
    """

    keys: int = 3
    longest: int = 4
    rate: float = 100.0
    clients: int = 5
    consistency: str = "linearizable"
    block_ms: int = 100

    #: Patterns of commands. ``{key}`` and ``{other}`` are the keys of a pair, ``{unique}`` is a
    #: number that occurs once in a run, ``{seconds}`` and ``{ms}`` are the timeout; any other name
    #: is drawn from `words`, anew at each place.
    reads: ClassVar[tuple[str, ...]] = ()
    writes: ClassVar[tuple[str, ...]] = ()
    blocking: ClassVar[tuple[str, ...]] = ()
    words: ClassVar[Mapping[str, tuple[Any, ...] | range]] = {}
    #: Those that together show all that a key holds.
    whole: ClassVar[tuple[str, ...]] = ()
    #: For commands whose reply has no defined order, or differs between the worlds: what makes it
    #: comparable.
    canonical: ClassVar[Mapping[str, Callable[[Any], Any]]] = {}
    model: ClassVar[type[CommandModel]] = CommandModel

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.longest < 2:
            raise _core.InvalidInput(f"longest: {self.longest} is less than 2")
        if self.block_ms < 1:  # 0 would wait for ever
            raise _core.InvalidInput(f"block_ms: {self.block_ms} is less than 1")
        if self.consistency not in CONSISTENCIES:
            raise _core.InvalidInput(
                f"consistency: {self.consistency!r} is none of {', '.join(CONSISTENCIES)}")

    def operations(self) -> Callable[[Context], dict]:
        """Mostly single commands, each on one of the pairs that are in use."""
        unique = itertools.count(1)
        kinds = [f for f, share in _SHARES.items() if f != "block" or self.blocking
                 for _ in range(share)]

        def operation(context: Context) -> dict:
            random = context.random
            pair = self._pair(self._oldest_pair(context) + random.randrange(self.keys))
            f = random.choice(kinds)
            if f != "multi":
                return {"f": f, "key": pair, "value": self._command(f, pair, random, unique)}
            parts = [self._command(random.choice(kinds), pair, random, unique)
                     for _ in range(random.randint(2, self.longest))]
            return {"f": f, "key": pair, "value": parts}

        return operation

    def final_generator(self) -> generators.Generator:
        """Reads both keys of every pair."""
        return _Deferred(lambda context: _EachUntilOk(tuple(
            self._read_all(self._pair(number))
            for number in range(self._oldest_pair(context) + self.keys))))

    def invoke(self, op: dict) -> Generator[Call, Outcome, dict]:
        """One command, or MULTI … EXEC."""
        asked = op["value"]
        single = isinstance(asked, str)
        if not single:
            outcome = yield transaction(*[command.split() for command in asked])
        elif self._only_reads(asked):
            outcome = yield read(*asked.split(), consistency=self.consistency)
        else:
            outcome = yield write(*asked.split())
        if outcome.kind != "ok":
            harmless = op["f"] == "read-all" or (single and self._only_reads(asked))
            return completed_read(op, outcome) if harmless else completed(op, outcome)
        # Where a part of a transaction is unknown, no key exists that the others could change.
        for reply in outcome.reply if outcome.ok and not single else [outcome.reply]:
            if isinstance(reply, ErrorReply) and reply.startswith(_REFUSALS):
                return failed(op, str(reply))
        # Any other error is an answer: the model says whether it is the right one.
        return {**op, "type": "ok", "value": self._comparable(asked, outcome.reply), "asked": asked}

    def checker(self) -> CommandChecker:
        """Linearizable, with each transaction as one step."""
        return CommandChecker(self.model)

    def _pair(self, number: int) -> str:
        return f"{self.name}:{number}"

    def _oldest_pair(self, context: Context) -> int:
        return int(context.seconds * self.rate / _OPERATIONS_OF_A_PAIR)

    def _command(self, f: str, pair: str, random: Any, unique: Iterator[int]) -> str:
        patterns = {"read": self.reads, "block": self.blocking}.get(f, self.writes)
        if patterns is self.writes and random.randrange(_ONE_OF_EVERY_TYPE_IN) == 0:
            patterns = _OF_EVERY_TYPE
        key, other = random.choice(("ab", "ab", "ba"))  # clients should meet
        fixed = {"key": f"{pair}:{key}", "other": f"{pair}:{other}", "ms": self.block_ms,
                 "seconds": self.block_ms / 1000}
        return random.choice(patterns).format_map(_Words(fixed, self.words, random, unique))

    def _read_all(self, pair: str) -> dict:
        commands = [pattern.format(key=f"{pair}:{key}") for key in "ab" for pattern in self.whole]
        return {"f": "read-all", "key": pair, "value": commands}

    def _only_reads(self, command: str) -> bool:
        name = command.split()[0]
        return any(pattern.split()[0] == name for pattern in self.reads)

    def _comparable(self, asked: str | list[str], reply: Any) -> Any:
        if isinstance(reply, ErrorReply):
            return f"-{reply.code}"
        if not isinstance(asked, str):
            return [self._comparable(*each) for each in zip(asked, reply, strict=True)]
        canonical = self.canonical.get(asked.split()[0])
        reply = self._as_in_both_worlds(reply)
        return reply if canonical is None or reply is None else canonical(reply)

    def _as_in_both_worlds(self, reply: Any) -> Any:
        if isinstance(reply, list):
            return [self._as_in_both_worlds(element) for element in reply]
        if isinstance(reply, float):  # real servers send scores as texts
            return f"{reply:.17g}"
        if isinstance(reply, str) and f":{self.name}:" in reply:  # a key with the run's prefix
            return reply[reply.index(f":{self.name}:") + 1:]
        return reply


@dataclass(frozen=True)
class _Words:
    """Fills the places of a pattern."""

    fixed: Mapping[str, Any]
    drawn: Mapping[str, Any]
    random: Any
    unique: Iterator[int]

    def __getitem__(self, name: str) -> Any:
        if name == "unique":
            return next(self.unique)
        return self.fixed[name] if name in self.fixed else self.random.choice(self.drawn[name])


@dataclass(frozen=True)
class _Deferred(generators.Generator):
    """The generator that a function makes of the context in which it is first asked."""

    make: Callable[[Context], generators.Generator]

    def op(self, context: Context) -> Any:
        return self.make(context).op(context)


@dataclass(frozen=True)
class _EachUntilOk(generators.Generator):
    """Operations on different keys, by whoever is free; one that does not succeed is repeated."""

    waiting: tuple[dict, ...]
    begun: tuple[dict, ...] = ()

    def op(self, context: Context) -> Any:
        if not self.waiting and not self.begun:
            return None
        if not self.waiting or not context.free:
            return generators.PENDING, self
        first = self.waiting[0]
        return ({**first, "client": context.free[0], "time": context.time},
                _EachUntilOk(self.waiting[1:], (*self.begun, first)))

    def update(self, context: Context, event: dict) -> generators.Generator:
        if event["type"] == "invoke":
            return self
        ended = tuple(op for op in self.begun if op["key"] == event["key"])
        return _EachUntilOk(self.waiting if event["type"] == "ok" else self.waiting + ended,
                            tuple(op for op in self.begun if op not in ended))
