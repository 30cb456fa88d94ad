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
from enum import Enum, auto
from functools import partial
from typing import NamedTuple

from msgspec import Struct

from wraft.core._consensus.effects import Input, SnapshotTaken
from wraft.core._consensus.state import RaftState
from wraft.core._driver.state.background import Background, Job
from wraft.core._driver.trust import Claim, Trust
from wraft.core._journal.writer import JournalWriter, SnapshotFailed
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index

_log = logging.getLogger("wraft.core")


class Phase(Enum):
    """How far the snapshot that the journal needs has come."""

    READY = auto()
    """One can be taken whenever it is due."""
    POSTPONED = auto()
    """The state is provisional, so the snapshot waits for the entry of a round."""
    HELD = auto()
    """It was taken at that entry, and waits for the round's mark."""


class _Held(NamedTuple):
    taken: SnapshotTaken
    claim: Claim


class _Run(Struct):
    """A background snapshot that is waiting, being encoded or being stored."""

    covers: Index = 0
    """The entry that it must include, or else another one follows."""


class Snapshots:
    """Passes snapshots to the algorithm.

    :param put: queues an input for the next step
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        *,
        journal: JournalWriter,
        background: Background,
        clock: Callable[[], float],
        put: Callable[[Input], None],
    ) -> None:
        self.phase = Phase.READY
        """Unless it is `READY`, call `on_due` whenever entries were applied."""
        self.needs_round = False
        """Set when a postponed snapshot is due. The caller asks for a round, and resets it."""
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._journal = journal
        self._compaction = journal.compaction
        self._background = background
        self._clock = clock
        self._put = put
        self._held: _Held | None = None
        self._run: _Run | None = None
        self._is_repaired = False
        """Whether the state was adopted since the latest snapshot, so a replay would differ."""

    @property
    def error(self) -> str | None:
        """Why this member cannot take snapshots, or None."""
        return self._machine.unstorable or self._compaction.error

    def _enter(self, phase: Phase, held: _Held | None = None) -> None:
        self.phase, self._held = phase, held

    def on_due(self) -> None:
        """Take the snapshot that the journal needs. Only a requested one cannot wait."""
        if self._held is not None and self._release(self._held):
            return
        is_urgent = self._compaction.is_requested or self._is_repaired
        if is_urgent or not self.start(is_requested=self.phase is not Phase.READY):
            self.take()

    def on_round(self, index: Index) -> None:
        """Take and hold a postponed snapshot. The state has applied exactly the round's entry."""
        if self.phase is Phase.READY or index <= self._compaction.snapshot_index:
            return
        if (claim := self._trust.claim()) is None:
            return
        keeps_trailing = not self._compaction.is_slow
        if data := self._checked():
            taken = SnapshotTaken(index, data, keeps_trailing=keeps_trailing)
            self._enter(Phase.HELD, _Held(taken, claim))
        else:
            self._enter(Phase.READY)

    def on_runtime_change(self, index: Index) -> None:
        """Store what this runtime has computed. The state has applied exactly entry `index`."""
        trust = self._trust
        # The next leader may accept a command whose failure nobody has marked.
        if not trust.is_own_work or trust.last_failure or trust.why_no_snapshot():
            return
        if trust.last_change > self._compaction.snapshot_index and not self._drops_digest(index):
            self._take_at(index, keeps_trailing=False)  # A member that is behind needs it too.

    def _drops_digest(self, index: Index) -> bool:
        """Whether a checkpoint at this entry would remove a later digest from the journal."""
        return self._journal.digest_index > index

    def _release(self, held: _Held) -> bool:
        """Store the held snapshot if its mark has confirmed it. Return whether it was stored."""
        index = held.taken.index
        is_outdated = self._drops_digest(index) or self._compaction.snapshot_index > index
        if is_outdated or self._trust.is_void(held.claim):
            self._enter(Phase.POSTPONED)
            return False
        if not self._trust.confirms(held.claim):
            return False
        self._enter(Phase.READY)
        self._is_repaired = False
        self._put(held.taken)
        return True

    def _postpone(self) -> bool:
        """Return whether the snapshot must wait for the leader's confirmation."""
        if not self._trust.is_provisional:
            self._enter(Phase.READY)
        elif self.phase is not Phase.HELD:
            self._enter(Phase.POSTPONED)
            self.needs_round = True
        return self.phase is not Phase.READY

    def start(self, *, is_requested: bool = False) -> bool:
        """Have a snapshot taken in the background. Return False if the caller must `take` it.

        :param is_requested: a running one will not do, because it lacks the latest entries
        """
        if (run := self._run) is None:
            if self._trust.why_no_snapshot():
                return False
            if self._postpone():
                return True
            if not self._background.is_suitable:
                return False
            self._schedule(run := _Run())
        if is_requested:
            run.covers = self._raft.applied_index
        return True

    def take(self, *, is_repaired: bool = False) -> None:
        """Take a snapshot of the state at its applied index, however long that blocks."""
        compaction = self._compaction
        compaction.is_requested = False
        self._is_repaired |= is_repaired
        if self._trust.why_no_snapshot() or self._postpone():
            if self._is_repaired and self.phase is Phase.READY:
                self._enter(Phase.POSTPONED)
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

    # --- in the background ---------------------------------------------------------------------

    def _schedule(self, run: _Run) -> None:
        self._run = run
        self._background.when_idle(partial(self._encode, run))

    def _encode(self, run: _Run) -> None:
        background, index = self._background, self._raft.applied_index
        is_needed = index > self._compaction.snapshot_index and not self._trust.why_no_snapshot()
        if self._postpone() or not (is_needed and background.is_suitable):
            self._take_instead(run)
            return
        work = partial(self._machine.snapshot, with_evidence=True)
        done = partial(self._on_encoded, run, index, self._clock())
        background.start(Job(work, done, partial(self._schedule, run)))

    def _take_instead(self, run: _Run) -> None:
        self._run, compaction = None, self._compaction
        if run.covers > compaction.snapshot_index or compaction.is_due(self._raft.applied_index):
            self.take()

    def _on_encoded(self, run: _Run, index: Index, started: float, data: bytes) -> None:
        if not data:
            self._take_instead(run)
            return
        if index <= self._compaction.snapshot_index:  # `take` has overtaken it.
            self._schedule(run)
            return
        self._compaction.snapshot_seconds = self._clock() - started
        taken = SnapshotTaken(index, data, keeps_trailing=not self._compaction.is_slow)
        if not self._checked(data):
            self._run = None
            return
        finish = partial(self._finish, run, taken, self._background.watch_state())
        # After an error, the storage also fails the next write, which stops this member.
        if not self._journal.stage(data, lambda _error: self._background.call_soon(finish)):
            finish()

    def _finish(self, run: _Run, taken: SnapshotTaken, is_current: Callable[[], bool]) -> None:
        self._run = None
        if not is_current() or self._drops_digest(taken.index) or self._trust.why_no_snapshot():
            self._compaction.resume()
            self._schedule(run)
            return
        if taken.index > self._compaction.snapshot_index:
            self._put(taken)
        if run.covers > max(taken.index, self._compaction.snapshot_index):
            self._schedule(run)
