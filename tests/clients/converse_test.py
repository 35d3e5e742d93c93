#!/usr/bin/env tests/run
"""Runs a client's test that is another program, on a cluster of its own.

usage: converse_test.py SERVER PROGRAM [ARGUMENT ...]
"""

import sys

from clients_support import OPTIONS, converse
from support.cluster import Binaries, EmptyCluster, IndexedCluster


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    with EmptyCluster(3, Binaries(sys.argv[1]), OPTIONS) as cluster:
        code = converse(IndexedCluster(cluster), sys.argv[2:])
        if code != 0:
            print(*cluster.logs().values(), sep="\n", file=sys.stderr)
    return code


if __name__ == "__main__":
    sys.exit(main())
