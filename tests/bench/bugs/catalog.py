"""Published bugs in versions that can be installed, and the general tests that may show them."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from versions import Version, conda, debian

ADAPTERS = Path(__file__).with_name("adapters.py")


class Trial(NamedTuple):
    """`words`: the arguments of `synchrodb test`, without the version."""

    words: str
    version: Version

    @property
    def name(self) -> str:
        """The same in every checkout."""
        return " ".join([self.version.name, *self.words.split()[1:]])


class Bug(NamedTuple):
    """`symptom`: a regular expression, for a violation's property, cause and kinds of anomalies,
    its detail, and the alarming lines of its logs. `control`: the same test, where it is mended.
    `trigger`: without a control, the faults that the report needs, of which the shrunk plan must
    have all."""

    name: str
    summary: str
    source: str
    trial: Trial
    control: Trial | None
    symptom: str
    trigger: tuple[str, ...] = ()


def _etcd(number: str, release: str) -> Version:
    return debian("etcd", number, release, "etcd-server", "usr/bin/etcd")


def _nats(number: str, release: str) -> Version:
    return debian("NATS", number, release, "nats-server", "usr/sbin/nats-server")


def _zookeeper(number: str, release: str) -> Version:
    return debian("ZooKeeper", number, release, "libzookeeper-java", "usr/share/java/zookeeper.jar")


def _postgres(number: str) -> Version:
    return conda("PostgreSQL", number, "postgresql", "postgres")


def _rabbitmq(number: str) -> Version:
    return conda("RabbitMQ", number, "rabbitmq-server", "rabbitmq-server")


def _redis(number: str) -> Version:
    return conda("Redis", number, "redis-server", "redis-server")


def _sqlite(number: str) -> Version:
    return Version(f"SQLite {number}", "conda-forge", f"python=3.11 libsqlite={number}",
                   "bin/python3")


ETCD_3_4_16 = conda("etcd", "3.4.16", "etcd", "etcd")
ETCD_3_4, ETCD_3_5 = _etcd("3.4.23", "bookworm"), _etcd("3.5.16", "trixie")
ETCD = _etcd("3.5.30", "sid")
NATS_2_9, NATS_2_10 = _nats("2.9.10", "bookworm"), _nats("2.10.27", "trixie")
NATS = _nats("2.15.1", "sid")
ZOOKEEPER_3_8, ZOOKEEPER = _zookeeper("3.8.0", "bookworm"), _zookeeper("3.9.6", "sid")
GALERA = debian("MariaDB", "1:10.11", "bookworm", "mariadb-server-core", "usr/sbin/mariadbd")

_WATCH, _LEASE = "etcd --workload watch", "etcd --workload lease"
_SERIALIZABLE = "postgres --nodes 1 --workload list-append --isolation serializable"
_SYNCED_NATS = "nats --workload set --option jetstream.sync_interval=always"
_ZNODES = f"{ADAPTERS}:ZooKeeperJar --workload set"
_GALERA = f"{ADAPTERS}:Galera --workload list-append --isolation repeatable-read"
_FRESH_GALERA = f"{_GALERA} --with expect=strong-snapshot-isolation"
_LOST = r"^set$"


def _bug(name: str, summary: str, source: str, words: str, version: Version,
         mended: Version | None, symptom: str, *trigger: str) -> Bug:
    if not source.startswith("https://"):
        source = f"https://github.com/{source}"
    return Bug(name, summary, source, Trial(words, version), mended and Trial(words, mended),
               symptom, trigger)


def _of_etcd(number: int, summary: str, words: str, version: Version, symptom: str) -> Bug:
    return _bug(f"etcd-{number}", summary, f"etcd-io/etcd/issues/{number}", words, version, ETCD,
                symptom)


def _of_galera(number: int, summary: str, words: str, symptom: str) -> Bug:
    """No release mends these, but one node alone must not have them."""
    return Bug(f"galera-{number}", summary, f"https://jira.mariadb.org/browse/MDEV-{number}",
               Trial(words, GALERA), Trial(f"{_FRESH_GALERA} --nodes 1", GALERA), symptom)


BUGS = [
    _of_etcd(14370, "a single member loses a write", "etcd --nodes 1 --workload set", ETCD_3_4_16,
             _LOST),
    _of_etcd(15247, "a stuck leader revokes leases", _LEASE, ETCD_3_4, "early-expiry"),
    _of_etcd(15220, "progress is notified before its events", _WATCH, ETCD_3_4, "early-progress"),
    _of_etcd(18089, "a deletion at the compacted revision is dropped", _WATCH, ETCD_3_4,
             r"missed-event: the watch from (\d+) .* the deletion of .* revision \1$"),
    _of_etcd(15271, "a watch goes back in time after a snapshot", _WATCH, ETCD_3_4,
             "event-out-of-order"),
    _of_etcd(17529, "a slow watcher misses events", _WATCH, ETCD_3_4,
             r"missed-event: the watch from (\d+) .* revision (?!\1$)\d+$"),
    _of_etcd(17780, "the revision falls after a crash in a compaction", _WATCH, ETCD_3_4,
             "revision-conflict"),
    _of_etcd(20221, "a watch of a future revision gets old events", _WATCH, ETCD_3_5,
             "early-event"),
    _of_etcd(18810, "a panic after a defragmentation has failed", _WATCH, ETCD_3_5,
             r"(?s)failed to defragment.*nil pointer dereference"),
    _of_etcd(20271, "a defragmentation meets a snapshot", _WATCH, ETCD_3_5, "Page expected to be"),
    _of_etcd(20418, "a stale read after a pause", _WATCH, ETCD_3_5,
             "revision-goes-back: .* a later read"),
    _bug("etcd-18055", "a panic if two snapshots come at once", "etcd-io/etcd/issues/18055", _WATCH,
         ETCD, None, "failed to open snapshot backend", "knobs"),
    _bug("etcd-22472", "a received snapshot's name is not synced", "etcd-io/etcd/pull/22472",
         _WATCH, ETCD, None, "failed to recover v3 backend from snapshot", "knobs", "crash"),
    _bug("postgres-g2-item", "write skew at serializable",
         "https://jepsen.io/analyses/postgresql-12.3", _SERIALIZABLE, _postgres("12.3"),
         _postgres("13.23"), "G2-item"),
    _bug("postgres-fsync", "a checkpoint tries a failed sync again",
         "https://talkpostgresql.com/change-in-behavior-with-fsync-409",
         "postgres --nodes 1 --workload set", _postgres("10.6"), _postgres("11.3"), _LOST),
    _bug("zookeeper-2332", "an empty log stops the start", "apache/zookeeper/pull/2141", _ZNODES,
         ZOOKEEPER_3_8, ZOOKEEPER, r"(?s)Unable to load database on disk.*EOFException"),
    _bug("zookeeper-4785", "a follower acknowledges its leader before its log is synced",
         "apache/zookeeper/pull/2111", _ZNODES, ZOOKEEPER_3_8, ZOOKEEPER, _LOST),
    _bug("nats-4320", "two publishes expect the same last message, and both succeed",
         "nats-io/nats-server/issues/4320", "nats --workload counter", NATS_2_9,
         NATS_2_10, "^counter$"),
    _bug("nats-6188", "a stream is deleted after crashes", "nats-io/nats-server/issues/6188",
         "nats --workload set", NATS_2_9, NATS, "Detected orphaned stream"),
    _bug("nats-6944", "committed entries are truncated", "nats-io/nats-server/pull/6944",
         _SYNCED_NATS, NATS_2_10, NATS, _LOST),
    _bug("redis-10737", "the manifest's rename is not synced", "redis/redis/pull/10737",
         "redis --workload set --option appendfsync=always", _redis("7.0.0"), _redis("7.0.4"),
         _LOST + "|append log file .* doesn't exist"),
    _bug("ra-284", "a torn last record stops the start", "rabbitmq/ra/pull/284",
         "rabbitmq --nodes 1", _rabbitmq("3.9.9"), _rabbitmq("3.10.5"),
         "wal_checksum_validation_failure"),
    _of_galera(38977, "lost updates at repeatable read", _GALERA, "^(lost-update|G-single)$"),
    _of_galera(38976, "committed transactions are lost", _GALERA, "^incompatible-order$"),
    _of_galera(38999, "stale reads", _FRESH_GALERA, "^G-single-realtime$"),
    _bug("sqlite-wal-reset", "a checkpoint skips pages after the log is reset",
         "https://sqlite.org/wal.html#walresetbug", "sqlite --workload set", _sqlite("3.51.2"),
         _sqlite("3.54.1"), _LOST + "|malformed"),
]
