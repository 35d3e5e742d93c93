"""A Redis Cluster for the tests of synchrodb-cli import."""

from redis.crc import key_slot

from rdb_samples import client, contents
from support.processes import free_port
from support.wait import wait_until


class RedisCluster:
    """Masters with the given ranges of slots. `case`, a Transfer, gets the first one's URL."""

    def __init__(self, case, ranges=((0, 8191), (8192, 16383))):
        self.case = case
        self.ports, self.nodes, self.processes, self.owners = [], [], [], {}
        for first, last in ranges:
            self.owners.update(dict.fromkeys(range(first, last + 1), len(self.nodes)))
            self.add_node(first, last)
        self.await_agreement()

    def add_node(self, *slots):
        bus = free_port()
        port = self.case.source(
            "--cluster-enabled", "yes", "--cluster-port", bus, "--cluster-config-file",
            f"{bus}.conf", "--dbfilename", f"{bus}.rdb", "--cluster-require-full-coverage", "no",
            "--cluster-node-timeout", 2000)
        node = client(port).execute_command
        if slots:
            node("CLUSTER", "SET-CONFIG-EPOCH", len(self.nodes) + 1)
            node("CLUSTER", "ADDSLOTSRANGE", *slots)
        for other in self.nodes:
            other("CLUSTER", "MEET", "127.0.0.1", port, bus)
        self.ports.append(port)
        self.nodes.append(node)
        self.processes.append(self.case.server)
        self.case.url = f"redis://127.0.0.1:{self.ports[0]}"
        return node

    def await_agreement(self):
        def agrees(node):
            info = node("CLUSTER", "INFO")
            return (b"cluster_state:ok" in info
                    and b"cluster_slots_assigned:%d\r" % len(self.owners) in info
                    and all(self.id(i) in node("CLUSTER", "NODES") for i in range(len(self.nodes))))
        wait_until(lambda: all(map(agrees, self.nodes)))

    def id(self, number):
        return self.nodes[number]("CLUSTER", "MYID")

    def owner(self, key):
        return self.owners[key_slot(key.encode())]

    def do(self, command, key, *words):
        return self.nodes[self.owner(key)](command, key, *words)

    def begin_move(self, key):
        """Opens the key's slot for a move between the first two masters."""
        slot, old = key_slot(key.encode()), self.owner(key)
        self.nodes[1 - old]("CLUSTER", "SETSLOT", slot, "IMPORTING", self.id(old))
        self.nodes[old]("CLUSTER", "SETSLOT", slot, "MIGRATING", self.id(1 - old))

    def finish_move(self, key):
        slot, old = key_slot(key.encode()), self.owner(key)
        for name in self.nodes[old]("CLUSTER", "GETKEYSINSLOT", slot, 1000):
            self.nodes[old]("MIGRATE", "127.0.0.1", self.ports[1 - old], name, 0, 30_000)
        for number in (1 - old, old):
            self.nodes[number]("CLUSTER", "SETSLOT", slot, "NODE", self.id(1 - old))
        self.owners[slot] = 1 - old

    def contents(self):
        return {key: value for number in set(self.owners.values())
                for key, value in contents(self.ports[number], [0]).items()}
