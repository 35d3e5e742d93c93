"""Facts derived from recorded runs: roles, slot ownership, anomalies and failure rates."""
