"""How the kernel keeps a simulated program from changing real files."""
