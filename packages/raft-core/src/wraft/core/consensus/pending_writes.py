"""What of a member's state is not durable yet: changes without a write, and writes under way.

``consensus.output`` makes one write from all changes of a step. Writes become durable in order.
"""

from collections import deque
from math import inf
from typing import Final

from wraft.core.types import Index, WriteId

CHECKPOINT_FACTOR: Final = 3
"""A storage may take this many times longer for a checkpoint than for another write."""


class PendingWrites:
    """The changes since the last write, and the writes that are not durable yet.

    :param last_index: the last entry of the log, which is durable
    :param commit_index: the commit index in the journal
    :param now: the time in seconds, as for ``Raft.step``
    """

    __slots__ = (
        "_hard_state_write",
        "_last_progress",
        "_newest_checkpoint",
        "_under_way",
        "commit_index",
        "configuration_index",
        "durable_index",
        "durable_write",
        "first_unwritten",
        "hard_state",
        "last_write",
        "latency",
        "replaces_all",
        "save_deadline",
        "truncated_from",
    )

    def __init__(self, last_index: Index, commit_index: Index, *, now: float) -> None:
        self.durable_index = last_index
        """The last entry that a crash cannot remove from the log."""
        self.last_write: WriteId = 0
        self.durable_write: WriteId = 0
        self.latency = 0.0
        """How many seconds that write took."""
        # The changes since the last write.
        self.hard_state = False
        """The term, the vote or the incarnation changed."""
        self.first_unwritten: Index = last_index + 1
        """The first entry that no write contains."""
        self.truncated_from: Index = 0
        """The first written entry that was truncated; 0 if none was."""
        self.replaces_all = False
        """There is a new snapshot, so the next write is a checkpoint."""
        # The contents of the last write.
        self.configuration_index: Index = 0
        self.commit_index = commit_index
        self.save_deadline = inf
        """When a new commit index needs a write of its own; ``inf`` if there is none."""
        self._under_way: deque[tuple[WriteId, Index, float]] = deque()
        """Each write that is not durable, with the log's last index and the time at its start."""
        self._hard_state_write: WriteId = 0
        self._newest_checkpoint: WriteId = 0
        self._last_progress = now

    @property
    def next_write(self) -> WriteId:
        """The id of the write that will contain the changes of this step."""
        return self.last_write + 1

    @property
    def writes_hard_state(self) -> bool:
        """Whether a write with a new term, vote or incarnation is under way."""
        return self._hard_state_write > self.durable_write

    def save_commit_index(self, commit_index: Index, deadline: float) -> None:
        """Write the commit index no later than ``deadline``, unless the last write has it."""
        if commit_index > self.commit_index and deadline < self.save_deadline:
            self.save_deadline = deadline

    def truncate(self, index: Index) -> None:
        """The log was truncated: ``index`` and all after it are gone."""
        if index < self.first_unwritten:
            self.first_unwritten = index
            self.truncated_from = min(self.truncated_from or index, index)
        self.durable_index = min(self.durable_index, index - 1)
        self._under_way = deque((w, min(last, index - 1), at) for w, last, at in self._under_way)

    def install(self) -> None:
        """A leader's snapshot replaced the log. Nothing of it is durable."""
        self.replaces_all = True
        self.truncated_from = 0
        self.durable_index = 0
        self._under_way = deque((write, 0, at) for write, _, at in self._under_way)

    def start_write(
        self, last_index: Index, commit_index: Index, configuration_index: Index, now: float
    ) -> None:
        """The next write starts. It contains all changes so far."""
        self.last_write += 1
        if self.replaces_all:
            self._newest_checkpoint = self.last_write
        if self.hard_state:
            self._hard_state_write = self.last_write
        self.commit_index = commit_index
        self.configuration_index = configuration_index
        self.save_deadline = inf
        if not self._under_way:
            self._last_progress = now
        self._under_way.append((self.last_write, last_index, now))
        self.first_unwritten = last_index + 1
        self.truncated_from = 0
        self.hard_state = self.replaces_all = False

    def finish(self, write_id: WriteId, now: float) -> None:
        """This write is durable, and so is every earlier one."""
        self._last_progress = now
        self.durable_write = write_id
        writes = self._under_way
        while writes and writes[0][0] <= write_id:
            _, self.durable_index, started = writes.popleft()
            self.latency = now - started

    def waiting_time(self, now: float) -> float:
        """Return for how many seconds the oldest write has been under way; 0 without one."""
        return now - self._under_way[0][2] if self._under_way else 0.0

    def is_stalled(self, now: float, timeout: float) -> bool:
        """Whether writes are under way and none has become durable for ``timeout`` seconds.

        A checkpoint may take longer, and the writes after it wait for it.
        """
        if not self._under_way:
            return False
        if self._under_way[0][0] <= self._newest_checkpoint:
            timeout *= CHECKPOINT_FACTOR
        return now - self._last_progress >= timeout
