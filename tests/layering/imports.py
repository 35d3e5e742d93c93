"""The Python package has no import cycle, and no module touches another's private names.

Cycles count between modules and between subpackages. An import counts wherever it stands: in a
function, or under `if TYPE_CHECKING:`. A module directly in the package counts as a subpackage of
its own. Python runs a package's `__init__.py` before its modules; that alone is no dependency.

A private name is one with a leading underscore that a module of the package defines. Its own module
may use it on any object, and a subclass on `self`.
"""

import ast
import graphlib
from importlib.util import resolve_name

PACKAGE = "synchrodb"
FOLDER = "bindings/python"
# They import by computed names, which this check cannot follow; no module imports the first.
# The others only load ahead what an application's processes are going to import.
MAY_COMPUTE_NAMES = {"synchrodb", *(f"synchrodb.guests.python.{name}"
                                    for name in ("zygote", "preload_django", "preload_pytest"))}
# These import only each other, and patch private names of Python's own library.
IN_GUESTS = "synchrodb.guests.python."


def module_files(root):
    """Each module's file, by its dotted name. A compiled module is known by its stub."""
    top = root / FOLDER
    paths = [*(top / PACKAGE).rglob("*.pyi"), *(top / PACKAGE).rglob("*.py")]
    return {".".join(path.relative_to(top).with_suffix("").parts).removesuffix(".__init__"): path
            for path in sorted(paths)}


def is_private(name):
    """Named tuples and IPython have public names that begin with an underscore."""
    return (isinstance(name, str) and name.startswith("_") and not name.endswith("_")
            and name != "_replace")


def on_self(node):
    return ast.unparse(node) in ("self", "cls", "super()", "vars(self)")


def private_definitions(tree):
    """The private functions, classes, variables and attributes of `self` that a module defines."""
    names = set()
    for node in ast.walk(tree):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            names.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store):
            names.update([node.attr] * on_self(node.value))
    return set(filter(is_private, names))


def names_used(node):
    """The names that a node uses on an object other than `self`, also by way of a text."""
    if isinstance(node, ast.Attribute) and not on_self(node.value):
        return [node.attr]
    if isinstance(node, ast.ImportFrom):
        return [alias.name for alias in node.names]
    if isinstance(node, ast.Subscript) and ast.unparse(node.value).startswith("vars("):
        return [] if on_self(node.value) else [getattr(node.slice, "value", None)]
    if not isinstance(node, ast.Call):
        return []
    function = ast.unparse(node.func)
    if function in ("getattr", "setattr", "hasattr", "object.__setattr__") and node.args[1:]:
        return [] if on_self(node.args[0]) else [getattr(node.args[1], "value", None)]
    if function.startswith("vars(") and function != "vars(self).update":
        return [keyword.arg for keyword in node.keywords]
    return []


def trespasses(trees):
    """(module, line, name) of each use of a private name that only other modules define."""
    defined = {module: private_definitions(tree) for module, tree in trees.items()}
    modules = {module.rpartition(".")[2] for module in trees}  # such as _core
    for module, tree in trees.items():
        within = [other for other in trees
                  if other.startswith(IN_GUESTS) or not module.startswith(IN_GUESTS)]
        foreign = set().union(*map(defined.get, within)) - defined[module] - modules
        for node in ast.walk(tree):
            yield from ((module, node.lineno, name) for name in names_used(node)
                        if is_private(name) and name in foreign)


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
    trees = {module: ast.parse(path.read_text(encoding="utf-8"))
             for module, path in modules.items()}
    problems = [f"{modules[module].relative_to(root)}:{line}: {name} is private to another module"
                for module, line, name in trespasses(trees)]
    edges = {}
    for module, path in modules.items():
        package = module if path.stem == "__init__" else module.rpartition(".")[0]
        for node in ast.walk(trees[module]):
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
