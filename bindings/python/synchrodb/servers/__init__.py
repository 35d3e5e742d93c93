"""Real servers on this machine: their processes, their clients and their faults."""
