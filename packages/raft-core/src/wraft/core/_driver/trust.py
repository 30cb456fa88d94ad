"""Decides whether this member's state can be trusted, and what the member may do with it.

Raft gives all members the same log, but not the same state: a library may differ, or a command may
be nondeterministic. The leader that appends a command decides what it does, and records that in
*marks*. `Evidence` compares this member's effects with them, and only this module interprets it.

Two things limit a member:

1. **Its standing**, which is what is known to be wrong. A member is always in one state of each
   group of `Standing`. `TRANSITIONS` lists how that changes, and `LEAVES` which rights each bad
   state leaves. In any standing it still stores entries, votes and may lead.
2. **The last commands**, whose effect their leader has yet to confirm. This only delays. An effect
   is *foreign* if this member has computed it with another *runtime*, which is the libraries and
   Python, than its *author*, the leader that appended it.

So a member:

- *reads* if `why_no_reads` lets it accept the read, `may_answer_read` finds nothing missing, and
  the state `is_confirmed`, or else a copy is (`confirms_exactly`);
- *reports a result* if it `may_report` it, unless it `leaves_to_leader` that;
- *takes a snapshot* unless `why_no_snapshot`, and holds it back while it `is_provisional`;
- *vouches* if it `may_vouch`.
"""

from collections.abc import Sequence
from enum import Enum, Flag, auto
from math import inf
from typing import Final, NamedTuple

from msgspec import msgpack

from wraft.core._commands import Outcome
from wraft.core._consensus.state import RaftState
from wraft.core._driver.health import Blocked, StateHealth
from wraft.core._state_machine import Author, Evidence, StateMachine, decode_mark
from wraft.core._types import NOOP, Entry, Index, Term
from wraft.core._values import is_compared
from wraft.core._wire.messages import APPLIED, EXPIRED

NOT_CONFIRMED: Final = "no leader has confirmed the effect of the latest commands yet: try again"
_NO_TERM: Final = -1
_NONE: Final = msgpack.encode(None)


class Right(Flag):
    """What a member in good standing may do."""

    READ = auto()
    """Accept linearizable reads."""
    PROPOSE = auto()
    """Accept commands."""
    REPORT = auto()
    """Answer with what it has computed itself: a result, a read, or a digest in a round."""
    SNAPSHOT = auto()
    """Replace its log with its state."""
    COPY = auto()
    """Give a peer its state."""
    VOUCH = auto()
    """As leader, decide what the commands of its term do, and mark that."""
    PROMISE = auto()
    """As leader, make the others wait for its marks."""


class Standing(Enum):
    """The first state of each group is the good one."""

    # Can it apply the log?
    APPLYING = auto()
    BLOCKED = auto()
    """It has met an entry or a snapshot that it cannot apply."""

    # Has its replay reproduced what was acknowledged?
    SOUND = auto()
    IN_DOUBT = auto()
    """Perhaps not. Requests wait, because a mark or a peer usually tells within a round trip."""
    DISPUTED = auto()
    """A mark contradicts it, or the doubt has lasted. It looks for a peer's state to adopt."""
    STRANDED = auto()
    """As before, but adopting has failed, so that it may need an operator."""
    UNREPRODUCED = auto()
    """A digest in its own journal contradicts it, and the log has none. It adopts nothing, because
    its peers may have the same fault."""

    # What did the latest round of digests find?
    AGREED = auto()
    OUTVOTED = auto()
    """Its state differs from the cluster's, which it is about to adopt."""

    # Would a restart reproduce its state?
    STORED = auto()
    ADOPTED = auto()
    """No, because it is a peer's, and is not durable yet."""


class Event(Enum):
    """What changes a standing. `Trust` says when each occurs."""

    BLOCK = auto()
    INSTALL = auto()
    DOUBT = auto()
    CONFIRM = auto()
    DISPUTE = auto()
    MISS_RECORD = auto()
    ACCEPT = auto()
    OUTVOTE = auto()
    AGREE = auto()
    ADOPT = auto()
    FAIL_TO_ADOPT = auto()
    STORE = auto()


_REPLACED: Final = dict.fromkeys([Event.INSTALL, Event.ADOPT, Event.ACCEPT], Standing.SOUND)
_CLEARED: Final = {**_REPLACED, Event.CONFIRM: Standing.SOUND}

TRANSITIONS: Final[dict[Standing, dict[Event, Standing]]] = {
    Standing.APPLYING: {Event.BLOCK: Standing.BLOCKED},
    Standing.BLOCKED: {Event.INSTALL: Standing.APPLYING},
    Standing.SOUND: {
        Event.DOUBT: Standing.IN_DOUBT,
        Event.DISPUTE: Standing.DISPUTED,
        Event.MISS_RECORD: Standing.UNREPRODUCED,
    },
    Standing.IN_DOUBT: {
        **_CLEARED,
        Event.DISPUTE: Standing.DISPUTED,
        Event.MISS_RECORD: Standing.UNREPRODUCED,
    },
    Standing.DISPUTED: {
        **_CLEARED,
        Event.FAIL_TO_ADOPT: Standing.STRANDED,
        Event.MISS_RECORD: Standing.STRANDED,
    },
    Standing.STRANDED: _CLEARED,
    Standing.UNREPRODUCED: {**_REPLACED, Event.DISPUTE: Standing.DISPUTED},
    Standing.AGREED: {Event.OUTVOTE: Standing.OUTVOTED},
    Standing.OUTVOTED: {Event.AGREE: Standing.AGREED, Event.ADOPT: Standing.AGREED},
    Standing.STORED: {Event.ADOPT: Standing.ADOPTED},
    Standing.ADOPTED: {Event.STORE: Standing.STORED},
}
"""An event that a state does not list leaves it unchanged."""

LEAVES: Final[dict[Standing, Right]] = {
    Standing.BLOCKED: Right.PROPOSE | Right.REPORT,  # The leader sends it the results.
    Standing.IN_DOUBT: Right.READ | Right.PROPOSE | Right.PROMISE,
    Standing.DISPUTED: Right.PROMISE,
    Standing.STRANDED: Right(0),
    Standing.UNREPRODUCED: Right(0),
    # Only a leader whose marks have no digests can be outvoted. They just say what has failed.
    Standing.OUTVOTED: Right.PROPOSE | Right.REPORT | Right.COPY | Right.VOUCH | Right.PROMISE,
    Standing.ADOPTED: ~Right.VOUCH,
}

GOOD_STANDING: Final = frozenset(TRANSITIONS.keys() - LEAVES.keys())


class Claim(NamedTuple):
    """A past state of this member, which a later mark may confirm."""

    restores: int
    changed: Index
    needs_digest: bool


def has_value(outcome: Outcome) -> bool:
    """Whether a command has succeeded, and has returned anything but None."""
    return outcome.status == APPLIED and outcome.data != _NONE


class Trust:
    """The standing of one member. The other parts report events to it, and ask it.

    :param health: a new one, in which it publishes its conclusions
    """

    __slots__ = (
        "_machine", "_outvoted", "_raft", "_withdrawn", "decided_term", "has_digests", "health",
        "standing",
    )  # fmt: skip

    def __init__(self, raft: RaftState, machine: StateMachine, health: StateHealth) -> None:
        self.health = health
        self.standing = GOOD_STANDING
        self.decided_term: Term = _NO_TERM
        """The term whose successes this member reports immediately, as its leader."""
        # Without a mirror, a stray change would become the state that everybody must reproduce.
        is_protected = getattr(type(machine.state), "mirror", True) is not False
        is_enabled = raft.config.compare_interval < inf
        self.has_digests = is_protected and is_enabled and is_compared(machine.state)
        """Whether this member's marks have digests."""
        self._raft = raft
        self._machine = machine
        self._withdrawn = Right(0)
        self._outvoted = ""

    # --- events --------------------------------------------------------------------------------

    def _handle(self, event: Event) -> None:
        self.standing = frozenset(TRANSITIONS[old].get(event, old) for old in self.standing)
        self._withdrawn = Right(0)
        for state in self.standing - GOOD_STANDING:
            self._withdrawn |= ~LEAVES[state]
        health = self.health
        if Standing.BLOCKED not in self.standing:
            health.blocked = None
        if Right.PROPOSE not in self._withdrawn:
            health.replay_error = None
        health.error = health.blocked.message if health.blocked else health.replay_error

    def on_blocked(self, blocked: Blocked) -> None:
        """An entry or a snapshot cannot be applied."""
        self.health.blocked, self.health.vouches = blocked, False
        self._handle(Event.BLOCK)

    def on_install(self) -> None:
        """A snapshot from the leader or the journal is about to replace the state."""
        self._handle(Event.INSTALL)

    def on_disputed(self, reason: str) -> bool:
        """The replay differs from a mark, or has been in doubt too long. Return if that is new."""
        if self.standing & {Standing.DISPUTED, Standing.STRANDED}:
            return False
        self.health.replay_error = reason
        self._handle(Event.DISPUTE)
        return True

    def on_record_missed(self, first: Index, last: Index, reason: str) -> None:
        """Replaying these entries has not reproduced the digest in this member's own journal."""
        evidence = self._machine.evidence
        self.health.replay_error = reason
        if evidence.author is not None and self.has_digests:  # Marks will tell which peer is right.
            evidence.on_difference(first, last, last)
            self._handle(Event.DISPUTE)
        else:
            self._handle(Event.MISS_RECORD)

    def accept(self) -> None:
        """An operator takes the state as it is for the right one."""
        self._machine.evidence.accept()
        self._handle(Event.ACCEPT)

    def on_outvoted(self, reason: str) -> None:
        """A round has found that this member's state is not the cluster's."""
        self._outvoted = reason
        self._handle(Event.OUTVOTE)

    def on_agreed(self) -> None:
        """A round has found that it is."""
        self._handle(Event.AGREE)

    def on_adopted(self) -> None:
        """A repair has replaced the state with a peer's."""
        self._handle(Event.ADOPT)

    def on_not_adopted(self) -> None:
        """A repair has failed."""
        self._handle(Event.FAIL_TO_ADOPT)

    def on_stored(self) -> bool:
        """A snapshot is durable, or none is possible. Return whether this member awaited that."""
        was_awaited = Standing.ADOPTED in self.standing
        if was_awaited:
            self._handle(Event.STORE)
        return was_awaited

    def on_not_leading(self) -> None:
        """Call this before a step's output is executed, unless this member leads."""
        self.health.vouches = False

    def review(self) -> None:
        """Draw the conclusions. Call this between entries, after a mark, a term or a new state."""
        raft, health, evidence = self._raft, self.health, self._machine.evidence
        if Standing.SOUND not in self.standing and not evidence.suspect_since:
            self._handle(Event.CONFIRM)
        health.vouches = self.may_vouch()
        health.has_other_author = not evidence.are_successes_final(self._machine.programs.runtime)
        health.awaits_mark = health.has_other_author and evidence.changed > evidence.marked
        if not health.vouches:
            self.decided_term = _NO_TERM
        elif not health.has_other_author:
            self.decided_term = raft.term

    # --- the standing --------------------------------------------------------------------------

    def may(self, right: Right) -> bool:
        """Whether the standing leaves this right. A doubt counts from the entry that raises it."""
        if self._machine.evidence.suspect_since:
            if Standing.SOUND in self.standing:
                self._handle(Event.DOUBT)
        elif Standing.IN_DOUBT in self.standing:
            self._handle(Event.CONFIRM)
        return not self._withdrawn or right not in self._withdrawn

    def may_vouch(self) -> bool:
        """Whether this member leads, and decides what the commands of its term do."""
        return (
            self._raft.leadership is not None
            and self._machine.evidence.term == self._raft.term  # It has applied all earlier terms.
            and self.may(Right.VOUCH)
            and not self._machine.programs.releases.is_draft
        )

    @property
    def suspect_since(self) -> Index:
        """The entry that has raised a doubt or revealed a difference, or 0."""
        return self._machine.evidence.suspect_since

    @property
    def difference(self) -> tuple[Index, Index] | None:
        """The first and the last entry that may have caused a difference from a mark."""
        return self._machine.evidence.difference

    @property
    def is_contradicted(self) -> bool:
        """Whether the state is certainly wrong, and with it all that it has computed."""
        return self.difference is not None or Standing.UNREPRODUCED in self.standing

    @property
    def is_outvoted(self) -> bool:
        """Whether the latest round that had this member's digest found it corrupt."""
        return Standing.OUTVOTED in self.standing

    @property
    def needs_repair(self) -> bool:
        """Whether to adopt a peer's state."""
        return bool(self.is_outvoted or self.suspect_since) and self.health.blocked is None

    # --- reads and results ---------------------------------------------------------------------

    def why_no_reads(self) -> str | None:
        """Return why this member refuses reads, or None."""
        if not self._withdrawn or self.may(Right.READ):
            return None
        return self.health.error or self._outvoted

    def why_no_commands(self) -> str | None:
        """Return why this member refuses commands, or None."""
        if not self.may(Right.PROPOSE):
            return self.health.replay_error
        is_alone = self._raft.configuration.members == {self._raft.node_id}
        return self.health.error if is_alone else None  # If it is blocked, nobody can apply them.

    def may_answer_read(self, changed: Index | None = None) -> bool:
        """Whether the state lacks no command for which its leader may have reported success.

        :param changed: `last_change` when the read began to wait. Later commands do not count
        """
        evidence = self._machine.evidence
        if evidence.suspect_since:
            return False
        if not evidence.failures:
            return True
        return self.health.vouches if changed is None else changed <= evidence.marked

    @property
    def is_confirmed(self) -> bool:
        """Whether a read may show the state as it is: its leader has had the same, or will mark it.

        Otherwise it needs a `claim` that is confirmed exactly. A State without digests can have no
        such confirmation, and is exempt.
        """
        if not (self.health.has_other_author or self._machine.evidence.foreign_change):
            return True
        evidence = self._noted()
        author = evidence.author
        if not (author.has_digests if author and author.runtime else self.has_digests):
            return True
        return evidence.undecided <= evidence.marked and not evidence.foreign_change

    @property
    def has_other_runtime(self) -> bool:
        """Whether its leader's libraries or Python differ, so that its reads may have to wait."""
        author = self._machine.evidence.author
        if author is None or not author.has_digests or self._raft.leadership is not None:
            return False
        return author.runtime != self._machine.programs.runtime

    def may_report(self, index: Index, *, is_decided: bool, has_values: bool = False) -> bool:
        """Whether this member may report the outcomes that it has computed for entry `index`.

        A failure is final once a mark has recorded it. The log means success unless it says
        otherwise, so a success is final as soon as its leader has had the same. A value that was
        computed with other libraries than the leader's also needs a matching digest.

        :param is_decided: they are successes, and that leader has had them too
        :param has_values: otherwise: one of them is a result other than None
        """
        evidence = self._machine.evidence
        if evidence.suspect_since or self.health.replay_error:
            return False
        if is_decided or evidence.author is None:
            return True
        needs_digest = has_values and bool(self._noted().foreign_change)
        return index <= (evidence.digested if needs_digest else evidence.marked)

    def leaves_to_leader(self, outcomes: Sequence[Outcome]) -> bool:
        """Whether these have a foreign value or error text, which no mark or digest covers."""
        if not self.has_other_runtime or any(outcome.status == EXPIRED for outcome in outcomes):
            return False
        return any(outcome.status != APPLIED or has_value(outcome) for outcome in outcomes)

    def may_repeat(self, index: Index, outcomes: Sequence[Outcome], *, needs_leader: bool) -> bool:
        """Like `may_report`, for outcomes from the sessions, of some entry up to `index`.

        With its leader's runtime, this member has had the same outcomes.

        :param needs_leader: do not rely on that, because the proposer can ask the leader
        """
        if needs_leader and self.leaves_to_leader(outcomes):
            return False
        is_same = self.is_own_work and (self.health.vouches or not needs_leader)
        has_succeeded = all(outcome.status == APPLIED for outcome in outcomes)
        is_decided = is_same and (has_succeeded or not self.last_failure)
        return self.may_report(
            index, is_decided=is_decided, has_values=any(map(has_value, outcomes))
        )

    # --- snapshots and copies ------------------------------------------------------------------

    def why_no_snapshot(self) -> str | None:
        """Return why the state must not replace the log, or None. See also `is_provisional`."""
        if not self.may(Right.SNAPSHOT):
            return self.why_no_reads() or NOT_CONFIRMED
        return NOT_CONFIRMED if self._lacks_author() else None

    def may_copy(self) -> bool:
        """Whether a peer may have the state, with the evidence that goes with it."""
        return self.may(Right.COPY) and not self._lacks_author()

    @property
    def is_provisional(self) -> bool:
        """Whether a follower's state may differ from its leader's, who has yet to mark that.

        A snapshot of it must be held until its `claim` is confirmed.
        """
        return self._raft.leadership is None and self._is_foreign()

    @property
    def has_foreign_effects(self) -> bool:
        """Whether it has values or failures that only a leader with another runtime can confirm."""
        return bool(self.last_foreign)

    @property
    def is_own_work(self) -> bool:
        """Whether this runtime has been the leader's for all that no digest has confirmed."""
        evidence = self._machine.evidence
        is_final = evidence.are_successes_final(self._machine.programs.runtime)
        return is_final and not evidence.foreign_change

    def claim(self) -> Claim | None:
        """Describe the current state for `confirms`. Return None if no mark can confirm it yet."""
        evidence = self._noted()
        if self.why_no_snapshot() or evidence.awaits_author:
            return None
        return Claim(self._machine.restores, evidence.changed, bool(evidence.foreign_change))

    def is_void(self, claim: Claim) -> bool:
        """Whether that state has been replaced, or has come into doubt."""
        return claim.restores != self._machine.restores or bool(self.why_no_snapshot())

    def confirms(self, claim: Claim) -> bool:
        """Whether that state leads to one that the leader has had."""
        evidence = self._machine.evidence
        return (evidence.digested if claim.needs_digest else evidence.marked) >= claim.changed

    def confirms_exactly(self, claim: Claim, index: Index) -> bool:
        """Whether the leader has had that very state, which was the one after entry `index`."""
        is_later = claim.needs_digest and self.digested > index  # A difference may have vanished.
        return self.confirms(claim) and not (is_later or self.is_void(claim))

    def runtime_changes(self, entries: Sequence[Entry]) -> list[int]:
        """Return the position of each mark with which this runtime ceases to be the leader's."""
        evidence, programs = self._machine.evidence, self._machine.programs
        if not entries or entries[-1].term == evidence.term or programs.releases.is_draft:
            return []
        was_own = evidence.author is not None and evidence.author.runtime == programs.runtime
        positions = []
        for position, entry in enumerate(entries):
            if entry.kind == NOOP and (mark := decode_mark(entry)):
                is_own = mark.author.runtime == programs.runtime
                if was_own and not is_own:
                    positions.append(position)
                was_own = is_own
        return positions

    def _lacks_author(self) -> bool:
        """While the author of foreign effects leads, it has the data and will mark it."""
        has_author = self._raft.leader is not None and self._noted().term == self._raft.term
        return self._is_foreign() and not has_author

    def _is_foreign(self) -> bool:
        return self._noted().awaits_author or self.has_foreign_effects

    def _noted(self) -> Evidence:
        evidence = self._machine.evidence
        evidence.note_runtime(self._machine.programs.runtime)
        return evidence

    # --- what a leader has to mark -------------------------------------------------------------

    def own_author(self) -> Author | None:
        """Return what this member declares as leader. None promises no marks."""
        if self._machine.programs.releases.is_draft or not self.may(Right.PROMISE):
            return None
        if not self.may(Right.REPORT):
            return Author(None)
        return Author(self._machine.programs.runtime, self.has_digests)

    def is_named(self, author: Author | None) -> bool:
        """Whether the latest mark that this member has applied names this author."""
        return self._machine.evidence.author == author

    def needs_digest(self, author: Author, appended: Index) -> bool:
        """Whether the next mark covers values that another runtime has computed.

        :param appended: the last entry that this leader's marks cover
        """
        evidence = self._machine.evidence
        foreign = evidence.last_foreign_to(author, self._machine.programs.runtime)
        is_first = evidence.author != author and appended <= evidence.marked
        has_inherited = is_first and self.has_digests and evidence.changed > evidence.digested
        return has_inherited or foreign > appended

    def has_successor(self, term: Term) -> bool:
        """Whether a leader after this term answers for the state."""
        evidence = self._machine.evidence
        is_pending = evidence.author is not None and evidence.author.runtime is None
        return evidence.term > term and not is_pending

    def checksum(self, after: Index, index: Index) -> int:
        """See `Evidence.checksum`."""
        return self._machine.evidence.checksum(after, index)

    @property
    def last_change(self) -> Index:
        """The last entry that may have changed the state."""
        return self._machine.evidence.changed

    @property
    def last_failure(self) -> Index:
        """The last entry with a failure that no mark covers, or 0."""
        failures = self._machine.evidence.failures
        return failures[-1][0] if failures else 0

    @property
    def last_undecided(self) -> Index:
        """The last entry that was applied with another runtime than its leader's, or 0."""
        return self._machine.evidence.undecided

    @property
    def last_foreign(self) -> Index:
        """The last entry that counts for `has_foreign_effects`, or 0."""
        evidence = self._machine.evidence
        return max(evidence.foreign_change, evidence.foreign_failure)

    @property
    def marked(self) -> Index:
        """The last entry that a mark covers."""
        return self._machine.evidence.marked

    @property
    def digested(self) -> Index:
        """The last entry after which the digest matched a mark."""
        return self._machine.evidence.digested
