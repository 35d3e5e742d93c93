"""A failing run of a simulated `Cluster`, told by its faults, operations and logs."""

from __future__ import annotations

import os
from pathlib import Path

from ..display.markup import escaped, write_page
from ..forms import node_name
from ..records.record import RunRecord
from .timeline import Row, excerpt, rows_of

_MAX_PAGE_ROWS = 10_000
_MAX_WIDTH = 200
_WORDS = {"started": "starts", "stopping": "gets SIGTERM", "stopped": "is stopped",
          "exited": "exits: {}",
          "exited-on-disk-fault": "exits after an error of its disk: {}",
          "refused": "is refused the system call {}", "gave-up": "is given up: {}",
          "power-lost": "loses with its power: {}", "said": "is asked by {}"}

_STYLE = """
.sdb-system{font:14px/1.45 system-ui,sans-serif;color:#1b1b1b;background:#fff}
.sdb-system h1{font-size:1.3em;color:#b34700}.sdb-system h2{font-size:1.05em;margin:1.3em 0 .4em}
.sdb-system pre,.sdb-system td{font:12.5px/1.4 ui-monospace,monospace;white-space:pre-wrap;
overflow-wrap:anywhere}
.sdb-system pre{background:#f5f5f5;color:inherit;padding:8px;margin:0}
.sdb-system table{border-collapse:collapse;width:100%;table-layout:fixed}
.sdb-system th,.sdb-system td{text-align:left;vertical-align:top;padding:2px 8px;
border-left:1px solid #ddd}
.sdb-system th{position:sticky;top:0;background:#e9eef3}
.sdb-system tr>:first-child{width:6em;border:0;color:#555}
.sdb-system .fault{background:#fde6bd}.sdb-system .event{background:#e3edf7}
.sdb-system .accused{background:#fbd5c5;font-weight:bold}.sdb-system .gap{color:#666}
.sdb-system summary{cursor:pointer;margin:1em 0}"""


class SystemExplanation:
    """How a cluster's servers came to fail. `print(story)` tells it; a notebook shows it, and
    `html` writes it, with a column for the clients and one for each node.

    `violated`, `detail`, `reproduce`: as of its run. `rows`: all faults, operations and lines of
    the logs, by time.
    """

    def __init__(self, run: RunRecord) -> None:
        self.violated: str = run.violated
        self.detail: str = run.detail
        self.reproduce: str = run.reproduce
        self.rows = rows_of(run)
        self._nodes = max((0 if run.plan is None else run.plan.nodes,
                           *(row.node for row in self.rows)))
        self._excerpt = excerpt(self.rows, 1 if run.plan is None else run.plan.workload.clients)

    @property
    def _headline(self) -> str:
        return f"Violation of {self.violated}"

    @property
    def text(self) -> str:
        """The violation, the time axis around it, and how to repeat it."""
        lines = [f"{self._headline}: {self.detail}", "",
                 "What happened (!! the anomaly, ** faults, | logs):",
                 *map(_line, self._excerpt), "", f"To repeat it: {self.reproduce}"]
        return "".join(each if each.isprintable() or each == "\n" else repr(each)[1:-1]
                       for each in "\n".join(lines))

    def table(self) -> str:
        """The time axis around the anomaly, as HTML for a page of one's own."""
        return f'<div class="sdb-system"><style>{_STYLE}</style>{self._table(self._excerpt)}</div>'

    def _table(self, rows: list[Row | str]) -> str:
        lanes = ["time", "clients", *map(node_name, range(self._nodes))]
        head = "".join(f"<th>{lane}</th>" for lane in lanes)
        body = "".join(f"<tr>{self._cells(row)}</tr>" for row in rows)
        return (f'<table style="min-width:{14 * len(lanes)}em"><thead><tr>{head}</tr></thead>'
                f"<tbody>{body}</tbody></table>")

    def _cells(self, row: Row | str) -> str:
        if isinstance(row, str):
            return f'<td></td><td class="gap">… {row}</td>' + "<td></td>" * self._nodes
        time, words = f"<td>{row.time / 1e9:.3f} s</td>", escaped(_words(row))
        style = ("accused" if row.accused else "fault" if row.kind == "fault"
                 else "" if row.kind == "output" or row.is_operation else "event")
        if not row.node and not row.is_operation:
            return f'{time}<td class="{style}" colspan="{self._nodes + 1}">{words}</td>'
        return (f'{time}{"<td></td>" * row.node}<td class="{style}">{words}</td>'
                f'{"<td></td>" * (self._nodes - row.node)}')

    def _markup(self, more: str = "") -> str:
        return (f'<div class="sdb-system"><style>{_STYLE}</style>'
                f"<h1>{escaped(self._headline)}</h1><pre>{escaped(self.detail)}</pre>"
                f"<h2>What happened</h2>{self._table(self._excerpt)}"
                f"<h2>To repeat it</h2><pre>{escaped(self.reproduce)}</pre>{more}</div>")

    def html(self, path: str | os.PathLike[str]) -> Path:
        """Writes a page that needs no other file and runs no script. Returns its path."""
        accused = next((at for at, row in enumerate(self.rows) if row.accused), len(self.rows))
        first = max(0, min(accused - _MAX_PAGE_ROWS // 2, len(self.rows) - _MAX_PAGE_ROWS))
        rows: list[Row | str] = list(self.rows[first:first + _MAX_PAGE_ROWS])
        which = "All" if len(rows) == len(self.rows) else "Around the anomaly:"
        more = (f"<details><summary>{which} {len(rows):,} lines</summary>{self._table(rows)}"
                "</details>")
        return write_page(path, self._headline, self._markup(more))

    def __str__(self) -> str:
        return self.text

    def __repr__(self) -> str:
        return f"<Explanation of {self.violated}: {len(self.rows):,} lines>"

    def _repr_html_(self) -> str:
        return self._markup()


def _words(row: Row) -> str:
    return _WORDS.get(row.kind, "{}").format(row.text)


def _line(row: Row | str) -> str:
    if isinstance(row, str):
        return f"{'':16}clients  … {row}"
    mark = "!!" if row.accused else "**" if row.kind == "fault" else ""
    lane = "clients  " if row.is_operation else f"{node_name(row.node - 1):7}" if row.node else ""
    if row.node:
        lane += "| " if row.kind == "output" else "  "
    words = _words(row)
    if len(words) > _MAX_WIDTH:
        words = f"{words[:_MAX_WIDTH - 1]}…"
    return f"{row.time / 1e9:9.3f} s  {mark:3}{lane}{words}"
