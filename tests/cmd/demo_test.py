"""What `make demo-store` shows. usage: demo_test.py SIM_WITH_DEFECTS"""

import json
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

DEMO = Path(__file__).resolve().parents[2] / ".ci/demo"
SCREEN_LINES = 24


class Demo(unittest.TestCase):
    def demo(self, seeds, defect="duplicate-command-applied"):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        command = [DEMO, SIM, folder, "--seeds", seeds, "--defect", defect, "--jobs", "1"]
        return subprocess.run(command, capture_output=True, text=True, timeout=300)

    def test_it_fits_a_screen_and_ends_with_the_failure_and_its_page(self):
        done = self.demo("0..8")
        self.assertEqual(done.returncode, 0, done.stderr)
        *lines, repeat, page = done.stdout.splitlines()
        self.assertLessEqual(len(lines) + 2, SCREEN_LINES, done.stdout)
        self.assertIn("8 seeds ok, 0 with a violation", done.stdout)
        self.assertIn("The root cause: two entries that carry one request", done.stdout)
        self.assertIn("<html", Path(page.split(": ")[1]).read_text())
        plan = json.loads(Path(shlex.split(repeat)[-1]).read_text())
        self.assertGreater(plan["nodes"], 1)
        self.assertIn("partition-isolate-leader", [action["fault"] for action in plan["faults"]])
        repeated = subprocess.check_output(shlex.split(repeat.split(": ")[1]), text=True)
        self.assertIn(lines[-2].strip(), repeated)

    def test_a_bug_that_is_not_found_is_a_failure(self):
        done = self.demo("2..3", "parts-lost-in-snapshot")
        self.assertEqual(done.returncode, 1)
        self.assertIn("not found within seeds 2..3", done.stderr)

    def test_an_unknown_defect_is_named(self):
        done = self.demo("2..3", "gremlins")
        self.assertEqual(done.returncode, 1)
        self.assertIn("gremlins", done.stderr)


if __name__ == "__main__":
    SIM = sys.argv.pop(1)
    unittest.main()
