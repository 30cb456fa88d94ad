"""The leader's marks, which record what its commands did (`_state_machine.evidence`).

It appends one:

- immediately after a failure, and after the previous term's last commands, because their results
  wait for it;
- with a digest if it succeeds a leader with another runtime, to confirm that one's commands;
- as soon as commands pause, with a digest if the state is small, and otherwise once a second;
- with the digest of each round of comparisons (`rounds`);
- before it stops, with a digest.

A leader that is deposed cannot mark its last commands. It stops only once a successor answers for
them, because one with another runtime needs this member's state.
"""

from collections.abc import Callable
from math import inf
from typing import Final

from wraft.core._consensus.effects import Closing, Declared, Input, Marked
from wraft.core._consensus.state import RaftState
from wraft.core._driver.agreement.pacer import Pacer
from wraft.core._driver.timer_queue import Timed
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import Author, Mark, StateMachine, encode_mark
from wraft.core._types import Index, Term

_MIN_PAUSE: Final = 0.01
_MAX_PAUSE: Final = 0.1
"""Commands have paused if none was applied for this long. Under load, the longer wait saves steps,
and keeps marks from slowing down a client that writes continuously."""
_MAX_DELAY: Final = 1.0


class Marks(Timed):
    """Decides when to append marks, and what this member declares at the start of a term.

    :param put: queues an input for the next step
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        clock: Callable[[], float],
        put: Callable[[Input], None],
    ) -> None:
        self.is_closing = False
        """Whether this member is stopping, and so closes any term that it still wins."""
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._health = trust.health
        self._clock = clock
        self._put = put
        self._pacer = Pacer(raft, last=-inf, first_pause=_MIN_PAUSE)
        self._author: Author | None = None
        self._led_term: Term = 0
        """The latest term that this member has led as an author."""
        self._term: Term = 0
        """The term to which the next two fields belong."""
        self._marked: Index = 0
        self._digested: Index = 0
        self._seen: Index = 0
        """`Trust.last_change` when the timer was set."""
        self._wait = _MIN_PAUSE
        self._mark_by = inf
        self._declare()

    def review(self, now: float) -> None:
        """React to a new term, release or mark, or to a change in this member's standing."""
        is_new = self._declare()
        if (leadership := self._raft.leadership) is not None:
            if self._author is not None:
                self._led_term = self._raft.term
            if self.is_closing and not leadership.is_closing:
                self._put(Closing())
        if not self._health.vouches:
            return
        trust = self._trust
        if is_new or self._term != self._raft.term:
            unapplied = self._marked if self._term == self._raft.term else 0
            self._term = self._raft.term
            self._marked = max(unapplied, trust.marked)
            self._digested = 0 if is_new else trust.digested
            if is_new or trust.last_change > self._marked or not trust.is_named(self._author):
                self._append(self._raft.applied_index)
        elif trust.last_undecided > self._marked:
            self._append(self._raft.applied_index)
        self.on_applied(now)

    def _declare(self) -> bool:
        """Name the author of the next commands. Return whether it has changed."""
        author = self._trust.own_author()
        if author == self._author:
            return False
        self._author = author
        self._put(Declared(b"" if author is None else encode_mark(Mark(author))))
        return True

    def on_applied(self, now: float) -> None:
        """Mark new failures, and schedule a mark for other changes. Call this on a leader."""
        leadership = self._raft.leadership
        if leadership is None or not self._health.vouches:
            return
        if leadership.is_closing and self._raft.applied_index == self._raft.log.last_index:
            self.mark_all()
        elif self._trust.last_failure > self._marked:
            self._append(self._raft.applied_index)
        if self.deadline == inf and not self.is_complete:
            self._seen = self._trust.last_change
            self.wake_at(now + self._wait)

    @property
    def is_complete(self) -> bool:
        """Whether this member has appended all the marks that it can."""
        if not self._health.vouches or not self._machine.sessions.command_count:
            return True
        trust = self._trust
        return trust.last_change <= (self._digested if trust.has_digests else self._marked)

    @property
    def awaits_successor(self) -> bool:
        """Whether this former leader may have left commands that no later one answers for."""
        raft, trust = self._raft, self._trust
        if not self._led_term or trust.has_successor(self._led_term):
            return False
        confirmed = trust.digested if trust.has_digests else trust.marked
        return raft.applied_index < raft.log.last_index or trust.last_change > confirmed

    def due(self, now: float) -> None:
        """Append a mark if commands have paused, or if the last one was long ago."""
        raft, changed = self._raft, self._trust.last_change
        self.deadline = inf
        if raft.leadership is None or self.is_complete:
            return
        has_paused = changed == self._seen and raft.applied_index == raft.log.last_index
        self._seen = changed
        if not has_paused or raft.leadership.transfer is not None:
            self._mark_by = min(self._mark_by, now + _MAX_DELAY)
            if now >= self._mark_by and changed > self._marked:
                self._append(raft.applied_index)
            self._wait = min(2 * self._wait, _MAX_PAUSE)
            self.wake_at(now + self._wait)
            return
        self._wait = _MIN_PAUSE
        pause = self._pacer.pause
        is_small = self._trust.has_digests and pause < raft.config.compare_interval
        if is_small and now >= self._pacer.last + pause:
            self.mark_all()
        elif changed > self._marked:
            self._append(raft.applied_index)
        elif is_small:
            self.wake_at(min(self._pacer.last + pause, now + _MAX_PAUSE))

    def mark_all(self) -> None:
        """Mark everything that this leader has applied, whatever the digest costs."""
        if self.is_complete:
            return
        index = self._raft.applied_index
        if self._trust.has_digests:
            started = self._clock()
            size = self._machine.note_digest(index)
            now = self._clock()
            self._pacer.on_digest(size, now - started, now)
        self._append(index, with_digest=self._trust.has_digests)

    def on_digest(self, index: Index, size: int) -> None:
        """Mark the digest of a round, which is that of the state after entry `index`."""
        self._pacer.size = size
        if index < self._digested:  # It comes from the background, and a later one was faster.
            return
        if self._trust.has_digests and self._term == self._raft.term and not self.is_complete:
            self._append(index, with_digest=True)

    def _append(self, index: Index, *, with_digest: bool = False) -> None:
        leadership, machine = self._raft.leadership, self._machine
        # A successor must have the whole log to be elected. It marks the rest itself.
        if leadership is None or leadership.transfer is not None or self._author is None:
            return
        digest = b""
        if not with_digest and self._trust.needs_digest(self._author, self._marked):
            machine.note_digest(index)
            with_digest = True
        if with_digest:
            self._digested = index
            if machine.noted_digest is not None and machine.noted_digest[0] == index:
                digest = machine.noted_digest[1]
        after = min(self._marked, index)
        failures = self._trust.checksum(after, index)
        self._put(Marked(encode_mark(Mark(self._author, after, index, failures, digest))))
        self._marked = max(self._marked, index)
        self._mark_by = inf
