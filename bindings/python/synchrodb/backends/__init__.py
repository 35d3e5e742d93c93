"""The ways to run a plan: a file for each kind of system under test, all behind `Backend`."""
