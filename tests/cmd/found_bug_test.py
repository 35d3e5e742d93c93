"""The bug that docs/simulator.md tells of: its plan brings it out, and says what the page quotes.

usage: found_bug_test.py SIM SIM_WITH_DEFECTS
"""

import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SIM, SIM_WITH_DEFECTS = sys.argv[1:3]
DOCS = Path(__file__).resolve().parents[2] / "docs"
PLAN = DOCS / "found_bug.json"


def untimed(text):
    """Without the microseconds, which any change to the engine moves."""
    return re.sub(r"\d+\.\d{6}", "T", text)


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=120)


class FoundBug(unittest.TestCase):
    def test_the_page_quotes_what_the_command_prints(self):
        quoted = re.search(r"```\n\$ \S+synchrodb-sim (explain .*)\n([^`]*)```",
                           (DOCS / "simulator.md").read_text())
        printed = run(SIM_WITH_DEFECTS,
                      *quoted[1].replace("docs/found_bug.json", str(PLAN)).split())
        told = untimed(printed.stdout)
        at = 0
        for line in untimed(quoted[2]).splitlines():
            if line != "…":
                at = told.find(line + "\n", at)
                self.assertGreaterEqual(
                    at, 0, f"not printed, or not in this order: {line!r}\n{printed.stdout}\n"
                    "Quote what is printed, and draw the picture again: make picture")

    def test_the_plan_passes_without_the_bug(self):
        plan = json.loads(PLAN.read_text())
        plan["defect"] = ""
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump(plan, file)
            file.flush()
            self.assertEqual(run(SIM, "run", "--plan", file.name).returncode, 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
