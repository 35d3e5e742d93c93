"""Programs on Redis as workloads: `App`, its simulated runs, and their explanations."""
