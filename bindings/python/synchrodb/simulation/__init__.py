"""Python code in simulated worlds: workloads, invariants, nemeses and step-by-step control."""
