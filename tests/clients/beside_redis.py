"""Debian's redis-server and a node of ours, side by side, and their replies as text."""

import unittest

from support.cluster import EmptyCluster
from support.processes import RedisServer
from support.resp import TextClient

# With these marks no two types of RESP3 read alike; nil and nil-array are then those of RESP2.
STRICT = b"_~>="


class BesideRedis(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.port = cls.enterClassContext(volatile_node()).nodes[1].port
        cls.redis_port = cls.enterClassContext(RedisServer("--enable-debug-command", "yes")).port

    def connect(self, port, strict=False):
        return self.enterContext(TextClient(port, STRICT if strict else b""))


def volatile_node():
    """A cluster of one node that keeps nothing, as Redis does by default."""
    return EmptyCluster(1, options={"persistence": "none"})
