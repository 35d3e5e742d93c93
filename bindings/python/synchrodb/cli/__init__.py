"""The commands `app` and `maelstrom`, which run a program of the user under many seeds."""
