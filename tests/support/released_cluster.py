"""Asks a cluster in the form in which tests/data/server/record_cluster.py keeps the answers."""

import json

from .resp import ReplyError


def answers(node, commands):
    """The replies on one connection, as JSON has them. Of an error only its code is kept."""
    def answer(words):
        try:
            return _as_text(client.call(*words))
        except ReplyError as error:
            return {"error": str(error).split()[0]}

    with node.client() as client:
        return [answer(words) for words in commands]


def placement(node):
    """The limit on copies, the nodes that are drained, and each group's voters and slots."""
    shards = json.loads(node.cli("cluster", "groups", "--json"))
    return {"copies": shards["copies"],
            "drained": [each["node"] for each in shards["nodes"] if each["state"] != "active"],
            "groups": [[group["voters"], group["slots"]] for group in shards["groups"]]}


def _as_text(reply):
    if isinstance(reply, list):
        return [_as_text(each) for each in reply]
    return reply.decode() if isinstance(reply, bytes) else reply
