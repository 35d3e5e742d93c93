"""A register on durable Multi-Paxos (Lamport, Paxos Made Simple, 2001), and two classic bugs.

Every node is proposer, acceptor and learner. Reads and writes both take a slot of the log.

>>> import synchrodb as sdb
>>> test = sdb.Test(nodes=3, time_limit=10, protocol=MultiPaxos, workload=Clients(),
...                 nemesis=sdb.nemesis.swarm())
>>> test.simulate(seed=1).verdict
'ok'
"""

from __future__ import annotations

import itertools
from collections.abc import Generator
from dataclasses import dataclass
from typing import Any

from .. import checkers, generators
from ..protocol import Protocol, always, answer, ask
from ..workloads import Call, Outcome, Workload, completed, completed_read, failed

Message = dict[str, Any]
#: `["write", value]`, `["read", None]` or `["no-op", None]`.
Command = list[Any]


class MultiPaxos(Protocol, roles=["follower", "candidate", "leader"],
                 events=["promised", "chose"],
                 messages=["prepare", "promise", "accept", "accepted", "reject", "heartbeat"]):
    """A ballot modulo the number of nodes is its proposer, so no two nodes use the same."""

    TICK, TIMEOUT = 0.1, 0.25

    def on_start(self) -> None:
        """Only the acceptor's state and the proposer's last ballot survive a crash."""
        self.promised: int = self.storage.get("promised", 0)
        #: `[ballot, command]` by slot.
        self.votes = {int(name): vote for name, vote in self.storage.items() if name.isdigit()}
        self.ballot: int = self.storage.get("ballot", 0)
        self.highest_seen = max(self.promised, self.ballot)
        self.log: list[Command] = []
        self.value = None
        #: By acceptor: the slots that this node saw chosen with its vote.
        self.counted: list[list[int]] = [[] for _ in range(self.nodes)]
        self.heard = self.now
        self.set_timer("tick", self.TICK * self.random.random())

    @always
    def agreement(self, nodes: list[MultiPaxos]) -> str | None:
        """All nodes learn the same command for a slot."""
        for other in nodes:
            if self.log[:len(other.log)] != other.log[:len(self.log)]:
                slot = next(i for i, command in enumerate(self.log) if command != other.log[i])
                return (f"learned {self.log[slot]} for slot {slot}, but n{other.node + 1} learned "
                        f"{other.log[slot]}")
        return None

    @always
    def durability(self, nodes: list[MultiPaxos]) -> str | None:
        """The majority that chose a command keeps it, so that each later leader finds it."""
        for other in nodes:
            for slot in other.counted[self.node]:
                if (vote := self.votes.get(slot, [0, None]))[1] != other.log[slot]:
                    return (f"holds {vote[1]} of ballot {vote[0]} in slot {slot}, but "
                            f"n{other.node + 1} chose {other.log[slot]} with its vote")
        return None

    def on_message(self, sender: int, message: Message) -> None:
        """By its type."""
        self.highest_seen = max(self.highest_seen, message["ballot"])
        asks = message["type"] in ("prepare", "accept", "heartbeat")
        if asks and message["ballot"] < self.promised:
            self.send(sender, {"type": "reject", "ballot": self.promised})
            return
        if message["type"] in ("prepare", "heartbeat"):
            self.heard = self.now
        getattr(self, f"_on_{message['type']}")(sender, message)

    # ---- Proposer.

    def on_timer(self, name: str) -> None:
        """A leader repeats what is open. Others campaign if they have not heard of one."""
        self.set_timer("tick", self.TICK * self.random.uniform(0.5, 1.5))
        if self.role == "leader":
            self.broadcast({"type": "heartbeat", "ballot": self.ballot, "chosen": len(self.log)})
            self._propose(self.proposals)
        elif self.now - self.heard > self.TIMEOUT:
            self._campaign()

    def on_client(self, request: int, message: Command) -> None:
        """The leader gives the command the next slot."""
        if self.role != "leader":
            self.reply(request, "not the leader")
            return
        slot = len(self.log) + len(self.proposals)
        self.requests[slot] = request
        self._propose({slot: message})

    def _campaign(self) -> None:
        self.ballot = (self.highest_seen // self.nodes + 1) * self.nodes + self.node
        self.highest_seen, self.heard = self.ballot, self.now
        self.promises: dict[int, list[Any]] = {}
        self.proposals: dict[int, Command] = {}
        self.accepts: dict[int, set[int]] = {}
        self.requests: dict[int, int] = {}
        self.persist("ballot", self.ballot)
        self.become("candidate", self.ballot)
        self._send_to_all({"type": "prepare", "ballot": self.ballot, "from": len(self.log)})

    def _on_promise(self, sender: int, message: Message) -> None:
        if self.role != "candidate" or message["ballot"] != self.ballot:
            return
        self.promises[sender] = message["votes"]
        if len(self.promises) < self.majority:
            return
        self.become("leader", self.ballot)
        # For each slot, the vote of the highest ballot wins.
        votes = sorted(itertools.chain(*self.promises.values()), key=lambda vote: vote[1])
        found = {slot: command for slot, _, command in votes}
        self._propose({slot: found.get(slot, ["no-op", None])
                       for slot in range(len(self.log), max(found, default=-1) + 1)})

    def _propose(self, commands: dict[int, Command]) -> None:
        if commands:
            self.proposals.update(commands)
            self._send_to_all({"type": "accept", "ballot": self.ballot,
                               "slots": list(commands.items())})

    def _on_accepted(self, sender: int, message: Message) -> None:
        if self.role != "leader" or message["ballot"] != self.ballot:
            return
        for slot in message["slots"]:
            self.accepts.setdefault(slot, set()).add(sender)
        while len(self.accepts.get(slot := len(self.log), ())) >= self.majority:
            self._learn(self.proposals.pop(slot))
            for acceptor in self.accepts[slot]:
                self.counted[acceptor].append(slot)
            self.emit("chose", slot=slot, command=self.log[slot])
            if slot in self.requests:
                self.reply(self.requests.pop(slot), {"value": self.value})

    def _on_reject(self, sender: int, message: Message) -> None:
        if message["ballot"] > self.ballot:
            self.become("follower")

    def _send_to_all(self, message: Message) -> None:
        self.broadcast(message)
        self.send(self.node, message)

    # ---- Acceptor. It answers once the disk has what the answer says, and works on meanwhile.

    def _on_prepare(self, sender: int, message: Message) -> None:
        self._promise_on_prepare(message["ballot"])
        votes = [[slot, *vote] for slot, vote in self.votes.items() if slot >= message["from"]]
        self.start_sync((sender, {"type": "promise", "ballot": message["ballot"], "votes": votes}))

    def _on_accept(self, sender: int, message: Message) -> None:
        self._promise_on_accept(message["ballot"])
        for slot, command in message["slots"]:
            if self.votes.get(slot) != (vote := [message["ballot"], command]):
                self.votes[slot] = vote
                self.persist(str(slot), vote, sync=False)
        self.start_sync((sender, {"type": "accepted", "ballot": message["ballot"],
                                  "slots": [slot for slot, _ in message["slots"]]}))

    def _promise(self, ballot: int) -> None:
        self.promised = ballot
        if ballot != self.storage.get("promised"):
            self.persist("promised", ballot, sync=False)

    def _promise_on_prepare(self, ballot: int) -> None:
        self._promise(ballot)

    def _promise_on_accept(self, ballot: int) -> None:
        self._promise(ballot)

    def on_synced(self, token: tuple[int, Message]) -> None:
        """Sends the answer that waited for the disk."""
        proposer, message = token
        self.send(proposer, message)
        if message["type"] == "promise" and proposer != self.node:
            self.emit("promised", ballot=message["ballot"])

    # ---- Learner. One that has missed a slot catches up when it becomes the leader.

    def _on_heartbeat(self, sender: int, message: Message) -> None:
        if message["ballot"] < self.ballot:
            return
        self.become("follower")
        for slot in range(len(self.log), message["chosen"]):
            if slot not in self.votes or self.votes[slot][0] != message["ballot"]:
                break
            self._learn(self.votes[slot][1])

    def _learn(self, command: Command) -> None:
        self.log.append(command)
        if command[0] == "write":
            self.value = command[1]


class PromiseNotPersisted(MultiPaxos):
    """A bug: after a restart, an acceptor votes in a ballot that it had promised to reject."""

    def _promise_on_prepare(self, ballot: int) -> None:
        self.promised = ballot


class AcceptKeepsPromise(MultiPaxos):
    """A bug: an acceptor that missed a ballot's prepare lets an older ballot overwrite its vote."""

    def _promise_on_accept(self, ballot: int) -> None:
        pass


@dataclass(frozen=True)
class Clients(Workload):
    """Read and write one register. Each operation tries the nodes in turn, from a random one."""

    nodes: int = 3
    rate: float = 20.0
    clients: int = 5
    name = "register"

    def operations(self) -> Any:
        """Each value is written once."""
        values = itertools.count(1)

        def operation(context: generators.Context) -> Message:
            writes = context.random.random() < 2 / 3
            return {"f": "write" if writes else "read", "value": next(values) if writes else None,
                    "node": context.random.randrange(self.nodes)}

        return operation

    def final_generator(self) -> Any:
        """Once the faults are over, the register must serve again."""
        reads = generators.stagger(0.2, lambda: {"f": "read", "value": None, "node": 0})
        return generators.until_ok(reads)

    def invoke(self, op: Message) -> Generator[Call, Outcome, Message]:
        """A timeout ends the operation: another attempt could write twice."""
        for attempt in range(self.nodes):
            outcome = yield ask([op["f"], op["value"]], (op["node"] + attempt) % self.nodes, 0.3)
            if outcome.kind == "failed" or answer(outcome) == "not the leader":
                continue
            if op["f"] == "write":
                return completed(op, outcome)
            return completed_read(op, outcome, value=outcome.ok and answer(outcome)["value"])
        return failed(op, "no leader")

    def checker(self) -> Any:
        """Linearizability."""
        return checkers.linearizable("register")
