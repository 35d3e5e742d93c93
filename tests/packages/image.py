#!/usr/bin/python3
"""Builds the container image without a container engine, and uses it: each stage of the Dockerfile
on a fresh machine, which has what Debian's image has. For GCC's image it gets this machine's GCC.

usage: image.py [PORT]
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# Run as the image's user, with its environment, in its folder.
USE = """
synchrodb-server >/tmp/server.log 2>&1 &
cli="synchrodb-cli -p $SYNCHRODB_PORT"
$cli --timeout 30 cluster wait
container_health.py $$
$cli set greeting hello
[ "$($cli get greeting)" = hello ]
synchrodb-sim run --seed 7 >/dev/null
python3 -c 'import synchrodb as sdb; print(sdb.Test(nodes=3, time_limit=2).simulate(seed=7))'
python3 -m nbconvert --log-level=WARN --to notebook --execute --output-dir /tmp \\
  notebooks/1_first_run.ipynb
kill -TERM $!
wait $!
echo "done: image: a server served, a notebook ran"
"""


def stages() -> list[list[tuple[str, str]]]:
    """The instructions of each stage: word, rest."""
    text = re.sub(r"^\s*#.*\n", "", (ROOT / "Dockerfile").read_text(), flags=re.M)
    found: list[list[tuple[str, str]]] = []
    for line in filter(str.strip, text.replace("\\\n", " ").splitlines()):
        word, rest = line.split(maxsplit=1)
        if word == "FROM":
            found.append([])
        found[-1].append((word, rest))
    return found


def copy(rest: str) -> str:
    """COPY as a command of the shell."""
    words = shlex.split(rest)
    flags = dict(word[2:].split("=") for word in words if word.startswith("--"))
    *sources, target = [word for word in words if not word.startswith("--")]
    origin = f"/given/{flags['from']}" if "from" in flags else "/given/context/"
    lines = []
    for source in sources:
        # Of a folder, its content is copied.
        lines.append(f"mkdir -p {target}; [ ! -d {origin}{source} ] || set -- /.; "
                     f"cp -a {origin}{source}$1 {target}; set --")
    if "chown" in flags:
        lines.append(f"chown -R {flags['chown']}: {target}")
    return "\n".join(lines)


def script(stage: list[tuple[str, str]], wanted: list[str], port: int) -> str:
    """A stage as a script; `wanted` are the folders that a later one copies."""
    lines, environment, user = ["#!/bin/bash", "set -eo pipefail"], "", ""
    name = stage[0][1].partition(" AS ")[2]
    for word, rest in stage:
        if word == "RUN":
            lines.append("/given/same_headers")
            lines.append(f"bash -eo pipefail -c {shlex.quote(rest)}")
        elif word == "COPY":
            lines.append(copy(rest))
        elif word == "WORKDIR":
            lines.append(f"mkdir -p {rest} && cd {rest}")
        elif word == "ENV":
            environment += f" {rest}"
        elif word == "USER":
            user = rest
    for path in wanted:
        lines.append(f"mkdir -p /given/{name}{path} && cp -a {path}/. /given/{name}{path}")
    if user:
        lines.append(f"setpriv --reuid {user} --regid {user} --init-groups env HOME=$PWD "
                     f"{environment} SYNCHRODB_BIND=127.0.0.1 SYNCHRODB_PORT={port} "
                     f"bash -euc {shlex.quote(USE)}")
    return "\n".join(lines) + "\n"


def context(folder: Path) -> None:
    """What .dockerignore lets through, of the last commit."""
    kept = [line[1:] for line in (ROOT / ".dockerignore").read_text().split() if line[0] == "!"]
    folder.mkdir()
    git = ["git", "-C", str(ROOT), "-c", f"safe.directory={ROOT}"]
    with subprocess.Popen([*git, "archive", "HEAD", *kept], stdout=subprocess.PIPE) as archive:
        subprocess.run(["tar", "-x", "-C", folder], stdin=archive.stdout, check=True)


def main() -> int:
    """All stages, one after the other."""
    port = int(sys.argv[1]) if len(sys.argv) > 1 else 12001
    fresh = ROOT / "build" / "fresh"
    fresh.mkdir(parents=True, exist_ok=True)
    work = Path(tempfile.mkdtemp(prefix="image.", dir=fresh))
    try:
        context(work / "context")
        shutil.copy(ROOT / "tests/packages/same_headers", work)
        every = stages()
        copied = re.findall(r"COPY --from=(\w+) (\S+?)/? ", (ROOT / "Dockerfile").read_text())
        for number, stage in enumerate(every):
            name = stage[0][1].partition(" AS ")[2]
            wanted = [path for origin, path in copied if origin == name]
            commands = work / f"stage{number}"
            commands.write_text(script(stage, wanted, port))
            commands.chmod(0o755)
            base = {"DEBIAN_RELEASE": "trixie",
                    "WITH_TOOLCHAIN": "1" if stage[0][1].startswith("gcc:") else ""}
            done = subprocess.run([ROOT / ".ci/fresh-machine", work, commands.name], check=False,
                                  env=os.environ | base)
            if done.returncode != 0:
                print(f"image: stage {number} failed", file=sys.stderr)
                return 1
    finally:
        shutil.rmtree(work)
    return 0


if __name__ == "__main__":
    sys.exit(main())
