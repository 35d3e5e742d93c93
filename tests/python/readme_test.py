"""The examples of the READMEs and the manual run as they stand."""

import re
from pathlib import Path

import pytest
from synchrodb.__main__ import main

ROOT = Path(__file__).resolve().parents[2]
#: Examples of what is not the package.
OTHERS = {"docs/grpc.md"}  # tests/grpc/programs_test.py runs them
BLOCK = re.compile(r"^```python\n(.*?)^```", re.MULTILINE | re.DOTALL)
FOUND = [(path.relative_to(ROOT), number, code)
         for path in sorted([ROOT / "README.md", *ROOT.glob("docs/*.md"),
                             *ROOT.glob("[a-z]*/**/README.md")])
         if "build" not in path.relative_to(ROOT).parts
         and str(path.relative_to(ROOT)) not in OTHERS
         for number, code in enumerate(BLOCK.findall(path.read_text()), 1)]


def test_there_are_examples():
    assert {str(path) for path, _, _ in FOUND} >= {"README.md"}


@pytest.mark.parametrize("path, number, code", [
    pytest.param(path, number, code, id=f"{path}-{number}") for path, number, code in FOUND])
def test_an_example_runs(path, number, code, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)  # for what it writes
    monkeypatch.setenv("MPLBACKEND", "agg")
    if program := re.match(r"# (\w+\.py)\n", code):  # an application, with the bug that is shown
        Path(program[1]).write_text(code)
        assert main(["app", program[1], "--seeds=3", "--jobs=1", "--no-store"]) == 1
        found = re.search(r"^AssertionError at .*", capsys.readouterr().out, re.MULTILINE)
        assert found[0] in (ROOT / path).read_text()
        return
    exec(compile(code, f"{path}, example {number}", "exec"), {"__name__": "__main__"})  # noqa: S102
