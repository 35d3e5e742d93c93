"""clang-tidy over many files in little time.

Most of its time goes into library headers, so the sources of a build target are read as one. They
are concatenated, not included, because the static analyzer and some checks look only at the main
file. A file that was clean is remembered, across checkouts, and is not read again until it, a
header that it includes or the configuration changes.
"""

import bisect
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

PROGRAM = "clang-tidy-22"
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "synchrodb/clang-tidy"
INCLUDE = re.compile(r'^#include "(.+)"', re.M)
FINDING = re.compile(r"^(\S+):\d+:\d+: (?:fatal )?(?:error|warning): .*", re.M)
DOES_NOT_COMPILE = "[clang-diagnostic-error]"
# The analyzer's deep mode would take hours.
WITH_ANALYZER = [f"--extra-arg={word}"
                 for word in ("-Xclang", "-analyzer-config", "-Xclang", "mode=shallow")]
WITHOUT_ANALYZER = ["--checks=-clang-analyzer-*"]

Batch = list[str]  # files that are known to compile as one


@functools.cache
def contents(name: str) -> str:
    return Path(name).read_text(encoding="utf-8")


def with_includes(names: list[str]) -> set[str]:
    found, todo = set(names), list(names)
    while todo:
        new = set(filter(os.path.isfile, INCLUDE.findall(contents(todo.pop())))) - found
        found |= new
        todo += new
    return found


def configurations_of(name: str) -> list[str]:
    files = (folder / ".clang-tidy" for folder in Path(name).parents)
    return [str(file) for file in files if file.exists()]


def flags_of(database: list[dict[str, str]]) -> list[str]:
    """The include paths and macros of all targets together."""
    flags: dict[str, None] = {}
    for entry in database:
        words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
        flags |= dict.fromkeys(word for word in words if re.match("-I|-isystem|-D|-march", word))
    return ["-std=c++23", *flags]


def targets_of(files: list[str], database: list[dict[str, str]]) -> list[list[Batch]]:
    """Each source once, in the build's batches, and each header that none of them includes."""
    sources = [name for name in files if name.endswith(".cc")]
    left = set(sources)
    targets: dict[str, list[Batch]] = {}
    for unit in sorted(entry["file"] for entry in database if "/Unity/" in entry["file"]):
        members = [os.path.relpath(path) for path in INCLUDE.findall(contents(unit))]
        if batch := [name for name in members if name in left]:
            targets.setdefault(os.path.dirname(unit), []).append(batch)
            left -= set(batch)
    targets |= {name: [[name]] for name in sorted(left)}
    for header in sorted(set(files) - with_includes(sources)):
        targets.setdefault(Path(header).parts[0], []).append([header])
    return list(targets.values())


class Tidy:
    def __init__(self, files: list[str], flags: list[str], analyze: bool):
        self._files = set(files)
        self._flags = flags
        self._options = WITH_ANALYZER if analyze else WITHOUT_ANALYZER
        self._version = subprocess.run([PROGRAM, "--version"], capture_output=True, text=True,
                                       check=True).stdout.splitlines()[0]

    def mark_of(self, name: str) -> Path:
        """The file whose existence says that `name` is clean."""
        inputs = [*configurations_of(name), *sorted(with_includes([name]))]
        text = "\0".join([self._version, name, *self._options, *map(contents, inputs)])
        return CACHE / hashlib.sha256(text.encode()).hexdigest()

    def read(self, batches: list[Batch]) -> list[str]:
        """The findings, each with its notes."""
        names = [name for batch in batches for name in batch]
        findings = self._read_as_one(names)
        # Names in unnamed namespaces may clash between batches.
        if len(batches) > 1 and any(DOES_NOT_COMPILE in finding for finding in findings):
            half = len(batches) // 2
            return self.read(batches[:half]) + self.read(batches[half:])
        blamed = {finding.split(":")[0] for finding in findings}
        if blamed <= self._files and not any(DOES_NOT_COMPILE in text for text in findings):
            for name in names:
                if not blamed & with_includes([name]):
                    self.mark_of(name).touch()
        return findings

    def _read_as_one(self, names: list[str]) -> list[str]:
        texts = [contents(name) if name.endswith(".cc") else f'#include "{name}"\n'
                 for name in names]
        lines_before = [0]
        for text in texts:
            lines_before.append(lines_before[-1] + text.count("\n"))

        def original(place: re.Match[str]) -> str:
            member = bisect.bisect_left(lines_before, int(place[1])) - 1
            return f"{names[member]}:{int(place[1]) - lines_before[member]}:"

        with tempfile.TemporaryDirectory() as folder:
            # clang-tidy looks for its configuration in the folders above a source.
            unit = Path(folder, names[0]).with_name("batch.cc")
            unit.parent.mkdir(parents=True)
            unit.write_text("".join(texts), encoding="utf-8")
            for configuration in configurations_of(names[0]):
                shutil.copy(configuration, Path(folder, configuration))
            done = subprocess.run([PROGRAM, "--quiet", *self._options, unit, "--", *self._flags],
                                  capture_output=True, text=True, check=False)
        output = re.sub(re.escape(str(unit)) + r":(\d+):", original, done.stdout)
        output = output.replace(f"{Path.cwd()}/", "")
        found = list(FINDING.finditer(output))
        if done.returncode != 0 and not (found and done.returncode == 1):
            return [f"{PROGRAM} failed on {' '.join(names)}:\n{output}{done.stderr}"]
        ends = [finding.start() for finding in found[1:]] + [len(output)]
        return [output[finding.start():end] for finding, end in zip(found, ends)
                if finding[1] in self._files or DOES_NOT_COMPILE in finding[0]]


def check(files: list[str], build: Path, jobs: int, analyze: bool) -> bool:
    """Prints what is wrong in `files`. Whether they are clean."""
    database = json.loads((build / "compile_commands.json").read_text())
    tidy = Tidy(files, flags_of(database), analyze)
    work = []
    for target in targets_of(files, database):
        stale = [[name for name in batch if not tidy.mark_of(name).exists()] for batch in target]
        work += [list(filter(None, stale))] if any(stale) else []
    print(f"lint: clang-tidy has {len(files)} files, and reads those that changed in {len(work)} "
          "runs", flush=True)
    work.sort(key=lambda batches: -sum(map(len, batches)))
    CACHE.mkdir(parents=True, exist_ok=True)
    printed: set[str] = set()  # a header is part of many runs
    pool = ThreadPoolExecutor(jobs)
    try:
        runs = {pool.submit(tidy.read, batches): batches[0][0] for batches in work}
        for count, run in enumerate(as_completed(runs), 1):
            print(f"[{count}/{len(work)}] {runs[run]} …")
            print("".join(text for text in run.result() if text not in printed), end="", flush=True)
            printed.update(run.result())
    finally:
        pool.shutdown(cancel_futures=True)
    return not printed
