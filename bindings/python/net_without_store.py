"""This is `synchrodb._net` in a build without the store, whose C++ clients it lacks."""

from typing import NoReturn

from synchrodb import _core
from synchrodb.servers.socket_resp import SocketResp


class Resp(SocketResp):
    """A connection to a Redis server over a Python socket."""


def _refuse() -> NoReturn:
    raise _core.Unsupported("this build lacks SynchroDB's store, which `make build` adds")


class Database:
    """The typed client, which needs the store."""

    def __init__(self, *_: object, **__: object) -> None:
        _refuse()


class Administration:
    """The operator's client, which needs the store."""

    def __init__(self, *_: object, **__: object) -> None:
        _refuse()
