#!/usr/bin/python3
"""What the simulator says of runs with a deliberate defect: which cause it names, and what it
excuses.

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
        campaign = rows([DEFECTS, "campaign", "--json", "--quiet", "--seeds", "0..24",
                         "--jobs", "1", "--defect", defect, "--nodes", "5"])
        convicted = [row for row in campaign if row["violated"] == "executed-again"]
        self.assertGreaterEqual(len(convicted), 5)
        for row in convicted[:5]:
            second, first = re.findall(r"index (\d+)", row["detail"])
            told = subprocess.run(
                [DEFECTS, "explain", "--seed", str(row["seed"]), "--defect", defect, "--json",
                 "--nodes", "5"],
                capture_output=True, text=True, check=True)
            self.assertEqual(json.loads(told.stdout)["root_cause"],
                             f"two entries that carry one request, at index {first} and index "
                             f"{second}")

    def test_two_leaders_are_traced_to_the_voter_that_forgot_its_vote(self):
        # Slow links make two candidates likely, and the first voter restarts between their
        # requests.
        defect = "vote-not-persisted"
        plan = {
            "version": 1, "nodes": 3, "time": "8s", "faulty_time": "6s", "defect": defect,
            "options": {"pre-vote": 0, "check-quorum": 0, "lease": 0, "election-timeout-ms": 300,
                        "election-spread-ms": 100},
            "workload": {"name": "register", "clients": 1, "milli_rate": 1000, "keys": 1,
                         "mix": {"read": 1}},
            "faults": [
                {"fault": "delay", "at": "0s", "parameters": {"min-us": 20_000, "mean-us": 60_000}},
                {"fault": "crash", "at": "1ms", "on": "vote-granted", "target": "there",
                 "parameters": {"down-ms": 1, "while-writing-percent": 0, "later-us": 5000}}],
            "tolerated": ["promise-broken"]}
        for key in range(100):
            plan["noise_key"] = key
            row = run(DEFECTS, plan, defect, 0)
            if row["violated"] == "election-safety":
                break
        self.assertEqual(row["violated"], "election-safety")
        one, other, term = re.search(r"both (n\d) and (n\d) lead term (\d+)",
                                     row["detail"]).groups()
        (voter,) = {"n1", "n2", "n3"} - {one, other}
        told = subprocess.run([DEFECTS, "explain", "--plan", "-", "--json"], capture_output=True,
                              input=json.dumps(plan), text=True, check=True)
        self.assertEqual(json.loads(told.stdout)["root_cause"],
                         f"two votes of {voter} in term {term}")


class Excuses(unittest.TestCase):
    def test_a_disk_fault_that_no_operation_meets_excuses_nothing(self):
        defect = "torn-tail-called-damage"
        plan = json.loads((PLANS / f"{defect}.json").read_text())
        noise = next(noise for noise in range(40)
                     if run(DEFECTS, plan, defect, noise)["verdict"] == "violation")
        for fault in ("disk-error", "misdirected-write"):
            for node in range(plan["nodes"]):
                idle = {"fault": fault, "at": "1ms", "lasting": "1ms", "nodes": [node],
                        "parameters": {"ppm": 1}}
                result = run(DEFECTS, {**plan, "faults": [idle, *plan["faults"]]}, defect, noise)
                self.assertEqual(result["violated"], "unexplained-damage", idle)


if __name__ == "__main__":
    unittest.main()
