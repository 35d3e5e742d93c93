"""The `Protocol` that carries messages between the simulator and a node's process."""

from __future__ import annotations

import collections
import heapq
import itertools
import json
import re
from collections.abc import Callable
from typing import Any, NamedTuple, NoReturn

from .. import _core
from ..guests.python.stdio import MAX_STEP_BYTES
from ..protocol import Nodes, Protocol
from .clients import DEST, SRC, Body, MaelstromWorkload, node_name
from .processes import MAX_LOG_BYTES, Blocked, Broken, Process
from .services import services

#: The client that sends `init` and `topology`.
_SETUP_CLIENT = "c0"
_CLIENT = re.compile(r"c\d+")
#: Setup must be answered within so many ticks. A pause of the node counts as one.
_SETUP_TICK, _SETUP_TICKS = 0.5, 10
#: The resolution of a program's timers, and the range of a service's round trip.
_SHORTEST_TIMER_NS = 1_000_000
_SERVICE_NS = (500_000, 5_000_000)
_SHOWN_LINES, _SHOWN_CHARACTERS = 20, 300
#: Empty lines, and Node's own stack frames.
_NOISE = re.compile(rb"|    at .*node:.*")


def _refuse_constant(word: str) -> NoReturn:
    raise ValueError(word)


_DECODER = json.JSONDecoder(parse_constant=_refuse_constant)


def _shown(line: bytes | bytearray) -> str:
    text = line[:_SHOWN_CHARACTERS].decode(errors="replace").rstrip()
    text = "".join(each if each.isprintable() else repr(each)[1:-1] for each in text)
    return text + "…" * (len(line) > _SHOWN_CHARACTERS)


def _named(index: int) -> str:
    """Explanations count nodes from 1, and the programs from 0."""
    return f"n{index + 1} (the programs' {node_name(index)})"


class _Request(NamedTuple):
    node: Node
    number: int
    body: Body


class Session:
    """What the nodes of one run share. `spawn` starts a process, given a seed and a number."""

    def __init__(self, spawn: Callable[[int, int], Process], workload: Any, nodes: int,
                 max_rate: int) -> None:
        self.workload = (workload.for_run(nodes) if isinstance(workload, MaelstromWorkload)
                         else None)
        #: The workload that this run plays: Maelstrom's, or one of the user's own.
        self.clients = self.workload or workload
        self.max_rate = max_rate
        self.indexes = {node_name(index): index for index in range(nodes)}
        self.services = services()
        #: Unanswered requests, by client and `msg_id`.
        self.requests: dict[tuple[str, int], _Request] = {}
        self.msg_ids: collections.Counter[str] = collections.Counter()
        self.peer_messages = 0
        #: By node, how many seconds virtual time has fallen behind real time since clients began.
        self.lags: dict[int, float] = collections.defaultdict(float)
        #: Whether the run ended because a process was `Blocked`.
        self.blocked = False
        #: Why the program cannot run here at all.
        self.error: Exception | None = None
        #: By node, the standard error of its processes that have ended, and its last output.
        self.logs: dict[int, bytes] = {}
        self.printed: dict[int, collections.deque[bytes]] = {}
        self._spawn, self._numbers = spawn, itertools.count()
        self._processes: dict[int, Process] = {}

    def nodes(self) -> Nodes:
        """The simulator's nodes, which relay to the processes."""
        return _Relays(self)

    def start(self, index: int, seed: int) -> Process:
        """Starts a node's process, after ending its last one."""
        self.end(index)
        self.printed[index] = collections.deque(maxlen=3)
        self._processes[index] = self._spawn(seed, next(self._numbers))
        return self._processes[index]

    def end(self, index: int) -> None:
        """Ends a node's process, if it has one."""
        if index in self._processes:
            log = self.logs.get(index, b"") + self._processes.pop(index).end()
            self.logs[index] = log[-MAX_LOG_BYTES:]

    def logs_by_name(self) -> dict[str, str]:
        """Each node's standard error, by the programs' name for it."""
        return {node_name(index): log.decode(errors="replace")
                for index, log in sorted(self.logs.items())}

    def output_of(self, index: int) -> str:
        """The last lines of a process that has ended."""
        logged = [line for line in self.logs.get(index, b"").splitlines()
                  if not _NOISE.fullmatch(line)]
        streams = {"output": list(self.printed.get(index, ())), "error": logged[-_SHOWN_LINES:]}
        return "".join(f"\nIts standard {name} ends with:\n"
                       + "\n".join(f"  {_shown(line)}" for line in lines)
                       for name, lines in streams.items() if lines)

    def unanswered(self) -> str:
        """The node that has left most requests unanswered, with its output; empty: none has."""
        counts = collections.Counter(each.node.node for each in self.requests.values())
        for index, count in counts.most_common(1):
            first = next(each.body for each in self.requests.values() if each.node.node == index)
            return (f"{_named(index)} left {count:,} of its requests unanswered, first "
                    f"{_shown(json.dumps(first).encode())}{self.output_of(index)}")
        return ""


class _Relays(Nodes):
    """Gives each `Node` its session."""

    def __init__(self, session: Session) -> None:
        super().__init__(Node, len(session.indexes))
        self._session = session

    def fresh(self, nodes: int) -> Nodes:
        return _Relays(self._session)

    def _new_instance(self) -> Protocol:
        node = Node()
        node.session = self._session
        return node


class Node(Protocol):
    """One life of a node."""

    session: Session

    def on_start(self) -> None:
        self._name = node_name(self.node)
        self._line = bytearray()
        self._deadline: int | None = None
        #: Replies of services: when each arrives, its number, and the message.
        self._delayed: list[tuple[int, int, tuple[str, str, Body]]] = []
        self._order = itertools.count()
        #: The second that is being counted, and its messages.
        self._second, self._sent = 0, 0
        #: Requests that wait until the node is set up.
        self._held: list[tuple[str, Body]] = []
        init = {"type": "init", "node_id": self._name, "node_ids": list(self.session.indexes)}
        more = self.session.workload.setup_requests() if self.session.workload else []
        self._setup = [{**body, "msg_id": number} for number, body in enumerate([init, *more], 1)]
        self._ticks = 0
        self._inbox = [(_SETUP_CLIENT, self._setup[0])]
        self.set_timer("setup", _SETUP_TICK)
        self._guarded(self._begin)

    def on_timer(self, name: str) -> None:
        self._guarded(self._tick if name == "setup" else self._run)

    def on_message(self, sender: int, message: Body) -> None:
        src, dest = message.pop(SRC, node_name(sender)), message.pop(DEST, self._name)
        self._guarded(lambda: self._deliver(src, dest, message), self._run)

    def on_client(self, request: int, message: Body) -> None:
        client = message.pop(SRC, "c1")
        self.session.msg_ids[client] += 1
        body = {**message, "msg_id": self.session.msg_ids[client]}
        self.session.requests[client, body["msg_id"]] = _Request(self, request, body)
        (self._held if self._setup else self._inbox).append((client, body))
        self._guarded(self._run)

    def _guarded(self, *actions: Callable[[], None]) -> None:
        try:
            for action in actions:
                action()
        except Broken as broken:
            self.session.end(self.node)
            self.session.blocked |= isinstance(broken, Blocked)
            detail = f"{_named(self.node)} {broken}{self.session.output_of(self.node)}"
            self._effects[:] = [("fail", broken.violated, detail.encode(errors="backslashreplace"))]
        except (_core.Error, OSError) as error:
            self.session.error = error
            self._effects[:] = [("fail", "node-exit", b"")]

    def _begin(self) -> None:
        self._process = self.session.start(self.node, self.random.getrandbits(64))
        self._run()

    def _tick(self) -> None:
        self._run()
        self._ticks += 1
        if self._setup and self._ticks >= _SETUP_TICKS:
            unended = f"; no newline ends its output {_shown(self._line)}" * bool(self._line)
            raise Broken("node-hang", f"did not answer {json.dumps(self._setup[0]):.200} within "
                         f"{_SETUP_TICK * _SETUP_TICKS:g} s{unended}")
        if self._setup:
            self.set_timer("setup", _SETUP_TICK)

    def _run(self) -> None:
        """Steps the process until it has all that has arrived."""
        now = round(self.now * 1e9)
        while self._delayed and self._delayed[0][0] <= now:
            self._route(*heapq.heappop(self._delayed)[2], sender=None)
        while self._inbox or self._deadline is not None and self._deadline <= now:
            lines = [json.dumps({"id": next(self._order), "src": src, "dest": self._name,
                                 "body": body}) + "\n" for src, body in self._inbox]
            self._inbox.clear()
            output, self._deadline, broken = self._process.step(
                now, round(self.wall * 1e9), "".join(lines).encode())
            if self.session.msg_ids:  # before that, nodes wait for each other to start
                self.session.lags[self.node] += self._process.lag
            self._take(output)
            if broken is not None:
                raise broken
        times = [each[0] for each in self._delayed[:1]]
        if self._deadline is not None:
            times.append(max(self._deadline, now + _SHORTEST_TIMER_NS))
        if times:  # a microsecond late, since a float may round down
            self.set_timer("wake", (min(times) - now) / 1e9 + 1e-6)

    def _take(self, output: bytes) -> None:
        *lines, rest = output.split(b"\n")
        if lines:
            lines[0], self._line = bytes(self._line) + lines[0], bytearray()
        self._line += rest
        for line in lines:
            self.session.printed[self.node].append(line[:_SHOWN_CHARACTERS + 1])
            self._count(line)
            if line.strip():
                self._route(*self._parse(line), sender=self.node)
        if len(self._line) > MAX_STEP_BYTES:
            raise Broken("node-flood", f"printed a line of more than {MAX_STEP_BYTES >> 20} MiB")

    def _count(self, line: bytes) -> None:
        if int(self.now) != self._second:
            self._second, self._sent = int(self.now), 0
        self._sent += 1 + len(line) // 1024
        if self._sent > self.session.max_rate:
            raise Broken("node-flood", f"sent more than {self.session.max_rate:,} messages or KiB "
                         "in one second (max_rate)")

    @staticmethod
    def _parse(line: bytes) -> tuple[str, str, Body]:
        try:
            message = _DECODER.decode(line.decode())
        except (ValueError, RecursionError):
            raise Broken("node-output", f"printed a line that is not JSON: {_shown(line)}\n"
                         "Standard output is for messages; log to standard error.") from None
        for name, kind, words in (("src", str, "string"), ("dest", str, "string"),
                                  ("body", dict, "object")):
            if not isinstance(message, dict) or not isinstance(message.get(name), kind):
                raise Broken("node-output", f'printed a message without the {words} "{name}"')
        return message["src"], message["dest"], message["body"]

    def _route(self, src: str, dest: str, body: Body, sender: int | None) -> None:
        """Passes on a message of this node's process, or of a service (`sender` is None)."""
        session = self.session
        if dest in session.services:
            reply = {**session.services[dest](src, body, self.random),
                     "in_reply_to": body.get("msg_id")}
            arrival = round(self.now * 1e9) + self.random.randint(*_SERVICE_NS)
            heapq.heappush(self._delayed, (arrival, next(self._order), (dest, src, reply)))
            session.peer_messages += 2
            return
        target = self._target(dest, body)
        if target == self.node and (sender is None or dest != self._name):
            self._deliver(src, dest, body)
        elif target is not None:
            session.peer_messages += dest in session.indexes
            ends = {SRC: src} if src != self._name else {}
            ends |= {DEST: dest} if dest not in session.indexes else {}
            self.send(target, {**body, **ends})

    def _target(self, dest: str, body: Body) -> int | None:
        """Any node may answer a client, but the reply travels through the node that was asked."""
        if dest in self.session.indexes:
            return self.session.indexes[dest]
        if not _CLIENT.fullmatch(dest):
            raise Broken("node-output", f"sent a message to {dest!r:.100}, which is no node, "
                         "client or service")
        if type(body.get("in_reply_to")) is not int:
            return None
        if dest == _SETUP_CLIENT:
            return self.node
        request = self.session.requests.get((dest, body["in_reply_to"]))
        return None if request is None else request.node.node

    def _deliver(self, src: str, dest: str, body: Body) -> None:
        if dest == self._name:
            self._inbox.append((src, body))
        elif dest == _SETUP_CLIENT:
            self._set_up(body)
        elif request := self.session.requests.pop((dest, body["in_reply_to"]), None):
            self._check(request.body, body)
            if request.node is self:  # an earlier life's numbers are in use again
                self.reply(request.number, body)

    def _set_up(self, reply: Body) -> None:
        if not self._setup or reply["in_reply_to"] != self._setup[0]["msg_id"]:
            return
        self._check(self._setup.pop(0), reply, may_fail=False)
        self._inbox += [(_SETUP_CLIENT, self._setup[0])] if self._setup else self._held

    def _check(self, request: Body, reply: Body, may_fail: bool = True) -> None:
        workload, expected = self.session.workload, f"{request.get('type')}_ok"
        if reply.get("type") == "error" and may_fail:
            complaint = '"code" must be an integer' * (type(reply.get("code")) is not int)
        elif reply.get("type") != expected:
            complaint = f'"type" must be "{expected}"'
        else:
            complaint = workload.validation_error(request, reply) if workload else ""
        if complaint:
            raise Broken("node-output", f"gave a malformed reply: {complaint}\n"
                         f"  request: {_shown(json.dumps(request).encode())}\n"
                         f"  reply:   {_shown(json.dumps(reply).encode())}")
