"""Notebooks as they are committed: executed, small, and without a trace of where or when.

Nothing is executed here. `make figures` writes the outputs (refresh.py).
"""

import re

import nbformat
import pytest
from execute import NOTEBOOKS, all_notebooks, figures
from refresh import STAMP, code_cells, local_traces, stamp, texts

PATHS = all_notebooks()
#: Bytes, at most: of all notebooks together, of a figure, of any other output.
ALL, FIGURE, TEXT = 1_500_000, 60_000, 20_000


@pytest.fixture(params=PATHS, ids=lambda path: path.stem)
def path(request):
    return request.param


def notebook(path):
    return nbformat.read(path, as_version=4)


def test_the_file_is_as_nbformat_writes_it(path):
    """So that a change of one word is a change of one line."""
    assert path.read_text() == nbformat.writes(notebook(path)) + "\n"
    nbformat.validate(notebook(path))


def test_its_metadata_say_nothing_of_a_run(path):
    kept = notebook(path)
    assert set(kept.metadata) == {"kernelspec", "language_info", STAMP}
    assert kept.metadata.kernelspec.name == "python3"
    assert kept.metadata.language_info == {"name": "python"}
    for cell in kept.cells:
        assert set(cell.metadata) <= {"tags"}, cell.id


def test_it_was_executed_from_top_to_bottom_without_an_error(path):
    cells = code_cells(notebook(path))
    assert [cell.execution_count for cell in cells] == list(range(1, len(cells) + 1))
    assert [cell.id for cell in cells for output in cell.outputs
            if output.output_type == "error" or output.get("name") == "stderr"] == []
    assert len(figures(notebook(path))) >= 2


def test_its_outputs_are_those_of_its_code(path):
    kept = notebook(path)
    assert kept.metadata.get(STAMP) == stamp(kept), (
        f"the code has changed: make figures, or tests/notebooks/refresh.py notebooks/{path.name}")


def test_its_outputs_tell_neither_where_nor_when(path):
    assert local_traces(notebook(path)) == []


def test_its_outputs_are_small_and_need_no_scripts(path):
    kept = notebook(path)
    assert max(map(len, figures(kept))) < FIGURE
    for cell in code_cells(kept):
        for output in cell.outputs:
            assert set(output.get("data", {})) <= {"text/plain", "text/html", "image/png"}, cell.id
            for text in texts(output):
                assert len(text) < TEXT, cell.id
                assert re.findall(r"<script|<iframe|seeds in [\d.]+ s| s left", text) == [], cell.id


def test_all_together_are_small():
    assert sum(path.stat().st_size for path in PATHS) < ALL


def test_it_begins_with_its_title_and_asserts_what_it_claims(path):
    cells = notebook(path).cells
    assert cells[0].cell_type == "markdown"
    assert cells[0].source.startswith(f"# {path.stem[0]}. ")
    assert any("assert " in cell.source for cell in cells if cell.cell_type == "code")
    words = [cell for cell in cells if cell.cell_type == "markdown"]
    assert len(words) * 2 >= len(cells) - 2, "a notebook explains what it runs"


def test_it_needs_nothing_that_typesets_formulae(path):
    """Pages load nothing: a formula is words, italics and superscripts."""
    for cell in notebook(path).cells:
        if cell.cell_type == "markdown":
            assert re.findall(r"\$[^$]+\$|\\\(|\\\[", cell.source) == [], cell.id


def test_links_to_neighbours_lead_somewhere(path):
    for cell in notebook(path).cells:
        for goal in re.findall(r"\]\(([^)]+)\)", cell.source):
            assert goal.startswith("https://") or (NOTEBOOKS / goal).exists(), goal


def test_the_readme_names_every_notebook():
    readme = (NOTEBOOKS / "README.md").read_text()
    assert PATHS and [path.name for path in PATHS if f"({path.name})" not in readme] == []
