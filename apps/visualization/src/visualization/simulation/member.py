"""A member of a scripted cluster, which does nothing but execute the output of its `Raft`.

`driver.Driver` does the same for real members, adding encoding, sessions and a `State`. Here
the caller decides when a write becomes durable. The scripts in tests/scenarios also use this class.
"""

from collections import deque
from collections.abc import Callable
from math import inf
from random import Random

import msgspec

from wraft.core import Config, MsgpackDecoder, NodeId
from wraft.core._consensus.effects import (
    Applied,
    Checkpoint,
    Input,
    Output,
    Persisted,
    Send,
    SnapshotTaken,
    Write,
)
from wraft.core._consensus.log import Restored
from wraft.core._consensus.raft import Raft
from wraft.core._journal import records
from wraft.core._types import COMMAND, RequestId, WriteId
from wraft.core._wire.messages import APPLIED, Answer, Message, OperationReply
from wraft.core.interfaces import Journal


class ScriptedMember:
    """A member across all its restarts. `raft` is None while it is stopped."""

    def __init__(
        self, node_id: NodeId, send: Callable[[NodeId, tuple[NodeId, ...], Message], None]
    ) -> None:
        self.node_id = node_id
        self.journal = ScriptedJournal(node_id)
        self.slow = False
        """Writes become durable only by `persist`."""
        self.raft: Raft | None = None
        self.deadline = inf
        self.applied: list[bytes] = []
        """The commands that it has applied since its start."""
        self.answers: dict[RequestId, Answer] = {}
        self.replies: dict[str, OperationReply] = {}
        self.reads: dict[RequestId, tuple[bytes, ...]] = {}
        """The commands that each read saw."""
        self._transmit = send
        self._sequence = 0
        self._durable: WriteId = 0
        self._pending: deque[tuple[WriteId, bytes, Write | Checkpoint]] = deque()
        """Writes that are not durable yet."""
        self._held: deque[Send] = deque()
        """Messages held until a write is durable."""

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
        """Lose the in-memory state and all writes that are not durable."""
        self.raft = None
        self.deadline = inf
        self._pending.clear()
        self._held.clear()

    def step(self, now: float, *inputs: Input) -> None:
        """Take a step, and any further steps that it triggers within this member."""
        assert self.raft is not None  # noqa: S101  (the member is running)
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
        """Make all pending writes durable, or the oldest `count` of them."""
        if self._pending:
            self.step(now, self._complete_writes(count))

    def take_snapshot(self, now: float) -> None:
        """Take a snapshot of the applied commands."""
        assert self.raft is not None  # noqa: S101  (the member is running)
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
        remote = []
        if output.install is not None:
            self.applied = MsgpackDecoder(list[bytes]).decode(output.install.data)
        self.answers.update((answer.request, answer) for answer in output.answers)
        self.replies.update((reply.name, reply) for reply in output.replies)
        for entry in output.apply:
            if entry.kind == COMMAND:
                self.applied.append(entry.data)
            if entry.index in output.proposers:
                origin, request = output.proposers[entry.index]
                answer = Answer(request, APPLIED, b"%d" % len(self.applied))
                if origin:
                    remote.append((origin, answer))
                else:
                    self.answers[request] = answer
        for request in output.reads:
            self.reads[request] = tuple(self.applied)
        return tuple(remote)


class ScriptedJournal:
    """The durable records of one member."""

    def __init__(self, node_id: NodeId) -> None:
        self.node_id = node_id
        self.records = [records.first_record(node_id)]
        """The records after the checkpoint."""
        self._checkpoint: bytes | None = None
        self._before_checkpoint: tuple[bytes | None, list[bytes]] | None = None
        self._last_synced: bytes | None = None
        self._unclean_shutdown = False

    def append(self, record: bytes, *, sync: bool = False) -> None:
        self.records.append(record)
        if sync:
            self._last_synced = record
            self._unclean_shutdown = False

    def replace(self, checkpoint: bytes, *, sync: bool) -> None:
        """Replace all records with a checkpoint."""
        self._before_checkpoint = self._checkpoint, self.records
        self.records = []
        self._checkpoint = checkpoint
        if sync:  # A driver writes a synced record with the same content before it.
            self._last_synced = checkpoint

    def restore(self) -> Restored:
        """Read the journal, as a member does when it starts."""
        return records.restore(self.load(), self.node_id)

    def load(self) -> Journal:
        """Return what a storage would load."""
        return Journal(
            tuple(self.records),
            self._checkpoint,
            unclean_shutdown=self._unclean_shutdown,
            last_synced=self._last_synced,
        )

    def lose_records(self, count: int) -> None:
        """Lose the newest records, and report an unclean shutdown at the next start.

        A checkpoint counts as one record; losing it restores the records that it replaced.

        :raises ValueError: the journal has fewer records
        """
        for _ in range(count):
            if self.records:
                self.records.pop()
            elif self._before_checkpoint is not None:
                self._checkpoint, self.records = self._before_checkpoint
                self._before_checkpoint = None
            else:
                raise ValueError(f"member {self.node_id} has fewer records")
        self._unclean_shutdown = True
