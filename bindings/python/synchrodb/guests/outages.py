"""The exceptions by which client libraries say that a server cannot be reached, or cannot serve."""

from __future__ import annotations

from typing import Any

#: Each line has the names of classes that such an exception derives from.
_BASES = [set(line.split()) for line in (
    "ConnectionError", "ClusterDownError", "TryAgainError", "MasterDownError",
    "TimeoutError RedisError", "IncompleteRead", "Timeout RequestException", "MaxRetryError",
    "ChunkedEncodingError", "ProtocolError HTTPError", "TransportError", "ClientConnectionError",
    "AMQPConnectionError", "ConnectionFailure PyMongoError", "ConnectionLoss KazooException",
    "PostgresConnectionError", "CannotConnectNowError", "AdminShutdown", "AdminShutdownError",
    "ConnectionFailedError", "ConnectionTimeoutError")]
#: These count only as they are, by package and name. Their subclasses are the server's own answers.
_CLASSES = {("psycopg", "OperationalError"), ("psycopg2", "OperationalError"),
            ("urllib", "URLError")}


def means_outage(raised: dict[str, Any]) -> bool:
    """Of an exception as `frames.raised` describes it.

    >>> from synchrodb.guests.python import frames
    >>> [means_outage(frames.raised(each)[-1]) for each in (ConnectionResetError(), KeyError())]
    [True, False]
    """
    bases = set(raised["bases"])
    return (any(names <= bases for names in _BASES)
            or (raised["package"], raised["type"]) in _CLASSES
            or (raised["type"], raised["message"]) == ("TimeoutError", "timed out"))
