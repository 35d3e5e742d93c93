"""Examples: two protocols written in Python, one of them flawed, and a cluster of one's own."""
