"""Import paths of released versions, for modules that have moved into subpackages.

An old path gives the very module of the new one, so patches of either are seen through both, and
pickles that name the old path load. The package itself imports only the new paths.

>>> import synchrodb.run, synchrodb.runs.run
>>> synchrodb.run is synchrodb.runs.run
True
"""

import importlib
import sys
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType

_BY_PACKAGE = {
    "analysis": "anomaly lanes placement statistics",
    "checkers": "judging",
    "display": "described markup",
    "exploration": "campaigns distribution pool worker",
    "histories": "history table",
    "plot": "report.diagram",
    "runs": "explaining reproducing run shrinking travel",
    "servers": "cluster keyspace processes real real_faults real_nemesis real_recording resp "
               "server",
    "simulation": "interactive repeats scripted",
    "workloads": "interpreter",
}
#: The new path of each old one, both below `synchrodb`.
MOVED = {old: f"{package}.{old.rpartition('.')[2]}"
         for package, modules in _BY_PACKAGE.items() for old in modules.split()}

# Names that a moved module offered by importing them, and does not import any more: their homes.
_REEXPORTED = {
    "explaining": {"Run": "runs.run"},
    "judging": {"transactions": "checkers"},
    "real": {"LocalCluster": "servers.cluster", "Table": "histories.table"},
    "real_nemesis": {"LocalCluster": "servers.cluster"},
    "real_recording": {"LocalCluster": "servers.cluster"},
    "shrinking": {"Run": "runs.run", "simulate": "runs.run"},
    "travel": {"Nodes": "protocol", "Run": "runs.run", "scripted": "protocol"},
}
_PREFIX = "synchrodb."


class _Importer:
    """Finder and loader of the old paths. Importing `importlib.abc` for its base classes would
    take longer than importing this package."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name.startswith(_PREFIX) and name.removeprefix(_PREFIX) in MOVED:
            return ModuleSpec(name, self, origin=__file__)  # type: ignore[arg-type]
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, placeholder: ModuleType) -> None:
        old = placeholder.__name__.removeprefix(_PREFIX)
        module = importlib.import_module(_PREFIX + MOVED[old])
        for name, home in _REEXPORTED.get(old, {}).items():
            setattr(module, name, getattr(importlib.import_module(_PREFIX + home), name))
        sys.modules[placeholder.__name__] = module  # an import returns what it finds here

    def get_code(self, name: str) -> CodeType:
        """What `python -m` runs."""
        new = _PREFIX + MOVED[name.removeprefix(_PREFIX)]
        return compile(f"import runpy; runpy.run_module({new!r}, None, __name__, alter_sys=True)",
                       __file__, "exec")


def install() -> None:
    """Makes the old paths importable. They take precedence over files of an older installation."""
    sys.meta_path.insert(0, _Importer())  # type: ignore[arg-type]
