"""A failing run of an application, told in its own threads, commands and source lines."""

from __future__ import annotations

import math
import os
import re
from pathlib import Path

from ..display.markup import escaped, write_page
from ..guests.endings import Sources, library_place, place
from .excerpts import Row, excerpt, is_routine, remark, shortened
from .key_history import key_histories
from .transcript import Event, fold_transactions

_MAX_PAGE_EVENTS = 5_000
#: Lock tokens and the hashes of scripts are shown by their ends.
_TOKEN = re.compile(r"\b([0-9a-f]{8})[0-9a-f]{20,}([0-9a-f]{4})\b")
_MAX_WIDTH = 120

_STYLE = """
.sdb-app{font:14px/1.45 system-ui,sans-serif;color:#1b1b1b;background:#fff}
.sdb-app h1{font-size:1.3em;color:#b34700}.sdb-app h2{font-size:1.05em;margin:1.3em 0 .4em}
.sdb-app pre,.sdb-app code{font:12.5px/1.4 ui-monospace,monospace;white-space:pre-wrap;
overflow-wrap:anywhere;background:none;color:inherit}
.sdb-app pre{background:#f5f5f5;padding:8px;margin:0}
.sdb-app table{border-collapse:collapse;width:100%;table-layout:fixed}
.sdb-app th,.sdb-app td{text-align:left;vertical-align:top;padding:3px 8px;
border-left:1px solid #ddd;overflow-wrap:anywhere}
.sdb-app th{position:sticky;top:0;background:#e9eef3}
.sdb-app tr>:first-child{width:6em;border:0;color:#555}
.sdb-app small{display:block;color:#555}.sdb-app .reply{color:#00578a}
.sdb-app .fault{background:#fde6bd}.sdb-app .odd{background:#fbe3d5}
.sdb-app .gap{color:#666;text-align:center;background:#fafafa}
.sdb-app summary{cursor:pointer;margin:1em 0}"""


def _concerns_all(event: Event) -> bool:
    return event.kind == "fault" or not event.process


class AppExplanation:
    """How an application came to fail. `print(story)` tells it; a notebook shows it, and `html`
    writes it, with a lane for each thread.

    `violated`, `detail`, `reproduce`: as of its run. `events`: all commands, messages, output and
    faults, in order.
    """

    def __init__(self, violated: str, detail: str, reproduce: str, events: list[Event],
                 sources: Sources) -> None:
        self.violated, self.detail, self.reproduce = violated, detail, reproduce
        self.events = events
        in_detail = {line.strip() for line in detail.splitlines()}  # a program's last words
        self._told = [event for event in fold_transactions(events) if not is_routine(event)
                      and not (event.kind == "output" and event.text.strip() in in_detail)]
        self._sources = sources
        self._names_servers = len({event.server for event in self._told} - {0}) > 1
        self._overtaken = _overtaken(self._told)
        begun = dict.fromkeys(event.transaction for event in events if event.transaction)
        self._transactions = {number: order for order, number in enumerate(begun, 1)}

    @property
    def can_debug(self) -> bool:
        """Whether the process that failed is Python on greenlets, where pdb can stop it."""
        on_greenlets = {event.process for event in self.events if event.site is not None}
        return any(re.search(rf"(?m)^(In |  ){re.escape(name)}([/:]| waits|$)", self.detail)
                   for name in on_greenlets)

    def _sections(self) -> dict[str, list[Row]]:
        """Rows by their heading: what happened, and then the history of single keys."""
        message = self.detail.partition("\n")[0].partition(": ")[2]
        sections = {"What happened": excerpt(self._told, message)}
        for key, history in key_histories(self.events, self.detail).items():
            sections[f"The key {key}"] = shortened(history)
        return sections

    def _faults(self) -> list[str]:
        return [f"{event.time / 1e9:.3f} s  {event.text}" for event in self.events
                if event.kind == "fault"] or ["none: the order of the commands is enough"]

    @property
    def text(self) -> str:
        """The failure, the faults, the commands around them, the traceback, how to repeat it."""
        headline, _, rest = self.detail.partition("\n")
        lines = [headline, "", "Faults:", *(f"  {line}" for line in self._faults())]
        for heading, rows in self._sections().items():
            width = max((len(row.lane) for row in rows if isinstance(row, Event)), default=0)
            lines += ["", f"{heading}:"]
            for row in rows:
                lines += [f"  … {row:,} more"] if isinstance(row, int) else self._lines(row, width)
        whole = "\n".join([*lines, "", rest, "", f"To repeat it: {self.reproduce}"])
        return "".join(each if each.isprintable() or each == "\n" else repr(each)[1:-1]
                       for each in whole)

    def _origin(self, event: Event) -> str:
        """The library that sent a command, the server that it went to, and its transaction."""
        parts = [f"in {library_place(event.library)}" if event.library is not None else "",
                 f"server n{event.server}" if event.server and self._names_servers else "",
                 event.peer]
        if event.transaction:
            parts.append(f"transaction {self._transactions[event.transaction]}")
        if event.end and id(event) in self._overtaken:
            parts.append(f"answered at {event.end / 1e9:.3f} s")
        return ", ".join(filter(None, parts))

    def _lines(self, event: Event, width: int) -> list[str]:
        time = f"  {event.time / 1e9:7.3f} s  "
        if _concerns_all(event):
            return [f"{time}** {event.text}"]
        where = "" if event.site is None else place(event.site)
        margin = f"{time}{event.lane:{width}}  {where:14}  "
        line = margin + _words(event)
        if _has_reply(event):
            line += f" -> {event.reply}"
        if origin := self._origin(event):
            line += f"  ({origin})"
        odd = remark(event)
        return [line, *([f"{' ' * len(margin)}^ {odd}"] if odd else [])]

    def _cell(self, event: Event) -> str:
        reply = f' <code class="reply">→ {escaped(event.reply or "")}</code>' * _has_reply(event)
        odd = remark(event)
        source = "" if event.site is None else self._sources.cited(event.site)
        return (f'<td class="{"odd" if odd else ""}"><code>{escaped(_words(event))}</code>{reply}'
                f"{f'<br><b>{escaped(odd)}</b>' if odd else ''}"
                f"<small>{escaped(source)}</small>"
                f"<small>{escaped(self._origin(event))}</small></td>")

    def _table(self, rows: list[Row]) -> str:
        lanes = list(dict.fromkeys(row.lane for row in rows
                                   if isinstance(row, Event) and not _concerns_all(row))) or [""]
        body = []
        for row in rows:
            if isinstance(row, int):
                body.append(f'<td></td><td class="gap" colspan="{len(lanes)}">{row:,} more</td>')
                continue
            cells = (f'<td class="fault" colspan="{len(lanes)}">{escaped(row.text)}</td>'
                     if _concerns_all(row) else
                     "".join(self._cell(row) if lane == row.lane else "<td></td>"
                             for lane in lanes))
            body.append(f"<td>{row.time / 1e9:.3f} s</td>{cells}")
        head = "".join(f"<th>{escaped(lane)}</th>" for lane in ["time", *lanes])
        return (f'<table style="min-width:{6 + 11 * len(lanes)}em"><thead><tr>{head}</tr></thead>'
                f"<tbody>{''.join(f'<tr>{row}</tr>' for row in body)}</tbody></table>")

    def _markup(self, everything: bool) -> str:
        headline, _, rest = self.detail.partition("\n")
        last: list[Row] = list(self.events[-_MAX_PAGE_EVENTS:])
        which = "All" if len(last) == len(self.events) else "The last"
        more = (f"<details><summary>{which} {len(last):,} events</summary>{self._table(last)}"
                "</details>" if everything else "")
        faults = "".join(f"<li>{escaped(line)}</li>" for line in self._faults())
        tables = "".join(f"<h2>{escaped(heading)}</h2>{self._table(rows)}"
                         for heading, rows in self._sections().items())
        return (f'<div class="sdb-app"><style>{_STYLE}</style><h1>{escaped(headline)}</h1>'
                f"<h2>Faults</h2><ul>{faults}</ul>{tables}"
                f"<h2>The failure</h2><pre>{escaped(rest)}</pre>"
                f"<h2>To repeat it</h2><pre>{escaped(self.reproduce)}</pre>{more}</div>")

    def html(self, path: str | os.PathLike[str]) -> Path:
        """Writes a page that needs no other file and runs no script. Returns its path."""
        return write_page(path, self.detail.partition("\n")[0], self._markup(True))

    def __str__(self) -> str:
        return self.text

    def __repr__(self) -> str:
        return f"<Explanation of {self.violated}: {len(self.events):,} events>"

    def _repr_html_(self) -> str:
        return self._markup(False)


def _overtaken(events: list[Event]) -> set[int]:
    """The ids of the commands that were answered after one of a later row. Rows stand in the order
    of sending, which is enough for a Redis that is alone."""
    found, first_end = set(), math.inf
    commands = [each for each in events if each.reply and each.end and each.protocol != "other"]
    for event in reversed(commands) if any(each.protocol != "redis" for each in commands) else ():
        if (event.end or 0) > first_end:
            found.add(id(event))
        first_end = min(first_end, event.end or 0)
    return found


def _has_reply(event: Event) -> bool:
    """In other protocols than Redis', an empty reply means that none was due."""
    return bool(event.reply) or event.reply is not None and event.protocol == "redis"


def _words(event: Event) -> str:
    prefix = {"output": "prints: ", "message": "receives "}.get(event.kind, "")
    text = _TOKEN.sub(r"\1…\2", event.text)
    # The other decoders have shortened what is long.
    is_whole = len(text) <= _MAX_WIDTH or event.protocol != "redis" or (
        event.connection and text.lower().startswith("multi; "))
    return prefix + (text if is_whole else text[:_MAX_WIDTH - 1] + "…")
