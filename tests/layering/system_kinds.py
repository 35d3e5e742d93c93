#!/usr/bin/python3
"""No Python module outside the systems' own folders asks which kind of system runs.

`choosing.py` chooses a test's backend, and everybody else asks that backend, or looks at the data
of a run. Refusing an argument of a wrong type is no such question.

usage: system_kinds.py ROOT
"""

import ast
import sys
from pathlib import Path

PACKAGE = "bindings/python/synchrodb"
#: In `traffic`, `protocol` is what a connection speaks, and no field of a test.
MAY_ASK = ("apps", "backends", "maelstrom", "systems", "traffic", "choosing.py")
#: These classes, and all their subclasses in the package, are kinds of systems.
ROOT_CLASSES = {"App", "Backend", "Cluster", "Maelstrom", "Protocol"}
#: The fields of a test that choose its system.
CHOOSING_FIELDS = ("system", "protocol")


def last_name(node):
    return getattr(node, "attr", None) or getattr(node, "id", None)


def kinds_in(trees):
    """The names of the classes that are kinds of systems. `typing.Protocol` is none."""
    bases = []
    for tree in trees:
        of_typing = {alias.name for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)
                     and node.module == "typing" for alias in node.names}
        bases += [(node.name, set(map(last_name, node.bases)) - of_typing)
                  for node in ast.walk(tree) if isinstance(node, ast.ClassDef)]
    kinds = set(ROOT_CLASSES)
    while more := {name for name, its in bases if its & kinds} - kinds:
        kinds |= more
    return kinds


def is_choosing_field(node):
    """A function may have an optional argument `system`, which it only passes on."""
    if isinstance(node, ast.Attribute):
        return node.attr in CHOOSING_FIELDS
    return last_name(node) == "protocol"


def conditions(node):
    """The operands that a node takes as true or false."""
    if isinstance(node, (ast.If, ast.IfExp, ast.While)):
        return [node.test]
    if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        return [node.operand]
    return node.values if isinstance(node, ast.BoolOp) else []


def asks(node, kinds):
    def names_a_kind(part):
        return any(last_name(each) in kinds for each in ast.walk(part))

    if isinstance(node, ast.Call) and last_name(node.func) in ("isinstance", "issubclass"):
        return is_choosing_field(node.args[0]) or names_a_kind(node.args[1])
    if isinstance(node, ast.MatchClass):
        return last_name(node.cls) in kinds
    if isinstance(node, ast.Compare):
        sides = [node.left, *node.comparators]
        of_type = any(ast.unparse(side).startswith("type(") for side in sides)
        by_name = any(isinstance(getattr(side, "value", None), str) for side in sides)
        return (any(map(is_choosing_field, sides))
                or by_name and "backend" in map(last_name, sides)
                or of_type and any(last_name(side) in kinds or isinstance(side, ast.Constant)
                                   and side.value in kinds for side in sides))
    return any(map(is_choosing_field, conditions(node)))


def type_checks(tree):
    """The nodes of conditions that only raise `TypeError`."""
    return {part for node in ast.walk(tree) if isinstance(node, ast.If) and not node.orelse
            and ast.unparse(node.body[0]).startswith("raise TypeError(")
            for part in ast.walk(node.test)}


def check(root):
    top = Path(root) / PACKAGE
    trees = {path: ast.parse(path.read_text(encoding="utf-8"))
             for path in sorted(top.rglob("*.py"))}
    if not trees:
        return [f"{PACKAGE}: no modules"]
    kinds, problems = kinds_in(trees.values()), []
    for path, tree in trees.items():
        if path.relative_to(top).parts[0] not in MAY_ASK:
            exempt = type_checks(tree)
            lines = {node.lineno for node in ast.walk(tree)
                     if node not in exempt and asks(node, kinds)}
            problems += [f"{path.relative_to(root)}:{line}: asks which kind of system runs; ask "
                         "its backend instead" for line in sorted(lines)]
    return problems


if __name__ == "__main__":
    found = check(Path(sys.argv[1]).resolve())
    print(*found, f"system kinds: {len(found)} problem(s)", sep="\n")
    sys.exit(bool(found))
