"""Programs on Redis: `App`, what steps it in a simulated world, and its explanations."""
