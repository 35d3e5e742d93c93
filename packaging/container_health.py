#!/usr/bin/python3
"""The health check of the container image: the exit code is 0 if the container's node is ready.

The node's ports may come from its flags, its environment or its configuration file. So the check
finds the running server, and has the same command line print its options.
"""

import argparse
import http.client
import os
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SERVER = "synchrodb-server"
TIMEOUT_SECONDS = 3
#: The distances from `port` of the ports that are "auto".
AUTOMATIC_PORTS = {"rpc": 10_000, "http": 20_000}
LOOPBACK = {"0.0.0.0": "127.0.0.1", "::": "::1"}


def strings_in(process: Path, name: str) -> list[str]:
    return [os.fsdecode(each) for each in (process / name).read_bytes().split(b"\0")[:-1]]


def servers_under(pid: int) -> Iterator[Path]:
    """The server may be the container's first process, or a child of an init or a shell."""
    process = Path("/proc", str(pid))
    if [os.path.basename(word) for word in strings_in(process, "cmdline")[:1]] == [SERVER]:
        yield process
    for status in Path("/proc").glob("[0-9]*/status"):
        try:
            if f"\nPPid:\t{pid}\n" in status.read_text(errors="replace"):
                yield from servers_under(int(status.parent.name))
        except OSError:  # the process has just ended
            continue


def options_of(server: Path, environment: dict[str, str]) -> dict[str, Any]:
    # Without any other flag, --print-config would print the defaults and ignore the environment.
    flags = strings_in(server, "cmdline")[1:] or [
        "--config", environment.get("SYNCHRODB_CONFIG") or os.devnull]
    command = [str(server / "exe"), *flags, "--print-config"]
    printed = subprocess.check_output(command, env=environment, cwd=server / "cwd", text=True)
    return {name: value for section in tomllib.loads(printed).values()
            for name, value in section.items()}


def address_of(service: str, options: dict[str, Any]) -> tuple[str, int]:
    host = (options[f"{service}-bind"] or options["bind"])[0]
    port = options[f"{service}-port"]
    if port == "auto":
        port = (options["port"] or options["tls-port"]) + AUTOMATIC_PORTS[service]
    return LOOPBACK.get(host, host), port


def knows_a_leader(server: Path, options: dict[str, Any], environment: dict[str, str]) -> bool:
    """Asks by RPC, which needs a password. The printed options leave passwords out."""
    host, port = address_of("rpc", options)
    password = (environment.get("SYNCHRODB_CLUSTER_SECRET", "")
                or environment.get("SYNCHRODB_REQUIREPASS", ""))
    cli = (server / "exe").resolve().with_name("synchrodb-cli")
    command = [str(cli), "--host", host, "--rpc-port", str(port), "--timeout", str(TIMEOUT_SECONDS)]
    return subprocess.call([*command, "cluster", "wait"], env={"SYNCHRODB_PASSWORD": password}) == 0


def is_ready(server: Path) -> bool:
    environment = dict(line.split("=", 1) for line in strings_in(server, "environ") if "=" in line)
    options = options_of(server, environment)
    if options["http-port"] == 0:
        return knows_a_leader(server, options, environment)
    connection = http.client.HTTPConnection(*address_of("http", options), timeout=TIMEOUT_SECONDS)
    connection.request("GET", "/readyz")
    answer = connection.getresponse()
    print(answer.read().decode(errors="replace"), end="")
    return answer.status == http.client.OK


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pid", type=int, nargs="?", default=1,
                        help="the container's first process [1]")
    try:
        server = next(servers_under(parser.parse_args().pid), None)
        sys.exit(f"no {SERVER} runs" if server is None else not is_ready(server))
    except (OSError, subprocess.CalledProcessError, http.client.HTTPException) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
