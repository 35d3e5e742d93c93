"""What is said on a connection, as events. `log.TrafficLog` chooses a decoder for its bytes."""
