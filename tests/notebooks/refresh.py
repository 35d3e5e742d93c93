#!/usr/bin/python3
"""Executes notebooks and writes their outputs into them, for readers: `make figures`.

What a second run would show otherwise is left out: how long something took, progress lines, the
folder of saved plans. So are pages in frames, which GitHub does not show. A cell that measures the
real world has the tag `varies`; a notebook in which nothing else has changed is left as it is.
Exit code 0: all went well; 1: a notebook failed, which is shown and left as it is; 2: usage.
"""

import argparse
import base64
import copy
import hashlib
import json
import re
import runpy
import sys
import tempfile
from pathlib import Path
from typing import Any

import nbformat
from execute import ROOT, all_notebooks, execute

small_png = runpy.run_path(str(ROOT / "experiments/figures/palette.py"))["small_png"]

#: The key in a notebook's metadata that says which code made its outputs.
STAMP = "executed_code"
#: The seconds that a cell may take. Speed is the tests' matter, and the machine may be busy.
PATIENCE = 900
#: Patterns in outputs, and what replaces them.
_LEFT_OUT = (
    (r", simulated in [\d.]+ s", ""),
    (r"(\d seeds) in [\d.]+ s", r"\1"),
    (r"/[\w./-]*/synchrodb-plans-\d+/", "…/"),
    (r"(?s)<iframe .*?</iframe>", ""),
)
#: What tells where or when a notebook ran: paths, addresses in memory, dates.
_LOCAL = re.compile(r"(?<![\w./-])/(?:home|root|tmp|usr|var|opt|mnt|Users)/\S*| at 0x[0-9a-f]+"
                    r"|\d{4}-\d\d-\d\d[T ]\d\d:\d\d")


def code_cells(notebook: Any) -> list[Any]:
    """In their order."""
    return [cell for cell in notebook.cells if cell.cell_type == "code"]


def stamp(notebook: Any) -> str:
    """A digest of the code. The prose may change without a new run."""
    code = json.dumps([cell.source for cell in code_cells(notebook)])
    return hashlib.sha256(code.encode()).hexdigest()[:16]


def texts(output: Any) -> list[str]:
    """All of an output but its images."""
    if output.output_type == "stream":
        return [output.text]
    return [value for kind, value in output.get("data", {}).items() if kind.startswith("text/")]


def local_traces(notebook: Any) -> list[str]:
    """What its outputs tell of the machine or the moment, each with its cell."""
    return [f"{cell.id}: {found.strip()}" for cell in code_cells(notebook)
            for output in cell.outputs for text in texts(output)
            for found in _LOCAL.findall(text) + re.findall(re.escape(f"{ROOT}/"), text)]


def _timeless(text: str) -> str:
    for pattern, instead in _LEFT_OUT:
        text = re.sub(pattern, instead, text)
    return text


def _tidy_outputs(cell: Any) -> list[Any]:
    kept: list[Any] = []
    for output in cell.outputs:
        if output.output_type == "stream":
            # How a stream is cut into pieces depends on timing.
            if kept and kept[-1].get("name") == output.name:
                output.text = kept.pop().text + output.text
            output.text = _timeless(output.text)
        elif output.output_type == "display_data" and "progress" in cell.metadata.get("tags", ()):
            continue
        else:
            for kind, value in output.data.items():
                if kind == "image/png":
                    small = small_png(base64.b64decode(value))
                    output.data[kind] = base64.b64encode(small).decode()
                elif kind.startswith("text/"):
                    output.data[kind] = _timeless(value)
        kept.append(output)
    return kept


def tidy(executed: Any) -> Any:
    """An executed notebook as it is committed."""
    notebook = copy.deepcopy(executed)
    notebook.metadata = nbformat.from_dict({
        "kernelspec": notebook.metadata.get("kernelspec", {
            "display_name": "Python 3", "language": "python", "name": "python3"}),
        "language_info": {"name": "python"}, STAMP: stamp(notebook)})
    for cell in notebook.cells:
        tags = cell.metadata.get("tags")
        cell.metadata = nbformat.from_dict({"tags": tags} if tags else {})
    for cell in code_cells(notebook):
        cell.outputs = _tidy_outputs(cell)
    return notebook


def _with_old_measurements(new: Any, old: Any) -> Any:
    """`new`, with the outputs that `old` has in the cells that vary."""
    notebook = copy.deepcopy(new)
    for cell, before in zip(code_cells(notebook), code_cells(old), strict=True):
        if "varies" in cell.metadata.get("tags", ()) and before.outputs:
            cell.outputs = before.outputs
    return notebook


def refresh(path: Path, build: Path, force: bool = False) -> str:
    """Executes a notebook and writes it back. Gives what went wrong; empty: nothing."""
    with tempfile.TemporaryDirectory() as folder:
        executed = execute(path, build, Path(folder), PATIENCE)
    if executed.failure:
        return executed.failure
    new, old = tidy(executed.notebook), nbformat.read(path, as_version=4)
    if traces := local_traces(new):
        return "outputs must not tell where or when they were made:\n" + "\n".join(traces)
    if force or _with_old_measurements(new, old) != old:
        path.write_text(nbformat.writes(new) + "\n", encoding="utf-8")
    return ""


def main() -> int:
    """The command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("notebooks", nargs="*", type=Path, help="default: all of notebooks/")
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "release",
                        help="the build folder with the package (default: build/release)")
    parser.add_argument("--force", action="store_true",
                        help="write a notebook even if only cells that vary have changed")
    chosen = parser.parse_args()
    for path in chosen.notebooks:
        if not path.is_file():
            parser.error(f"{path}: there is no such notebook; there are "
                         f"{', '.join(each.name for each in all_notebooks())}")
    failed = False
    for path in chosen.notebooks or all_notebooks():
        print(f"{path.stem:<36}", end="", flush=True)
        before = path.read_bytes()
        failure = refresh(path.resolve(), chosen.build, chosen.force)
        after = path.read_bytes()
        word = "FAILED" if failure else "unchanged" if after == before else "written"
        print(f"{len(after) / 1e3:5.0f} kB  {word}", flush=True)
        if failure:
            failed = True
            print(f"\n{failure}\n", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
