"""The leader's marks, which record what its commands did (`_state_machine.evidence`).

It appends one:

- immediately after a failure, and after the previous term's last commands, because their results
  wait for it;
- with a digest if it succeeds a leader with another runtime, to confirm that one's commands;
- as soon as commands pause, with a digest if the state is small, and otherwise once a second;
- with the digest of each round of comparisons (`corruption`);
- before it stops, with a digest.

A leader that is deposed cannot mark its last commands. It stops only once a successor answers for
them, because one with another runtime needs this member's state.
"""

from collections.abc import Callable
from math import inf
from typing import Final

from wraft.core._consensus.effects import Closing, Declared, Input, Marked
from wraft.core._consensus.state import RaftState
from wraft.core._driver.health import StateHealth
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import Author, Mark, StateMachine, encode_mark
from wraft.core._types import Index, Term
from wraft.core._values import is_compared

DIGEST_BYTES_PER_SECOND: Final = 50_000
"""Large states are compared rarely: a 30 MB state every ten minutes."""
DIGEST_TIME_FRACTION: Final = 0.005
"""The maximum fraction of its time that the leader spends on one kind of digests."""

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
        health: StateHealth,
        clock: Callable[[], float],
        put: Callable[[Input], None],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._health = health
        self._clock = clock
        self._put = put
        state = machine.state
        # Without a mirror, a stray change would become the state that everybody must reproduce.
        is_protected = getattr(type(state), "mirror", True) is not False
        is_enabled = raft.config.compare_interval < inf
        self.has_digests = is_protected and is_enabled and is_compared(state)
        self.is_closing = False
        """Whether this member is stopping, and so closes any term that it still wins."""
        self._author: Author | None = None
        self._led_term: Term = 0
        """The latest term that this member has led as an author."""
        self._term: Term = 0
        """The term to which the next two fields belong."""
        self._marked: Index = 0
        self._digested: Index = 0
        self._seen: Index = 0
        """`Evidence.changed` when the timer was set."""
        self._wait = _MIN_PAUSE
        self._mark_by = inf
        self._digest_size = 0
        self._digest_pause = 0.0
        self._digested_at = -inf
        self._declare()

    def review(self, now: float) -> None:
        """React to a new term, release or mark, or to a change in this member's health."""
        is_new = self._declare()
        if (leadership := self._raft.leadership) is not None:
            if self._author is not None:
                self._led_term = self._raft.term
            if self.is_closing and not leadership.is_closing:
                self._put(Closing())
        if not self._health.vouches:
            return
        evidence = self._machine.evidence
        if is_new or self._term != self._raft.term:
            unapplied = self._marked if self._term == self._raft.term else 0
            self._term = self._raft.term
            self._marked = max(unapplied, evidence.marked)
            self._digested = 0 if is_new else evidence.digested
            if is_new or evidence.changed > self._marked or evidence.author != self._author:
                self._append(self._raft.applied_index)
        elif evidence.undecided > self._marked:
            self._append(self._raft.applied_index)
        self.on_applied(now)

    def _declare(self) -> bool:
        """Name the author of the next commands. Return whether it has changed."""
        machine, health = self._machine, self._health
        author: Author | None = Author(machine.programs.runtime, self.has_digests)
        # A leader that cannot apply the log leads for members that can, and must not stall them.
        if machine.programs.releases.is_draft or health.abstains or health.blocked:
            author = None
        elif health.replay_error or machine.evidence.suspect_since:
            author = Author(None)
        if author == self._author:
            return False
        self._author = author
        self._put(Declared(b"" if author is None else encode_mark(Mark(author))))
        return True

    def on_applied(self, now: float) -> None:
        """Mark new failures, and schedule a mark for other changes. Call this on a leader."""
        evidence = self._machine.evidence
        leadership = self._raft.leadership
        if leadership is None or not self._health.vouches:
            return
        if leadership.is_closing and self._raft.applied_index == self._raft.log.last_index:
            self.mark_all()
        elif evidence.failures and evidence.failures[-1][0] > self._marked:
            self._append(self._raft.applied_index)
        if self.deadline == inf and not self.is_complete:
            self._seen = evidence.changed
            self.wake_at(now + self._wait)

    @property
    def is_complete(self) -> bool:
        """Whether this member has appended all the marks that it can."""
        machine = self._machine
        if not self._health.vouches or not machine.sessions.command_count:
            return True
        return machine.evidence.changed <= (self._digested if self.has_digests else self._marked)

    @property
    def awaits_successor(self) -> bool:
        """Whether this former leader may have left commands that no later one answers for."""
        raft, evidence = self._raft, self._machine.evidence
        is_pending = evidence.author is not None and evidence.author.runtime is None
        if not self._led_term or (evidence.term > self._led_term and not is_pending):
            return False
        confirmed = evidence.digested if self.has_digests else evidence.marked
        return raft.applied_index < raft.log.last_index or evidence.changed > confirmed

    def due(self, now: float) -> None:
        """Append a mark if commands have paused, or if the last one was long ago."""
        raft, evidence = self._raft, self._machine.evidence
        self.deadline = inf
        if raft.leadership is None or self.is_complete:
            return
        has_paused = evidence.changed == self._seen and raft.applied_index == raft.log.last_index
        self._seen = evidence.changed
        if not has_paused or raft.leadership.transfer is not None:
            self._mark_by = min(self._mark_by, now + _MAX_DELAY)
            if now >= self._mark_by and evidence.changed > self._marked:
                self._append(raft.applied_index)
            self._wait = min(2 * self._wait, _MAX_PAUSE)
            self.wake_at(now + self._wait)
            return
        self._wait = _MIN_PAUSE
        size = max(self._digest_size, 0 if raft.snapshot is None else len(raft.snapshot.data))
        pause = max(size / DIGEST_BYTES_PER_SECOND, self._digest_pause)
        is_small = self.has_digests and pause < raft.config.compare_interval
        if is_small and now >= self._digested_at + pause:
            self.mark_all()
        elif evidence.changed > self._marked:
            self._append(raft.applied_index)
        elif is_small:
            self.wake_at(min(self._digested_at + pause, now + _MAX_PAUSE))

    def mark_all(self) -> None:
        """Mark everything that this leader has applied, whatever the digest costs."""
        if self.is_complete:
            return
        index = self._raft.applied_index
        if self.has_digests:
            started = self._clock()
            self._digest_size = self._machine.note_digest(index)
            self._digested_at = self._clock()
            # At most double it, because a single slow digest may only have been interrupted.
            pause = (self._digested_at - started) / DIGEST_TIME_FRACTION
            self._digest_pause = min(pause, 2 * max(self._digest_pause, _MIN_PAUSE))
        self._append(index, with_digest=self.has_digests)

    def on_digest(self, index: Index, size: int) -> None:
        """Mark the digest of a round, which is that of the state after entry `index`."""
        self._digest_size = size
        if index < self._digested:  # It comes from the background, and a later one was faster.
            return
        if self.has_digests and self._term == self._raft.term and not self.is_complete:
            self._append(index, with_digest=True)

    def _append(self, index: Index, *, with_digest: bool = False) -> None:
        leadership, machine = self._raft.leadership, self._machine
        # A successor must have the whole log to be elected. It marks the rest itself.
        if leadership is None or leadership.transfer is not None or self._author is None:
            return
        evidence, digest = machine.evidence, b""
        foreign = evidence.last_foreign_to(self._author, machine.programs.runtime)
        is_first = evidence.author != self._author and self._marked <= evidence.marked
        has_inherited = is_first and self.has_digests and evidence.changed > evidence.digested
        if (has_inherited or foreign > self._marked) and not with_digest:
            # Another runtime has computed its values, and a replay with this one may differ.
            machine.note_digest(index)
            with_digest = True
        if with_digest:
            self._digested = index
            if machine.noted_digest is not None and machine.noted_digest[0] == index:
                digest = machine.noted_digest[1]
        after = min(self._marked, index)
        failures = evidence.checksum(after, index)
        self._put(Marked(encode_mark(Mark(self._author, after, index, failures, digest))))
        self._marked = max(self._marked, index)
        self._mark_by = inf
