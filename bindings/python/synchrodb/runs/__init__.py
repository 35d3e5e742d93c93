"""`Run`, the result of a test, and what replays it: time travel, shrinking and explaining."""
