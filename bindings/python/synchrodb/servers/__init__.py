"""Real servers on this machine: their processes, their faults, and the tests that run on them."""
