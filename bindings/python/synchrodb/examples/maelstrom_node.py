"""A node for Maelstrom's broadcast workload. It is a plain program, and needs only Python.

It tells its neighbours of each new message, and repeats that until they acknowledge it. With the
argument `--once` it never repeats, so a partition loses messages.
"""

import json
import sys
import threading
import time
from typing import Any


class Node:
    """Keeps the messages, and for each neighbour those that it has not acknowledged."""

    def __init__(self) -> None:
        self.name = ""
        self.messages: set[int] = set()
        self.unacknowledged: dict[str, set[int]] = {}
        self.lock = threading.Lock()

    def send(self, dest: str, **body: Any) -> None:
        """Prints a message."""
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def gossip(self, once: bool) -> None:
        """Tells the neighbours what they lack, twice a second."""
        while True:
            time.sleep(0.5)
            with self.lock:
                for neighbour, messages in self.unacknowledged.items():
                    if messages:
                        self.send(neighbour, type="gossip", messages=sorted(messages))
                    if once:
                        messages.clear()

    def handle(self, src: str, body: dict[str, Any]) -> None:
        """Acts on one message."""
        kind, reply = body["type"], {}
        if kind == "gossip_ok":
            self.unacknowledged[src] -= set(body["messages"])
            return
        if kind == "init":
            self.name = body["node_id"]
        elif kind == "topology":
            self.unacknowledged = {each: set(self.messages) for each in body["topology"][self.name]}
        elif kind == "read":
            reply = {"messages": sorted(self.messages)}
        else:
            told = body["messages"] if kind == "gossip" else [body["message"]]
            for messages in self.unacknowledged.values():
                messages |= set(told) - self.messages
            self.messages.update(told)
            reply = {"messages": told} if kind == "gossip" else {}
        self.send(src, type=f"{kind}_ok", in_reply_to=body.get("msg_id"), **reply)


def main() -> None:
    """Serves until the input ends."""
    node = Node()
    threading.Thread(target=node.gossip, args=["--once" in sys.argv], daemon=True).start()
    for line in sys.stdin:
        message = json.loads(line)
        with node.lock:
            node.handle(message["src"], message["body"])


if __name__ == "__main__":
    main()
