#!/usr/bin/python3
"""The programs and modules that are shipped work with the distribution's own libstdc++.

usage: runtime_test.py BUILD_FOLDER LIBSTDC++
"""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

# The globals of libstdc++: the streams, the handlers, the locale and the exceptions in flight.
STATE = r"__gnu_internal::buf_\w+|__terminate_handler|__new_handler|_S_global|__cxa_get_globals"


class Runtime(unittest.TestCase):
    build = library = None

    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.runtime = folder / "libstdc++.so.6"
        self.runtime.symlink_to(self.library)
        self.environment = os.environ | {"LD_LIBRARY_PATH": str(folder), "LD_BIND_NOW": "1"}
        self.files = [self.build / f"bin/synchrodb-{name}" for name in ("server", "cli", "sim")]
        self.files += self.build.glob("bin/synchrodb-grpc")
        self.files += self.build.glob("bin/synchrodb-supervisor")
        self.files += self.build.glob("python/synchrodb/*.so")
        self.assertGreaterEqual(len(self.files), 5)

    def output(self, *command, environment=None):
        return subprocess.run(command, env=environment or self.environment, check=True, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def test_each_file_finds_its_symbols(self):
        for file in self.files:
            linked = self.output("ldd", "--function-relocs", file)
            self.assertIn(str(self.runtime), linked, file.name)
            self.assertNotRegex(linked, r"not found|undefined symbol: (?!_?Py)", file.name)

    def test_no_file_has_a_second_copy_of_the_library_s_state(self):
        for file in self.files:
            symbols = self.output("nm", "--demangle", "--defined-only", file)
            self.assertIn("synchrodb::", symbols, file.name)
            self.assertEqual(re.findall(STATE, symbols), [], file.name)

    def test_a_seed_gives_the_same_run_as_with_the_compiler_s_library(self):
        def digest(environment):
            said = self.output(self.build / "bin/synchrodb-sim", "run", "--seed", "7",
                               environment=environment)
            return re.search(r"digest\W+([0-9a-f]{8,})", said)[1]

        self.assertEqual(digest(self.environment), digest(dict(os.environ)))


if __name__ == "__main__":
    Runtime.build, Runtime.library = Path(sys.argv.pop(1)), Path(sys.argv.pop(1))
    unittest.main()
