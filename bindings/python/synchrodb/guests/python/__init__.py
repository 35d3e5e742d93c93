"""What runs inside the process of a Python program. It imports nothing else of the package."""
