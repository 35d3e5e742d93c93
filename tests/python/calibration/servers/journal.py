"""The file that holds a node's term, vote and log.

Each line is a checksum and a batch of records, in hexadecimal. A line is synced before the next
one is written, so a crash can only tear the last one.
"""

import binascii
import marshal
import os


class Damaged(Exception):
    """A line before the last one has a wrong checksum."""


class Journal:
    """Its methods raise `OSError` if the disk fails. After that it must not be used."""

    def __init__(self, folder):
        self.folder = folder
        self.path = f"{folder}/journal"
        self.file = None

    def read(self):
        """All records, oldest first."""
        if not os.path.exists(self.path):
            return []
        with open(self.path, "rb") as file:
            batches = [_batch(line) for line in file.read().split(b"\n")]
        while batches and batches[-1] is None:
            batches.pop()
        if None in batches:
            raise Damaged(f"line {batches.index(None) + 1} of {self.path} is damaged")
        return [record for batch in batches for record in batch]

    def replace(self, records):
        """Makes these records the whole file, durably, and opens it for `append`."""
        if self.file is not None:
            os.close(self.file)
        self.file = os.open(f"{self.path}.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
        self.append(records)
        self.sync()
        os.rename(f"{self.path}.new", self.path)
        folder = os.open(self.folder, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def append(self, records):
        """Writes one line, and does not sync it."""
        data = binascii.hexlify(marshal.dumps(records))
        line = b"%08x %b\n" % (binascii.crc32(data), data)
        while line:
            line = line[self.write(line):]

    def write(self, data):
        """Returns how many bytes it has written."""
        return os.write(self.file, data)

    def sync(self):
        os.fdatasync(self.file)


def _batch(line):
    checksum, _, data = line.partition(b" ")
    if not data or checksum != b"%08x" % binascii.crc32(data):
        return None
    return marshal.loads(binascii.unhexlify(data))
