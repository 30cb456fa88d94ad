"""Serves linearizable reads at a member whose state may differ from its leader's.

With other libraries or another Python, only the leader's mark confirms a state, and under load the
member has applied further commands by the time that mark arrives. So it asks for a round, copies
its state at the round's entry, and answers from the copy once the mark has confirmed it. If
commands pause first, it answers from the state itself.
"""

from collections.abc import Iterable
from math import inf
from typing import NamedTuple

from wraft.core._consensus.state import RaftState
from wraft.core._driver.requests.reads import PendingRead, PendingReads, StateCopy
from wraft.core._driver.timer_queue import Timed
from wraft.core._driver.trust import Claim, Trust
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index
from wraft.core.errors import StateFailed


class _Copied(NamedTuple):
    copy: StateCopy
    claim: Claim
    reads: list[PendingRead]


class UnconfirmedReads(Timed):
    """The reads that have their read index applied, but await the leader's mark."""

    def __init__(
        self, raft: RaftState, machine: StateMachine, trust: Trust, reads: PendingReads
    ) -> None:
        self.waiting: list[PendingRead] = []
        """Those that need a round."""
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._reads = reads
        self._copied: _Copied | None = None

    def add(self, reads: Iterable[PendingRead]) -> None:
        """Hold these reads, and have a round requested."""
        was_idle = not self.waiting
        self.waiting += reads
        if was_idle and self.waiting:
            self.wake_by(self._raft.now)

    def due(self, now: float) -> None:
        """Forget the reads that have ended. The step that follows asks for a round again."""
        self.waiting = list(filter(self._reads.is_pending, self.waiting))
        self.wake_at(now + self._raft.config.heartbeat_interval if self.waiting else inf)

    def on_round(self, index: Index) -> None:
        """Copy the state, which has applied exactly the round's entry."""
        trust = self._trust
        if not (self.waiting or self._copied) or (claim := trust.claim()) is None:
            return
        self._decide_copy()  # The previous round's mark precedes this entry, unless it has none.
        earlier = self._copied.reads if self._copied else []
        reads = list(filter(self._reads.is_pending, earlier + self.waiting))
        self._copied, self.waiting = None, []
        if not reads:
            return
        try:
            copy = StateCopy(index, self._machine.copy())
        except Exception as error:  # noqa: BLE001 - the user's code or values
            reason = f"this member cannot copy its state for the leader to confirm: {error}"
            for read in reads:
                self._reads.end(read, StateFailed(reason))
        else:
            self._copied = _Copied(copy, claim, reads)

    def review(self) -> None:
        """Answer the reads that a mark has confirmed. Call this once the state is up to date."""
        self._decide_copy()
        if self.waiting and self._trust.is_confirmed and self._trust.may_answer_read():
            reads, self.waiting = self.waiting, []
            for read in reads:
                self._reads.end(read, None)

    def _decide_copy(self) -> None:
        trust, copied = self._trust, self._copied
        if copied is None:
            return
        if trust.is_void(copied.claim) or trust.confirms(copied.claim) or trust.is_confirmed:
            self._copied = None
            if trust.confirms_exactly(copied.claim, copied.copy.last_index):
                for read in copied.reads:
                    self._reads.end_with_copy(read, copied.copy)
            else:
                self.add(copied.reads)
