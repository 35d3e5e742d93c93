"""Asks `cluster health`, `can-stop` and `verify`."""

import json
from typing import Any

from .cluster import LocalCluster, Node


def ask(node: Node, *words: Any) -> dict[str, Any]:
    """The JSON of a command, whose exit code must agree with it."""
    done = node.cli("cluster", *words, "--json", check=False)
    answer: dict[str, Any] = json.loads(done.stdout)
    assert done.returncode == (1 if answer["problems"] else 0), done.stderr
    return answer


def kinds(answer: dict[str, Any]) -> list[str]:
    return [problem["kind"] for problem in answer["problems"]]


def await_healthy(cluster: LocalCluster) -> None:
    """Until there is no problem, and nothing moves."""
    def is_healthy() -> bool:
        answer = ask(cluster.running()[0], "health")
        return not answer["problems"] and not any("to move" in note for note in answer["notes"])

    cluster.wait(is_healthy, "it is healthy", 60)


def await_problem(cluster: LocalCluster, node: Node, kind: str) -> dict[str, Any]:
    def found() -> dict[str, Any] | None:
        return next((one for one in ask(node, "health")["problems"] if one["kind"] == kind), None)

    problem: dict[str, Any] = cluster.wait(found, f"node {node.id} reports {kind}", 60)
    return problem
