"""What the simulated machines of a cluster's nodes run, and the files that they begin with."""

from __future__ import annotations

import functools
import hashlib
import os
import re
import stat
from collections.abc import Mapping, Sequence
from typing import Any

from .. import _core
from ..guests import traced
from ..hosting.prepared import Prepared, prepared
from ..hosting.processes import Files
from .base import Cluster
from .staging import Staging

#: The first files of a disk of which `command` sees only the size.
_MAX_SEEN_BYTES = 1 << 20


class Launcher:
    """Calls the cluster's `prepare`, `command` and `environment` in the tester."""

    def __init__(self, cluster: Cluster, staging: Staging, cores: int) -> None:
        self._cluster, self._staging, self._cores = cluster, staging, cores
        #: The nodes whose disks hold something.
        self._started: set[int] = set()
        self._digests: dict[int, str] = {}
        self._backup: Prepared | None = None

    @property
    def prepared(self) -> str:
        """A digest of the prepared files of the cluster's first nodes; empty: they have none."""
        digests = " ".join(digest for _, digest in sorted(self._digests.items()))
        return digests and hashlib.sha256(digests.encode()).hexdigest()[:16]

    def forget_disk(self, node: Any) -> None:
        """A node's disk is empty again."""
        self._started.discard(node.id)
        self._staging.forget(node.folder.name)

    def launch(self, node: Any, host: _core.ApplicationHost | None) -> _core.Launch:
        """How a node starts, each time that it does. `host`: None before the run's first step."""
        staging, name = self._staging, node.folder.name
        files: dict[str, Any] = {}
        if node.id in self._started and host is not None:
            staging.mirror(name, host.disk_files(node.index))
        elif files := dict(self._prepared_files(node, is_founder=host is None)):
            staging.mirror(name, [_as_seen(*file) for file in files.items()
                                  if not stat.S_ISLNK(file[1][1])])
        self._started.add(node.id)
        commands, environment = self._cluster.prepare_start(node)
        words = self._translated(commands)
        node.process.command = [word for command in words for word in ("&", *command)][1:]
        for path, change in staging.changes_for(name).items():
            if change is None:
                files = {each: file for each, file in files.items()
                         if not each.startswith(f"{path}/")}
            files[path] = change
        return self._launch(node, words, environment, files, self._cores)

    def _prepared_files(self, node: Any, is_founder: bool) -> Files:
        commands = self._cluster.preparing_commands(node)
        if not commands:
            return {}
        inputs = (self._translated(commands), dict(self._cluster.environment(node)),
                  self._staging.changes_for(node.folder.name))
        made = self._backup or prepared(
            f"n{node.id}", node.id, (inputs[0], self._variables(inputs[1]), inputs[2]),
            functools.partial(self._launch, node, *inputs))
        self._backup = made if self._cluster.prepares_once else None
        if is_founder:
            self._digests[node.id] = made.digest
        if self._backup is None:
            return made.files
        return {re.sub(r"^node-\d+", node.folder.name, path): file
                for path, file in made.files.items()}

    def _translated(self, commands: Sequence[Sequence[Any]]) -> list[list[str]]:
        return [[self._staging.translated(word) for word in command] for command in commands]

    def _variables(self, environment: Mapping[str, str]) -> dict[str, str]:
        return {name: self._staging.translated(value) for name, value in environment.items()}

    def _launch(self, node: Any, commands: list[list[str]], environment: Mapping[str, str],
                files: Mapping[str, Any], cores: int = 1) -> _core.Launch:
        return traced.launch(commands, directory=self._staging.translated(node.folder),
                             cpu_limit=self._cluster.cpu_limit, cores=cores,
                             environment=self._variables(environment), files=files)


def _as_seen(path: str, file: tuple[bytes | None, int]) -> tuple[bytes, bytes | None, int, int]:
    """A file as `ApplicationHost.disk_files` lists it."""
    contents, mode = file
    size = len(contents or b"")
    return os.fsencode(path), b"" if size > _MAX_SEEN_BYTES else contents, mode, size
