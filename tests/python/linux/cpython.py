"""`cpython.py MODULE` runs a module of CPython's own tests, and prints how each test has ended."""

import os
import re
import socket
import sys
import unittest

#: Other kinds of sockets, and what takes minutes.
LEFT_OUT = re.compile(
    "VSOCK|CAN|RDS|TIPC|QIPCRTR|Bluetooth|CryptoAPI|ISOTP|J1939|SCTP|UDPLITE|Stress")
RESULTS = os.dup(1)


def tests_in(suite):
    for each in suite:
        yield from tests_in(each) if isinstance(each, unittest.TestSuite) else [each]


class Result(unittest.TestResult):
    def startTest(self, test):
        super().startTest(test)
        self.before = len(self.errors), len(self.failures), len(self.skipped)

    def stopTest(self, test):
        kinds = zip((self.errors, self.failures, self.skipped), self.before, strict=True)
        news = [entry[1] for kind, known in kinds for entry in kind[known:]]
        ending = news[0].strip().splitlines()[-1][:200] if news and news[0].strip() else "skipped"
        os.write(RESULTS, f"\n@@ {test.id()} {ending if news else 'ok'}\n".encode())


if __name__ == "__main__":
    from test import support

    # A module tries each family as it is imported, and some reach beyond the machine.
    for name in ("AF_VSOCK", "IOCTL_VM_SOCKETS_GET_LOCAL_CID", "AF_CAN", "PF_CAN", "AF_RDS",
                 "PF_RDS", "AF_TIPC", "AF_QIPCRTR", "AF_BLUETOOTH", "AF_ALG", "AF_PACKET"):
        vars(socket).pop(name, None)
    support.use_resources, support.verbose = [], 0
    found = tests_in(unittest.defaultTestLoader.loadTestsFromName(f"test.{sys.argv[1]}"))
    unittest.TestSuite(each for each in found if not LEFT_OUT.search(each.id())
                       ).run(Result())
    os.write(RESULTS, b"\n@@ the-end ok\n")
    os._exit(0)
