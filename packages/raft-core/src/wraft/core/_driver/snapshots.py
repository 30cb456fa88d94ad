"""Takes snapshots of the state: immediately, or in the background if it is large."""

import logging
from collections.abc import Callable
from functools import partial

from wraft.core._consensus.effects import Input, SnapshotTaken
from wraft.core._consensus.state import RaftState
from wraft.core._driver.background import Background, Job
from wraft.core._journal.writer import JournalWriter, SnapshotFailed
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index

_log = logging.getLogger("wraft.core")


class Snapshots:
    """Passes snapshots to the algorithm.

    :param why_unconfirmed: returns why the state must not replace the log, or None
    :param put: queues an input for the next step
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        journal: JournalWriter,
        background: Background,
        *,
        clock: Callable[[], float],
        why_unconfirmed: Callable[[], str | None],
        put: Callable[[Input], None],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._journal = journal
        self._compaction = journal.compaction
        self._background = background
        self._clock = clock
        self._why_unconfirmed = why_unconfirmed
        self._put = put
        self._is_running = False
        """Whether a background snapshot is waiting, being encoded or being stored."""
        self._requested: Index = 0
        """The entry that the next background snapshot must cover."""

    def on_due(self) -> None:
        """Take the snapshot that the journal needs. Only a requested one cannot wait."""
        if self._compaction.is_requested or not self.start():
            self.take()

    def start(self, *, is_requested: bool = False) -> bool:
        """Have a snapshot taken in the background. Return False if the caller must `take` it.

        :param is_requested: a running one will not do, because it lacks the latest entries
        """
        if not self._is_running:
            if not self._background.is_suitable or self._why_unconfirmed():
                return False
            self._restart()
        if is_requested:
            self._requested = self._raft.applied_index
        return True

    def take(self, *, is_repaired: bool = False) -> None:
        """Take a snapshot of the state at its applied index, however long that blocks."""
        compaction = self._compaction
        compaction.is_requested = False
        if self._why_unconfirmed():
            return
        index = self._raft.applied_index
        if index <= compaction.snapshot_index and not is_repaired:
            return  # The journal has this snapshot, or the storage is writing it.
        started = self._clock()
        is_slow = compaction.is_slow
        if data := self._checked():
            self._put(SnapshotTaken(index, data, keeps_trailing=not is_slow))
        self._machine.observers.report_progress()
        seconds = compaction.snapshot_seconds = self._clock() - started
        if seconds > self._raft.config.election_timeout / 2:
            _log.warning(
                "member %s was blocked for %.1f s while taking a snapshot, which delays "
                "its clients: make the state smaller",
                self._raft.node_id,
                seconds,
            )

    def _checked(self, data: bytes = b"") -> bytes:
        """Return `data` or else a new snapshot, or b"" after reporting why it cannot be stored."""
        try:
            return self._compaction.take_snapshot(self._machine, data)
        except SnapshotFailed as error:
            self._compaction.error = None if self._machine.unstorable else str(error)
            _log.error("member %s cannot compact its log: %s", self._raft.node_id, error)
            return b""

    def _restart(self) -> None:
        self._is_running = True
        self._background.when_idle(self._encode)

    def _encode(self) -> None:
        background, index = self._background, self._raft.applied_index
        is_needed = index > self._compaction.snapshot_index and not self._why_unconfirmed()
        if not (is_needed and background.is_suitable):
            self._take_instead()
            return
        work = partial(self._machine.snapshot, with_evidence=True)
        background.start(Job(work, partial(self._on_encoded, index, self._clock()), self._restart))

    def _take_instead(self) -> None:
        self._is_running = False
        if self._requested > self._compaction.snapshot_index or self._compaction.is_due(
            self._raft.applied_index
        ):
            self.take()

    def _on_encoded(self, index: Index, started: float, data: bytes) -> None:
        if not data:
            self._take_instead()
            return
        if index <= self._compaction.snapshot_index:  # `take` has overtaken it.
            self._restart()
            return
        self._compaction.snapshot_seconds = self._clock() - started
        taken = SnapshotTaken(index, data, keeps_trailing=not self._compaction.is_slow)
        if not self._checked(data):
            self._is_running = False
            return
        finish = partial(self._finish, taken, self._background.watch_state())
        # After an error, the storage also fails the next write, which stops this member.
        if not self._journal.stage(data, lambda _error: self._background.call_soon(finish)):
            finish()

    def _finish(self, taken: SnapshotTaken, is_current: Callable[[], bool]) -> None:
        self._is_running = False
        # The checkpoint would remove a later digest from the journal.
        is_outdated = not is_current() or self._journal.digest_index > taken.index
        if is_outdated or self._why_unconfirmed():
            self._compaction.resume()
            self._restart()
            return
        if taken.index > self._compaction.snapshot_index:
            self._put(taken)
        if self._requested > max(taken.index, self._compaction.snapshot_index):
            self._restart()
