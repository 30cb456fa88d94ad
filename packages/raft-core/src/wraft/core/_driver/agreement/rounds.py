"""Members compare digests of their states in rounds, as etcd does.

Some time after a change, the leader announces the last entry in its log. Each member sends its
digest once it has applied exactly that entry, and the leader sends everyone its verdict (`judge`).
A member that differs is *corrupt*, and adopts the cluster's state (`repair`).

Any message may be lost, so the leader repeats rounds with backoff until one completes without
finding a difference. It then stays quiet until the next change. Clients were told the leader's
results, so if it marks its digest in the log (`marks`), no majority overrules it.
"""

import logging
from collections.abc import Callable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from functools import partial
from math import inf
from typing import Final, NamedTuple

from msgspec import Struct

from wraft.core._consensus.state import RaftState
from wraft.core._driver.agreement.digests import Digests
from wraft.core._driver.agreement.findings import Findings, Mismatch
from wraft.core._driver.agreement.marks import Marks
from wraft.core._driver.agreement.recorded import RecordedDigest
from wraft.core._driver.agreement.repair import Repair
from wraft.core._driver.requests.reads import PendingReads
from wraft.core._driver.timer_queue import Timed
from wraft.core._driver.trust import Right, Trust
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index, NodeId, Term
from wraft.core._values import Digest
from wraft.core._wire.messages import DigestMessage, DigestReply, DigestRequest, DigestVerdict
from wraft.core.errors import StateFailed

_log = logging.getLogger("wraft.core")

_MAX_DOUBLINGS: Final = 5
"""Caps the backoff of `Config.compare_interval` between repeated rounds at about a minute."""
_ANY_ROUND: Final = 0
"""A reply to this round, which never exists, asks the leader for one."""


def judge(
    replies: Mapping[NodeId, DigestReply],
    voters: AbstractSet[NodeId],
    leader: NodeId,
    *,
    is_complete: bool,
    leader_decides: bool = False,
) -> list[NodeId]:
    """Return the members that have the correct state.

    It is the leader's if `leader_decides`, and otherwise that of the most voters, then members.
    A tie has no winner until everyone has answered. Then the leader wins, or else the lowest id.
    """
    groups: dict[bytes, list[NodeId]] = {}
    for member in sorted(replies):
        groups.setdefault(replies[member].digest, []).append(member)
    if leader_decides and leader in replies:
        return groups[replies[leader].digest]

    def weight(group: list[NodeId]) -> tuple[int, int]:
        return len(voters & set(group)), len(group)

    most = max(map(weight, groups.values()))
    best = [group for group in groups.values() if weight(group) == most]
    return max(best, key=lambda group: leader in group) if is_complete or len(best) == 1 else []


class _Round(Struct):
    """A round that this member leads."""

    request: DigestRequest
    asked: frozenset[NodeId]
    replies: dict[NodeId, DigestReply] = {}


class _Leading(Struct):
    """What a leader knows about its rounds."""

    current: _Round | None = None
    count: int = 0
    repetitions: int = 0
    """How many rounds in a row have been incomplete, or have found a difference."""
    has_changed: bool = False
    """Whether something has changed since the latest round began, so that another is due."""
    is_awaited: bool = False
    """Whether a member has asked for the next round."""


class _Answer(NamedTuple):
    """This member's reply in the latest round, while it awaits the verdict."""

    digest: Digest | None


class Rounds(Timed):
    """One member's part in the rounds, as their leader and as a participant.

    :param transmit: sends a message immediately
    :param on_round: each is called with a round's entry when the state has applied exactly that one
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        *,
        findings: Findings,
        digests: Digests,
        recorded: RecordedDigest,
        repair: Repair,
        marks: Marks,
        reads: PendingReads,
        transmit: Callable[[NodeId, DigestMessage], None],
        clock: Callable[[], float],
        on_round: Sequence[Callable[[Index], None]],
    ) -> None:
        self.stop_at: Index = recorded.index
        """Unless this is 0, call `on_reached` when the state has applied exactly this entry."""
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._findings = findings
        self._digests = digests
        self._recorded = recorded
        self._repair = repair
        self._marks = marks
        self._reads = reads
        self._transmit = transmit
        self._clock = clock
        self._on_round = on_round
        self._interval = raft.config.compare_interval
        self._leading = _Leading()
        self._request: DigestRequest | None = None
        """The latest round in which this member was asked."""
        self._answer: _Answer | None = None
        self._asked_at = -inf

    def on_message(self, peer: NodeId, message: DigestMessage) -> None:
        """Handle a message. Call this between steps, when the state is up to date."""
        raft = self._raft
        if message.leader_term != raft.term:
            return
        if isinstance(message, DigestReply):
            if message.round == _ANY_ROUND:
                self._on_asked()
            else:
                self._on_reply(peer, message)
        elif peer != raft.leader:
            return
        elif isinstance(message, DigestRequest):
            self._on_request(message)
        else:
            self._on_verdict(message)

    def _send(self, member: NodeId, message: DigestMessage) -> None:
        if member == self._raft.node_id:
            self.on_message(member, message)
        else:
            self._transmit(member, message)

    # --- the leader ----------------------------------------------------------------------------

    def on_change(self, now: float) -> None:
        """Schedule a round, because entries were applied or the connected peers changed."""
        if not self._leading.has_changed and self._raft.leadership is not None:
            self._leading.has_changed = True
            if self._leading.current is None:
                self.wake_by(now + self._interval)

    def _on_asked(self) -> None:
        leading = self._leading
        if self._raft.leadership is not None and self._interval < inf:
            leading.has_changed = leading.is_awaited = True
            if leading.current is None:
                self.wake_by(self._clock())

    def due(self, now: float) -> None:
        """End a round that some members have not answered, or begin the next one."""
        if now < self.deadline:
            return
        leading, pacer = self._leading, self._digests.pacer
        if self._raft.leadership is None:
            self.deadline = inf
            leading.current, leading.has_changed = None, False
        elif leading.current is None:
            self.wake_at(pacer.last + (pacer.short_pause if leading.is_awaited else pacer.pause))
            if now >= self.deadline:
                self._begin_round(now)
        elif leading.current.request is self._digests.running:
            self.wake_at(now + self._interval)
        else:
            self._end_round(leading.current)

    def _begin_round(self, now: float) -> None:
        raft, leading = self._raft, self._leading
        leading.has_changed = leading.is_awaited = False
        leading.count += 1
        asked = (raft.configuration.replicas & raft.connected) | {raft.node_id}
        # No member has applied more than this, and later entries follow the request.
        request = DigestRequest(raft.term, round=leading.count, index=raft.log.last_index)
        self.wake_at(now + 2 * self._interval + self._digests.pacer.pause / 10)
        leading.current = _Round(request, asked)
        for member in sorted(asked - {raft.node_id}):
            self._transmit(member, request)
        self._on_request(request)

    def _on_reply(self, member: NodeId, reply: DigestReply) -> None:
        current = self._leading.current
        if current is not None and _round_of(reply) == _round_of(current.request):
            if member in current.asked:
                current.replies[member] = reply
            if len(current.replies) == len(current.asked):
                self._end_round(current)

    def _end_round(self, ended: _Round) -> None:
        leading, replies = self._leading, ended.replies
        leading.current = None
        verdict = self._verdict_on(ended)
        for member in sorted(replies):
            self._send(member, verdict)
        # Verdicts can be lost, so repeat the round while any member still reports corruption.
        warns = verdict.corrupt or verdict.tied or any(reply.warns for reply in replies.values())
        is_settled = len(replies) == len(ended.asked) and not warns
        wait = self._interval * 2 ** min(leading.repetitions, _MAX_DOUBLINGS)
        leading.repetitions = 0 if is_settled else leading.repetitions + 1
        if leading.has_changed:
            self.wake_at(self._clock() + (0 if leading.is_awaited else self._interval))
        else:
            self.wake_at(inf if is_settled else self._clock() + wait)

    def _verdict_on(self, ended: _Round) -> DigestVerdict:
        raft, replies = self._raft, ended.replies
        voters = raft.configuration.all_voters & raft.configuration.replicas
        is_complete = voters | ended.asked <= replies.keys()
        judged = {name: reply for name, reply in replies.items() if reply.digest}
        winners = []
        if judged:
            decides = self._trust.has_digests and self._trust.health.vouches
            winners = judge(
                judged, voters, raft.node_id, is_complete=is_complete, leader_decides=decides
            )
        differing = {name for name, reply in replies.items() if reply.differs and winners}
        others = tuple(sorted((judged.keys() - winners) | differing))
        return DigestVerdict(
            leader_term=ended.request.leader_term,
            round=ended.request.round,
            right=tuple(winners),
            corrupt=others if winners else (),
            agreed_index=min((replies[member].agreed_index for member in others), default=0),
            tied=() if winners else others,
        )

    # --- every member --------------------------------------------------------------------------

    def ask(self) -> None:
        """Ask the leader to begin a round soon, unless an earlier request may be on its way."""
        raft, now = self._raft, self._clock()
        if raft.leader is not None and now >= self._asked_at + raft.config.election_timeout:
            self._asked_at = now
            asking = DigestReply(raft.term, _ANY_ROUND, digest=b"", agreed_index=0, warns=False)
            self._send(raft.leader, asking)

    def on_installed(self) -> None:
        """Note that a snapshot has replaced the state, so that its digest must not be recorded."""
        if self._answer is not None:
            self._answer = _Answer(None)

    def on_repaired(self) -> None:
        """Note that a peer's state has replaced it, to which the verdict does not apply."""
        self._answer = None

    def on_reached(self, index: Index) -> None:
        """Handle the state after entry `index`, which was `stop_at`."""
        self._recorded.on_reached(index)
        self._take_part()

    def _on_request(self, request: DigestRequest) -> None:
        if self._request is not None and _round_of(request) <= _round_of(self._request):
            return
        self._request, self._answer = request, None
        applied = self._raft.applied_index
        self.stop_at = request.index if request.index >= applied else 0
        if request.index == applied or self._trust.health.blocked is not None:
            self._take_part()

    def _take_part(self) -> None:
        """Send the digest of the state, which has applied `stop_at` and nothing after it."""
        request, raft = self._request, self._raft
        self.stop_at = 0
        if request is None or request.leader_term != raft.term or raft.leader is None:
            return
        if self._is_absent():
            return
        self._asked_at = -inf
        for notify in self._on_round:
            notify(request.index)
        if self._trust.difference is not None:
            self._reply(request, None)
        elif not self._digests.start(request.index, request, partial(self._on_late, request)):
            self._reply(request, self._digests.compute())

    def _is_absent(self) -> bool:
        """A member in doubt does not answer, so that no tie is broken without it."""
        return not self._trust.may(Right.REPORT) and self._trust.difference is None

    def _on_late(self, request: DigestRequest, digest: Digest | None, seconds: float) -> None:
        """Handle a digest from the background."""
        if (current := self._leading.current) is not None and current.request is request:
            # The others began at the same time, but may be slower.
            self.wake_at(self._clock() + 2 * (self._interval + seconds))
        self._reply(request, digest)

    def _reply(self, request: DigestRequest, digest: Digest | None) -> None:
        raft = self._raft
        if digest is not None:
            self._machine.note_digest(request.index, digest)
        is_current = request is self._request and request.leader_term == raft.term
        if self._is_absent() or not is_current or raft.leader is None:
            return
        if differs := self._trust.difference is not None:
            digest = None  # A mark may have revealed that while the digest was being computed.
        if digest is not None:
            self._marks.on_digest(request.index, digest.size)
        self._answer = _Answer(digest)
        reply = DigestReply(
            leader_term=request.leader_term,
            round=request.round,
            digest=digest.value if digest and digest.has_state else b"",
            agreed_index=self._findings.agreed_index,
            warns=bool(self._findings.corrupt_members) or differs,
            differs=differs,
        )
        self._send(raft.leader, reply)

    def _on_verdict(self, verdict: DigestVerdict) -> None:
        request, answer, own = self._request, self._answer, self._raft.node_id
        if request is None or answer is None or _round_of(verdict) != _round_of(request):
            return
        self._answer = None
        if own not in verdict.corrupt + verdict.tied and answer.digest is not None:
            self._recorded.record(request.index, answer.digest)
        if own in verdict.right:
            self._trust.on_agreed()
        mismatch = self._note_findings(verdict, request.index)
        if mismatch is not None and own in verdict.corrupt:
            reason = (
                f"this member's state differs from the cluster's, since {mismatch.entries}: "
                "read at another member, or when this one has taken the cluster's state"
            )
            self._trust.on_outvoted(reason)
            self._reads.fail_all(lambda: StateFailed(reason))
            self._repair.fetch(verdict.right, verdict.round)

    def _note_findings(self, verdict: DigestVerdict, index: Index) -> Mismatch | None:
        findings, own = self._findings, self._raft.node_id
        corrupt, named = verdict.corrupt, verdict.corrupt + verdict.tied
        if own in verdict.right and len(verdict.right) > 1:
            findings.agreed_index = index
        if self._trust.is_outvoted and own not in corrupt:
            corrupt = (*corrupt, own)  # It had no digest this time.
        is_new = corrupt != findings.corrupt_members
        findings.corrupt_members = corrupt
        if not named:
            return None
        is_new |= findings.mismatch is None or findings.mismatch.members != named
        agreed = findings.agreed_index if own in corrupt else verdict.agreed_index
        mismatch = findings.on_mismatch(named, agreed + 1, index)
        if is_new:
            cause = "A command is not deterministic, or the members have different dependencies"
            _log.error("member %s: %s. %s", own, mismatch, cause)
        return mismatch


def _round_of(message: DigestMessage) -> tuple[Term, int]:
    """Return what identifies the round of a message. Later rounds have higher values."""
    return message.leader_term, message.round
