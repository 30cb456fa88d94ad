"""The "apply" of a step: brings the state up to date, and lets the parts that watch it react."""

import logging
from collections.abc import Sequence
from math import inf
from typing import Final

from wraft.core._consensus.effects import Output
from wraft.core._consensus.extensions.releases import outdated_members
from wraft.core._driver.assembly import Member, Parts, Pump
from wraft.core._driver.state.snapshots import Phase
from wraft.core._types import NOOP, Entry, Index
from wraft.core.errors import OutcomeUnknown, StateFailed

_log = logging.getLogger("wraft.core")

_READY: Final = Phase.READY


class ApplyStage:
    """Decides the order in which the parts learn of a change to the state."""

    __slots__ = ("_health", "_machine", "_parts", "_pump", "_raft", "_trust")

    def __init__(self, member: Member, parts: Parts, pump: Pump) -> None:
        self._raft = member.raft
        self._machine = member.machine
        self._trust = member.trust
        self._health = member.trust.health
        self._parts = parts
        self._pump = pump

    def apply(self, out: Output, now: float) -> None:
        """Apply a step's snapshot and entries."""
        parts, raft, health = self._parts, self._raft, self._health
        entries, programs, needs_review = out.apply, self._machine.programs, False
        if out.install is not None:
            needs_review = True
            parts.applier.install(out.install)
            parts.rounds.on_installed()
            self._pump.keep_alive()
        if parts.rounds.stop_at and parts.rounds.stop_at <= raft.applied_index:
            needs_review = True
            entries = self._apply_until_digest(out)
        if health.blocked is None and parts.applier.apply(entries, out.proposers):
            needs_review = True
        if programs.active is not programs.own:
            parts.applier.prepare_switch(raft)
        if health.blocked is not None:
            self._on_blocked(health.blocked.message)
        parts.log_clock.on_applied(now)
        if needs_review or health.has_other_author:
            self.review(now)
        if (leadership := raft.leadership) is not None:
            if parts.marks.deadline == inf or leadership.is_closing or self._trust.last_failure:
                parts.marks.on_applied(now)
            if not (needs_review and _are_later_noops(out.apply, leadership.term_start)):
                parts.rounds.on_change(now)
        compaction = parts.journal.compaction
        if (
            compaction.is_requested
            or parts.snapshots.phase is not _READY
            or compaction.is_due(raft.applied_index)
        ) and self._pump.error is None:
            parts.snapshots.on_due()
            self._ask_for_round()
        if programs.active.sized is not None:
            parts.quota.check()

    def _apply_until_digest(self, out: Output) -> Sequence[Entry]:
        """Apply up to the entry whose digest is needed, and return the rest."""
        rounds = self._parts.rounds
        index, rounds.stop_at = rounds.stop_at, 0
        count = len(out.apply) - (self._raft.applied_index - index)
        self._pump.leave_routine()
        if count < (1 if out.install is None else 0):
            return out.apply
        if self._health.blocked is None:
            self._parts.applier.apply(out.apply[:count], out.proposers)
        rounds.on_reached(index)
        return out.apply[count:]

    def after_changes(self, now: float) -> None:
        """Repair, review and save the state, after a step that was not routine."""
        parts, pump = self._parts, self._pump
        if pump.error is None and parts.repair.finish():
            parts.rounds.on_repaired()
            parts.log_clock.on_applied(now)
            parts.results.on_state_replaced()
            parts.requests.asked_leader = None
            parts.snapshots.take(is_repaired=True)
        if pump.error is None:
            self.review(now)
        if pump.error is None and parts.journal.compaction.is_requested:
            parts.snapshots.take()
        if pump.error is None:
            self._ask_for_round()
        parts.quota.check()

    def review(self, now: float) -> None:
        """Act on what the marks say about the state. Call this once the state is up to date."""
        parts, health = self._parts, self._health
        had_error, before = health.replay_error, (health.awaits_mark, health.has_other_author)
        if parts.snapshots.error:  # An adopted state could wait forever.
            self._trust.on_stored()
        self._trust.review()
        parts.replay.review(now)
        if had_error and not health.replay_error:  # Another start would replay the same.
            parts.journal.compaction.is_requested = True
        after = health.awaits_mark, health.has_other_author
        if health.replay_error is not had_error or after != before:
            self._pump.leave_routine()
        parts.results.review()
        parts.marks.review(now)

    def _ask_for_round(self) -> None:
        parts = self._parts
        if parts.snapshots.needs_round or parts.unconfirmed_reads.waiting:
            parts.snapshots.needs_round = False
            parts.rounds.ask()

    def _on_blocked(self, error: str) -> None:
        """The state is frozen until the next start, or the leader's next snapshot."""
        _log.error(
            "member %s applies no more entries, but still stores them and votes: %s",
            self._raft.node_id,
            error,
        )
        requests = self._parts.requests
        requests.reads.fail_all(lambda: StateFailed(error))
        requests.asked_leader = None  # The leader must now send the results of pending proposals.
        self._pump.leave_routine()

    def fail_stuck_proposals(self, error: str) -> None:
        """If no voter can apply the log, there will be no leader until an operator intervenes."""
        raft, proposals = self._raft, self._parts.requests.proposals
        if len(proposals) and outdated_members(raft) >= raft.configuration.all_voters:
            reason = f"no member can apply the log, so this command may be applied later: {error}"
            proposals.fail_all(lambda: OutcomeUnknown(reason))


def _are_later_noops(entries: Sequence[Entry], term_start: Index) -> bool:
    """Whether these are only this leader's marks, which give no reason to compare again."""
    return all(entry.kind == NOOP and entry.index > term_start for entry in entries)
