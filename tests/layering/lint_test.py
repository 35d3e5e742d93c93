"""The linters find what is planted in new files, and leave the first release's files alone."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SKIPPED = 77
BAD_FUNCTION = "inline int BadName() { return 0; }\n"


class Lint(unittest.TestCase):
    def setUp(self):
        """A repository whose first release has one bad file of each language."""
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / ".ci").mkdir()
        for name in (".ci/lint", ".ci/tidy.py", ".clang-tidy", "pyproject.toml"):
            shutil.copy(ROOT / name, self.root / name)
        database = [{"file": "", "command": f"c++ -I{self.root}"}]
        self.write({".gitignore": "build\n", "engine/old.h": "inline int OldName() { return 0; }\n",
                    "old.py": "import os\n",
                    "build/release/compile_commands.json": json.dumps(database)})
        for command in ("init -q", "add .", "-c user.name=a -c user.email=a@b commit -qm first",
                        "tag a381003"):
            self.git(command)

    def git(self, command):
        subprocess.run(["git", *command.split()], cwd=self.root, check=True)

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def lint(self, *options):
        done = subprocess.run([self.root / ".ci/lint", *options], capture_output=True, text=True,
                              env=os.environ | {"XDG_CACHE_HOME": str(self.root / "build")})
        return done.returncode, done.stdout

    def assert_finds(self, findings, *options):
        code, output = self.lint(*options)
        self.assertEqual(code, 1, output)
        for finding in findings:
            self.assertRegex(output, finding)

    def test_old_files_are_exempt_even_if_changed_moved_or_included(self):
        self.git("mv old.py moved.py")
        self.write({"engine/old.h": BAD_FUNCTION, "engine/new.cc": '#include "engine/old.h"\n'})
        self.assertEqual(self.lint()[0], 0)

    def test_an_old_file_that_moved_and_was_then_rewritten_is_exempt(self):
        self.git("mv old.py moved.py")
        self.git("-c user.name=a -c user.email=a@b commit -qm move")
        self.write({"moved.py": "import sys\nimport re\n"})
        self.assertEqual(self.lint("--only", "scripts")[0], 0)

    def test_each_linter_reads_new_files(self):
        self.write({"tests/new_test.cc": f"\n\n{BAD_FUNCTION}", "engine/alone.h": BAD_FUNCTION,
                    "tests/new_test.py": "import os\n", "new.py": "def untyped(a):\n    pass\n",
                    "script": "#!/bin/bash\ncd somewhere\n"})
        self.assert_finds(["tests/new_test.cc:3:.*BadName", "engine/alone.h:1:.*BadName",
                           "new_test.py:1:.*F401", "new.py:1:.*no-untyped-def", "SC2164"])

    def test_a_clean_source_is_read_again_when_its_header_changes(self):
        self.write({"engine/new.h": "", "engine/new.cc": '#include "engine/new.h"\n'})
        self.assertEqual(self.lint("--only", "cpp")[0], 0)
        self.assertIn("in 0 runs", self.lint("--only", "cpp")[1])
        self.write({"engine/new.h": BAD_FUNCTION})
        for _ in range(2):
            self.assert_finds(["engine/new.h:1:.*BadName"], "--only", "cpp")

    def test_sources_whose_names_clash_are_read_apart_and_the_analyzer_sees_them(self):
        sources = {"engine/a.cc": "static int same() { return 1; }\n",
                   "engine/b.cc": "static int same() {\n  int* none = 0;\n  return *none;\n}\n"}
        units = {f"build/Unity/{i}.cxx": f'#include "{self.root / name}"\n'
                 for i, name in enumerate(sources)}
        database = [{"file": str(self.root / unit), "command": "c++"} for unit in units]
        self.write(sources | units | {"build/release/compile_commands.json": json.dumps(database)})
        self.assertEqual(self.lint("--only", "cpp")[0], 0)
        self.assert_finds(["engine/b.cc:3:.*NullDereference"], "--only", "cpp", "--analyze")


if __name__ == "__main__":
    if "VERSION_CODENAME=bookworm" not in Path("/etc/os-release").read_text():
        sys.exit(SKIPPED)
    unittest.main()
