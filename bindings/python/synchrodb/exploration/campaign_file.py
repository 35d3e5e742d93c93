"""The file of a campaign's rows: JSON lines, after one that says what they are rows of."""

from __future__ import annotations

import json
import warnings
from pathlib import Path
from typing import Any

from .. import _core
from ..checkers.base import shown
from ..display.passwords import without_passwords
from .fingerprints import differences

_HEADER = "synchrodb-campaign"
_ANEW = "give it another name, or resume=False to begin anew"


class CampaignFile:
    """Begins a file or, with `resume`, continues one of the same `subject` (in words) and `code`
    (its fingerprint). A line that was torn when the writer died is dropped. So are the rows of
    seeds that raised an exception, whose cause may lie outside the code: they run again."""

    def __init__(self, path: Path, subject: str, code: dict[str, str], resume: bool):
        #: Those that the file had.
        self.rows = _read(path, subject, code) if resume and path.exists() else []
        header = {_HEADER: {"version": 1, "subject": without_passwords(subject),
                            "code": code}}
        beside = path.with_name(path.name + ".part")
        beside.write_text("".join(json.dumps(line) + "\n" for line in (header, *self.rows)))
        beside.replace(path)
        self._file = path.open("a")

    def add(self, row: dict[str, Any]) -> None:
        """Appends a row."""
        self._file.write(json.dumps(row) + "\n")
        self._file.flush()

    def close(self) -> None:
        """No row follows."""
        self._file.close()


def _read(path: Path, subject: str, code: dict[str, str]) -> list[dict[str, Any]]:
    whole = path.read_text(errors="replace").split("\n")[:-1]
    try:
        header = json.loads(whole[0])[_HEADER]
        its_subject, its_code = header["subject"], dict(header.get("code", {}))
    except (ValueError, LookupError, TypeError):
        raise _core.InvalidInput(f"out: {path} is not a campaign's file") from None
    if its_code and (changed := differences(its_code, code)):
        raise _core.InvalidInput(f"out: {path} is of another test, or of this one before a change "
                                 f"to {shown(changed)}; {_ANEW}")
    if not its_code:
        if without_passwords(str(its_subject)) != without_passwords(subject):
            raise _core.InvalidInput(f"out: {path} is of another test; {_ANEW}")
        warnings.warn(f"out: {path} is of an earlier version, which did not note what code made "
                      "its rows; they are kept, although the simulator has changed and the test's "
                      "code may have", stacklevel=5)
    rows = []
    for number, text in enumerate(whole[1:], 2):
        try:
            row = json.loads(text)
            row["seed"], row["verdict"]
        except (ValueError, KeyError, TypeError) as error:
            raise _core.InvalidInput(f"out: {path}, line {number}: no row") from error
        if row.get("violated") != "exception":
            rows.append(row)
    return rows
