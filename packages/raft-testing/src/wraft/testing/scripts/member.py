"""A member of a scripted cluster. It carries out what its ``Raft`` returns, and nothing else.

``driver.Driver`` does the same for real members, with bytes, sessions and a ``State``. Here the
script decides when a write is durable.
"""

from collections import deque
from collections.abc import Callable
from math import inf
from random import Random

import msgspec

from wraft.core.config import Config
from wraft.core.consensus.effects import (
    Applied,
    Checkpoint,
    Input,
    Output,
    Persisted,
    Send,
    SnapshotTaken,
    Write,
)
from wraft.core.consensus.raft import Raft
from wraft.core.journal import records
from wraft.core.types import NodeId, RequestId, WriteId
from wraft.core.wire.entries import COMMAND
from wraft.core.wire.messages import Message
from wraft.core.wire.operations import OperationReply
from wraft.core.wire.proposals import APPLIED, Answer
from wraft.testing.scripts.journal import ScriptedJournal


class ScriptedMember:
    """One member over all its restarts; ``raft`` is None while it is stopped."""

    def __init__(
        self, node_id: NodeId, send: Callable[[NodeId, tuple[NodeId, ...], Message], None]
    ) -> None:
        self.node_id = node_id
        self.journal = ScriptedJournal(node_id)
        self.slow = False
        """Writes become durable only by ``persist``."""
        self.raft: Raft | None = None
        self.deadline = inf
        self.applied: list[bytes] = []
        """The commands that it has applied since its start."""
        self.answers: dict[RequestId, Answer] = {}
        self.replies: dict[str, OperationReply] = {}
        self.reads: dict[RequestId, tuple[bytes, ...]] = {}
        """By read: the commands that it has seen."""
        self._transmit = send
        self._sequence = 0
        self._durable: WriteId = 0
        self._pending: deque[tuple[WriteId, bytes, Write | Checkpoint]] = deque()
        """Writes that are not durable."""
        self._held: deque[Send] = deque()
        """Messages that wait for a write."""

    def start(self, config: Config, now: float, rng: Random | None = None) -> None:
        """Start from the journal.

        :param rng: for election timeouts; by default they are the same after each start
        """
        restored = self.journal.restore()
        self.raft = Raft(config, restored, rng=rng or Random(self.node_id), now=now)
        self.slow = False
        self.applied = []
        self.answers = {}
        self.replies = {}
        self.reads = {}
        self._sequence = restored.sequence
        self._durable = 0
        self.step(now)

    def crash(self) -> None:
        """Lose the memory, and all writes that are not durable."""
        self.raft = None
        self.deadline = inf
        self._pending.clear()
        self._held.clear()

    def step(self, now: float, *inputs: Input) -> None:
        """Take a step, and those that follow from it inside this member."""
        assert self.raft is not None
        batches: deque[tuple[Input, ...]] = deque([inputs])
        while batches:
            output = self.raft.step(now, batches.popleft())
            self.deadline = output.deadline
            for send in output.sends:
                if send.after <= self._durable:
                    self._transmit(self.node_id, send.to, send.message)
                else:
                    self._held.append(send)
            if output.write is not None:
                self._write(output.write)
            remote = self._apply(output)
            if remote:
                batches.append((Applied(remote),))
            if self._pending and not self.slow:
                batches.append((self._complete_writes(),))

    def persist(self, now: float, count: int | None = None) -> None:
        """Make all pending writes durable, or the oldest ``count`` of them."""
        if self._pending:
            self.step(now, self._complete_writes(count))

    def take_snapshot(self, now: float) -> None:
        """Take a snapshot of the applied commands."""
        assert self.raft is not None
        data = msgspec.msgpack.encode(self.applied)
        self.step(now, SnapshotTaken(self.raft.applied_index, data))

    def _write(self, write: Write | Checkpoint) -> None:
        self._sequence += 1
        if isinstance(write, Checkpoint):
            record = records.checkpoint_record(self._sequence, self.node_id, write)
        else:
            record = records.write_record(self._sequence, write)
        self._pending.append((write.id, record, write))

    def _complete_writes(self, count: int | None = None) -> Persisted:
        for _ in range(len(self._pending) if count is None else min(count, len(self._pending))):
            self._durable, record, write = self._pending.popleft()
            if isinstance(write, Checkpoint):
                self.journal.replace(record, sync=write.sync)
            else:
                self.journal.append(record, sync=write.sync)
        while self._held and self._held[0].after <= self._durable:
            send = self._held.popleft()
            self._transmit(self.node_id, send.to, send.message)
        return Persisted(self._durable)

    def _apply(self, output: Output) -> tuple[tuple[NodeId, Answer], ...]:
        """Apply the entries. Returns the answers for proposals of other members."""
        proposers = {item.index: item for item in output.resolved}
        remote = []
        if output.install is not None:
            self.applied = msgspec.msgpack.decode(output.install.data, type=list[bytes])
        self.answers.update((answer.request, answer) for answer in output.answers)
        self.replies.update((reply.name, reply) for reply in output.replies)
        for entry in output.apply:
            if entry.kind == COMMAND:
                self.applied.append(entry.data)
            if entry.index in proposers:
                item = proposers[entry.index]
                answer = Answer(item.request, APPLIED, b"%d" % len(self.applied))
                if item.origin:
                    remote.append((item.origin, answer))
                else:
                    self.answers[item.request] = answer
        for request in output.reads:
            self.reads[request] = tuple(self.applied)
        return tuple(remote)
