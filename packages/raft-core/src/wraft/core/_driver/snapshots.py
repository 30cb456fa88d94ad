"""Takes snapshots of the state: immediately, or in the background if it is large.

A follower with another runtime than its leader's must not replace its log with values that only the
leader could correct. While commands keep arriving, its latest values are never confirmed. So it
asks for a round of digests, takes the snapshot at that round's entry, and holds it until the
leader's mark confirms it.

A member also takes one just before the first term of a leader with another runtime. Otherwise its
log would have the commands of two runtimes, and neither could replay it if that leader were lost.
"""

import logging
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from wraft.core._consensus.effects import Input, SnapshotTaken
from wraft.core._consensus.state import RaftState
from wraft.core._driver.background import Background, Job
from wraft.core._driver.health import is_provisional
from wraft.core._journal.writer import JournalWriter, SnapshotFailed
from wraft.core._state_machine import Evidence, StateMachine
from wraft.core._types import Index

_log = logging.getLogger("wraft.core")


class _Held(NamedTuple):
    """A snapshot that awaits its mark."""

    taken: SnapshotTaken
    evidence: Evidence
    """Restoring another state replaces it."""
    changed: Index
    needs_digest: bool


class Snapshots:
    """Passes snapshots to the algorithm.

    :param why_unconfirmed: returns why the state must not replace the log, or None
    :param ask_for_round: asks the leader to compare digests soon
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
        ask_for_round: Callable[[], None],
        put: Callable[[Input], None],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._journal = journal
        self._compaction = journal.compaction
        self._background = background
        self._clock = clock
        self._why_unconfirmed = why_unconfirmed
        self._ask_for_round = ask_for_round
        self._put = put
        self.is_postponed = False
        """Whether a snapshot awaits the leader's confirmation. If so, keep calling `on_due`."""
        self._held: _Held | None = None
        self._is_repaired = False
        """Whether the state was adopted since the latest snapshot, so a replay would differ."""
        self._is_running = False
        """Whether a background snapshot is waiting, being encoded or being stored."""
        self._requested: Index = 0
        """The entry that the next background snapshot must cover."""

    def on_due(self) -> None:
        """Take the snapshot that the journal needs. Only a requested one cannot wait."""
        if self._held is not None and self._release(self._held):
            return
        is_urgent = self._compaction.is_requested or self._is_repaired
        if is_urgent or not self.start(is_requested=self.is_postponed):
            self.take()

    def on_round(self, index: Index) -> None:
        """Take and hold a postponed snapshot. The state has applied exactly the round's entry."""
        evidence = self._machine.evidence
        if not self.is_postponed or self._why_unconfirmed() or evidence.awaits_author:
            return
        if index > self._compaction.snapshot_index:
            keeps_trailing = not self._compaction.is_slow
            if data := self._checked():
                taken = SnapshotTaken(index, data, keeps_trailing=keeps_trailing)
                self._held = _Held(taken, evidence, evidence.changed, bool(evidence.foreign_change))
            else:
                self.is_postponed = False

    def on_runtime_change(self, index: Index) -> None:
        """Store what this runtime has computed. The state has applied exactly entry `index`."""
        evidence, stored = self._machine.evidence, self._compaction.snapshot_index
        is_own = evidence.are_successes_final(self._machine.programs.runtime)
        # The next leader may accept a command whose failure nobody has marked.
        if not is_own or evidence.foreign_change or evidence.failures or self._why_unconfirmed():
            return
        # The checkpoint would remove a later digest from the journal.
        if evidence.changed > stored and self._journal.digest_index <= index:
            self._take_at(index, keeps_trailing=False)  # A member that is behind needs it too.

    def _release(self, held: _Held) -> bool:
        """Store the held snapshot if its mark has confirmed it. Return whether it was stored."""
        evidence, index = self._machine.evidence, held.taken.index
        # The checkpoint would remove a later digest from the journal.
        is_outdated = max(self._journal.digest_index, self._compaction.snapshot_index) > index
        if is_outdated or evidence is not held.evidence or self._why_unconfirmed():
            self._held = None
            return False
        if (evidence.digested if held.needs_digest else evidence.marked) < held.changed:
            return False
        self._held = None
        self.is_postponed = self._is_repaired = False
        self._put(held.taken)
        return True

    def _postpone(self) -> bool:
        """Return whether the state is provisional, and if so, ask for its confirmation."""
        self.is_postponed = is_provisional(self._raft, self._machine)
        if not self.is_postponed:
            self._held = None
        elif self._held is None:
            self._ask_for_round()
        return self.is_postponed

    def start(self, *, is_requested: bool = False) -> bool:
        """Have a snapshot taken in the background. Return False if the caller must `take` it.

        :param is_requested: a running one will not do, because it lacks the latest entries
        """
        if not self._is_running:
            if self._why_unconfirmed():
                return False
            if self._postpone():
                return True
            if not self._background.is_suitable:
                return False
            self._restart()
        if is_requested:
            self._requested = self._raft.applied_index
        return True

    def take(self, *, is_repaired: bool = False) -> None:
        """Take a snapshot of the state at its applied index, however long that blocks."""
        compaction = self._compaction
        compaction.is_requested = False
        self._is_repaired |= is_repaired
        if self._why_unconfirmed() or self._postpone():
            self.is_postponed |= self._is_repaired
            return
        is_repaired, self._is_repaired = self._is_repaired, False
        index = self._raft.applied_index
        if index <= compaction.snapshot_index and not is_repaired:
            return  # The journal has this snapshot, or the storage is writing it.
        self._take_at(index, keeps_trailing=not compaction.is_slow)

    def _take_at(self, index: Index, *, keeps_trailing: bool) -> None:
        compaction = self._compaction
        started = self._clock()
        if data := self._checked():
            self._put(SnapshotTaken(index, data, keeps_trailing=keeps_trailing))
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
        if self._postpone() or not (is_needed and background.is_suitable):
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
