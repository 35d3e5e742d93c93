"""A machine that cannot build SynchroDB is told so in one message, and nothing is installed."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SETUP = Path(__file__).resolve().parents[2] / ".ci/setup"
REAL = ("awk", "bash", "dirname", "dpkg", "grep", "sed", "uname")

# A distribution that has an old CMake and no Cap'n Proto.
APT_CACHE = """shift
for name; do
  case $name in cmake) offer=3.22.1-1 ;; capnproto) continue ;; *) offer=9:99 ;; esac
  printf '%s:\\n  Installed: (none)\\n  Candidate: %s\\n' "$name" "$offer"
done"""


class Setup(unittest.TestCase):
    def message_with(self, **programs):
        """What is said on a machine that has only these programs, and the basic ones."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, script in programs.items():
            program = folder / name.replace("_", "-")
            program.write_text(f"#!/bin/sh\n{script}\n")
            program.chmod(0o755)
        for name in set(REAL) - set(programs):
            (folder / name).symlink_to(shutil.which(name))
        done = subprocess.run([SETUP, "build"], env={"PATH": str(folder)}, capture_output=True,
                              text=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        message, advice = done.stderr.splitlines()
        self.assertIn("Debian 12 and 13", advice)
        return message

    def test_another_system_or_processor(self):
        for machine in ("Darwin arm64", "Linux riscv64"):
            self.assertIn(f"it is {machine}", self.message_with(uname=f"echo {machine}"))

    def test_a_distribution_without_apt(self):
        self.assertRegex(self.message_with(), "no apt-get to install capnproto .* cmake>=3.25")

    def test_a_distribution_that_is_too_old(self):
        message = self.message_with(id="echo 0", apt_get='[ "$4" = update ]', apt_cache=APT_CACHE)
        self.assertTrue(message.endswith("lacks capnproto cmake>=3.25 (it has 3.22.1-1)."), message)


if __name__ == "__main__":
    unittest.main()
