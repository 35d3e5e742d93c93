"""What the tests of the edge share: a client that measures how others hold it up."""

import json
import subprocess
import threading
import time

from support.case import Case
from support.resp import Client
from support.wait import wait_until


def own_address():
    """An address of this machine that is not loopback; None if it has none."""
    listed = subprocess.run(["ip", "-json", "-4", "address", "show", "up", "scope", "global"],
                            capture_output=True, check=True).stdout
    return next((each["local"] for link in json.loads(listed) for each in link["addr_info"]
                 if "local" in each), None)


class Steady:
    """A client that behaves, all the while: notes the longest that it waited for a reply."""

    def __init__(self, server):
        self.server = server
        self.longest = 0.0
        self.calls = 0
        self.failure = None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        try:
            with Client(self.server.port) as client:
                while not self.stopping.is_set():
                    begin = time.monotonic()
                    client.call("SET", "steady", str(self.calls))
                    client.call("GET", "steady")
                    self.longest = max(self.longest, time.monotonic() - begin)
                    self.calls += 1
                    time.sleep(0.002)
        except Exception as failure:  # noqa: BLE001: the main thread reports it
            self.failure = failure

    def __enter__(self):
        self.thread.start()
        self.await_calls(1)
        return self

    def await_calls(self, count):
        wait_until(lambda: self.calls >= count or self.failure, "the steady client is served")

    def __exit__(self, *_):
        try:
            self.await_calls(self.calls + 1)  # it is served to the end
        finally:
            self.stopping.set()
            self.thread.join()


class ClientCase(Case):
    def steady(self, server, longest=2.0):
        case = self

        class Checked(Steady):
            def __exit__(self, kind, *rest):
                super().__exit__(kind, *rest)
                if kind is None:
                    case.assertIsNone(self.failure)
                    case.assertGreater(self.calls, 1)
                    case.assertLess(self.longest, longest)

        return Checked(server)
