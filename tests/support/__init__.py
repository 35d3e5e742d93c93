"""What the tests and benchmarks of real servers share; see README.md."""
