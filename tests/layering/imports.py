"""The Python package has no import cycle, neither between modules nor between subpackages.

An import counts wherever it stands, in a function too. Only imports under `if TYPE_CHECKING:` are
exempt, since they never run. A module directly in the package counts as a subpackage of its own.
Python runs a package's `__init__.py` before its modules; that alone is no dependency.
"""

import ast
import graphlib
from importlib.util import resolve_name

PACKAGE = "synchrodb"
FOLDER = "bindings/python"
# They import by computed names, which this check cannot follow; no module imports the first.
# The last imports only the libraries of an application.
MAY_COMPUTE_NAMES = {"synchrodb", "synchrodb._aliases", "synchrodb.guests.python.zygote"}


def module_files(root):
    """Each module's file, by its dotted name. A compiled module is known by its stub."""
    top = root / FOLDER
    paths = [*(top / PACKAGE).rglob("*.pyi"), *(top / PACKAGE).rglob("*.py")]
    return {".".join(path.relative_to(top).with_suffix("").parts).removesuffix(".__init__"): path
            for path in sorted(paths)}


def running(node):
    """The nodes of a syntax tree, without those that only type checkers see."""
    yield node
    exempt = isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING") \
        and isinstance(node.test, (ast.Name, ast.Attribute))
    for child in node.orelse if exempt else ast.iter_child_nodes(node):
        yield from running(child)


def imported(node, package, modules):
    """The modules that a statement imports. `from a import b` means a.b if that is a module."""
    if isinstance(node, ast.Import):
        return [alias.name for alias in node.names]
    if not isinstance(node, ast.ImportFrom):
        return []
    source = resolve_name("." * node.level + (node.module or ""), package)
    names = [f"{source}.{alias.name}" for alias in node.names]
    return [name if name in modules else source for name in names]


def subpackage(module):
    return ".".join(module.split(".")[:2])


def cycle(edges):
    """One cycle of {(importer, imported): place} as a problem, with the place of each import."""
    graph = graphlib.TopologicalSorter()
    for importer, target in edges:
        if importer != target:
            graph.add(target, importer)
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        names = error.args[1]
        places = [edges[edge] for edge in zip(names, names[1:])]
        return [f"import cycle: {' -> '.join(names)} ({', '.join(places)})"]
    return []


def check(root):
    modules = module_files(root)
    if not modules:
        return [f"{FOLDER}/{PACKAGE}: no modules"]
    problems, edges = [], {}
    for module, path in modules.items():
        package = module if path.stem == "__init__" else module.rpartition(".")[0]
        for node in running(ast.parse(path.read_text(encoding="utf-8"))):
            place = f"{path.relative_to(root)}:{getattr(node, 'lineno', 0)}"
            if (isinstance(node, ast.Call) and ast.unparse(node.func).endswith("import_module")
                    and module not in MAY_COMPUTE_NAMES):
                problems.append(f"{place}: import_module hides an import from this check")
            for target in imported(node, package, modules):
                if target == PACKAGE:
                    problems.append(f"{place}: imports from the package's root, which is above it")
                elif target in modules:
                    edges.setdefault((module, target), place)
                elif target.startswith(f"{PACKAGE}."):
                    problems.append(f"{place}: {target} is no file; import the module's own path")
    between = {(subpackage(one), subpackage(other)): place for (one, other), place in edges.items()}
    return problems + (cycle(edges) or cycle(between))
