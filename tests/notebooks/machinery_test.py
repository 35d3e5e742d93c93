"""What the notebooks stand on: their kernel, how a failure is told, how outputs are kept."""

import subprocess
import sys
from pathlib import Path

import nbformat
import pytest
from execute import Executed, execute, figures
from kernel import PYTHON, environment
from python.pages import loaded
from refresh import STAMP, local_traces, refresh, stamp, texts

HERE = Path(__file__).parent


@pytest.fixture
def written(tmp_path):
    """Writes a notebook of some cells."""
    def write(*cells, name="some"):
        path = tmp_path / f"{name}.ipynb"
        nbformat.write(nbformat.v4.new_notebook(
            cells=[nbformat.v4.new_code_cell(source) for source in cells]), path)
        return path

    return write


def test_the_kernel_is_debians_python_with_the_package_as_built(
        written, build, tmp_path, monkeypatch):
    other = tmp_path / "bin" / "python3"
    other.parent.mkdir()
    other.write_text("#!/bin/sh\nexit 9\n")
    other.chmod(0o755)
    monkeypatch.setenv("PATH", f"{other.parent}:/usr/bin:/bin")
    monkeypatch.setenv("MPLBACKEND", "agg")  # which shows nothing
    seen = execute(written("import sys, synchrodb, matplotlib\n"
                           "print(sys.executable, synchrodb.__file__, matplotlib.get_backend())"),
                   build, tmp_path)
    assert not seen.failure, seen.failure
    assert seen.notebook.cells[0].outputs[0].text.split() == [
        PYTHON, str(build.resolve() / "python/synchrodb/__init__.py"),
        "module://matplotlib_inline.backend_inline"]


def test_a_failing_cell_is_told_with_its_traceback(written, build, tmp_path):
    told = execute(written("seen = 3", "assert seen == 4"), build, tmp_path).failure
    assert told.startswith("cell 2 (") and "    assert seen == 4\n" in told
    assert "AssertionError" in told and "\x1b" not in told


def test_a_kernel_that_dies_is_told(written, build, tmp_path):
    told = execute(written("import os, signal; os.kill(os.getpid(), signal.SIGKILL)"), build,
                   tmp_path).failure
    assert "DeadKernelError" in told


def run(*arguments):
    return subprocess.run([sys.executable, "-B", HERE / "execute.py", *arguments],
                          capture_output=True, text=True, timeout=120)


def test_the_command_leaves_copies_and_figures_and_goes_on_after_a_failure(
        written, build, tmp_path):
    bad = written("1 / 0", name="bad")
    good = written("from matplotlib import pyplot\npyplot.plot([1, 2]);", name="good")
    out = tmp_path / "out"
    done = run(bad, good, "--build", build, "--out", out)
    assert done.returncode == 1
    assert "ZeroDivisionError" in done.stderr
    assert "repeat it" in done.stderr and "bad.ipynb" in done.stderr.splitlines()[-2]
    assert "FAILED" in done.stdout and "1 figures" in done.stdout
    for name in ("bad", "good"):
        assert "outputs" in (out / f"{name}.ipynb").read_text()
        assert "<html" in (out / f"{name}.html").read_text()
    assert [figure.name for figure in (out / "good").iterdir()] == ["figure-01.png"]


def test_a_refresh_keeps_tables_and_figures_and_not_how_long_they_took(written, build):
    path = written("import synchrodb as sdb\ntest = sdb.Test(nodes=3, time_limit=3)\n"
                   "run = test.simulate(seed=1)\nrun",
                   "run.plot.roles();",
                   "sdb.campaign(test, seeds=range(2), jobs=1)",
                   "print(1, flush=True)\nprint(2)")
    notebook = nbformat.read(path, as_version=4)
    notebook.cells[2].metadata.tags = ["progress"]
    nbformat.write(notebook, path)
    assert refresh(path, build) == ""
    kept = nbformat.read(path, as_version=4)
    [verdict], _, [campaign], [printed] = (cell.outputs for cell in kept.cells)
    assert "virtual time" in verdict.data["text/html"] and "simulated in" not in str(verdict)
    assert all("2 seeds" in text and "seeds in" not in text for text in texts(campaign))
    assert printed.text == "1\n2\n"
    assert [len(figure) < 20_000 for figure in figures(kept)] == [True]
    assert "execution" not in kept.cells[0].metadata
    assert kept.metadata[STAMP] == stamp(kept)
    kept.cells[3].source += "\nprint(3)"
    assert kept.metadata[STAMP] != stamp(kept)


@pytest.fixture
def refreshed(written, build, monkeypatch):
    """Refreshes a notebook of two cells, of which the second varies, as if they had printed what
    is given. Gives what went wrong, and what the file shows then."""
    path = written("simulated()", "real()")
    notebook = nbformat.read(path, as_version=4)
    notebook.cells[1].metadata.tags = ["varies"]
    nbformat.write(notebook, path)

    def again(*printed, failure="", force=False):
        for cell, text in zip(notebook.cells, printed, strict=True):
            cell.outputs = [nbformat.v4.new_output("stream", text=text)]
        monkeypatch.setattr("refresh.execute", lambda *_: Executed(notebook, 0, failure))
        told = refresh(path, build, force)
        return told, [output.text for cell in nbformat.read(path, as_version=4).cells
                      for output in cell.outputs]

    return again


def test_a_cell_that_varies_is_no_reason_to_write_a_notebook(refreshed):
    assert refreshed("a", "1") == ("", ["a", "1"])
    assert refreshed("a", "2") == ("", ["a", "1"])
    assert refreshed("b", "3") == ("", ["b", "3"])
    assert refreshed("b", "4", force=True) == ("", ["b", "4"])


def test_a_notebook_that_fails_or_names_a_path_is_left_as_it_is(refreshed):
    assert refreshed("a", "1", failure="cell 1") == ("cell 1", [])
    told, shown = refreshed("a", "in /tmp/cluster-7")
    assert "/tmp/cluster-7" in told and shown == []


@pytest.mark.parametrize(("text", "local"), [
    ("in /home/ann/data", True), ("<Line at 0x7f00ab>", True), ("2031-05-06T07:08:09Z", True),
    ("build/release/bin", False), ("https://a.example/home/", False), ("at 3.5 s", False),
])
def test_traces_of_a_machine_or_a_moment_are_seen(text, local):
    cell = nbformat.v4.new_code_cell(outputs=[nbformat.v4.new_output("stream", text=text)])
    assert bool(local_traces(nbformat.v4.new_notebook(cells=[cell]))) == local


@pytest.mark.parametrize(("html", "seen"), [
    ('<a href="https://jepsen.io/">there</a><img src="data:image/png;base64,AA">', []),
    ('<script src="https://cdn.example/MathJax.js"></script>', ["https://cdn.example/MathJax.js"]),
    ('<script src="file:///usr/share/require.js"></script>', ["file:///usr/share/require.js"]),
    ('<link rel="stylesheet" href="http://a.example/b.css">', ["http://a.example/b.css"]),
    ("<style>@import 'https://a.example/b.css'; i { background: url(data:x) }</style>",
     ["https://a.example/b.css"]),
    ('<p style="background: url(\'//a.example/b.png\')">', ["//a.example/b.png"]),
    ('<iframe srcdoc="<img src=\'http://a.example/b.png\'>"></iframe>', ["http://a.example/b.png"]),
    ("<script>fetch('https://a.example/')</script>", ["fetch('https://a.example/')"]),
])
def test_what_a_page_loads_is_seen(html, seen):
    assert loaded(html) == seen


def test_a_notebook_that_is_not_there_is_a_usage_error(build):
    done = run("nowhere.ipynb", "--build", build)
    assert done.returncode == 2
    assert "there is no such notebook" in done.stderr and "1_first_run.ipynb" in done.stderr


def test_without_a_build_it_says_what_to_do(tmp_path):
    with pytest.raises(SystemExit, match="no package in .*; build it: make build"):
        environment(tmp_path, tmp_path)
