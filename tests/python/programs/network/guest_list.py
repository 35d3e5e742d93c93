"""Two clerks add guests to one list in etcd, under a lock."""

import functools
import time

import etcd3
import grpc
import synchrodb as sdb

OUTAGES = (etcd3.Etcd3Exception, grpc.RpcError)
GUESTS = [f"guest-{number}" for number in range(1, 13)]


def connect():
    return etcd3.client("etcd", timeout=20, grpc_options=[("grpc.max_reconnect_backoff_ms", 1000)])


def lock(etcd):
    """Returns the lease that holds the lock."""
    while True:
        lease, does = etcd.lease(2), etcd.transactions
        put = does.put("lock", str(lease.id), lease)
        if etcd.transaction([does.create("lock") == 0], [put], [])[0]:
            return lease
        time.sleep(0.3)


def invite(etcd, guest):
    lease = lock(etcd)
    guests = (etcd.get("guests")[0] or b"").decode().split()
    if guest not in guests:
        time.sleep(0.3)  # prints the card
        etcd.put("guests", " ".join([*guests, guest]))
    lease.revoke()
    return True


def clerk(guests):
    etcd = connect()
    while guests:
        try:
            guests = guests[invite(etcd, guests[0]):]
        except OUTAGES:
            pass
        time.sleep(0.2)


def audit():
    guests = connect().get("guests")[0].decode().split()
    for guest in GUESTS:
        assert guest in guests, f"the list is wrong for {guest}"


ETCD = ["etcd", "--data-dir", "etcd-data", "--listen-client-urls", "http://0.0.0.0:2379",
        "--advertise-client-urls", "http://etcd:2379"]
app = sdb.App(machines=[sdb.Machine(ETCD, name="etcd", data="etcd-data")], check=audit,
              processes=[functools.partial(clerk, GUESTS[first::2]) for first in (0, 1)])
