"""Bitmaps: strings of a few bytes, changed bit by bit and combined."""

from __future__ import annotations

import itertools
import operator

from ..checkers.commands import CommandModel, Data, store
from .commands import CommandWorkload

_OPERATORS = {"AND": operator.and_, "OR": operator.or_, "XOR": operator.xor}


class BitmapModel(CommandModel):
    """A bitmap is its bytes, as numbers."""

    def setbit(self, data: Data, key: str, offset: str, bit: str) -> int:
        old = self.getbit(data, key, offset)
        at, place = divmod(int(offset), 8)
        _set_byte(data, key, at, _byte(data, key, at) ^ (old ^ int(bit)) << 7 - place)
        return old

    def bitfield(self, data: Data, key: str, _incrby: str, _u8: str, offset: str,
                 amount: str) -> list[int]:
        at = int(offset) // 8
        total = (_byte(data, key, at) + int(amount)) % 256
        _set_byte(data, key, at, total)
        return [total]

    def bitop(self, data: Data, name: str, target: str, key: str, other: str) -> int:
        pairs = itertools.zip_longest(data.get(key, ()), data.get(other, ()), fillvalue=0)
        return store(data, target, itertools.starmap(_OPERATORS[name], pairs))

    def getbit(self, data: Data, key: str, offset: str) -> int:
        at, place = divmod(int(offset), 8)
        return _byte(data, key, at) >> 7 - place & 1

    def bitfield_ro(self, data: Data, key: str, _get: str, _u32: str, _start: str) -> list[int]:
        return [int.from_bytes(bytes(_byte(data, key, at) for at in range(4)), "big")]

    def bitcount(self, data: Data, key: str) -> int:
        return _bits(data, key).count("1")

    def bitpos(self, data: Data, key: str, _one: str) -> int:
        return _bits(data, key).find("1")

    def strlen(self, data: Data, key: str) -> int:
        return len(data.get(key, ()))


def _bits(data: Data, key: str) -> str:
    return "".join(f"{byte:08b}" for byte in data.get(key, ()))


def _byte(data: Data, key: str, at: int) -> int:
    return data[key][at] if at < len(data.get(key, ())) else 0


def _set_byte(data: Data, key: str, at: int, byte: int) -> None:
    grown = bytearray(data.get(key, ())).ljust(at + 1, b"\0")
    grown[at] = byte
    store(data, key, grown)


class Bitmaps(CommandWorkload):
    """Commands and transactions on bitmaps, judged for linearizability. The arguments are those of
    `synchrodb.workloads.commands.CommandWorkload`.

    >>> next(Bitmaps().invoke({"f": "write", "key": "b", "value": "SETBIT b:a 7 1"})).commands
    (('SETBIT', 'b:a', '7', '1'),)
    """

    name = "bitmaps"
    model = BitmapModel
    reads = ("GETBIT {key} {offset}", "BITCOUNT {key}", "BITPOS {key} 1", "STRLEN {key}",
             "BITFIELD_RO {key} GET u32 0")
    writes = ("SETBIT {key} {offset} 1", "SETBIT {key} {offset} {bit}",
              "BITFIELD {key} INCRBY u8 {byte} {unique}", "BITOP {operator} {key} {key} {other}")
    words = {"offset": range(32), "byte": range(0, 32, 8), "bit": (0, 1),
             "operator": tuple(_OPERATORS)}
    whole = ("BITFIELD_RO {key} GET u32 0", "STRLEN {key}")
