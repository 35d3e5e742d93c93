#!/usr/bin/python3
"""What the simulator says of runs with a deliberate defect: which cause it names, and what it excuses.

usage: judgement_test.py SIM_WITH_DEFECTS
"""

import json
import re
import subprocess
import sys
import unittest

from defects import PLANS, rows, run

DEFECTS = sys.argv.pop(1)


class RootCause(unittest.TestCase):
    def test_it_is_the_pair_of_entries_that_the_violation_names(self):
        defect = "duplicate-command-applied"
        campaign = rows([DEFECTS, "campaign", "--json", "--quiet", "--seeds", "0..24", "--jobs", "1",
                         "--defect", defect])
        convicted = [row for row in campaign if row["violated"] == "executed-again"]
        self.assertGreaterEqual(len(convicted), 5)
        for row in convicted[:5]:
            second, first = re.findall(r"index (\d+)", row["detail"])
            told = subprocess.run([DEFECTS, "explain", "--seed", str(row["seed"]), "--defect", defect, "--json"],
                                  capture_output=True, text=True, check=True)
            self.assertEqual(json.loads(told.stdout)["root_cause"],
                             f"two entries that carry one request, at index {first} and index {second}")


class Excuses(unittest.TestCase):
    def test_a_disk_fault_that_no_operation_meets_excuses_nothing(self):
        defect = "torn-tail-called-damage"
        plan = json.loads((PLANS / f"{defect}.json").read_text())
        noise = next(noise for noise in range(40) if run(DEFECTS, plan, defect, noise)["verdict"] == "violation")
        for fault in ("disk-error", "misdirected-write"):
            for node in range(plan["nodes"]):
                idle = {"fault": fault, "at": "1ms", "lasting": "1ms", "nodes": [node], "parameters": {"ppm": 1}}
                result = run(DEFECTS, {**plan, "faults": [idle, *plan["faults"]]}, defect, noise)
                self.assertEqual(result["violated"], "unexplained-damage", idle)


if __name__ == "__main__":
    unittest.main()
