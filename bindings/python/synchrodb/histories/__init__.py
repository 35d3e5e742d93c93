"""What a run records: its history, its operations, and tables of columns."""
