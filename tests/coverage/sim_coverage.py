#!/usr/bin/python3
"""Which lines of consensus/ and engine/ the default seeds of the simulator execute, by folder."""

import argparse
import collections
import concurrent.futures
import json
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The handlers of single commands. Unit tests and the comparison with Redis cover those.
HANDLERS = re.compile(
    r"engine/commands/\w+/|engine/scripting/(commands|libraries)/"
    r"|engine/server/commands/(acl|admin|cluster|connection|info|introspection|keys)/"
)
# Only synchrodb-cli reads and writes RDB files.
NOT_IN_SERVER = ("engine/rdb_file/file_", "engine/rdb_file/value_digest")


def run_seeds(build, seeds, pool):
    """A process for each seed: a campaign's workers end without writing their counts."""
    for counts in build.rglob("*.gcda"):
        counts.unlink()

    def run(seed):
        command = [build / "bin/synchrodb-sim", "run", "--seed", str(seed)]
        return subprocess.run(command, stdout=subprocess.DEVNULL).returncode

    for seed, status in enumerate(pool.map(run, range(seeds))):
        if status not in (0, 3):
            print(f"failed: synchrodb-sim run --seed {seed}", file=sys.stderr)
        if sys.stderr.isatty():
            print(f"{seed + 1} of {seeds} seeds", end="\r", file=sys.stderr)


def read_counts(build, pool):
    """For each source, whether each of its lines with code was executed."""
    def report(notes):
        done = subprocess.run(["gcov", "--json-format", "--stdout", notes], cwd=build,
                              capture_output=True, check=True)
        return json.loads(done.stdout)

    executed = collections.defaultdict(lambda: collections.defaultdict(bool))
    for unit in pool.map(report, sorted(build.rglob("*.gcno"))):
        for file in unit["files"]:
            path = (build / file["file"]).resolve()
            name = str(path.relative_to(ROOT)) if path.is_relative_to(ROOT) else ""
            if name.startswith(("consensus/", "engine/")) and not name.startswith(NOT_IN_SERVER):
                for line in file["lines"]:
                    executed[name][line["line_number"]] |= line["count"] > 0
    return executed


def print_table(executed):
    groups = collections.defaultdict(list)
    for name, lines in sorted(executed.items()):
        groups[str(pathlib.PurePath(name).parent)] += lines.values()
    groups["all"] = [hit for lines in executed.values() for hit in lines.values()]
    groups["all but the handlers of commands (*)"] = [
        hit for name, lines in executed.items() if not HANDLERS.match(name)
        for hit in lines.values()
    ]
    print(f"{'folder':<40} {'lines':>6} {'missed':>6} {'executed':>9}")
    for folder, hits in groups.items():
        label = folder + (" (*)" if HANDLERS.match(folder + "/") else "")
        if hits:
            share = sum(hits) / len(hits)
            print(f"{label:<40} {len(hits):>6} {hits.count(False):>6} {share:>9.1%}")


def write_missed(executed, file):
    with file.open("w") as out:
        for name, lines in sorted(executed.items()):
            source = (ROOT / name).read_text().splitlines()
            for number in sorted(number for number, hit in lines.items() if not hit):
                print(f"{name}:{number}: {source[number - 1].strip()}", file=out)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="a build of the preset coverage")
    parser.add_argument("--seeds", type=int, default=2000, help="so many, from 0")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    build = options.build.resolve()
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        run_seeds(build, options.seeds, pool)
        executed = read_counts(build, pool)
    print_table(executed)
    write_missed(executed, build / "missed.txt")
    print(f"The lines that no seed executes: {options.build / 'missed.txt'}")


if __name__ == "__main__":
    main()
