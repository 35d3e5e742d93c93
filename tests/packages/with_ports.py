#!/usr/bin/python3
"""Runs a command with the first port of a cluster as its last argument, and keeps other tests off
that cluster's ports meanwhile.

usage: with_ports.py COMMAND [ARGUMENT]...
"""

import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "bench/peers"))
from processes import free_cluster_port  # noqa: E402

sys.exit(subprocess.call([*sys.argv[1:], str(free_cluster_port(3))]))
