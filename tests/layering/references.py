"""What the documents and the comments of C++ point to exists: links with their anchors, C++ files,
and in documents the names of the form `Class::member`."""

import posixpath
import re
from pathlib import Path

import folders
import source

_LINK = re.compile(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)")
_FILE = re.compile(r"(?<![\w/<*.-])(?:\.\./)*((?:\w+/)*\w+)\.(h|cc|\*)(?![\w*]|\.\w)")
_MEMBER = re.compile(r"`([A-Z]\w*)::(\w+)")
_FENCED = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)


def anchors(text):
    """As GitHub makes them of headings."""
    headings = re.findall(r"^#+ (.*)", _FENCED.sub("", text), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(root, name, text):
    for target, anchor in _LINK.findall(text):
        path = root / (posixpath.join(posixpath.dirname(name), target) if target else name)
        if not path.exists():
            yield f"{name}: no such file: {target}"
        elif anchor and path.suffix == ".md" and anchor not in anchors(path.read_text("utf-8")):
            yield f"{name}: no such heading: {target}#{anchor}"


def endings(paths):
    """Every way to name a file by the end of its path, also as `name.*`."""
    found = set()
    for path in paths:
        parts = path.split("/")
        for start in range(len(parts)):
            ending = "/".join(parts[start:])
            found |= {ending, posixpath.splitext(ending)[0] + ".*"}
    return found


def missing_files(name, text, known):
    named = {f"{stem}.{suffix}" for stem, suffix in _FILE.findall(text)}
    return [f"{name}: no such file: {file}" for file in sorted(named - known)]


def missing_members(name, text, headers):
    for owner, member in sorted(set(_MEMBER.findall(text))):
        definition = re.compile(rf"\b(class|struct) {owner}\b[^;]*{{")
        if not any(member in re.findall(r"\w+", code) for code in headers
                   if owner in code and definition.search(code)):
            yield f"{name}: no such name: {owner}::{member}"


def check(root, tracked=None):
    root = Path(root)
    tracked = folders.tracked_files(root) if tracked is None else tracked
    known = endings(tracked)
    sources = {name: (root / name).read_text("utf-8") for name in tracked
               if name.endswith((".h", ".cc")) and not name.startswith("tests/")}
    headers = [source.code_only(text) for name, text in sources.items() if name.endswith(".h")]
    problems = []
    for name in (name for name in tracked if name.endswith(".md")):
        text = _FENCED.sub("", (root / name).read_text("utf-8"))
        problems += broken_links(root, name, text)
        problems += missing_files(name, text, known)
        problems += missing_members(name, text, headers)
    for name, text in sources.items():
        problems += missing_files(name, "\n".join(re.findall(r"// .*", text)), known)
    return problems
