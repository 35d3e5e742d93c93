"""Programs of others in processes of their own: applications, Maelstrom nodes and servers."""
