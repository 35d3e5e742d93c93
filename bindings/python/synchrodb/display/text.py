"""Text for people, and text from their files."""

from __future__ import annotations

import difflib
import os
from collections.abc import Iterable
from pathlib import Path

from .. import _core


def plural(count: int, noun: str) -> str:
    """A count with its noun.

    >>> plural(1, "client"), plural(1200, "client")
    ('1 client', '1,200 clients')
    """
    return f"{count:,} {noun}{'s' * (count != 1)}"


def nearest(word: str, known: Iterable[str]) -> str:
    """What a word that nobody knows may have meant, for the end of an error.

    >>> nearest("crahs", ["crash", "loss"]), nearest("x", ["crash"])
    ("; did you mean 'crash'?", '')
    """
    close = difflib.get_close_matches(word, list(known), 1)
    return f"; did you mean {close[0]!r}?" if close else ""


def read_text(path: str | os.PathLike[str]) -> str:
    """A user's file, without its byte-order mark. `InvalidInput` says why it cannot be read."""
    try:
        text = Path(path).read_text(encoding="utf-8-sig")
        if "\0" not in text:  # UTF-16 without a mark may be valid UTF-8
            return text
    except OSError as error:
        raise _core.InvalidInput(f"{path}: {error.strerror}") from None
    except UnicodeDecodeError:
        pass
    raise _core.InvalidInput(f"{path}: this file is not UTF-8 text; unpack it if it is compressed "
                             "(gzip), or save it as UTF-8 if it has another encoding (UTF-16)")


def whole_log(text: str, most: int = 200) -> str:
    r"""A log for a message, indented. Only a long one loses its middle, since a program names the
    cause of its failure either first or last.

    >>> print(whole_log("a\nb\nc\nd\n", most=2))
      a
      … 2 lines
      d
    """
    lines = [line if len(line) <= 1_000 else f"{line[:500]}…{line[-500:]}"
             for line in text.splitlines()]
    if len(lines) > most:
        lines[most // 2:-(most // 2)] = [f"… {len(lines) - most:,} lines"]
    return "\n".join(f"  {line}" for line in lines)
