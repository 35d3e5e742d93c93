#!/usr/bin/python3
"""Lists a source and all that it needs to link: the sources beside the headers that it includes,
and beside those that they include. For a header, lists it and all headers that it needs to compile.

usage: sources_of.py ROOT FILE
"""

import re
import sys
from pathlib import Path


def main() -> None:
    """Prints them as a list of CMake's."""
    root, first = Path(sys.argv[1]), sys.argv[2]
    wanted = Path(first).suffix
    todo, found = [first], {first}
    while todo:
        text = (root / todo.pop()).read_text(encoding="utf-8")
        for header in re.findall(r'^#include "(.+)\.h"$', text, re.M):
            new = {f"{header}{suffix}" for suffix in (".h", wanted)
                   if (root / f"{header}{suffix}").exists()} - found
            todo += new
            found |= new
    print(";".join(sorted(name for name in found if name.endswith(wanted))), end="")


if __name__ == "__main__":
    main()
