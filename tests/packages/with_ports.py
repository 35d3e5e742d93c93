#!/usr/bin/python3
"""Runs a command with the first port of a cluster as its last argument, and keeps other tests off
that cluster's ports meanwhile.

usage: with_ports.py COMMAND [ARGUMENT]...
"""

import runpy
import subprocess
import sys
from pathlib import Path

# This file of the package needs nothing else of it, so no build is needed.
PORTS = Path(__file__).resolve().parents[2] / "bindings/python/synchrodb/servers/ports.py"
first_port = runpy.run_path(str(PORTS))["quiet_cluster_port"](3)
sys.exit(subprocess.call([*sys.argv[1:], str(first_port)]))
